import { LIMITS_DEFAULT, type Limits } from '../committee/limits.ts';
import { DIGEST_BYTES, SIGNATURE_BYTES } from '../crypto/digest.ts';
import { proofHashes } from '../crypto/merkle.ts';
import { ByteReader, type Decoded, refuse } from './byte-reader.ts';
import { END_BYTES, isEnd } from './end.ts';
import { claimRoom, copyWithRoom, withHeadRoom } from './headroom.ts';
import { isMark } from './mark.ts';

/** Bytes of a batch in addition to its messages: the count, and a length for each. */
const COUNT_BYTES = 2;
const LENGTH_BYTES = 4;

/** Bytes of a batch in addition to its messages and their lengths. */
export const BATCH_OVERHEAD_BYTES = COUNT_BYTES + SIGNATURE_BYTES;

/** The limits of a group. */
export interface BatchLimits extends Limits {
  /** A batch may have this length even if `payloadBytes` is lower, so that more short messages share their votes. */
  readonly batchBytes?: number;
}

/**
 * The longest encoded batch that `limits` allow: one message of full length, or, if that is longer, `batchBytes` or an END (a
 * stream's last instance) that evicts no members.
 */
export function batchBytesMax({ payloadBytes, batchBytes = 0 }: BatchLimits): number {
  return Math.max(BATCH_OVERHEAD_BYTES + LENGTH_BYTES + payloadBytes, batchBytes, END_BYTES);
}

/** Bytes that `message` adds to a batch. */
export function batchedBytes(message: Uint8Array): number {
  return LENGTH_BYTES + message.length;
}

/** Whether a batch of `bytes` (the sum of `batchedBytes`) and `count` messages is within `limits`. */
export function batchFits(bytes: number, count: number, limits: Limits): boolean {
  return count <= limits.messagesPerInstance && BATCH_OVERHEAD_BYTES + bytes <= batchBytesMax(limits);
}

/**
 * Encodes the payload of a broadcast instance: the count (u16, at least 1), each message preceded by its length (u32),
 * and the seal.
 *
 * A batch's seal is its signature trailer, and is unrelated to the seals of state machines. It is either the sender's
 * signature (64 bytes; zeros if unsigned), or the batch's position in a group followed by the group's signature. The
 * signature is verified only when a proof is needed.
 */
export function encodeBatch(messages: readonly Uint8Array[], seal: Uint8Array = UNSIGNED): Uint8Array {
  const [only] = messages;
  const ready =
    messages.length === 1 &&
    seal.length === SIGNATURE_BYTES &&
    only &&
    claimRoom(only, BATCH_FIRST_AT, SIGNATURE_BYTES);
  const batch = ready || withHeadRoom(lengthOf(messages) + seal.length);
  batch.set(seal, writeMessages(batch, messages, batch === ready));
  return batch;
}

/**
 * Encodes batches that share a signature, with zeros where their signature trailers go. They also share a buffer:
 * allocating one takes longer than hashing a short batch.
 */
export function encodeGroup(group: readonly (readonly Uint8Array[])[]): Uint8Array[] {
  const sealBytes = groupSealBytes(group.length);
  const buffer = new ArrayBuffer(group.reduce((sum, messages) => sum + lengthOf(messages) + sealBytes, 0));
  let at = 0;
  return group.map((messages) => {
    const batch = new Uint8Array(buffer, at, lengthOf(messages) + sealBytes);
    writeMessages(batch, messages, false);
    at += batch.length;
    return batch;
  });
}

/** Writes count, lengths and, unless they are `inPlace`, the messages. Returns the offset of the signature trailer. */
function writeMessages(batch: Uint8Array, messages: readonly Uint8Array[], inPlace: boolean): number {
  batch[0] = messages.length >>> 8;
  batch[1] = messages.length;
  let at = COUNT_BYTES;
  for (const message of messages) {
    setLength(batch, at, message.length);
    at += LENGTH_BYTES;
    if (!inPlace) batch.set(message, at);
    at += message.length;
  }
  return at;
}

/** Joins several unsigned batches into one, in order. */
export function joinBatches(batches: readonly Uint8Array[]): Uint8Array {
  let count = 0;
  let bytes = BATCH_OVERHEAD_BYTES;
  for (const batch of batches) {
    count += countIn(batch);
    bytes += batch.length - BATCH_OVERHEAD_BYTES;
  }
  const joined = withHeadRoom(bytes);
  joined[0] = count >>> 8;
  joined[1] = count;
  let at = COUNT_BYTES;
  for (const batch of batches) {
    joined.set(batch.subarray(COUNT_BYTES, batch.length - SIGNATURE_BYTES), at);
    at += batch.length - BATCH_OVERHEAD_BYTES;
  }
  return joined;
}

/**
 * Copies a message, leaving room around a long one so that `encodeBatch` can build a batch of only that message in
 * place.
 */
export function copyForBatch(message: Uint8Array): Uint8Array {
  return copyWithRoom(message, BATCH_FIRST_AT, SIGNATURE_BYTES);
}

/** The message count at the beginning of a batch. */
function countIn(batch: Uint8Array): number {
  return byteAt(batch, 0) * 0x100 + byteAt(batch, 1);
}

function lengthOf(messages: readonly Uint8Array[]): number {
  let bytes = COUNT_BYTES;
  for (const message of messages) bytes += batchedBytes(message);
  return bytes;
}

function setLength(bytes: Uint8Array, at: number, length: number): void {
  bytes[at] = length >>> 24;
  bytes[at + 1] = length >>> 16;
  bytes[at + 2] = length >>> 8;
  bytes[at + 3] = length;
}

const UNSIGNED = new Uint8Array(SIGNATURE_BYTES);

/**
 * Returns a view of a batch without its seal (the signature trailer). For an invalid batch: all but the last 64
 * bytes.
 */
export function unsignedBatch(batch: Uint8Array): Uint8Array {
  return batch.subarray(0, sealAt(batch) ?? Math.max(0, batch.length - SIGNATURE_BYTES));
}

/** Returns a view of a batch's seal, that is, its signature trailer. For an invalid batch: the last 64 bytes. */
export function sealOf(batch: Uint8Array): Uint8Array {
  return batch.subarray(unsignedBatch(batch).length);
}

/** The signature of a batch, as a view. Shorter than 64 bytes if the batch is. */
export function signatureOf(batch: Uint8Array): Uint8Array {
  return batch.subarray(Math.max(0, batch.length - SIGNATURE_BYTES));
}

/**
 * The number of messages in a batch, 0 for an END or a mark; undefined if
 * `decodeBatch` would refuse it. Allocates nothing.
 */
export function countBatch(payload: Uint8Array, limits: Limits): number | undefined {
  if (payload.length < COUNT_BYTES || payload.length > batchBytesMax(limits)) return undefined;
  const count = countIn(payload);
  if (count === 0) return isEnd(payload, limits) ? 0 : undefined;
  if (limits.ordered === true && isMark(payload)) return 0;
  if (count > limits.messagesPerInstance) return undefined;
  return sealAt(payload, limits.payloadBytes) === undefined ? undefined : count;
}

/**
 * Returns the offset of the seal (signature trailer), which follows the messages; undefined if the bytes are not a
 * valid batch, or contain a message longer than `bytesMax`.
 */
function sealAt(batch: Uint8Array, bytesMax = Number.POSITIVE_INFINITY): number | undefined {
  const length = batch.length - SIGNATURE_BYTES;
  if (length < COUNT_BYTES) return undefined;
  const count = countIn(batch);
  if (count === 0) return length;
  let at = COUNT_BYTES;
  for (let i = 0; i < count; i += 1) {
    if (length - at < LENGTH_BYTES) return undefined;
    const bytes = lengthAt(batch, at);
    at += LENGTH_BYTES;
    if (bytes > bytesMax || bytes > length - at) return undefined;
    at += bytes;
  }
  return at === length || isGroupSeal(batch, at) ? at : undefined;
}

/** Offset of the first message of a batch, after its length. */
export const BATCH_FIRST_AT = COUNT_BYTES + LENGTH_BYTES;

/** The offset of the message after the one at `at`, in a valid batch. After the last message it is beyond the end. */
export function nextInBatch(batch: Uint8Array, at: number): number {
  return at + lengthInBatch(batch, at) + LENGTH_BYTES;
}

/** The length of the message at `at` in a valid batch. */
export function lengthInBatch(batch: Uint8Array, at: number): number {
  return lengthAt(batch, at - LENGTH_BYTES);
}

/**
 * The messages of a batch, as views; none for an END or a mark. There is exactly
 * one encoding within `limits`, and all others are refused, so every correct member accepts the same bytes.
 */
export function decodeBatch(payload: Uint8Array, limits: Limits): Decoded<readonly Uint8Array[]> {
  if (payload.length > batchBytesMax(limits)) return refuse('too-large');
  const reader = new ByteReader(payload);
  const count = reader.u16();
  if (count === 0 && isEnd(payload, limits)) return { ok: true, value: [] };
  if (limits.ordered === true && isMark(payload)) return { ok: true, value: [] };
  if (count === 0 || count > limits.messagesPerInstance) return refuse(reader.error ?? 'out-of-range');
  // Checked before an array is allocated: a false count must not cost more memory than the received bytes.
  if (reader.remaining < count * LENGTH_BYTES) return refuse('truncated');
  const messages: Uint8Array[] = [];
  for (let i = 0; i < count && reader.error === undefined; i += 1) {
    const length = reader.u32();
    if (length > limits.payloadBytes) return refuse('too-large');
    messages.push(reader.view(length));
  }
  if (reader.error === undefined && isGroupSeal(payload, reader.at)) reader.skip(reader.remaining);
  else reader.skip(SIGNATURE_BYTES);
  const error = reader.end();
  return error === undefined ? { ok: true, value: messages } : refuse(error);
}

/** Returns the messages of a delivered payload, as views; none if it is not a valid batch. */
export function messagesOf(payload: Uint8Array, limits: Limits): readonly Uint8Array[] {
  const batch = decodeBatch(payload, limits);
  return batch.ok ? batch.value : [];
}

/**
 * Like `messagesOf`, for a non-empty batch from any epoch. No limits are checked: those of its own epoch admitted it,
 * and may have been higher.
 */
export function deliveredMessages(batch: Uint8Array): readonly Uint8Array[] {
  return messagesOf(batch, { ...LIMITS_DEFAULT, payloadBytes: batch.length, messagesPerInstance: 0xffff });
}

function lengthAt(bytes: Uint8Array, at: number): number {
  const low = (byteAt(bytes, at + 1) << 16) | (byteAt(bytes, at + 2) << 8) | byteAt(bytes, at + 3);
  return byteAt(bytes, at) * 0x100_0000 + low;
}

function byteAt(bytes: Uint8Array, at: number): number {
  return bytes[at] as number;
}

/** Most batches that share one signature. */
export const GROUP_MAX = 32;
/**
 * The bytes before the Merkle proof in the signature trailer of a batch that was signed in a group: its index and the
 * group's size.
 */
const PLACE_BYTES = 4;
/** The maximum length of a batch's seal (signature trailer), which a batch in the largest signing group has. */
export const SEAL_BYTES_MAX = PLACE_BYTES + DIGEST_BYTES * proofHashes(GROUP_MAX) + SIGNATURE_BYTES;

/** The position of a batch in a group with a shared signature, and the proof of it. */
export interface GroupPlace {
  /** The batch's position in its signing group: 0 <= index < count. */
  readonly index: number;
  /** The number of batches that share the signature: 2 to `GROUP_MAX`. */
  readonly count: number;
  /**
   * A Merkle proof of `proofHashes(count)` hashes, showing that this batch is leaf `index` of the tree whose root is
   * signed.
   */
  readonly proof: Uint8Array;
}

/** The length of the seal (signature trailer) of each of `count` batches that share a signature. */
export function groupSealBytes(count: number): number {
  return PLACE_BYTES + DIGEST_BYTES * proofHashes(count) + SIGNATURE_BYTES;
}

/**
 * Writes the seal (signature trailer) of a batch in a signing group: index (u16), count (u16), Merkle proof and
 * signature.
 */
export function writeGroupSeal(seal: Uint8Array, place: GroupPlace, signature: Uint8Array): void {
  const { index, count, proof } = place;
  seal[0] = index >>> 8;
  seal[1] = index;
  seal[2] = count >>> 8;
  seal[3] = count;
  seal.set(proof, PLACE_BYTES);
  seal.set(signature, PLACE_BYTES + proof.length);
}

/** Whether the bytes from `at` to the end are the signature trailer of a batch that was signed as part of a group. */
function isGroupSeal(bytes: Uint8Array, at: number): boolean {
  if (bytes.length - at < PLACE_BYTES + SIGNATURE_BYTES) return false;
  const index = u16(bytes, at);
  const count = u16(bytes, at + 2);
  if (count < 2 || count > GROUP_MAX || index >= count) return false;
  return bytes.length - at === groupSealBytes(count);
}

/**
 * Reads a batch's position in its signing group from its seal (signature trailer); undefined if the batch is signed
 * alone. The proof is a view.
 */
export function groupPlaceOf(seal: Uint8Array): GroupPlace | undefined {
  if (!isGroupSeal(seal, 0)) return undefined;
  const proof = seal.subarray(PLACE_BYTES, seal.length - SIGNATURE_BYTES);
  return { index: u16(seal, 0), count: u16(seal, 2), proof };
}

function u16(bytes: Uint8Array, at: number): number {
  return (bytes[at] as number) * 0x100 + (bytes[at + 1] as number);
}
