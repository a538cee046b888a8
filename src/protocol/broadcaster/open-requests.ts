/** The number of requests that may be open at first, and at least. */
const LIMIT_FIRST = 4;
const LIMIT_MIN = 2;
/** The change of the limit for a timely answer, and for a missing one. */
const STEP = 2;
/** An answer is late if it takes twice as long as on an idle link, and this many ticks more. */
const QUEUE_TICKS = 8;

/**
 * The open requests for pieces to one peer, and how many there may be. The limit triples in each round trip while answers come in
 * time. It falls for each that is late or missing, so a slow link gets a short queue and a silent peer few requests.
 */
export class OpenRequests {
  /** By a text that names the span, the tick of the request. Oldest first. */
  readonly #ticks = new Map<string, number>();
  #limit = LIMIT_FIRST;
  /** The ticks that an answer takes: a moving average, and on an idle link. */
  #recentTicks = QUEUE_TICKS;
  #idleTicks = Number.POSITIVE_INFINITY;

  get size(): number {
    return this.#ticks.size;
  }

  get hasRoom(): boolean {
    return this.#ticks.size < this.#limit;
  }

  /** The ticks after which this peer has very likely answered. */
  get patienceTicks(): number {
    return 1.5 * this.#recentTicks + 2;
  }

  has(span: string): boolean {
    return this.#ticks.has(span);
  }

  open(span: string, now: number): void {
    if (!this.#ticks.has(span)) this.#ticks.set(span, now);
  }

  answered(span: string, now: number): void {
    const askedTick = this.#ticks.get(span);
    if (askedTick === undefined) return;
    const ticks = now - askedTick;
    this.#recentTicks += (ticks - this.#recentTicks) / 4;
    // At the lowest limit the delay is the link's own, which may have grown.
    this.#idleTicks = this.#limit === LIMIT_MIN ? ticks : Math.min(this.#idleTicks, ticks);
    if (ticks > 2 * this.#idleTicks + QUEUE_TICKS) this.#limit = Math.max(LIMIT_MIN, this.#limit - 1);
    else if (this.#limit < 4 * this.#ticks.size) this.#limit += STEP;
    this.#ticks.delete(span);
  }

  /** The peer has received a packet of this tick, so it will not answer earlier requests any more. */
  closeBefore(echoedTick: number): void {
    // One lost packet or a short outage takes many requests with it, so the limit falls by half at most.
    const least = Math.max(LIMIT_MIN, Math.floor(this.#limit / 2));
    for (const [span, askedTick] of this.#ticks) {
      if (askedTick >= echoedTick) return;
      this.#ticks.delete(span);
      this.#limit = Math.max(least, this.#limit - STEP);
    }
  }
}
