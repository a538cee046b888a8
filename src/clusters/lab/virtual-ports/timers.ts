import type { Cancel, NodeClock } from '../../../node/clock.ts';

interface Timer {
  dueMs: number;
  /** Undefined for a timer that runs once. */
  readonly everyMs: number | undefined;
  readonly run: () => void;
}

/** The timers of one process in virtual time. They run only when `fire` is called. */
export class VirtualTimers implements Pick<NodeClock, 'after' | 'every'> {
  readonly #nowMs: () => number;
  /** A process has few timers, so they need no heap. */
  readonly #timers = new Set<Timer>();

  constructor(nowMs: () => number) {
    this.#nowMs = nowMs;
  }

  readonly after = (ms: number, run: () => void): Cancel => this.#add(ms, undefined, run);

  readonly every = (ms: number, run: () => void): Cancel => this.#add(ms, ms, run);

  /** Runs the timers that are due, each once, oldest first. Like a real interval, a late one does not make up for lost time. */
  fire(): void {
    const nowMs = this.#nowMs();
    for (const timer of [...this.#timers]) {
      if (timer.dueMs > nowMs || !this.#timers.has(timer)) continue;
      if (timer.everyMs === undefined) this.#timers.delete(timer);
      else timer.dueMs = nowMs + timer.everyMs;
      timer.run();
    }
  }

  #add(ms: number, everyMs: number | undefined, run: () => void): Cancel {
    const timer = { dueMs: this.#nowMs() + ms, everyMs, run };
    this.#timers.add(timer);
    return () => void this.#timers.delete(timer);
  }
}
