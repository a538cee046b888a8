// Token buckets that rate-limit the clients of the public listener.

/** The burst size, in seconds' worth of tokens. */
const BURST_SECONDS = 4;
/** Clients can create addresses and keys at no cost, so only the most recent are tracked: between this many and twice as many. */
const NAMES_MAX = 65_536;
/**
 * This fraction of the global token bucket is reserved for addresses that have used at most this fraction of their own
 * bucket.
 */
const RESERVE = 0.25;
/**
 * The highest multiplier of the tokens that an address is charged for finished work. It applies when only the reserve of
 * the global bucket is left.
 */
const PRICE_MAX = 16;

/** A bounded map that keeps the most recently used names. */
export class RecentValues<Value> {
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
  /** For each name (a client's address or key), the time at which its token bucket is full again. */
  readonly #fullAtMs = new RecentValues<number>();

  /** `rate`: tokens per second. */
  constructor(rate: number, nowMs: () => number) {
    this.#msPerToken = 1_000 / rate;
    this.#nowMs = nowMs;
  }

  /** Takes the tokens and returns 0 if at least `needed` are left. Otherwise returns the milliseconds until then. */
  spend(name: string, tokens: number, needed = 1): number {
    const waitMs = this.waitMs(name, needed);
    if (waitMs === 0) this.charge(name, tokens);
    return waitMs;
  }

  /** The milliseconds until `needed` tokens are left. */
  waitMs(name: string, needed: number): number {
    return Math.max(0, this.#refillMs(name) + needed * this.#msPerToken - BURST_SECONDS * 1_000);
  }

  /** The fraction of the bucket that would be used after taking `more` tokens; above 1 if the bucket is in debt. */
  used(name: string, more = 0): number {
    return (this.#refillMs(name) + more * this.#msPerToken) / (BURST_SECONDS * 1_000);
  }

  #refillMs(name: string): number {
    const nowMs = this.#nowMs();
    return Math.max(0, (this.#fullAtMs.get(name) ?? nowMs) - nowMs);
  }

  charge(name: string, tokens: number): void {
    const nowMs = this.#nowMs();
    this.#fullAtMs.set(name, Math.max(nowMs, this.#fullAtMs.get(name) ?? nowMs) + tokens * this.#msPerToken);
  }
}

/** Which bucket is empty, and for how long. */
export interface Denial {
  readonly limit: 'address' | 'total';
  readonly waitMs: number;
}

/**
 * A token bucket for each address, and a global bucket. Once the global bucket is half empty, prices rise for every address.
 * The busiest addresses therefore slow down first, and tokens remain for those that send few requests.
 */
export class SharedAllowance {
  readonly #each: Allowance;
  readonly #all: Allowance;
  readonly #reserve: number;

  /** Both rates are in tokens per second. */
  constructor(rate: number, totalRate: number, nowMs: () => number) {
    this.#each = new Allowance(rate, nowMs);
    this.#all = new Allowance(totalRate, nowMs);
    this.#reserve = RESERVE * BURST_SECONDS * totalRate;
  }

  /** Takes the tokens if at least `needed` are left in both buckets. */
  spend(address: string, tokens: number, needed = 1): Denial | undefined {
    const isModest = this.#each.used(address, tokens) <= RESERVE;
    const ownMs = this.#each.waitMs(address, needed);
    const totalMs = this.#all.waitMs('', isModest ? needed : needed + this.#reserve);
    if (ownMs > 0) return { limit: 'address', waitMs: ownMs };
    if (totalMs > 0) return { limit: 'total', waitMs: totalMs };
    this.charge(address, tokens);
    this.#all.charge('', tokens);
    return undefined;
  }

  /**
   * Takes tokens for finished work from the address's bucket only. Such costs have no bound, so charging the global
   * bucket would let one address put all others into debt.
   */
  charge(address: string, tokens: number): void {
    if (tokens === 0) return;
    const pressure = Math.min(1, Math.max(0, (this.#all.used('') - 0.5) / (0.5 - RESERVE)));
    this.#each.charge(address, tokens * (1 + pressure * (PRICE_MAX - 1)));
  }
}
