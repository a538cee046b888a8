import type { Cancel, NodeClock } from '../../node/clock.ts';
import type { PlatformClock } from '../platforms/platform.ts';

/** An interval that is late by this many periods makes up for them, but for no more than `MISSED_MAX` at a time. */
const MISSED_MIN = 5;
const MISSED_MAX = 40;

interface Timer {
  dueMs: number;
  /** Undefined for a timer that runs once. */
  readonly everyMs: number | undefined;
  readonly run: () => void;
}

/**
 * The clock of a group. A browser runs the timers of a hidden tab as rarely as once a minute, but still passes it packets. So
 * `poke`, which is called for each packet, also runs the timers that are due, and intervals make up for missed periods.
 */
export class GroupClock implements NodeClock {
  readonly nowMs: () => number;
  readonly wallMs: () => number;
  readonly soon: NodeClock['soon'];
  readonly #platform: PlatformClock;
  /** A group has few timers, so they need no heap. */
  readonly #timers = new Set<Timer>();
  /** The one timer of the platform, which is set for the earliest of `#timers`. */
  #alarm: { readonly dueMs: number; readonly cancel: Cancel } | undefined;
  #isPoked = false;

  constructor(platform: PlatformClock) {
    this.#platform = platform;
    this.nowMs = platform.nowMs;
    this.wallMs = platform.wallMs;
    this.soon = platform.soon;
  }

  readonly after = (ms: number, run: () => void): Cancel => this.#add(ms, undefined, run);

  readonly every = (ms: number, run: () => void): Cancel => this.#add(ms, ms, run);

  poke(): void {
    if (this.#isPoked || this.#alarm === undefined || this.nowMs() < this.#alarm.dueMs) return;
    this.#isPoked = true;
    this.soon(() => {
      this.#isPoked = false;
      this.#fire();
    });
  }

  /** Cancels all timers, so that the process can end. */
  stop(): void {
    this.#timers.clear();
    this.#alarm?.cancel();
    this.#alarm = undefined;
  }

  #add(ms: number, everyMs: number | undefined, run: () => void): Cancel {
    const timer = { dueMs: this.nowMs() + ms, everyMs, run };
    this.#timers.add(timer);
    this.#setAlarm(timer.dueMs);
    return () => this.#remove(timer);
  }

  #setAlarm(dueMs: number): void {
    if (dueMs >= (this.#alarm?.dueMs ?? Number.POSITIVE_INFINITY)) return;
    this.#alarm?.cancel();
    this.#alarm = {
      dueMs,
      cancel: this.#platform.after(Math.ceil(dueMs - this.nowMs()), () => this.#fire()),
    };
  }

  #fire(): void {
    this.#alarm?.cancel();
    this.#alarm = undefined;
    const nowMs = this.nowMs();
    for (const timer of [...this.#timers]) {
      const { dueMs, everyMs } = timer;
      if (dueMs > nowMs || !this.#timers.has(timer)) continue;
      if (everyMs === undefined) this.#timers.delete(timer);
      else timer.dueMs = nowMs + everyMs;
      timer.run();
      const missed = everyMs === undefined ? 0 : Math.floor((nowMs - dueMs) / everyMs);
      if (missed >= MISSED_MIN) this.#repeat(timer, Math.min(missed, MISSED_MAX));
    }
    this.#setAlarm(this.#nextMs);
  }

  get #nextMs(): number {
    let nextMs = Number.POSITIVE_INFINITY;
    for (const { dueMs } of this.#timers) nextMs = Math.min(nextMs, dueMs);
    return nextMs;
  }

  /** An alarm for nothing would wake the process, which costs more than setting another. */
  #remove(timer: Timer): void {
    if (!this.#timers.delete(timer) || this.#alarm?.dueMs !== timer.dueMs) return;
    this.#alarm.cancel();
    this.#alarm = undefined;
    this.#setAlarm(this.#nextMs);
  }

  /** Each run waits for the work that the one before has scheduled, since the engine drops a tick while another waits. */
  #repeat(timer: Timer, times: number): void {
    this.soon(() => {
      if (!this.#timers.has(timer)) return;
      timer.run();
      if (times > 1) this.#repeat(timer, times - 1);
    });
  }
}
