/**
 * Bounds the work that shorthand causes in one direction of one link. One byte can demand a hash, so the line is no bound. The
 * unit is one rebuilt mark or STATUS.
 *
 * The reader stops reading its link while the ration is spent. The writer keeps a smaller ration, in which it assumes that the
 * reader knows no mark, and sends ordinary frames while that is spent. So a correct peer does not have to wait.
 *
 * Invariant: only time and this member's deliveries refill a ration. A new session does not.
 */

/** A correct peer names each delivered mark once, and adds its own marks and a STATUS for each tick. */
const PER_DELIVERY = 2;
const PER_SECOND = 32;
/** How many rounds of the order each end can save up for, beside one second's refill. */
const SAVED_ROUNDS = { writer: 4, reader: 8 } as const;

export interface RationContext {
  readonly nowMs: () => number;
  /** How many instances this process has delivered. */
  readonly deliveries: () => number;
}

export class Ration {
  readonly #context: RationContext;
  readonly #savedMax: number;
  /** Negative after a frame that cost more than was left. */
  #left: number;
  /** What time and deliveries had earned at the last refill. */
  #earned = 0;

  constructor(context: RationContext, n: number, end: keyof typeof SAVED_ROUNDS) {
    this.#context = context;
    this.#savedMax = SAVED_ROUNDS[end] * n + PER_SECOND;
    this.#left = this.#savedMax;
  }

  /** Ask before each frame. */
  isSpent(): boolean {
    const { nowMs, deliveries } = this.#context;
    const earned = (PER_SECOND * nowMs()) / 1_000 + PER_DELIVERY * deliveries();
    this.#left = Math.min(this.#savedMax, this.#left + earned - this.#earned);
    this.#earned = earned;
    return this.#left <= 0;
  }

  spend(units: number): void {
    this.#left -= units;
  }
}
