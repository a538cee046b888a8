/** The minimum length of a round in ticks, and of one after the peer has lacked something. */
const ROUND_TICKS = 4;
const REPEAT_TICKS = 10;
/** A stream that stands still at the peer for this many rounds is repeated only once in as many. A liar may have stopped it. */
const STUCK_ROUNDS = 8;
/** A repetition covers this many times the instances that the peer has gained since the last, and shrinks by at most that factor. */
const REACH_FACTOR = 4;

/**
 * Decides when to repeat the messages of one stream for one peer.
 *
 * A round ends with a STATUS that the peer wrote after it had received a packet from later than the round's start. If that STATUS
 * lacks an instance that this member had spoken about before the round, messages may be lost. Only those instances are repeated. So
 * at most one repetition is in transit, however slow the link is.
 *
 * A liar can leave a whole window of its instances undecided. So repetitions that do not help cover ever fewer of them.
 */
export class Rounds {
  #roundTick = 0;
  #lackedTick = Number.NEGATIVE_INFINITY;
  /** The rounds in which the peer has lacked something, since its base last rose. */
  #stuckRounds = 0;
  /** The highest instance that this member had told the peer about when the round began. */
  #toldBefore = 0;
  /** The peer's base at the last repetition, and how many instances that could cover. */
  #repeatedFrom = 0;
  #reach = 0;

  rose(): void {
    this.#stuckRounds = 0;
  }

  /** The repetition has waited for a burst, so its round begins only now. */
  repeated(now: number): void {
    this.#roundTick = now;
  }

  /**
   * Call it for each STATUS, with its `base`. `told`: the highest instance that this member has told the peer about. Returns the
   * highest instance to repeat, or 0.
   */
  end(base: number, told: number, echoedTick: number, now: number): number {
    const isEarly = now - this.#roundTick < ROUND_TICKS || now - this.#lackedTick < REPEAT_TICKS;
    if (echoedTick <= this.#roundTick || isEarly) return 0;
    const toldBefore = this.#toldBefore;
    this.#roundTick = now;
    this.#toldBefore = told;
    if (base > toldBefore) {
      this.#repeatedFrom = 0;
      return 0;
    }
    this.#lackedTick = now;
    this.#stuckRounds += 1;
    if (this.#stuckRounds >= STUCK_ROUNDS && this.#stuckRounds % STUCK_ROUNDS !== 0) return 0;
    const lacking = toldBefore + 1 - base;
    const earned = Math.max(
      REACH_FACTOR * (base - this.#repeatedFrom),
      Math.ceil(this.#reach / REACH_FACTOR),
    );
    this.#reach = this.#repeatedFrom === 0 ? lacking : Math.min(lacking, earned);
    this.#repeatedFrom = base;
    return base + this.#reach - 1;
  }
}
