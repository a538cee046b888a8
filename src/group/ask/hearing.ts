/**
 * Tells whether this member hears a quorum of members. It counts packets and has no timer, so it works alike in a hidden tab.
 *
 * Invariant: while all correct members are heard, no liar can cause a return.
 */

import type { NodeId } from '../../base/committee/committee.ts';
import { HEALTHY_MS } from '../links/peer-link.ts';
import type { ForwardClock } from './forward-clock.ts';

export class Hearing {
  readonly #quorum: number;
  readonly #time: ForwardClock;
  readonly #heardAt = new Map<NodeId, number>();

  /** `quorum` includes this member. */
  constructor(quorum: number, time: ForwardClock) {
    this.#quorum = quorum;
    this.#time = time;
  }

  get hasQuorum(): boolean {
    return this.#count(this.#time.now()) >= this.#quorum;
  }

  /** Call it for each new packet. Returns whether it is a *return*: this member had no quorum before it, and has one now. */
  heard(peer: NodeId): boolean {
    const now = this.#time.now();
    const wasSilent = now - (this.#heardAt.get(peer) ?? Number.NEGATIVE_INFINITY) >= HEALTHY_MS;
    this.#heardAt.set(peer, now);
    return wasSilent && this.#count(now) === this.#quorum;
  }

  #count(now: number): number {
    return 1 + [...this.#heardAt.values()].filter((at) => now - at < HEALTHY_MS).length;
  }
}
