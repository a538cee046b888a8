import type { Socket } from 'node:net';

/** What one connection or request holds of a `FairPool`. */
export interface PoolShare {
  /**
   * Changes the amount that this share holds. Returns false, and keeps the amount, if there is no room or the share was
   * released.
   */
  resize(amount: number): boolean;
  /** Idempotent. */
  release(): void;
}

interface Holder {
  amount: number;
  /** The eviction callbacks of this address's shares, oldest first. */
  readonly evictions: Set<() => void>;
}

/**
 * Divides a limited resource among client addresses (max-min fairness). When the resource is exhausted, the address that
 * holds the most loses its oldest shares to an address that holds less, so a few addresses cannot lock the others out.
 */
export class FairPool {
  #max: number;
  readonly #holderMax: number;
  readonly #holders = new Map<string, Holder>();
  #used = 0;

  /** `holderMax`: the most that one address may hold. */
  constructor(max: number, holderMax = max) {
    this.#max = max;
    this.#holderMax = holderMax;
  }

  get max(): number {
    return this.#max;
  }

  /** Changes the size of the pool. The addresses that hold most lose what no longer fits. */
  resize(max: number): void {
    this.#max = max;
    this.#makeRoom({ amount: 0, evictions: new Set() }, 0);
  }

  /**
   * Opens an empty share. `onEvicted` is called after the share was released in favour of another address, and must free the
   * underlying resource.
   */
  open(address: string, onEvicted: () => void): PoolShare {
    const holder = this.#holders.get(address) ?? { amount: 0, evictions: new Set() };
    let held = 0;
    const set = (amount: number): void => {
      holder.amount += amount - held;
      this.#used += amount - held;
      held = amount;
    };
    const release = (): void => {
      if (!holder.evictions.delete(evict)) return;
      set(0);
      if (holder.evictions.size === 0) this.#holders.delete(address);
    };
    const evict = (): void => {
      release();
      onEvicted();
    };
    holder.evictions.add(evict);
    this.#holders.set(address, holder);
    const resize = (amount: number): boolean => {
      const fits = holder.evictions.has(evict) && (amount <= held || this.#makeRoom(holder, amount - held));
      if (fits) set(amount);
      return fits;
    };
    return { resize, release };
  }

  #makeRoom(holder: Holder, growth: number): boolean {
    if (holder.amount + growth > this.#holderMax) return false;
    while (this.#used + growth > this.max) {
      let largest = holder;
      for (const other of this.#holders.values()) if (other.amount > largest.amount) largest = other;
      const [evict] = largest.evictions;
      if (evict === undefined || largest.amount <= holder.amount + growth) return false;
      evict();
    }
    return true;
  }
}

/**
 * Gives a connection a place in each of the pools until it closes, and returns the function that frees them at once.
 * Returns undefined if a pool has no place for this address.
 */
export function takePlace(
  pools: readonly FairPool[],
  address: string,
  socket: Socket,
): (() => void) | undefined {
  const release = (): void => {
    for (const share of shares) share.release();
  };
  const evict = (): void => {
    release();
    socket.destroy();
  };
  const shares = pools.map((pool) => pool.open(address, evict));
  if (!shares.every((share) => share.resize(1))) return void release();
  socket.once('close', release);
  return release;
}
