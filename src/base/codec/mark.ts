import { fromHex, toHex } from '../bytes.ts';
import { DIGEST_BYTES, SIGNATURE_BYTES } from '../crypto/digest.ts';
import { ByteReader } from './byte-reader.ts';
import { ByteWriter } from './byte-writer.ts';

/**
 * A mark: the control message with which a member reports its progress for the total order. See `docs/design/order.md`.
 */
export interface EncodedMark {
  readonly round: number;
  /** By member: the last instance of its stream that this member had processed. */
  readonly seen: readonly number[];
  /**
   * Only in a leader's mark: for each member, the last instance that the leader proposes to order although it is not
   * delivered yet, or 0.
   */
  readonly expected?: readonly number[];
  /** The digest of the definition with which the member wants to end the epoch, in hex. Such a mark has no `expected`. */
  readonly next?: string;
  /**
   * `decided` is the last decided round that the member knew, and `ordered` the number of messages ordered by then in
   * all epochs. `ordered` is undefined if the member has just joined and does not know it yet.
   */
  readonly decided: number;
  readonly ordered: number | undefined;
}

const COUNT_BYTES = 2;
const LENGTH_BYTES = 4;
const BODY_AT = COUNT_BYTES + LENGTH_BYTES;
/**
 * This bit, set in the length of a batch's only message, identifies a mark. No application message is
 * that long.
 */
const MARK_BIT = 0x8000_0000;
/**
 * A second flag in the length field of a mark: the digest of the next cluster definition follows the mark's numbers.
 */
const NEXT_BIT = 0x4000_0000;
const NUMBER_BYTES = 8;
const UNKNOWN = Number.MAX_SAFE_INTEGER;
/** How many numbers precede the per-member vectors in an encoded mark: `round`, `decided` and `ordered`. */
const FIXED_NUMBERS = 3;

/**
 * The encoded length of a mark in a committee of `n`, without the batch around it. `expects`: whether
 * it includes a leader's `expected` vector.
 */
export function markBytes(n: number, expects = false): number {
  return NUMBER_BYTES * (FIXED_NUMBERS + (expects ? 2 : 1) * n);
}

/**
 * The encoded length of a mark that carries the digest of the next cluster definition. With four or
 * more members it is at most `markBytes(n, true)`.
 */
export function namingMarkBytes(n: number): number {
  return markBytes(n) + DIGEST_BYTES;
}

/** The longest payload of an instance that holds a mark, in a committee of `n` members. */
export function markPayloadBytesMax(n: number): number {
  return BODY_AT + markBytes(n, true) + SIGNATURE_BYTES;
}

/**
 * Encodes the payload of an instance that holds a mark and no messages. It looks like a batch of one message whose length
 * has its highest bit set. The signature comes last, as in every batch, and is still missing.
 */
export function encodeMark({ round, seen, expected = [], next, decided, ordered }: EncodedMark): Uint8Array {
  const digest = next === undefined ? undefined : fromHex(next);
  const length = markBytes(seen.length + expected.length) + (digest?.length ?? 0);
  const bits = digest === undefined ? MARK_BIT : MARK_BIT + NEXT_BIT;
  const writer = new ByteWriter(BODY_AT + length + SIGNATURE_BYTES).u16(1).u32(bits + length);
  writer
    .u64(round)
    .u64(decided)
    .u64(ordered ?? UNKNOWN);
  for (const instance of seen) writer.u64(instance);
  for (const instance of expected) writer.u64(instance);
  if (digest !== undefined) writer.raw(digest);
  return writer.raw(UNSIGNED).takeWhole();
}

const UNSIGNED = new Uint8Array(SIGNATURE_BYTES);

/** Whether this payload is a valid mark, for a committee of any size. */
export function isMark(payload: Uint8Array): boolean {
  return readMark(payload) !== undefined;
}

/**
 * Decodes the mark in the payload of an instance; undefined if it has none, or one for another
 * committee size than `n`.
 */
export function markOf(payload: Uint8Array, n: number): EncodedMark | undefined {
  const mark = readMark(payload);
  if (mark?.seen.length !== 2 * n) return mark?.seen.length === n ? mark : undefined;
  if (mark.next !== undefined) return undefined;
  const { round, seen, decided, ordered } = mark;
  return { round, seen: seen.slice(0, n), expected: seen.slice(n), decided, ordered };
}

function readMark(payload: Uint8Array): EncodedMark | undefined {
  // Return early for most payloads, which lack the bit that identifies a mark.
  const hasNext = payload[COUNT_BYTES] === (MARK_BIT + NEXT_BIT) >>> 24;
  if (!hasNext && payload[COUNT_BYTES] !== MARK_BIT >>> 24) return undefined;
  const reader = new ByteReader(payload, 0, payload.length - SIGNATURE_BYTES);
  if (reader.u16() !== 1) return undefined;
  const length = reader.u32() - MARK_BIT - (hasNext ? NEXT_BIT : 0);
  const members = (length - (hasNext ? DIGEST_BYTES : 0)) / NUMBER_BYTES - FIXED_NUMBERS;
  if (length !== reader.remaining || !Number.isInteger(members) || members < 1) return undefined;
  const [round, decided, total] = [reader.u64(), reader.u64(), reader.u64()];
  const ordered = total === UNKNOWN ? undefined : total;
  const seen: number[] = [];
  for (let i = 0; i < members; i += 1) seen.push(reader.u64());
  const next = hasNext ? toHex(reader.view(DIGEST_BYTES)) : undefined;
  if (reader.end() !== undefined || round === 0) return undefined;
  return next === undefined ? { round, seen, decided, ordered } : { round, seen, next, decided, ordered };
}
