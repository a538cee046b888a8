/** A stream stands still after so many ticks without progress. Each flush that does not help adds as many. */
const STILL_TICKS = 80;
/** A longer pause between two reports is an outage, which does not count. */
const PAUSE_TICKS_MAX = 24;
/** A flush repeats this many times the instances that the peer has gained since the last. */
const REACH_FACTOR = 4;

/** Notices that one stream makes no progress between this member and one peer, although one of them lacks something. */
export class Standstill {
  #lowerBase = 0;
  #reportTick = 0;
  #ticks = 0;
  /** When the standstill began, or the last repetition left. */
  #sinceTick = 0;
  #flushes = 0;
  #flushedBase = Number.POSITIVE_INFINITY;

  /** Call it for each STATUS, with the lower of the two bases. Returns whether a flush is due. */
  isDue(lowerBase: number, differs: boolean, now: number): boolean {
    if (differs && lowerBase === this.#lowerBase)
      this.#ticks += Math.min(now - this.#reportTick, PAUSE_TICKS_MAX);
    else {
      this.#ticks = 0;
      this.#sinceTick = now;
      this.#flushes = 0;
    }
    this.#lowerBase = lowerBase;
    this.#reportTick = now;
    return this.#ticks >= STILL_TICKS * (1 + this.#flushes);
  }

  /**
   * The flush has come, and the peer is at `base`. Returns the highest instance to repeat. That is 0 while the peer has not echoed a
   * later tick than that of the last copy, which may still be on a slow link.
   */
  flushed(base: number, echoedTick: number, now: number): number {
    this.#ticks = 0;
    this.#flushes += 1;
    if (echoedTick <= this.#sinceTick) return 0;
    const reach = Math.max(1, REACH_FACTOR * (base - this.#flushedBase));
    this.#sinceTick = now;
    this.#flushedBase = base;
    return base + reach - 1;
  }
}
