/**
 * What a member keeps of one sender's delivered instances, and for how long: `docs/design/broadcaster.md#what-a-member-keeps`.
 *
 * An instance is *settled* once 2f+1 members have passed it. Until then peers may need this member's votes, and afterwards only its
 * message. A member's *horizon* is the lowest instance within `keepBytes`, or higher if f+1 members say so.
 *
 * Invariants:
 * - A message that some member may lack is dropped only below the horizons of 2f+1 members. Then all correct members come to see
 *   2f+1 such horizons, and may skip it. So across a gap nothing has to be kept.
 * - The messages take at most `keepBytes`, twice `flightBytes` and one message, since the stream waits while it `isFull`.
 */

import { bytesEqual } from '../../base/bytes.ts';
import type { ShardMessage } from '../../base/codec/message.ts';
import type { NodeId } from '../../base/committee/committee.ts';
import type { Digest } from '../../base/crypto/digest.ts';
import { codingOf } from '../broadcast/code-word.ts';
import { type Entry, KeptMessages } from './kept-messages.ts';
import type { Fetch, InstanceBody, SpanAnswer } from './messages.ts';
import type { Slot } from './open-instances.ts';
import { Ranking } from './ranking.ts';
import type { Settings } from './settings.ts';

/** The memory of an oddity, beside its shard. */
const ODDITY_BYTES = 1_024;

/**
 * What a lying sender has made of this member's part in an instance. Either it has echoed another digest, or the shards do not
 * decode, and peers need its own to see that.
 */
type Oddity = 'echoed-another' | ShardMessage;

export class Delivered {
  readonly messages: KeptMessages;
  /** What the members have reported, this one included. */
  readonly bases: Ranking;
  readonly horizons: Ranking;
  readonly #settings: Settings;
  readonly #sender: NodeId;
  /** By unsettled instance, the lowest first. */
  readonly #oddities = new Map<number, Oddity>();
  #oddBytes = 0;

  constructor(settings: Settings, sender: NodeId) {
    this.#settings = settings;
    this.#sender = sender;
    this.messages = new KeptMessages(settings.keptDigestBytes);
    this.bases = new Ranking(settings.committee.n);
    this.horizons = new Ranking(settings.committee.n);
  }

  /** The instances below this one are settled. */
  get settled(): number {
    return this.bases.reachedBy(this.#settings.committee.quorums.deliver);
  }

  /** The instances below this one may be dropped, and skipped. */
  get agreedHorizon(): number {
    return this.horizons.reachedBy(this.#settings.committee.quorums.deliver);
  }

  /** Whether the next delivery must wait until more members have reported their horizons. */
  get isFull(): boolean {
    const { keepBytes, flightBytes } = this.#settings;
    return this.messages.bytes > keepBytes + 2 * flightBytes;
  }

  /** Whether the sender's further messages must wait for this member's ECHO, until its earlier lies are settled. */
  get refusesSender(): boolean {
    return this.#oddBytes > this.#settings.flightBytes;
  }

  /** Adds the next instance. `slot` is this member's part in it, if it had one. */
  add(entry: Entry, slot: Slot | undefined): void {
    const instance = this.messages.base;
    const oddity = slot && this.#oddityOf(instance, entry, slot);
    if (oddity !== undefined) {
      this.#oddities.set(instance, oddity);
      this.#oddBytes += bytesOf(oddity);
    }
    this.messages.append(entry.payload, entry.digest);
    this.bases.raise(this.#settings.self, instance + 1);
  }

  #oddityOf(instance: number, entry: Entry, { echoed, held }: Slot): Oddity | undefined {
    if (echoed === undefined) return undefined;
    if (!bytesEqual(echoed, this.digestOf(instance, entry))) return 'echoed-another';
    return entry.payload.length === 0 && held !== undefined && 'kind' in held ? held : undefined;
  }

  skipTo(instance: number): void {
    this.messages.skipTo(instance);
    this.bases.raise(this.#settings.self, instance);
    this.trim();
  }

  /** Renews this member's horizon, and drops what it no longer needs. */
  trim(): void {
    const { committee, self, keepBytes, flightBytes } = this.#settings;
    const { messages, horizons } = this;
    messages.dropBelow(this.bases.reachedBy(committee.n));
    horizons.raise(self, messages.firstWithin(keepBytes));
    horizons.raise(self, horizons.reachedBy(committee.quorums.amplify));
    // What lies just below the horizon stays, since a member that resumes there needs time to ask for it.
    messages.dropBelow(Math.min(this.agreedHorizon, messages.firstWithin(keepBytes + flightBytes)));
    for (const [instance, oddity] of this.#oddities) {
      if (instance >= Math.max(this.settled, messages.first)) return;
      this.#oddities.delete(instance);
      this.#oddBytes -= bytesOf(oddity);
    }
  }

  digestOf(instance: number, { digest, payload }: Entry): Digest {
    return digest ?? this.#settings.hasher.digest(this.#sender, instance, payload);
  }

  /** What a peer may lack of this member's part in an unsettled instance. A member echoes whatever it delivers, unless it has echoed before. */
  owedTo(peer: NodeId, instance: number, entry: Entry): InstanceBody[] {
    const digest = this.digestOf(instance, entry);
    const owed = this.#sender === this.#settings.self ? [this.#beginning(peer, instance, entry.payload)] : [];
    if (this.#oddities.get(instance) !== 'echoed-another') owed.push({ kind: 'echo', digest });
    return [...owed, { kind: 'done', digest }];
  }

  #beginning(peer: NodeId, instance: number, payload: Uint8Array): InstanceBody {
    const { hasher, code, shardedBytesMin } = this.#settings;
    if (code === undefined || payload.length < shardedBytesMin) return { kind: 'initial', payload };
    return codingOf(hasher, code, this.#sender, instance).encode(payload).shardOf(peer);
  }

  /** The answer to a PULL. A correct peer asks for no other digest than the delivered one. */
  answerPull(instance: number): InstanceBody | undefined {
    const entry = this.messages.entry(instance);
    if (entry === undefined) return undefined;
    const { payload } = entry;
    const whole = (): Digest => this.#settings.hasher.digest(this.#sender, instance, payload);
    if (payload.length > 0 || bytesEqual(this.digestOf(instance, entry), whole()))
      return { kind: 'payload', payload };
    const oddity = this.#oddities.get(instance);
    return oddity === 'echoed-another' ? undefined : oddity;
  }

  /** The answer to a FETCH of delivered instances, and the bytes that were read for it. */
  answerFetch(from: number, { count, wantsBytes }: Fetch): readonly [SpanAnswer, number] {
    const { pieceBytes, hashing } = this.#settings;
    if (from < this.messages.first) return [{ kind: 'gone', count }, 0];
    const bytes = this.messages.piece(from, count, pieceBytes);
    return [
      wantsBytes ? { kind: 'piece', count, bytes } : { kind: 'hash', count, hash: hashing.sha256(bytes) },
      bytes.length,
    ];
  }
}

function bytesOf(oddity: Oddity): number {
  return ODDITY_BYTES + (oddity === 'echoed-another' ? 0 : oddity.shard.length);
}
