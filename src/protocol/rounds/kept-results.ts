/** The latest results of a book, and the ids of all its finished rounds. */

import type { Outcome } from './round.ts';

export const RESULTS_MAX = 4_096;
/** The oldest results are forgotten beyond this number, and beyond this many bytes of values. */
const LIMITS = { count: RESULTS_MAX, bytes: 4_194_304 };
/**
 * A quota bounds the number of rounds by itself, and an application that replays its rounds needs them all. The limit on bytes only
 * keeps the saved book writable.
 */
const LIMITS_WITH_QUOTA = { count: Number.POSITIVE_INFINITY, bytes: 67_108_864 };
/** What a member's value counts in addition to its length. */
const ENTRY_BYTES = 64;

export interface ResultsSnapshot<Result> {
  /** By id, the oldest first. */
  readonly results: readonly (readonly [string, Result])[];
  /** The ids of the other finished rounds, apart from released ones. */
  readonly forgotten: readonly string[];
}

export interface KeptResultsOptions {
  /** Whether a quota for the group's life bounds the number of rounds. */
  readonly hasQuota?: boolean;
  /** Looks up the ids that were passed to `release`. */
  readonly isFiled?: ((id: string) => boolean) | undefined;
}

export class KeptResults<Result> {
  readonly #bytesOf: (result: Result) => number;
  readonly #limits: typeof LIMITS;
  readonly #results = new Map<string, Result>();
  /** The sum of `#bytesOf` over `#results`. */
  #bytes = 0;
  readonly #forgotten: Set<string>;
  readonly #isFiled: KeptResultsOptions['isFiled'];

  constructor(
    bytesOf: (result: Result) => number,
    { hasQuota, isFiled }: KeptResultsOptions,
    snapshot: ResultsSnapshot<Result> | undefined,
  ) {
    this.#bytesOf = bytesOf;
    this.#isFiled = isFiled;
    this.#limits = hasQuota === true ? LIMITS_WITH_QUOTA : LIMITS;
    this.#forgotten = new Set(snapshot?.forgotten);
    for (const [id, result] of snapshot?.results ?? []) this.add(id, result);
  }

  get(id: string): Result | undefined {
    return this.#results.get(id);
  }

  isForgotten(id: string): boolean {
    return !this.#results.has(id) && (this.#forgotten.has(id) || this.#isFiled?.(id) === true);
  }

  isFinished(id: string): boolean {
    return this.#results.has(id) || this.isForgotten(id);
  }

  /** Frees the memory of forgotten ids that `isFiled` now finds. */
  release(ids: readonly string[]): void {
    for (const id of ids) this.#forgotten.delete(id);
  }

  add(id: string, result: Result): void {
    this.#results.set(id, result);
    this.#bytes += this.#bytesOf(result);
    for (const [oldest, forgotten] of this.#results) {
      if (this.#results.size <= this.#limits.count && this.#bytes <= this.#limits.bytes) return;
      this.#results.delete(oldest);
      this.#bytes -= this.#bytesOf(forgotten);
      // V8 keeps a text that was built by appending as a tree of its parts, which takes eight times the memory.
      this.#forgotten.add([...oldest].join(''));
    }
  }

  snapshot(): ResultsSnapshot<Result> {
    return { results: [...this.#results], forgotten: [...this.#forgotten] };
  }
}

/** What an outcome counts towards the limit on bytes. */
export function outcomeBytes(outcome: Outcome): number {
  if (outcome instanceof Uint8Array) return outcome.length;
  return outcome.reduce((sum, [, value]) => sum + value.length + ENTRY_BYTES, 0);
}
