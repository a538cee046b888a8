import { clearTimeout, setTimeout } from 'node:timers';
import { monotonicMs } from '../../../host/platform/clock.ts';

type Fields = Readonly<Record<string, unknown>>;

/** The fields that distinguish events with the same name. Events that differ only in other fields count as repeats. */
const IDENTITY = ['peer', 'sender', 'seq', 'code', 'reason', 'consumer', 'user'] as const;

/** Number of different events remembered at a time. */
const KINDS_MAX = 256;

/** How many equal events are written within a time. */
export interface RepeatLimit {
  readonly windowMs: number;
  readonly linesMax: number;
}

interface Held {
  readonly write: (fields: Fields) => void;
  readonly fields: Fields;
  readonly count: number;
  readonly sinceMs: number;
}

/**
 * Collapses repeated log events. The first few in a time window are written; the rest are counted, and summarised in
 * one line when the window ends.
 */
export class Repeats {
  readonly #limit: RepeatLimit;
  readonly #written = new Map<string, { lines: number; readonly sinceMs: number }>();
  /** Ordered by the last occurrence of each event, so that the last line of a summary is about the latest one. */
  readonly #held = new Map<string, Held>();
  readonly #keepsOrder: boolean;
  #timer: NodeJS.Timeout | undefined;

  /** With `keepsOrder`, events that are held back are written before any later line. */
  constructor(limit: RepeatLimit, { keepsOrder = false } = {}) {
    this.#limit = limit;
    this.#keepsOrder = keepsOrder;
  }

  /** Calls `write` now, or later with the last `fields` and the number of events. */
  pass(level: string, event: string, fields: Fields, write: (fields: Fields) => void): void {
    const key = JSON.stringify([level, event, ...IDENTITY.map((name) => String(fields[name]))]);
    const written = this.#written.get(key) ?? this.#begin(key);
    if (written.lines < this.#limit.linesMax) {
      written.lines += 1;
      if (this.#keepsOrder) this.#release();
      write(fields);
      return;
    }
    const count = (this.#held.get(key)?.count ?? 0) + 1;
    this.#held.delete(key);
    this.#held.set(key, { write, fields, count, sinceMs: written.sinceMs });
  }

  /** Ends the window: writes all lines that are held back. */
  flush(): void {
    clearTimeout(this.#timer);
    this.#timer = undefined;
    this.#written.clear();
    this.#release();
  }

  #begin(key: string): { lines: number; readonly sinceMs: number } {
    if (this.#written.size >= KINDS_MAX) this.flush();
    const written = { lines: 0, sinceMs: monotonicMs() };
    this.#written.set(key, written);
    this.#timer ??= setTimeout(() => this.flush(), this.#limit.windowMs).unref();
    return written;
  }

  #release(): void {
    for (const { write, fields, count, sinceMs } of this.#held.values()) {
      const seconds = Math.max(1, Math.round((monotonicMs() - sinceMs) / 1_000));
      write({ ...fields, repeated: count, within_s: seconds });
    }
    this.#held.clear();
  }
}
