import { bytesEqual } from '../../base/bytes.ts';
import type { InstanceMessage, ShardMessage } from '../../base/codec/message.ts';
import type { NodeId } from '../../base/committee/committee.ts';
import type { Digest } from '../../base/crypto/digest.ts';

/** How much of one sender's stream a member retains for peers that lag. The same at all members. */
export interface Retention {
  readonly bytes: number;
  readonly instances: number;
  /** This many instances are always retained: correct members may still be voting on them. */
  readonly window: number;
}

/** What a member sends to a peer that requests a payload. It has only its shard if it has not decoded the others, or they are bad. */
export type Answer = Extract<InstanceMessage, { readonly kind: 'payload' }> | ShardMessage;

/** This member's part in one instance. */
interface Entry {
  /** The digest for which this member sent its ECHO vote. */
  echoed: Digest | undefined;
  delivered: Digest | undefined;
  /** What this member proposed or echoed. After delivery: what it has of the delivered digest, until that is dropped. */
  held: { readonly digest: Digest; readonly answer: Answer } | undefined;
  /** The bytes that the stream had delivered before this instance. */
  offset: number;
  /** By peer, the tick at which its request for the payload was last answered. */
  answered?: Map<NodeId, number>;
}

/**
 * What a broadcaster remembers of one sender's stream in order to answer peers: the counterpart of a node's log, in memory.
 *
 * Instances that all members have delivered are dropped. Otherwise payloads are dropped beyond the limits of `Retention`, and
 * digests only one window after the highest possible number of payloads. A member that delivers an instance knows that f+1 correct
 * members are at most a window behind. So a lagging member always gets f+1 DONEs and a payload, or f+1 reports that the payload is
 * gone, and never waits for ever.
 *
 * That needs f+1 correct holders, of which each keeps the payload or reports it as gone. Of shards, a member needs every such holder.
 * So with them, the limits count from `passed`: what one member drops is then beyond the limits at f+1 correct ones.
 */
export class RetainedStream {
  readonly #retention: Retention;
  readonly #wideWindow: number;
  readonly #entries = new Map<number, Entry>();
  /** The lowest instances whose entry, and whose payload, have not been dropped. `#firstEntry` <= `#horizon` <= `#base`. */
  #firstEntry = 1;
  #horizon = 1;
  /** What `#horizon` would be without `passed`. */
  #limit = 1;
  /** The lowest undelivered instance. */
  #base = 1;
  /** The bytes of all delivered payloads. */
  #delivered = 0;
  /** The lowest instance that n−f members may not have delivered. */
  passed: number = Number.POSITIVE_INFINITY;

  /** `wideWindow`: the most instances by which a member that votes can be behind. */
  constructor(retention: Retention, wideWindow: number) {
    this.#retention = retention;
    this.#wideWindow = wideWindow;
  }

  /**
   * For a peer that needs this instance: the payloads of all instances below the result are gone. A shard beyond the limits counts
   * as gone, since another holder may have dropped its own.
   */
  horizonFor(instance: number): number {
    return this.#entries.get(instance)?.held?.answer.kind === 'payload' || instance < this.#horizon
      ? this.#horizon
      : this.#limit;
  }

  /** The lowest undelivered instance. */
  get base(): number {
    return this.#base;
  }

  /** Whether more than two windows, or so many bytes, are retained only because of `passed`. */
  isOverfull(bytes: number): boolean {
    const excess = this.#limit - this.#horizon;
    if (excess === 0) return false;
    return (
      excess > 2 * this.#wideWindow || this.#bytesFrom(this.#horizon) - this.#bytesFrom(this.#limit) > bytes
    );
  }

  /** Whether a peer that needs this instance can still get it, but has used up an eighth of the retention. */
  isAtRisk(instance: number): boolean {
    const { bytes, instances } = this.#retention;
    if (instance < this.#horizon) return false;
    return 8 * (this.#base - instance) >= instances || 8 * this.#bytesFrom(instance) >= bytes;
  }

  /** Retains what this member has proposed or echoed, so that peers can request it. */
  hold(instance: number, digest: Digest, answer: Answer): void {
    this.#entry(instance).held = { digest, answer };
  }

  echoed(instance: number, digest: Digest): void {
    this.#entry(instance).echoed = digest;
  }

  /**
   * Records the delivery of the lowest undelivered instance, and drops what then exceeds the retention limits. `payload` is undefined
   * if the shards were bad. All members must count the same `length` for it, so that they come to drop the same.
   */
  delivered(digest: Digest, payload: Uint8Array | undefined, length: number): void {
    const entry = this.#entry(this.#base);
    if (payload !== undefined) entry.held = { digest, answer: { kind: 'payload', payload } };
    else if (this.answer(this.#base, digest)?.kind !== 'shard') entry.held = undefined;
    entry.delivered = digest;
    entry.offset = this.#delivered;
    this.#base += 1;
    this.#delivered += length;
    this.trim();
  }

  /** Drops what exceeds the limits. */
  trim(): void {
    const passed = Math.min(this.passed, this.#base);
    this.#limit = this.#limitAt(this.#base, this.#limit);
    this.#dropPayloads(this.#limitAt(passed, this.#horizon));
    this.dropBelow(passed - this.#retention.instances - this.#wideWindow);
  }

  /** The lowest instance from `from` on that is within the limits of a member with this base. */
  #limitAt(base: number, from: number): number {
    const { bytes, instances, window } = this.#retention;
    let limit = Math.max(from, base - instances);
    while (limit < base - window && this.#bytesFrom(limit) - this.#bytesFrom(base) > bytes) limit += 1;
    return limit;
  }

  /** Drops the delivered instances below this one. */
  dropBelow(instance: number): void {
    this.#dropPayloads(Math.min(instance, this.#base));
    for (; this.#firstEntry < Math.min(instance, this.#base); this.#firstEntry += 1)
      this.#entries.delete(this.#firstEntry);
  }

  /** The stream continues at this instance, after a gap. */
  skipTo(instance: number): void {
    for (const known of this.#entries.keys()) if (known < instance) this.#entries.delete(known);
    [this.#firstEntry, this.#horizon, this.#limit, this.#base] = [instance, instance, instance, instance];
  }

  /** Returns undefined unless something of this digest is here. */
  answer(instance: number, digest: Digest): Answer | undefined {
    const held = this.#entries.get(instance)?.held;
    return held !== undefined && bytesEqual(held.digest, digest) ? held.answer : undefined;
  }

  /** Returns undefined unless the whole payload with this digest is here. */
  payload(instance: number, digest: Digest): Uint8Array | undefined {
    const answer = this.answer(instance, digest);
    return answer?.kind === 'payload' ? answer.payload : undefined;
  }

  /** The tick at which `peer` was last sent the payload on request; undefined if it never was. */
  answeredTick(instance: number, peer: NodeId): number | undefined {
    return this.#entries.get(instance)?.answered?.get(peer);
  }

  answered(instance: number, peer: NodeId, tick: number): void {
    const entry = this.#entry(instance);
    entry.answered = (entry.answered ?? new Map()).set(peer, tick);
  }

  /** The digests of the delivered instances `from <= instance < until`, up to the first that is not here. */
  digests(from: number, until: number): Digest[] {
    const digests: Digest[] = [];
    for (let instance = from; instance < until; instance += 1) {
      const digest = this.#entries.get(instance)?.delivered;
      if (digest === undefined) break;
      digests.push(digest);
    }
    return digests;
  }

  /**
   * The votes that let a peer deliver an instance that is delivered here. DONE is enough once 2f+1 members have delivered it.
   * Before that, pass `withEcho`.
   */
  votes(instance: number, withEcho: boolean): InstanceMessage[] {
    const { echoed, delivered } = this.#entries.get(instance) ?? {};
    if (delivered === undefined) return [];
    const done = { kind: 'done', digest: delivered } as const;
    return withEcho && echoed !== undefined ? [{ kind: 'echo', digest: echoed }, done] : [done];
  }

  /** The bytes of the delivered payloads from this retained instance on. */
  #bytesFrom(instance: number): number {
    return instance < this.#base ? this.#delivered - this.#entry(instance).offset : 0;
  }

  #dropPayloads(until: number): void {
    this.#limit = Math.max(this.#limit, until);
    for (; this.#horizon < until; this.#horizon += 1) {
      const entry = this.#entry(this.#horizon);
      entry.held = undefined;
      entry.answered?.clear();
    }
  }

  #entry(instance: number): Entry {
    const known = this.#entries.get(instance);
    if (known !== undefined) return known;
    const entry = { echoed: undefined, delivered: undefined, held: undefined, offset: 0 };
    this.#entries.set(instance, entry);
    return entry;
  }
}
