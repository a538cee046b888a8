import { bytesEqual } from '../../base/bytes.ts';
import type { InstanceMessage } from '../../base/codec/message.ts';
import type { NodeId } from '../../base/committee/committee.ts';
import type { Digest } from '../../base/crypto/digest.ts';

/** How much of one sender's stream a member retains for peers that lag. The same at all members. */
export interface Retention {
  readonly bytes: number;
  readonly instances: number;
  /** The window of the stream. This many instances are always retained: correct members may still be voting on them. */
  readonly window: number;
}

/** This member's part in one instance. */
interface Entry {
  /** The digest for which this member sent its ECHO vote. */
  echoed: Digest | undefined;
  delivered: Digest | undefined;
  /** The payload that this member proposed or echoed. After delivery: the delivered payload, until that is dropped. */
  held: { readonly digest: Digest; readonly payload: Uint8Array } | undefined;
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
 */
export class RetainedStream {
  readonly #retention: Retention;
  readonly #entries = new Map<number, Entry>();
  /** The lowest instances whose entry, and whose payload, have not been dropped. `#firstEntry` <= `#horizon` <= `#base`. */
  #firstEntry = 1;
  #horizon = 1;
  /** The lowest undelivered instance. */
  #base = 1;
  /** The bytes of delivered payloads that are still here. */
  #bytes = 0;

  constructor(retention: Retention) {
    this.#retention = retention;
  }

  /** The lowest instance whose payload may still be retained. The payloads of all lower instances have been dropped. */
  get horizon(): number {
    return this.#horizon;
  }

  /** The lowest undelivered instance. */
  get base(): number {
    return this.#base;
  }

  /** Retains a payload that this member has proposed, echoed or delivered, so that peers can request it. */
  hold(instance: number, digest: Digest, payload: Uint8Array): void {
    this.#entry(instance).held = { digest, payload };
  }

  echoed(instance: number, digest: Digest): void {
    this.#entry(instance).echoed = digest;
  }

  /** Records the delivery of the lowest undelivered instance, and drops what then exceeds the retention limits. */
  delivered(digest: Digest, payload: Uint8Array): void {
    this.hold(this.#base, digest, payload);
    this.#entry(this.#base).delivered = digest;
    this.#base += 1;
    this.#bytes += payload.length;
    const { bytes, instances, window } = this.#retention;
    while (this.#bytes > bytes && this.#horizon < this.#base - window) this.#dropPayloads(this.#horizon + 1);
    this.#dropPayloads(this.#base - instances);
    this.dropBelow(this.#base - instances - window);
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
    [this.#firstEntry, this.#horizon, this.#base, this.#bytes] = [instance, instance, instance, 0];
  }

  /** Returns undefined unless the payload with this digest is here. */
  payload(instance: number, digest: Digest): Uint8Array | undefined {
    const held = this.#entries.get(instance)?.held;
    return held !== undefined && bytesEqual(held.digest, digest) ? held.payload : undefined;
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
   * The messages that let a peer deliver an instance that is delivered here. DONE is enough once 2f+1 members have delivered it.
   * Before that, pass `withEcho`, and `withInitial` if this member is the sender.
   */
  repeat(instance: number, withEcho: boolean, withInitial: boolean): InstanceMessage[] {
    const { echoed, delivered, held } = this.#entries.get(instance) ?? {};
    if (delivered === undefined) return [];
    const messages: InstanceMessage[] = [];
    if (withInitial && held !== undefined) messages.push({ kind: 'initial', payload: held.payload });
    if (withEcho && echoed !== undefined) messages.push({ kind: 'echo', digest: echoed });
    return [...messages, { kind: 'done', digest: delivered }];
  }

  #dropPayloads(until: number): void {
    for (; this.#horizon < until; this.#horizon += 1) {
      const entry = this.#entry(this.#horizon);
      this.#bytes -= entry.held?.payload.length ?? 0;
      entry.held = undefined;
      entry.answered?.clear();
    }
  }

  #entry(instance: number): Entry {
    const entry = this.#entries.get(instance) ?? { echoed: undefined, delivered: undefined, held: undefined };
    this.#entries.set(instance, entry);
    return entry;
  }
}
