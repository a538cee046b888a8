import { copyBytes, retained } from '../../base/bytes.ts';
import { batchBytesMax } from '../../base/codec/batch.ts';
import type { ShardMessage } from '../../base/codec/message.ts';
import type { Committee, NodeId } from '../../base/committee/committee.ts';
import type { Limits } from '../../base/committee/limits.ts';
import { copyDigest, DIGEST_BYTES } from '../../base/crypto/digest.ts';
import { proofHashes } from '../../base/crypto/merkle.ts';

/** The memory overhead of a stored shard: three arrays and the objects that hold them. */
const SHARD_OVERHEAD_BYTES = 600;

/** The budget for one member's early shards in a stream: one maximum-size shard with its proof. */
export function earlyBytesMax(committee: Committee, limits: Limits): number {
  return shardBytesMax(committee, batchBytesMax(limits));
}

/** The memory that a stored shard of a payload of this length takes, with its proof. */
export function shardBytesMax({ n, quorums }: Committee, length: number): number {
  return Math.ceil(length / quorums.dataShards) + DIGEST_BYTES * proofHashes(n) + SHARD_OVERHEAD_BYTES;
}

/**
 * Holds erasure-coded shards that other members forwarded before the sender itself announced that encoding to this
 * member. Such shards may be forged, so each forwarding member has its own budget of one maximum-size shard per stream,
 * and the shards never use the sender's budget.
 */
export class EarlyShards {
  readonly #bytesMax: number;
  /** The held shards, by instance and then by forwarding member: at most one per member and instance. */
  readonly #held = new Map<number, Map<NodeId, ShardMessage>>();
  readonly #bytes = new Map<NodeId, number>();

  /** `bytesMax` is the budget of each forwarding member. */
  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  /** Whether there is a shard for this instance; with `from`, one of this member. */
  has(instance: number, from?: NodeId): boolean {
    if (this.#held.size === 0) return false;
    const shards = this.#held.get(instance);
    return from === undefined ? shards !== undefined : shards?.has(from) === true;
  }

  /** Bytes in memory, including the objects around the shards. */
  get bytes(): number {
    let bytes = 0;
    for (const each of this.#bytes.values()) bytes += each;
    return bytes;
  }

  /** Stores a copy if `from` has room left. */
  add(from: NodeId, instance: number, message: ShardMessage): void {
    const shards = this.#held.get(instance) ?? new Map<NodeId, ShardMessage>();
    const bytes = (this.#bytes.get(from) ?? 0) + lengthOf(message);
    if (shards.has(from) || bytes > this.#bytesMax) return;
    this.#held.set(instance, shards);
    this.#bytes.set(from, bytes);
    shards.set(from, {
      ...message,
      digest: copyDigest(message.digest),
      proof: copyBytes(message.proof),
      shard: retained(message.shard),
    });
  }

  /**
   * Removes and returns the next held shard of an instance, with the member that sent it. Considers only shards whose
   * digest satisfies `isNamed`.
   */
  take(
    instance: number,
    isNamed: (message: ShardMessage) => boolean,
  ): readonly [NodeId, ShardMessage] | undefined {
    for (const [from, message] of this.#held.get(instance) ?? []) {
      if (!isNamed(message)) continue;
      this.#forget(instance, from, message);
      return [from, message];
    }
    return undefined;
  }

  /** Drops the shards of an instance that has been closed. */
  drop(instance: number): void {
    for (const [from, message] of this.#held.get(instance) ?? []) this.#forget(instance, from, message);
  }

  #forget(instance: number, from: NodeId, message: ShardMessage): void {
    const shards = this.#held.get(instance);
    shards?.delete(from);
    if (shards?.size === 0) this.#held.delete(instance);
    this.#bytes.set(from, (this.#bytes.get(from) ?? 0) - lengthOf(message));
  }
}

function lengthOf({ shard, proof }: ShardMessage): number {
  return SHARD_OVERHEAD_BYTES + shard.length + proof.length;
}
