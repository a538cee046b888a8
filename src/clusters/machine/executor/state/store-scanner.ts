import type { ByteString } from '../../../../proof/trie/byte-string.ts';
import { type KeyRange, restOf, type StateReader } from '../../../../proof/trie/store.ts';

/** The maximum number of entries in one read from the store. */
const PAGE_MAX = 1_024;
/** Reading a value of this length takes about as long as starting another read. */
const LONG_VALUE = 4_096;
const LONG_VALUES_MAX = 32_768;

/** A key of the store with its value, or with only the length of its value. */
export type Scanned = readonly [key: ByteString, value: string | number];

/**
 * Reads ranges of a store in pages, and reads each long value only once.
 *
 * A page may contain values that a pending write hides, or that lie beyond the end of the result. Rules pay no fuel for
 * those values. So later scans step around the long ones, and the caller gets them from the store if it needs them.
 * Call `clear` when the store has changed.
 */
export class StoreScanner {
  readonly #store: Pick<StateReader, 'range'>;
  readonly #lengths = new Map<ByteString, number>();
  /** The keys of `#lengths`, sorted. */
  readonly #longKeys: ByteString[] = [];

  constructor(store: Pick<StateReader, 'range'>) {
    this.#store = store;
  }

  /** Yields the entries of a range beyond `start`. The limit of the range only sets the size of the first page. */
  *scan(range: KeyRange, start: ByteString): Generator<Scanned, undefined> {
    let limit = Math.min(range.limit, PAGE_MAX);
    for (let last = start; ; ) {
      const rest = { ...restOf(range, last), limit };
      const long = this.#nextLong(rest, last);
      const page = this.#store.range(long === undefined ? rest : upTo(rest, long[0]));
      for (const [key, { length }] of page) if (length >= LONG_VALUE) this.#remember(key, length);
      yield* page;
      if (page.length === limit) {
        [last] = page[limit - 1] as Scanned;
        limit = Math.min(2 * limit, PAGE_MAX);
      } else if (long === undefined) return;
      else {
        yield long;
        [last] = long;
      }
    }
  }

  clear(): void {
    this.#longKeys.length = 0;
    this.#lengths.clear();
  }

  #nextLong(range: KeyRange, last: ByteString): Scanned | undefined {
    const keys = this.#longKeys;
    const after = firstAfter(keys, last);
    const key = keys[range.reverse ? after - (keys[after - 1] === last ? 2 : 1) : after];
    return key !== undefined && isWithin(range, key) ? [key, this.#lengths.get(key) as number] : undefined;
  }

  #remember(key: ByteString, length: number): void {
    if (this.#lengths.size === LONG_VALUES_MAX) this.clear();
    // A stack overflow can interrupt this code at any call, so the length is stored before the key is listed.
    this.#lengths.set(key, length);
    const at = firstAfter(this.#longKeys, key);
    if (this.#longKeys[at - 1] !== key) this.#longKeys.splice(at, 0, key);
  }
}

/** Returns the part of a range that comes before one of its keys, in the direction of the range. */
export function upTo(range: KeyRange, key: ByteString): KeyRange {
  return range.reverse ? { ...range, after: key } : { ...range, before: key };
}

export function isWithin({ prefix = '', after = '', before }: KeyRange, key: ByteString): boolean {
  return key.startsWith(prefix) && key > after && (before === undefined || key < before);
}

/** Returns the position of the first of the sorted keys that is greater than `key`. */
export function firstAfter(keys: readonly ByteString[], key: ByteString): number {
  let low = 0;
  for (let high = keys.length; low < high; ) {
    const middle = (low + high) >>> 1;
    if ((keys[middle] as ByteString) <= key) low = middle + 1;
    else high = middle;
  }
  return low;
}
