/** The content of the file in which a member keeps its rounds once the log no longer has their messages. */

import { fromBase64, toBase64 } from '../../base/base64.ts';
import type { RoundsSnapshot } from '../../protocol/rounds/round-book.ts';

export const ROUNDS_FILE = 'rounds';

/** The rounds after the message at `index` of the order. */
export interface SavedRounds extends RoundsSnapshot {
  readonly index: number;
}

export function roundsText(saved: object): string {
  return JSON.stringify(saved, (_, value: unknown) =>
    value instanceof Uint8Array ? { base64: toBase64(value) } : value,
  );
}

export function parseRounds<Saved = SavedRounds>(text: string): Saved {
  return JSON.parse(text, (_, value: { base64?: string } | null) =>
    value?.base64 === undefined ? value : fromBase64(value.base64),
  ) as Saved;
}
