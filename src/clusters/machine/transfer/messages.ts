// The messages between `TransferServer` and `TransferClient`. They have no checksum of their own, because the channel's
// frame has one.
import { fromByteString, toByteString } from '../../../base/bytes.ts';
import { type ByteString, type HashBytes, u32, u32At } from '../../../proof/trie/byte-string.ts';
import { KEY_BYTES_MAX } from '../../../proof/trie/key.ts';
import { HASH_BYTES, type Path } from '../../../proof/trie/nodes.ts';
import { PIECE_BYTES_MAX } from '../../../proof/trie/piece.ts';

/** The most requests that a client has open at once. A server queues up to twice as many for each peer. */
export const QUESTIONS_MAX = 16;

const VERSION = '\x01';
const [ASK, DONE, PART, GONE] = ['\x01', '\x02', '\x03', '\x04'];
const ID_BYTES = 16;
/** A part has a version, a kind, an id, its offset and the length of the whole piece. */
const PART_HEAD_BYTES = 2 + ID_BYTES + 8;
const PATH = new RegExp(`^[0-9a-f]{0,${2 * KEY_BYTES_MAX}}\\.?$`);

/** Asks for the piece at a path in the state with this root. */
export interface Ask {
  readonly kind: 'ask';
  readonly root: ByteString;
  readonly path: Path;
}

/** Says that the client no longer needs this state. */
export interface Done {
  readonly kind: 'done';
  readonly root: ByteString;
}

/** Carries a fragment of a piece, since a piece can be longer than one message. */
export interface Part {
  readonly kind: 'part';
  readonly id: ByteString;
  readonly offset: number;
  /** The length of the whole piece. */
  readonly length: number;
  readonly bytes: ByteString;
}

/** Says that the server does not hold the state that a request refers to. */
export interface Gone {
  readonly kind: 'gone';
  readonly id: ByteString;
}

/** A message of a transfer. */
export type TransferMessage = Ask | Done | Part | Gone;

/**
 * Derives a request's id from its content, so that a late answer, even one meant for an earlier process, never matches
 * another request.
 */
export function questionId(hash: HashBytes, { root, path }: Ask): ByteString {
  return hash(root + path).slice(0, ID_BYTES);
}

/** Encodes a message. */
export function encodeMessage(message: TransferMessage): Uint8Array {
  switch (message.kind) {
    case 'ask':
      return fromByteString(VERSION + ASK + message.root + message.path);
    case 'done':
      return fromByteString(VERSION + DONE + message.root);
    case 'part':
      return fromByteString(
        VERSION + PART + message.id + u32(message.offset) + u32(message.length) + message.bytes,
      );
    case 'gone':
      return fromByteString(VERSION + GONE + message.id);
  }
}

/** Cuts a piece into messages of at most `bodyBytesMax`. */
export function partsOf(id: ByteString, piece: ByteString, bodyBytesMax: number): Part[] {
  const room = bodyBytesMax - PART_HEAD_BYTES;
  const parts: Part[] = [];
  for (let offset = 0; offset < piece.length; offset += room) {
    parts.push({ kind: 'part', id, offset, length: piece.length, bytes: piece.slice(offset, offset + room) });
  }
  return parts;
}

/** Decodes untrusted bytes. A message of another version does not count as a fault of its sender. */
export function decodeMessage(body: Uint8Array): TransferMessage | 'malformed' | 'unknown-version' {
  const text = toByteString(body);
  if (text[0] !== VERSION) return 'unknown-version';
  const root = text.slice(2, 2 + HASH_BYTES);
  const id = text.slice(2, 2 + ID_BYTES);
  if (text[1] === ASK && root.length === HASH_BYTES) {
    const path = text.slice(2 + HASH_BYTES);
    return PATH.test(path) ? { kind: 'ask', root, path } : 'malformed';
  }
  if (text[1] === DONE && text.length === 2 + HASH_BYTES) return { kind: 'done', root };
  if (text[1] === GONE && text.length === 2 + ID_BYTES) return { kind: 'gone', id };
  if (text[1] !== PART || text.length <= PART_HEAD_BYTES) return 'malformed';
  const [offset, length] = [u32At(text, 2 + ID_BYTES), u32At(text, 6 + ID_BYTES)];
  const bytes = text.slice(PART_HEAD_BYTES);
  return length <= PIECE_BYTES_MAX && offset + bytes.length <= length
    ? { kind: 'part', id, offset, length, bytes }
    : 'malformed';
}
