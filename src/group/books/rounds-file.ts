/** The content of the file in which a member keeps its rounds once the log no longer has their messages. */

import { fromBase64, toBase64 } from '../../base/base64.ts';

export const ROUNDS_FILE = 'rounds';

export function roundsText(saved: object): string {
  return JSON.stringify(saved, (_, value: unknown) =>
    value instanceof Uint8Array ? { base64: toBase64(value) } : value,
  );
}

export function parseRounds<Saved>(text: string): Saved {
  return JSON.parse(text, (_, value: { base64?: string } | null) =>
    value?.base64 === undefined ? value : fromBase64(value.base64),
  ) as Saved;
}
