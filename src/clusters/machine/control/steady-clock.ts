import type { NodeClock } from '../../../node/clock.ts';

/** A jump of the wall clock up to this size is accepted at once. */
const STEP_MS_MAX = 5_000;
/** A larger jump is accepted once it has lasted this long. */
const PROBATION_MS = 60_000;

/**
 * The time that a member reports to the others. The agreed time never goes back, so one tick from a clock that has
 * jumped ahead could freeze it. After a jump, this class therefore follows the monotonic clock until the jump has
 * lasted for `PROBATION_MS`. The wall clock at startup is trusted, so a cluster that was shut down has the right time
 * at once.
 */
export class SteadyClock {
  readonly #clock: Pick<NodeClock, 'nowMs' | 'wallMs'>;
  /** The last accepted difference between the wall clock and the monotonic clock. */
  #offsetMs: number;
  #step: { readonly offsetMs: number; readonly sinceMs: number } | undefined;

  constructor(clock: Pick<NodeClock, 'nowMs' | 'wallMs'>) {
    this.#clock = clock;
    this.#offsetMs = clock.wallMs() - clock.nowMs();
  }

  /**
   * Returns the time, which is never later than the wall clock. Call it often: a large jump of the wall clock is
   * accepted only `PROBATION_MS` after the first call that sees it.
   */
  read(): number {
    const [wallMs, nowMs] = [this.#clock.wallMs(), this.#clock.nowMs()];
    const offsetMs = wallMs - nowMs;
    const isNear = (otherMs: number): boolean => Math.abs(offsetMs - otherMs) <= STEP_MS_MAX;
    if (!isNear(this.#offsetMs)) {
      if (this.#step === undefined || !isNear(this.#step.offsetMs)) this.#step = { offsetMs, sinceMs: nowMs };
      if (nowMs - this.#step.sinceMs < PROBATION_MS) return Math.min(wallMs, nowMs + this.#offsetMs);
    }
    this.#offsetMs = offsetMs;
    this.#step = undefined;
    return wallMs;
  }
}
