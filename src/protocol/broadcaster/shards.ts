/**
 * What a broadcaster adds to the shards of `Member`: when they are used, and what it answers from memory.
 *
 * A member of an earlier release can deliver no payload that went in shards, and a silent peer may be such a member. So:
 * - A member *takes* shards once all its peers have shown that they know them, or f+1 say that they take them. Either way, all correct
 *   members know them.
 * - It sends shards once n−f members take them. Then f+1 correct ones say so, and every correct member comes to take them.
 * - Finding that out takes three delays, for which the first long message waits.
 */

import { bytesEqual } from '../../base/bytes.ts';
import type { CodedMessage, ShardMessage } from '../../base/codec/message.ts';
import type { NodeId } from '../../base/committee/committee.ts';
import { thresholdsOf } from '../../base/committee/thresholds.ts';
import type { Digest } from '../../base/crypto/digest.ts';
import { codingOf, ownShardIn } from '../broadcast/code-word.ts';
import { type Stored, storedOf, streamCodingOf } from '../member/coding.ts';
import type { MemberCoding } from '../member/options.ts';
import type { StreamCoding } from '../stream/instance.ts';
import type { Packet } from './packet.ts';
import type { Settings } from './settings.ts';

/** The first long message waits for the peers' answers for so many ticks at most, and then goes whole. */
const WAIT_TICKS = 20;

export class Shards {
  readonly #settings: Settings;
  /** Undefined if these settings have no shards. */
  readonly #coding: StreamCoding | undefined;
  readonly #stored: Stored;
  readonly #knowing = new Set<NodeId>();
  readonly #taking = new Set<NodeId>();
  #isTaking = false;
  #hasGreeted = false;
  #hasMetEarlierRelease = false;
  /** The first long message of this member. */
  #first: { readonly seq: number; readonly tick: number } | undefined;

  constructor(settings: Settings) {
    this.#settings = settings;
    this.#coding = streamCodingOf(settings);
    this.#stored = storedOf(settings);
  }

  /** Whether these settings have shards at all. */
  get areOn(): boolean {
    return this.#coding !== undefined;
  }

  get isTaking(): boolean {
    return this.#isTaking;
  }

  /** The option of `Member`. */
  get coding(): MemberCoding {
    return { ...this.#settings.coding, isAccepting: () => this.#isTaking, isSending: () => this.#isSending };
  }

  get #isSending(): boolean {
    return this.#isTaking && 1 + this.#taking.size >= thresholdsOf(this.#settings.committee).present;
  }

  /** Notes a valid packet. Returns whether all peers should get one now, since this member has news for them. */
  heard(peer: NodeId, { isCurrent, takesShards }: Packet): boolean {
    if (this.#coding === undefined) return false;
    const { n, quorums } = this.#settings.committee;
    const wasTaking = this.#isTaking;
    if (isCurrent) this.#knowing.add(peer);
    else this.#hasMetEarlierRelease = true;
    if (takesShards) this.#taking.add(peer);
    this.#isTaking = this.#knowing.size === n - 1 || this.#taking.size >= quorums.adopt;
    return this.#greets() || this.#isTaking !== wasTaking;
  }

  /** Notes an own message. Returns as `heard`. */
  submitted(seq: number, length: number, tick: number): boolean {
    if (this.#coding === undefined || length < this.#coding.bytesMin) return false;
    this.#first ??= { seq, tick };
    return this.#greets();
  }

  /** The lowest own message that must not be sent yet. */
  waitingSeq(tick: number): number {
    const first = this.#first;
    const isOver = first === undefined || tick >= first.tick + WAIT_TICKS || this.#hasMetEarlierRelease;
    return isOver || this.#isSending ? Number.POSITIVE_INFINITY : first.seq;
  }

  #greets(): boolean {
    const isFirst = !this.#hasGreeted;
    this.#hasGreeted = true;
    return isFirst;
  }

  /** This member's shard, if `Member` has asked to keep that in place of a payload. */
  ownShardIn(sender: NodeId, instance: number, digest: Digest, kept: Uint8Array): ShardMessage | undefined {
    const { hasher, self } = this.#settings;
    return (
      this.#coding && ownShardIn(codingOf(hasher, this.#coding.code, sender, instance), kept, digest, self)
    );
  }

  /** Whether the digest is that of this payload, whole or in shards. */
  isPayload(sender: NodeId, instance: number, digest: Digest, payload: Uint8Array): boolean {
    if (bytesEqual(this.#settings.hasher.digest(sender, instance, payload), digest)) return true;
    return this.#stored.standsFor(sender, instance, digest, payload);
  }

  /** The messages with which this member has begun its instance at the peer `to`. */
  beginning(instance: number, digest: Digest, payload: Uint8Array, to: NodeId): readonly CodedMessage[] {
    const isShort = payload.length < (this.#coding?.bytesMin ?? Number.POSITIVE_INFINITY);
    return isShort ? [{ kind: 'initial', payload }] : this.#stored.beginning(instance, digest, payload, to);
  }
}
