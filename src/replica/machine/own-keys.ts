import { type ByteString, decodeKey, encodeKey, type Key, MACHINE_SPACE } from '../../state/index.ts';
import type { PendingState } from './pending.ts';

/** A long text is stored in pieces of so many characters. As a JSON string each fits into a value. */
export const PIECE_LENGTH = 16_384;

/** A key that the machine keeps for itself, out of reach of the rules. */
export function ownKey(...key: Key): ByteString {
  return encodeKey(key, MACHINE_SPACE);
}

/** Joins the pieces under a prefix. */
export function readPieces(state: PendingState, prefix: ByteString): string {
  return state
    .range(prefix, undefined, Number.POSITIVE_INFINITY)
    .map(([, piece]): string => JSON.parse(piece))
    .join('');
}

export function deletePieces(state: PendingState, prefix: ByteString): void {
  for (const [key] of state.range(prefix, undefined, Number.POSITIVE_INFINITY)) state.set(key, undefined);
}

/** Says for people what a key of the store holds. */
export function describeKey(key: ByteString): string {
  const parts = decodeKey(key);
  if (!key.startsWith(MACHINE_SPACE)) return JSON.stringify(parts);
  const [kind, which] = parts;
  if (kind === 'object') return `piece ${which} of the plain object`;
  if (kind === 'keys' || kind === 'keys-span') return `the idempotency keys of ${which}`;
  if (kind === 'client-ids') return 'the ids of the commands of clients';
  return 'the version, time and counters of the machine';
}
