/** The links of a plan, and their clock in whole milliseconds. Liars have perfect links. */
export class Lines {
  nowMs = 0;
  /** The packets that a full queue has dropped. */
  overflows = 0;
  /** Runs first in each millisecond, and so gets the places that have become free in the queues. */
  first = () => undefined;
  #plan;
  #prng;
  #due = new Map();
  /** By queue, the times at which its packets leave. */
  #queues = new Map();

  constructor(plan, prng) {
    this.#plan = plan;
    this.#prng = prng;
  }

  after(ms, run) {
    const atMs = this.nowMs + Math.max(1, Math.ceil(ms));
    if (this.#due.has(atMs)) this.#due.get(atMs).push(run);
    else this.#due.set(atMs, [run]);
  }

  every(ms, run) {
    const again = () => {
      this.after(ms, again);
      run();
    };
    this.after(1 + this.#prng.below(ms), again);
  }

  /** Returns whether the condition came to hold in time. */
  pass(ms, holds = () => false) {
    for (const endMs = this.nowMs + ms; this.nowMs < endMs; ) {
      if (this.nowMs % 50 === 0 && holds()) return true;
      this.nowMs += 1;
      this.first();
      for (const run of this.#due.get(this.nowMs) ?? []) run();
      this.#due.delete(this.nowMs);
    }
    return holds();
  }

  carry(from, to, bytes, arrive) {
    const { liars, distancesMs, jitterMs, lostPercent } = this.#plan;
    if (liars.includes(from)) return this.#isCut(from, to) || this.after(1, arrive);
    const queuedMs = this.#enqueue(from, to, bytes);
    if (queuedMs === undefined || this.#isCut(from, to) || this.#prng.chance(lostPercent, 100)) return;
    const delayMs = queuedMs + Math.max(distancesMs[from], distancesMs[to]) + this.#prng.below(jitterMs + 1);
    this.after(delayMs, arrive);
    if (this.#prng.chance(lostPercent, 400)) this.after(delayMs + this.#prng.below(2_000), arrive);
  }

  /** Returns the time in the queue, or undefined if that is full. */
  #enqueue(from, to, bytes) {
    const { queue } = this.#plan;
    if (!queue || queue.of?.includes(from) === false) return 0;
    const name = queue.isShared ? from : `${from} ${to}`;
    const waiting = this.#queues.get(name) ?? [];
    this.#queues.set(name, waiting);
    while (waiting[0] <= this.nowMs) waiting.shift();
    if (waiting.length >= queue.places) {
      this.overflows += 1;
      return undefined;
    }
    waiting.push((waiting.at(-1) ?? this.nowMs) + bytes / queue.bytesPerMs);
    return waiting.at(-1) - this.nowMs;
  }

  #isCut(from, to) {
    const { outages, liars } = this.#plan;
    return outages.some(({ fromMs, untilMs, hub, cut }) => {
      if (this.nowMs < fromMs || this.nowMs >= untilMs) return false;
      if (cut !== undefined) return cut.includes(from) || cut.includes(to);
      return ![from, to].some((id) => id === hub || liars.includes(id));
    });
  }
}
