import { bytesEqual } from '../../base/bytes.ts';
import { batchBytesMax } from '../../base/codec/batch.ts';
import { markPayloadBytesMax } from '../../base/codec/mark.ts';
import type { CodedMessage } from '../../base/codec/message.ts';
import type { Committee, NodeId } from '../../base/committee/committee.ts';
import type { Limits } from '../../base/committee/limits.ts';
import { thresholdsOf } from '../../base/committee/thresholds.ts';
import { DIGEST_BYTES, type Digest } from '../../base/crypto/digest.ts';
import { ErasureCode } from '../../base/crypto/erasure/code.ts';
import { proofHashes } from '../../base/crypto/merkle.ts';
import { codingOf, decodingIn, ownShardIn } from '../broadcast/code-word.ts';
import { earlyBytesMax } from '../stream/early-shards.ts';
import type { StreamCoding } from '../stream/instance.ts';
import type { MemberCoding, MemberOptions } from './options.ts';

/**
 * The smallest committee that uses erasure-coded shards; it must be the same at all members. In a smaller
 * committee a sender uploads its payload at most five times, and shards would cost the others more than they
 * save the sender.
 */
export const CODED_MEMBERS_MIN = 7;
/** The shortest payload that is sent in shards: the overhead of proofs and digests is small from here on. */
export const CODED_BYTES_MIN = 65_536;

/**
 * Upper bound on the payload and shard bytes that a member holds for one sender. It adds up the byte budget,
 * the lowest instance (which may exceed the budget), and a second payload if the member echoed one that was
 * not decided. With shards it adds an early shard from each other member, this member's own shard twice, and
 * their proofs.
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

/** The erasure coding settings for a member's streams; undefined if the committee is too small to use shards. */
export function streamCodingOf({ committee, limits, coding = {} }: MemberOptions): StreamCoding | undefined {
  const { n, quorums } = committee;
  const { product, membersMin = CODED_MEMBERS_MIN, bytesMin = CODED_BYTES_MIN, ...switches } = coding;
  if (n < membersMin || !thresholdsOf(committee).mayLackPayloads) return undefined;
  // Marks are never sharded, because members must read a mark before they vote for it.
  const whole = limits.ordered === true ? markPayloadBytesMax(n) : 0;
  const code = new ErasureCode(quorums.dataShards, n, product);
  return { code, bytesMin: Math.max(bytesMin, whole + 1), ...switches };
}

/** Rebuilds protocol messages from stored payloads, which may have been broadcast whole or in shards. */
export interface Stored {
  /**
   * The messages that started one of this member's instances at the peer `to`: INITIAL, or DISPERSAL and the
   * peer's shard. Used for a `recall` effect with `full` set.
   */
  readonly beginning: (
    instance: number,
    digest: Digest,
    payload: Uint8Array,
    to: NodeId,
  ) => readonly CodedMessage[];
  /**
   * Whether `digest` belongs to a sharded broadcast of these bytes, or the bytes prove that its shards do not
   * decode.
   */
  readonly standsFor: (sender: NodeId, instance: number, digest: Digest, bytes: Uint8Array) => boolean;
  /**
   * The response to a PULL in an instance that this member did not deliver: the payload or shard that it
   * echoed. Undefined if the stored bytes do not match `digest`.
   */
  readonly vouched: (
    sender: NodeId,
    instance: number,
    digest: Digest,
    bytes: Uint8Array,
  ) => CodedMessage | undefined;
}

/** Creates the `Stored` functions for a member's coding settings. */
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
