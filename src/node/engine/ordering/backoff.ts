import type { TotalOrder } from '../../../protocol/order/total-order.ts';

/** No member waits longer for a leader. */
export const TIMEOUT_MS_MAX = 128_000;

/**
 * Times the wait of each round, and lengthens the timeout while rounds pass without a cut. `proofs/Spec/Timing.lean` has the same rule.
 *
 * Two bounds limit the growth, and the lower one holds:
 * - The timeout doubles with the number of undecided rounds. An outage completes no rounds, so it adds nothing.
 * - It grows by a share of the time that this member has waited in those rounds. While links fail, hundreds of rounds can pass without
 *   any wait. They show nothing about the timeout, and would let the next silent leader hold up the order for minutes.
 */
export class Backoff {
  readonly #roundsPerDoubling: number;
  readonly #ignoredRounds: number;
  /** The round of the last wait, its start, and its length so far. */
  #round = 0;
  #sinceMs = 0;
  #waitedMs = 0;
  /** The sum of the waits before that one. It begins anew once a cut has reached the round of the last wait. */
  #earlierMs = 0;

  /** The first `ignoredRounds` undecided rounds do not count towards a doubling. */
  constructor(roundsPerDoubling: number, ignoredRounds = 0) {
    this.#roundsPerDoubling = roundsPerDoubling;
    this.#ignoredRounds = ignoredRounds;
  }

  /** Whether the wait in the current round has timed out. The first call in a round starts it. `baseMs` is the timeout after a cut. */
  isOver({ round, decided }: Pick<TotalOrder, 'round' | 'decided'>, nowMs: number, baseMs: number): boolean {
    if (round !== this.#round) {
      this.#earlierMs = this.#round > decided.round ? this.#earlierMs + this.#waitedMs : 0;
      this.#round = round;
      this.#sinceMs = nowMs;
    }
    const passed = Math.max(0, round - decided.round - 1 - this.#ignoredRounds);
    const doubledMs = baseMs * 2 ** Math.floor(passed / this.#roundsPerDoubling);
    const earnedMs = baseMs + this.#earlierMs / this.#roundsPerDoubling;
    const timeoutMs = Math.min(doubledMs, earnedMs, TIMEOUT_MS_MAX);
    this.#waitedMs = Math.min(nowMs - this.#sinceMs, timeoutMs);
    return this.#waitedMs >= timeoutMs;
  }
}
