/**
 * The responses that holders still owe in one stream. On a narrow line they stand in a queue, which each further copy of a payload
 * would lengthen. So such a copy is requested only from a holder that has little else to send.
 *
 * Invariant: f holders alone can show no queue, and take no room from another holder.
 *
 * Limits: for each member, the requests of two windows.
 */

import type { NodeId } from '../../base/committee/committee.ts';
import { thresholdsOf } from '../../base/committee/thresholds.ts';
import type { StreamOptions } from './instance.ts';

/** A holder is asked for a further copy while it owes fewer responses than this; in a queue, while it owes none. */
const FEW = 4;
/** While some members have not voted, a holder owes at most so many first copies. The first voter would otherwise get all requests. */
const MANY = 32;
/** What a response that is not late adds to such a limit, so that a fast line is soon used in full. */
const GAIN = 4;
/** A response that takes so long stands in a queue. */
const LATE_TICKS = 15;
/** In a queue, holders finish at about the same time. So the first one waits as long as its last response took, and at most this. */
const REST_TICKS = 40;

interface Holder {
  /** By instance, the tick of each request that has no response, in their sequence. */
  readonly askedTicks: Map<number, number>;
  /** What has been added to `MANY` and to `FEW`. */
  firstGain: number;
  furtherGain: number;
  /** Until when it takes no further copies, after a response from a queue. */
  restTick: number;
}

export class OwedResponses {
  readonly #options: StreamOptions;
  readonly #holders = new Map<NodeId, Holder>();

  constructor(options: StreamOptions) {
    this.#options = options;
  }

  /** Whether a correct holder's response is late, and has another behind it. */
  isQueued(tick: number): boolean {
    let late = 0;
    for (const { askedTicks } of this.#holders.values())
      if (askedTicks.size > 1 && tick - (askedTicks.values().next().value ?? tick) >= LATE_TICKS) late += 1;
    return late >= thresholdsOf(this.#options.committee).witnesses;
  }

  countOf(id: NodeId): number {
    return this.#holders.get(id)?.askedTicks.size ?? 0;
  }

  /** Whether this holder may be asked for a first copy, although others may still turn out to be holders. */
  takesFirst(id: NodeId): boolean {
    return this.countOf(id) < MANY + (this.#holders.get(id)?.firstGain ?? 0);
  }

  /** Whether this holder may be asked for a payload that another has been asked for. */
  takesFurther(id: NodeId, tick: number): boolean {
    const holder = this.#holders.get(id);
    if (holder === undefined) return true;
    const count = holder.askedTicks.size;
    if (tick < holder.restTick) return false;
    return count === 0 || (count < FEW + holder.furtherGain && !this.#hasAnyQueue(tick));
  }

  asked(id: NodeId, instance: number, tick: number): void {
    const holder = this.#holders.get(id) ?? {
      askedTicks: new Map(),
      firstGain: 0,
      furtherGain: 0,
      restTick: 0,
    };
    const { askedTicks } = holder;
    this.#holders.set(id, holder);
    if (!askedTicks.has(instance)) askedTicks.set(instance, tick);
    if (askedTicks.size > 2 * this.#options.limits.window)
      askedTicks.delete(askedTicks.keys().next().value as number);
  }

  /** Returns whether the response was owed. `isStandIn`: whether the payload is still missing, although another holder was asked first. */
  responded(id: NodeId, instance: number, tick: number, isStandIn: boolean): boolean {
    const holder = this.#holders.get(id);
    const askedTick = holder?.askedTicks.get(instance);
    if (holder === undefined || askedTick === undefined) return false;
    const isLate = tick - askedTick >= LATE_TICKS;
    holder.askedTicks.delete(instance);
    holder.firstGain = isLate ? 0 : holder.firstGain + GAIN;
    holder.furtherGain = isLate || !isStandIn ? 0 : holder.furtherGain + GAIN;
    // It has promptly sent all that it owed, so it may take over the share of a silent holder.
    if (holder.askedTicks.size === 0) holder.furtherGain = Math.max(holder.furtherGain, holder.firstGain);
    const rests = !isStandIn && this.#hasAnyQueue(tick);
    holder.restTick = rests ? tick + Math.min(tick - askedTick, REST_TICKS) : 0;
    return true;
  }

  /** The requests to `id` may have been lost with its link. */
  linkReset(id: NodeId): void {
    this.#holders.delete(id);
  }

  /** Call it when nothing is missing. */
  clear(): void {
    if (this.#holders.size > 0) this.#holders.clear();
  }

  /** The links notice a queue sooner than responses do. */
  #hasAnyQueue(tick: number): boolean {
    return this.#options.isQueued?.() === true || this.isQueued(tick);
  }
}
