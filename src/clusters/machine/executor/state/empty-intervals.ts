import type { ByteString } from '../../../../proof/trie/byte-string.ts';

/** No key strictly between `low` and `high` has a value. The two keys themselves may have one. */
export interface EmptyInterval {
  readonly low: ByteString;
  readonly high: ByteString;
}

/**
 * Caches the key intervals in which range reads found only deleted keys, so that later reads can skip those intervals.
 * The rules cannot be charged for scanning keys that earlier calls deleted, because members commit deletions at
 * different times, so this cache bounds that unpaid work.
 */
export class EmptyIntervals {
  /** Sorted, and without overlaps. */
  readonly #intervals: EmptyInterval[] = [];

  /** Returns the first interval that does not lie entirely behind `key` in this direction. */
  next(key: ByteString, reverse: boolean): EmptyInterval | undefined {
    return this.#intervals[reverse ? this.#countBeginningBefore(key) - 1 : this.#countEndingBy(key)];
  }

  /** Adds an interval, and merges it with those that it overlaps. */
  add(low: ByteString, high: ByteString): void {
    const first = this.#countEndingBy(low);
    const count = this.#countBeginningBefore(high) - first;
    const overlapped = this.#intervals.slice(first, first + count);
    const [lowest = low, highest = high] = [overlapped[0]?.low, overlapped.at(-1)?.high];
    this.#intervals.splice(first, count, {
      low: lowest < low ? lowest : low,
      high: highest > high ? highest : high,
    });
  }

  /** Splits the interval that contains a key, which is about to get a value. */
  fill(key: ByteString): void {
    if (this.#intervals.length === 0) return;
    const at = this.#countEndingBy(key);
    const found = this.#intervals[at];
    if (found !== undefined && found.low < key)
      this.#intervals.splice(at, 1, { low: found.low, high: key }, { low: key, high: found.high });
  }

  clear(): void {
    this.#intervals.length = 0;
  }

  #countEndingBy(key: ByteString): number {
    return this.#countLeading(({ high }) => high <= key);
  }

  #countBeginningBefore(key: ByteString): number {
    return this.#countLeading(({ low }) => low < key);
  }

  #countLeading(matches: (interval: EmptyInterval) => boolean): number {
    let count = 0;
    for (let end = this.#intervals.length; count < end; ) {
      const middle = (count + end) >>> 1;
      if (matches(this.#intervals[middle] as EmptyInterval)) count = middle + 1;
      else end = middle;
    }
    return count;
  }
}
