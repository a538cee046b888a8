/** The largest burst, as a multiple of the amount per second. */
const BURST_SECONDS = 4;

/** An allowance that grows with time, and can be increased by `earn`. */
export class TokenBucket {
  readonly perSecond: number;
  readonly #earnedMax: number;
  /** Negative if more was earned than spent. */
  #debt = 0;
  #reckonedMs = 0;

  /** `earnedMax`: most of the earned amount that is kept. */
  constructor(perSecond: number, earnedMax = 0) {
    this.perSecond = perSecond;
    this.#earnedMax = earnedMax;
  }

  /** `nowMs`: of a monotonic clock. */
  spend(amount: number, nowMs: number): void {
    this.#workOff(nowMs);
    this.#debt += amount;
  }

  earn(amount: number): void {
    this.#debt = Math.max(-this.#earnedMax, this.#debt - amount);
  }

  isOver(nowMs: number): boolean {
    this.#workOff(nowMs);
    return this.#debt > BURST_SECONDS * this.perSecond;
  }

  #workOff(nowMs: number): void {
    const granted = ((nowMs - this.#reckonedMs) * this.perSecond) / 1_000;
    if (this.#debt > 0) this.#debt = Math.max(0, this.#debt - granted);
    this.#reckonedMs = nowMs;
  }
}
