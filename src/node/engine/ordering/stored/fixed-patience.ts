import type { NodeId } from '../../../../base/committee/committee.ts';
import type { TotalOrder } from '../../../../protocol/order/total-order.ts';
import { Backoff } from '../backoff.ts';
import { LEADER_MS, type Patience, TICK_MS } from '../patience.ts';

/**
 * Once the leader's proposal has arrived, ordering versions 1 and 2 wait this long for each undelivered instance in
 * it.
 */
const EXPECTED_MS = 100;

/** The round timeout of ordering versions 1 and 2: a fixed time, which restarts for each member that is waited for. */
export class FixedPatience implements Patience {
  readonly #backoff: Backoff;
  #nowMs = 0;
  #wait: { readonly round: number; readonly member: NodeId; readonly sinceMs: number } | undefined;

  constructor(f: number) {
    this.#backoff = new Backoff(2 * f + 1);
  }

  tick(): void {
    this.#nowMs += TICK_MS;
  }

  observe(): void {}

  said(): void {}

  delivered(): void {}

  isOver(order: TotalOrder, member: NodeId): boolean {
    const { round } = order;
    if (member === order.leader(round)) return this.#backoff.isOver(order, this.#nowMs, LEADER_MS);
    if (this.#wait?.round !== round || this.#wait.member !== member)
      this.#wait = { round, member, sinceMs: this.#nowMs };
    return this.#nowMs - this.#wait.sinceMs >= EXPECTED_MS;
  }
}
