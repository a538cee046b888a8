import type { TreeHead } from '../proof/index.ts';

/** A root that nobody waits for is signed after so many ticks of 50 ms, unless a newer one takes its place. */
const WAIT_TICKS = 4;
/** After a request each root is signed at once for so many ticks. Members repeat a request after a second at the earliest. */
const HURRY_TICKS = 50;
/** The number of unsigned roots that are kept for peers that state one of them. */
const KEPT = 64;

/**
 * Holds the roots that a member has not signed yet, and says when to sign. A signature for each cut would slow down every
 * round, and most are never used.
 */
export class SigningPace {
  /** The oldest first. */
  #unsigned: TreeHead[] = [];
  #waitedTicks = 0;
  #hurryTicks = 0;

  get newest(): TreeHead | undefined {
    return this.#unsigned.at(-1);
  }

  /** Whether to sign the newest root now. */
  get isDue(): boolean {
    return this.#hurryTicks > 0 || this.#waitedTicks >= WAIT_TICKS;
  }

  add(head: TreeHead): void {
    if (this.#unsigned.push(head) > KEPT) this.#unsigned.shift();
  }

  at(size: number): TreeHead | undefined {
    return this.#unsigned.find((head) => head.size === size);
  }

  /** Forgets the roots up to this size, which its signature covers. */
  signed(size: number): void {
    this.#unsigned = this.#unsigned.filter((head) => head.size > size);
    this.#waitedTicks = 0;
  }

  hurry(): void {
    this.#hurryTicks = HURRY_TICKS;
  }

  /** Fifty milliseconds have passed. */
  tick(): void {
    if (this.#hurryTicks > 0) this.#hurryTicks -= 1;
    if (this.#unsigned.length > 0) this.#waitedTicks += 1;
  }
}
