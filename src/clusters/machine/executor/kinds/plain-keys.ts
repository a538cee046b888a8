// The idempotency keys of a plain object's commands.
import { ID_DIGITS } from '../model/messages.ts';
import { REFUSED } from '../model/refusal.ts';
import { keyDigest, type Remembered } from '../state/key-memory.ts';
import type { Parts } from '../transactions/applied.ts';

/** The content of a `NAME.state.json` file from an earlier release. */
export interface ImportedState {
  readonly state: unknown;
  /** The remembered idempotency keys: by member, then by key, oldest first. `command` is a SHA-256 in hexadecimal. */
  readonly keys: readonly (readonly [string, readonly (readonly [string, ImportedKey])[]])[];
}

interface ImportedKey {
  readonly command: string;
  readonly outcome: { readonly result?: unknown; readonly refused?: true };
}

/**
 * A member's oldest keys leave its window once keys and results exceed this length, as in earlier releases.
 */
export const KEYS_LENGTH_MAX = 16_777_216;

/** Builds the entry for a key. Its `length` counts the key and the outcome as earlier releases encode them. */
export function rememberedOf(key: string, command: string, accepted: boolean, output: string): Remembered {
  const around = !accepted ? '{"refused":true}' : output === '' ? '{}' : '{"result":}';
  return { command, accepted, output, length: key.length + around.length + (accepted ? output.length : 0) };
}

export function importKeys({ keys }: ImportedState, { keys: memory, platform }: Parts): void {
  for (const [member, entries] of keys)
    for (const [key, { command, outcome }] of entries) {
      const accepted = outcome.refused !== true;
      const text = accepted ? (JSON.stringify(outcome.result) ?? '') : REFUSED.exception;
      const slot = memory.slotOf(keyDigest(platform, key));
      memory.add(
        member,
        slot,
        rememberedOf(key, command.slice(0, ID_DIGITS), accepted, text),
        KEYS_LENGTH_MAX,
        'forgetful',
      );
    }
}
