/** A peer gets this many bytes for each tick, and can save up those of `SAVED_TICKS`. */
const BYTES_PER_TICK = 65_536;
const SAVED_TICKS = 10;
/** It also gets each delivered byte so often, and can save up as many copies of all that is kept. */
const COPIES = 3;
/** Whatever it has saved, it gets no more in one tick. */
const BURST_BYTES = 4_194_304;
/** A short answer costs as much time as this many bytes. */
const ANSWER_BYTES_MIN = 128;

/**
 * How many bytes this member still sends again, or hashes, at one peer's wish. That bounds the work and the memory which short
 * requests can cause, but lets a member that returns fetch all that it lacks at once.
 */
export class Allowance {
  /** The bytes that the peer may still get in the present burst. */
  share = 0;
  #bytes = SAVED_TICKS * BYTES_PER_TICK;
  #burst = BURST_BYTES;

  get isSpent(): boolean {
    return this.#bytes <= 0 || this.#burst <= 0;
  }

  /** `readBytes` were read or encoded for an answer of `sentBytes`. */
  charge(sentBytes: number, readBytes: number): void {
    const cost = Math.max(sentBytes, readBytes, ANSWER_BYTES_MIN);
    this.share -= sentBytes;
    this.#bytes -= cost;
    this.#burst -= cost;
  }

  /** Of all senders together: the bytes that were delivered since the last tick, and those that are kept. */
  tick(deliveredBytes: number, keptBytes: number): void {
    const most = SAVED_TICKS * BYTES_PER_TICK + COPIES * keptBytes;
    this.#bytes = Math.min(most, this.#bytes + BYTES_PER_TICK + COPIES * deliveredBytes);
    this.#burst = BURST_BYTES;
  }
}
