import { bytesEqual } from '../bytes.ts';
import type { Limits } from '../committee/limits.ts';
import { copyDigest, DIGEST_BYTES, type Digest, SIGNATURE_BYTES } from '../crypto/digest.ts';
import { ByteReader } from './byte-reader.ts';
import { ByteWriter } from './byte-writer.ts';

/**
 * An END is a sender's last instance in an epoch. It has no messages, and carries the digest of the next cluster
 * definition.
 */
const COUNT_BYTES = 2;
const SUCCESSOR_BYTES = 32;
const CLAIMS_AT = COUNT_BYTES + SUCCESSOR_BYTES;

/** The length of an END that evicts no members. */
export const END_BYTES = CLAIMS_AT + SIGNATURE_BYTES;

/** One member's votes in one undelivered instance of a given-up (lost) member's stream. */
export interface OpenClaim {
  readonly instance: number;
  /** The digests for which the reporting member sent ECHO and READY; undefined if it did not send that vote. */
  readonly echo: Digest | undefined;
  readonly ready: Digest | undefined;
}

/** How far a member has got in the stream of a given-up (lost) member: src/clusters/member/epochs/README.md. */
export interface StreamClaim {
  /** The id of the given-up (evicted) member whose stream this claim describes. */
  readonly sender: number;
  /** The lowest instance of that stream which the claiming member has not delivered. */
  readonly base: number;
  /**
   * The digests that the claiming member delivered in the instances right before `base`, in order; at most
   * `limits.window`.
   */
  readonly delivered: readonly Digest[];
  /**
   * The instances from `base` on in which the claiming member has voted, in order. All are less than `limits.window`
   * above `base`.
   */
  readonly open: readonly OpenClaim[];
}

const ECHO = 1;
const READY = 2;
/** A flag of a reported instance: the member's ECHO and READY votes have the same digest, which is stored once. */
const ALIKE = 4;

/** The fixed part of an encoded `StreamClaim`: `sender`, `base`, and the lengths of `delivered` and `open`. */
const CLAIM_BYTES = 2 + 8 + 4 + 4;
const OPEN_BYTES = 4 + 1;

/** The maximum length of an END that evicts `givenUp` members. */
export function endBytesMax(givenUp: number, { window }: Limits): number {
  if (givenUp === 0) return END_BYTES;
  return END_BYTES + 2 + givenUp * (CLAIM_BYTES + window * (DIGEST_BYTES + OPEN_BYTES + 2 * DIGEST_BYTES));
}

/**
 * Encodes an END, a sender's last instance in an epoch: a message count of 0, the digest of the next cluster definition
 * (32 bytes) and, if that definition evicts members, the sender's progress in their streams, ordered by member id. The
 * sender's signature is at the same place as in every batch.
 */
export function encodeEnd(successor: Uint8Array, claims: readonly StreamClaim[] = []): Uint8Array {
  const writer = new ByteWriter(END_BYTES).u16(0).raw(successor.subarray(0, SUCCESSOR_BYTES));
  if (claims.length > 0) writer.u16(claims.length);
  for (const claim of claims) writeClaim(writer, claim);
  return writer.raw(UNSIGNED).take();
}

function writeClaim(writer: ByteWriter, { sender, base, delivered, open }: StreamClaim): void {
  writer.u16(sender).u64(base).u32(delivered.length);
  for (const digest of delivered) writer.raw(digest);
  writer.u32(open.length);
  for (const { instance, echo, ready } of open) {
    const alike = echo !== undefined && ready !== undefined && bytesEqual(echo, ready);
    const said = (echo === undefined ? 0 : ECHO) + (ready === undefined ? 0 : READY);
    writer.u32(instance - base).u8(alike ? said + ALIKE : said);
    if (echo !== undefined) writer.raw(echo);
    if (ready !== undefined && !alike) writer.raw(ready);
  }
}

/** Returns a copy of the next definition's digest; undefined if the payload is not an END. */
export function successorOf(payload: Uint8Array): Uint8Array | undefined {
  return isEnd(payload) ? payload.slice(COUNT_BYTES, CLAIMS_AT) : undefined;
}

/** Whether this is a valid END; with `limits`, also within those. */
export function isEnd(payload: Uint8Array, limits?: Limits): boolean {
  if (payload.length < END_BYTES || payload[0] !== 0 || payload[1] !== 0) return false;
  if (payload.length === END_BYTES) return true;
  return readClaims(payload, limits?.window ?? Number.POSITIVE_INFINITY, undefined);
}

/**
 * Returns copies of an END's claims, ordered by sender; empty
 * if it evicts no members, or is not a valid END within `limits`.
 */
export function claimsOf(payload: Uint8Array, { window }: Limits): readonly StreamClaim[] {
  const claims: StreamClaim[] = [];
  if (payload.length <= END_BYTES || payload[0] !== 0 || payload[1] !== 0) return [];
  return readClaims(payload, window, claims) ? claims : [];
}

/**
 * Checks all claims, and appends them to `into` if that is given. Without it no memory is allocated. False if any of them is
 * invalid.
 */
function readClaims(payload: Uint8Array, window: number, into: StreamClaim[] | undefined): boolean {
  const reader = new ByteReader(payload, CLAIMS_AT, payload.length - SIGNATURE_BYTES);
  const count = reader.u16();
  let last = -1;
  for (let i = 0; i < count && reader.error === undefined; i += 1) {
    const sender = reader.u16();
    if (sender <= last) reader.fail('not-canonical');
    last = sender;
    const base = reader.u64();
    const behind = reader.u32();
    // Check the count against the remaining bytes, so that a forged count cannot cause a large allocation.
    if (behind > Math.min(window, base - 1) || behind * DIGEST_BYTES > reader.remaining)
      reader.fail('out-of-range');
    const deliveredAt = reader.at;
    reader.skip(behind * DIGEST_BYTES);
    const open = readOpen(reader, base, window, into === undefined ? undefined : []);
    if (into === undefined || open === undefined || reader.error !== undefined) continue;
    const delivered = Array.from({ length: behind }, (_, k) =>
      copyDigest(payload, deliveredAt + k * DIGEST_BYTES),
    );
    into.push({ sender, base, delivered, open });
  }
  if (count === 0) reader.fail('not-canonical');
  return reader.end() === undefined;
}

function readOpen(
  reader: ByteReader,
  base: number,
  window: number,
  into: OpenClaim[] | undefined,
): OpenClaim[] | undefined {
  const count = reader.u32();
  if (count * (OPEN_BYTES + DIGEST_BYTES) > reader.remaining) reader.fail('truncated');
  let last = -1;
  for (let i = 0; i < count && reader.error === undefined; i += 1) {
    const offset = reader.u32();
    const said = reader.u8();
    const known = said === ECHO || said === READY || said === ECHO + READY || said === ECHO + READY + ALIKE;
    if (offset <= last || offset >= window || !known || !Number.isSafeInteger(base + offset))
      reader.fail('out-of-range');
    last = offset;
    const at = reader.at;
    const both = said === ECHO + READY;
    reader.skip(both ? 2 * DIGEST_BYTES : DIGEST_BYTES);
    if (into === undefined || reader.error !== undefined) continue;
    const first = copyDigest(reader.bytes, at);
    const echo = said === READY ? undefined : first;
    const ready = said === ECHO ? undefined : both ? copyDigest(reader.bytes, at + DIGEST_BYTES) : first;
    into.push({ instance: base + offset, echo, ready });
  }
  return into;
}

const UNSIGNED = new Uint8Array(SIGNATURE_BYTES);
