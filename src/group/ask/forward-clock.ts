import type { NodeClock } from '../../node/clock.ts';

/** Browsers round both clocks, so a smaller step backwards is not taken for a change of the wall clock. */
const STEP_MS_MIN = 250;

type Clocks = Pick<NodeClock, 'nowMs' | 'wallMs'>;

/**
 * The wall clock without its jumps backwards. The monotonic clock alone would not do for a deadline, since it can stand still while
 * the device sleeps. A jump forwards cannot be told from such a sleep.
 */
export class ForwardClock {
  readonly #clocks: Clocks;
  /** How far the wall clock is ahead of the monotonic one. */
  #leadMs = Number.NEGATIVE_INFINITY;
  /** The sum of all jumps backwards. */
  #setBackMs = 0;

  constructor(clocks: Clocks) {
    this.#clocks = clocks;
  }

  now(): number {
    const beforeMs = this.#clocks.nowMs();
    const wallMs = this.#clocks.wallMs();
    // The process can be suspended between two readings. With one on each side, that does not look like a jump.
    const lostMs = Math.round(this.#leadMs - (wallMs - beforeMs));
    const leadMs = wallMs - this.#clocks.nowMs();
    if (lostMs > STEP_MS_MIN) this.#setBackMs += lostMs;
    if (lostMs > STEP_MS_MIN || leadMs > this.#leadMs) this.#leadMs = leadMs;
    return wallMs + this.#setBackMs;
  }

  /** Converts a time of this clock to the wall clock, as that was set at the last `now`. */
  toWall(at: number): number {
    return at - this.#setBackMs;
  }
}
