import { bytesEqual } from '../../base/bytes.ts';
import { batchBytesMax } from '../../base/codec/batch.ts';
import { markPayloadBytesMax } from '../../base/codec/mark.ts';
import type { CodedMessage } from '../../base/codec/message.ts';
import type { Committee, NodeId } from '../../base/committee/committee.ts';
import type { Limits } from '../../base/committee/limits.ts';
import { DIGEST_BYTES, type Digest } from '../../base/crypto/digest.ts';
import { ErasureCode } from '../../base/crypto/erasure/code.ts';
import { proofHashes } from '../../base/crypto/merkle.ts';
import { codingOf, decodingIn, ownShardIn } from '../broadcast/code-word.ts';
import { earlyBytesMax, type StreamCoding } from '../stream/stream.ts';
import type { MemberCoding, MemberOptions } from './options.ts';

/**
 * The smallest committee that accepts payloads in shards; the same at all members. In smaller ones a sender uploads at most
 * five times its payload, and shards would cost the others more than they save the sender.
 */
export const CODED_MEMBERS_MIN = 7;
/** The shortest payload that is sent in shards: the overhead of proofs and digests is small from here on. */
export const CODED_BYTES_MIN = 65_536;

/**
 * Most bytes of payloads and shards that a member holds for one sender: the budget, the lowest instance in excess of it, and
 * a second payload if it echoed another one than was decided. With shards also: early ones of each other member, this
 * member's own shard twice, and the proofs in the lowest instance.
 */
export function senderBytesMax(
  committee: Committee,
  limits: Limits,
  { membersMin = CODED_MEMBERS_MIN }: MemberCoding = {},
): number {
  const { n } = committee;
  const shard = earlyBytesMax(committee, limits) + DIGEST_BYTES * proofHashes(n);
  return limits.bytesPerSender + 2 * batchBytesMax(limits) + (n < membersMin ? 0 : (n + 1) * shard);
}

/** How the streams of a member are coded; undefined if they are not. */
export function streamCodingOf({ committee, limits, coding = {} }: MemberOptions): StreamCoding | undefined {
  const { n, quorums } = committee;
  const { product, membersMin = CODED_MEMBERS_MIN, bytesMin = CODED_BYTES_MIN } = coding;
  if (n < membersMin) return undefined;
  // Members read a mark before they vote for it.
  const whole = limits.ordered === true ? markPayloadBytesMax(n) : 0;
  return { code: new ErasureCode(quorums.dataShards, n, product), bytesMin: Math.max(bytesMin, whole + 1) };
}

/** How a member stores delivered payloads. */
export interface Stored {
  /** The message that was sent to `to` when an own instance began: INITIAL, or its shard. For a `recall` with `full`. */
  readonly beginning: (
    instance: number,
    digest: Digest,
    payload: Uint8Array,
    to: NodeId,
  ) => readonly CodedMessage[];
  /** Whether these bytes are a payload that was sent in shards, or prove that the shards do not decode. */
  readonly standsFor: (sender: NodeId, instance: number, digest: Digest, bytes: Uint8Array) => boolean;
  /**
   * The answer to a PULL in an instance that was not delivered: the bytes that the ECHO vouched for; undefined if these are
   * others.
   */
  readonly vouched: (
    sender: NodeId,
    instance: number,
    digest: Digest,
    bytes: Uint8Array,
  ) => CodedMessage | undefined;
}

/** See `Stored`. */
export function storedOf(options: MemberOptions): Stored {
  const { hasher, self } = options;
  const coding = streamCodingOf(options);
  return {
    beginning: (instance, digest, payload, to) => {
      if (coding === undefined || bytesEqual(hasher.digest(self, instance, payload), digest))
        return [{ kind: 'initial', payload }];
      const word = codingOf(hasher, coding.code, self, instance).encode(payload);
      return [{ kind: 'dispersal', digest, length: payload.length }, word.shardOf(to)];
    },
    standsFor: (sender, instance, digest, bytes) =>
      coding !== undefined &&
      decodingIn(codingOf(hasher, coding.code, sender, instance), bytes, digest) !== undefined,
    vouched: (sender, instance, digest, bytes) => {
      if (bytesEqual(hasher.digest(sender, instance, bytes), digest))
        return { kind: 'payload', payload: bytes };
      return coding && ownShardIn(codingOf(hasher, coding.code, sender, instance), bytes, digest, self);
    },
  };
}
