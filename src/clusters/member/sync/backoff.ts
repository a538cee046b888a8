const FIRST_MS = 100;
const LONG_MS = 5_000;
const LONGEST_MS = 60_000;

/** Exponential backoff for sources that had no useful answer: each pause is twice the previous one, up to a minute. */
export class Backoff {
  readonly #nowMs: () => number;
  readonly #pauses = new Map<string, { readonly ms: number; readonly untilMs: number }>();

  constructor(nowMs: () => number) {
    this.#nowMs = nowMs;
  }

  isDue(source: string): boolean {
    return this.#nowMs() >= (this.#pauses.get(source)?.untilMs ?? 0);
  }

  /** Whether the pause of this source has grown to several seconds. */
  isLong(source: string): boolean {
    return (this.#pauses.get(source)?.ms ?? 0) >= LONG_MS;
  }

  pause(source: string): void {
    const ms = Math.min(LONGEST_MS, 2 * (this.#pauses.get(source)?.ms ?? FIRST_MS / 2));
    this.#pauses.set(source, { ms, untilMs: this.#nowMs() + ms });
  }

  /** Ends the pause of one source, or of all. */
  reset(source?: string): void {
    if (source === undefined) this.#pauses.clear();
    else this.#pauses.delete(source);
  }
}
