/** A client may use up the rate of so many seconds at once. */
const BURST_SECONDS = 4;
/** Names are free to make, so only the latest are kept: between this many and twice as many. */
const NAMES_MAX = 65_536;

/** Keeps a value for each of the names that were used last. */
export class Recent<Value> {
  #newer = new Map<string, Value>();
  #older = new Map<string, Value>();

  get(name: string): Value | undefined {
    return this.#newer.get(name) ?? this.#older.get(name);
  }

  set(name: string, value: Value): void {
    if (this.#newer.size >= NAMES_MAX && !this.#newer.has(name))
      [this.#older, this.#newer] = [this.#newer, new Map()];
    this.#newer.set(name, value);
  }
}

/** A token bucket for each name. A bucket can go into debt, since the cost of a request is often known only afterwards. */
export class Allowance {
  readonly #msPerToken: number;
  readonly #nowMs: () => number;
  /** When each bucket is full again. */
  readonly #fullAtMs = new Recent<number>();

  /** `rate`: tokens a second. */
  constructor(rate: number, nowMs: () => number) {
    this.#msPerToken = 1_000 / rate;
    this.#nowMs = nowMs;
  }

  /** Takes the tokens and returns 0 if at least `needed` are left. Otherwise returns the milliseconds until then. */
  take(name: string, tokens: number, needed = 1): number {
    const nowMs = this.#nowMs();
    const waitMs =
      (this.#fullAtMs.get(name) ?? nowMs) + needed * this.#msPerToken - nowMs - BURST_SECONDS * 1_000;
    if (waitMs > 0) return waitMs;
    this.charge(name, tokens);
    return 0;
  }

  charge(name: string, tokens: number): void {
    const nowMs = this.#nowMs();
    this.#fullAtMs.set(name, Math.max(nowMs, this.#fullAtMs.get(name) ?? nowMs) + tokens * this.#msPerToken);
  }
}
