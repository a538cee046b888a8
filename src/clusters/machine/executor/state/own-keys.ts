import type { ByteString } from '../../../../proof/trie/byte-string.ts';
import { decodeKey, encodeKey, type Key, MACHINE_SPACE } from '../../../../proof/trie/key.ts';
import type { PendingState } from './pending.ts';

/**
 * Long texts without control characters are stored in pieces of this many characters. Each piece fits into a value even
 * as a JSON string.
 */
export const PIECE_LENGTH = 16_384;
/** The piece length for text that may contain control characters, each of which takes six bytes in JSON. */
const ANY_PIECE_LENGTH = 8_192;

/** Returns a key for the machine's own data, which the rules cannot access. */
export function ownKey(...key: Key): ByteString {
  return encodeKey(key, MACHINE_SPACE);
}

/** Reads a long text that is stored in pieces under a key prefix. */
export function readPieces(state: PendingState, prefix: ByteString): string {
  return state
    .range({ prefix })
    .map(([, piece]): string => JSON.parse(piece))
    .join('');
}

/** Stores a long text in pieces under a key prefix. The prefix must not hold more pieces than this text needs. */
export function writePieces(state: PendingState, prefix: Key, text: string): void {
  for (let at = 0; at < text.length; at += ANY_PIECE_LENGTH)
    state.set(
      ownKey(...prefix, at / ANY_PIECE_LENGTH),
      JSON.stringify(text.slice(at, at + ANY_PIECE_LENGTH)),
    );
}

export function deletePieces(state: PendingState, prefix: ByteString): void {
  for (const [key] of state.range({ prefix })) state.set(key, undefined);
}

/** Describes, for a human reader, what is stored under a key. */
export function describeKey(key: ByteString): string {
  const parts = decodeKey(key);
  if (!key.startsWith(MACHINE_SPACE)) return JSON.stringify(parts);
  const [kind, which] = parts;
  if (kind === 'object') return `piece ${which} of the plain object`;
  if (kind === 'base' || kind === 'redo') return 'the changes of the plain object since its last seal';
  if (kind === 'keys' || kind === 'keys-span' || kind === 'kept-keys')
    return `the idempotency keys of ${which}`;
  if (kind === 'events')
    return parts[2] === undefined ? 'the head of a topic' : `event ${parts[2]} of a topic`;
  if (kind === 'client-ids') return 'the ids of the commands of clients';
  if (kind === 'deadlines') return `the deadline of ${JSON.stringify(parts.slice(2))}`;
  if (kind === 'rules') return `the file of version ${which} of the rules`;
  if (kind === 'former-rules') return 'the list of the rules that have been in force';
  if (kind === 'deployment' || kind === 'uploads' || kind === 'undo') return 'the change to agreed rules';
  return 'the version, time and counters of the machine';
}
