import { assert } from '../../../../base/assert.ts';
import type { ByteString } from '../../../../proof/trie/byte-string.ts';
import { USER_SPACE } from '../../../../proof/trie/key.ts';
import type { KeyRange, StateReader } from '../../../../proof/trie/store.ts';
import type { Batch } from '../model/steps.ts';
import { EmptyIntervals } from './empty-intervals.ts';
import { firstAfter, isWithin, type Scanned, StoreScanner, upTo } from './store-scanner.ts';
import { type JournalOptions, WriteJournal } from './write-journal.ts';

/** The part of a store that a machine uses. */
export type StoreReader = Pick<StateReader, 'get' | 'range'>;

/** A key's entry in the top layer before a write: a value, undefined for a deletion, or `UNWRITTEN`. */
export type Before = string | undefined | typeof UNWRITTEN;
export const UNWRITTEN = null;

/**
 * Up to this many new keys are inserted one by one into a separate sorted list. Beyond that, all keys are sorted again.
 */
const INSERTS_MAX = 1_024;
/** `sortAhead` sorts new keys once there are this many, which takes about ten milliseconds. */
const RUN_KEYS = 16_384;
/**
 * A range read that skips at least `GAP_KEYS_MIN` deleted keys before its first entry records a `Gap`, and at most
 * `GAPS_MAX` gaps are kept. Sandboxed rules pay no fuel for the keys in a gap. Changing either number, or how
 * gaps are kept, would therefore change outcomes under version 1 of the sandbox engine.
 */
const GAP_KEYS_MIN = 8;
const GAPS_MAX = 16;
/**
 * A run of deleted keys is cached as an empty interval once its weight reaches this value. That takes eight keys, or
 * fewer if they hide long values in the store.
 */
const RUN_WEIGHT_MIN = 4_096;
const KEY_WEIGHT = 512;
/** One read through `reader` skips at most this many deleted keys, which takes about two milliseconds. */
const SKIPS_MAX = 2_048;
/** The placeholder value for a deleted key that is listed instead of skipped. Valid JSON is never empty. */
const DELETED = '';
/**
 * A byte that is greater than the first byte of any encoded part of a key. Appended to a prefix, it gives the end of
 * that prefix's range.
 */
const ABOVE_PARTS = '\xff';

/** A key and its value, which is undefined if the key is deleted, and the length of its value in the store. */
type Merged = [key: ByteString, value: string | undefined, storedLength: number];

/** The writes between two calls of `freeze`. */
class Layer implements Batch {
  readonly writes = new Map<ByteString, string | undefined>();
  /**
   * A layer sorts its keys only once a range has read it. The lists may contain duplicates and keys that were rolled
   * back.
   */
  #sorted: ByteString[] | undefined;
  #inserted: ByteString[] = [];
  #unsorted: ByteString[] = [];
  /** Sorted lists of earlier keys, which are never sorted again. */
  readonly #runs: (readonly ByteString[])[] = [];

  add(key: ByteString): void {
    if (this.#sorted !== undefined) this.#unsorted.push(key);
  }

  /** Sorts the recently written keys into a new run, if there are enough of them. */
  sortAhead(): void {
    const count = this.#sorted === undefined ? this.writes.size : this.#sorted.length + this.#unsorted.length;
    if (count < RUN_KEYS) return;
    this.#runs.push(this.#sortAll());
    this.#sorted = [];
    this.#inserted = [];
    this.#unsorted.length = 0;
  }

  #sortAll(): ByteString[] {
    return (this.#sorted?.concat(this.#inserted, this.#unsorted) ?? [...this.writes.keys()]).sort();
  }

  /** Returns the layer's keys as a few sorted lists. */
  sorted(): (readonly ByteString[])[] {
    const inserted = this.#inserted;
    if (this.#sorted === undefined || inserted.length + this.#unsorted.length > INSERTS_MAX) {
      this.#sorted = this.#sortAll();
      this.#inserted = [];
    } else
      for (const key of this.#unsorted) {
        const at = firstAfter(inserted, key);
        if (inserted[at - 1] !== key) inserted.splice(at, 0, key);
      }
    this.#unsorted.length = 0;
    return [...this.#runs, this.#sorted, this.#inserted];
  }
}

/**
 * An interval without values: the keys beyond `start` in its direction, up to and including `last`. Without gaps, rules
 * that keep a queue or a stack would pay for all its deleted keys on every read. Only a state with `onPass` has gaps.
 */
interface Gap {
  readonly reverse: boolean;
  readonly start: ByteString;
  last: ByteString;
}

/**
 * The machine's view of the state: the store's last commit, overlaid with layers of writes that are not committed yet.
 *
 * `set` writes to the top layer. `freeze` turns that layer into a batch and starts a new one. `committed` drops a batch
 * once the store has it, and must be called in the order of freezing. Reads give the same result whether or not a batch
 * has been committed.
 */
export class PendingState {
  readonly #store: StoreReader;
  readonly #scanner: StoreScanner;
  readonly #onPass: ((length: number) => void) | undefined;
  #top = new Layer();
  /** All layers of uncommitted writes, newest first. */
  readonly #layers = [this.#top];
  #gaps: Gap[] = [];
  /**
   * Key intervals known to hold only deleted keys. Used only by a state without `onPass`, since skipping an interval
   * would change the keys that `onPass` reports.
   */
  readonly #empty = new EmptyIntervals();
  #snapshots: PendingState[] = [];
  #journal: WriteJournal | undefined;
  #former: Map<ByteString, string | undefined> | undefined;
  #watched: { readonly prefix: ByteString; readonly onWrite: (key: ByteString) => void } | undefined;

  /**
   * @param onPass is called whenever a range read skips a key that was deleted in this state, with the total length of
   * the key and its value in the store. These calls do not depend on which deleted keys the store lists.
   */
  constructor(store: StoreReader, onPass?: (length: number) => void) {
    this.#store = store;
    this.#scanner = new StoreScanner(store);
    this.#onPass = onPass;
  }

  get(key: ByteString): string | undefined {
    for (const { writes } of this.#layers) {
      const value = writes.get(key);
      if (value !== undefined || writes.has(key)) return value;
    }
    return this.#store.get(key);
  }

  /** Sorts recent keys in advance. If this is called between all calls of the rules, no range has to sort many at once. */
  sortAhead(): void {
    this.#top.sortAhead();
  }

  /** Returns what `restore` needs to undo the next write of this key. */
  before(key: ByteString): Before {
    const { writes } = this.#top;
    return writes.get(key) ?? (writes.has(key) ? undefined : UNWRITTEN);
  }

  /** Calls back whenever a key with this prefix is set or deleted. A state has at most one such listener. */
  watch(prefix: ByteString, onWrite: (key: ByteString) => void): void {
    this.#watched = { prefix, onWrite };
  }

  /** Starts to keep the values that later writes overwrite. A state has at most one journal. */
  startJournal(options: JournalOptions): WriteJournal {
    this.#journal = new WriteJournal(options, (key) => {
      const layer = this.#layers.find((one) => one !== this.#top && one.writes.has(key));
      return layer === undefined ? this.#store.get(key) : layer.writes.get(key);
    });
    return this.#journal;
  }

  get journal(): WriteJournal | undefined {
    return this.#journal;
  }

  /** Sets a key, or deletes it if `value` is undefined. */
  set(key: ByteString, value: string | undefined): void {
    if (this.#snapshots.length > 0) this.#keepForSnapshots(key);
    this.#journal?.note(key, this.before(key));
    if (this.#watched !== undefined && key.startsWith(this.#watched.prefix)) this.#watched.onWrite(key);
    if (this.#former?.has(key) === false) this.#former.set(key, this.get(key));
    // Remove the key from the cached empty intervals before setting it. The stack can overflow between any two calls,
    // and the reverse order could then leave a value inside an interval that range reads skip.
    if (value !== undefined) this.#fill(key);
    const { writes } = this.#top;
    const { size } = writes;
    if (writes.set(key, value).size > size) this.#top.add(key);
  }

  #keepForSnapshots(key: ByteString): void {
    let old: Before = UNWRITTEN;
    for (const snapshot of this.#snapshots) {
      if (snapshot.before(key) !== UNWRITTEN) continue;
      if (old === UNWRITTEN) old = this.get(key);
      snapshot.set(key, old);
    }
  }

  /** Calls `write`, and records in `former` the previous value of each key that it sets. */
  noting<Value>(former: Map<ByteString, string | undefined>, write: () => Value): Value {
    this.#former = former;
    try {
      return write();
    } finally {
      this.#former = undefined;
    }
  }

  /** Undoes a write that was made since the last `freeze`. */
  restore(key: ByteString, before: Before): void {
    if (before === UNWRITTEN) this.#top.writes.delete(key);
    else this.#top.writes.set(key, before);
    this.#fill(key);
  }

  /**
   * Returns, in order, the entries of a range, whose prefix must consist of whole parts. The list ends early
   * with the entry that takes the total length of keys and values beyond `lengthMax`. Deleted keys beyond the first
   * `skipsMax` are listed too, with an empty value.
   */
  range(
    { prefix = '', after, before, reverse = false, limit = Number.POSITIVE_INFINITY }: Partial<KeyRange>,
    lengthMax = Number.POSITIVE_INFINITY,
    skipsMax = Number.POSITIVE_INFINITY,
  ): [ByteString, string][] {
    const found: [ByteString, string][] = [];
    const end = before === undefined || before > prefix + ABOVE_PARTS ? prefix + ABOVE_PARTS : before;
    const hasOwn = after === undefined || after < prefix;
    // A scan excludes its start key. A forward scan starts at the prefix, which may itself be a key.
    const own = hasOwn && !reverse && prefix < end && limit > 0 ? this.get(prefix) : undefined;
    if (own !== undefined) found.push([prefix, own]);
    const start = reverse ? end : hasOwn ? prefix : after;
    const gap = this.#gaps.find(
      (one) => one.reverse === reverse && (one.start === start || one.last === start),
    );
    let last = gap?.last ?? start;
    let passed = 0;
    const isMetered = this.#onPass !== undefined;
    let isLeading = isMetered;
    const noteGap = (): void => {
      if (isLeading && gap !== undefined) gap.last = last;
      else if (isLeading && passed >= GAP_KEYS_MIN && prefix.startsWith(USER_SPACE))
        this.#gaps = [{ reverse, start, last }, ...this.#gaps.slice(0, GAPS_MAX - 1)];
      isLeading = false;
    };
    let length = own === undefined ? 0 : prefix.length + own.length;
    if (found.length >= limit || length > lengthMax) return found;
    const range = { prefix, after, before, reverse, limit };
    for (const [key, value] of isMetered ? this.#merged(range, last) : this.#notingRuns(range, last)) {
      if (value === undefined) passed += 1;
      else noteGap();
      last = key;
      if (value === undefined && passed <= skipsMax) continue;
      const text = value ?? DELETED;
      length += key.length + text.length;
      if (found.push([key, text]) >= limit || length > lengthMax) break;
    }
    noteGap();
    return found;
  }

  /**
   * Returns the top layer as a batch, and starts a new layer. The batch's writes stay visible until it is `committed`.
   */
  freeze(): Batch {
    this.#journal?.resolve();
    const frozen = this.#top;
    this.#top = new Layer();
    this.#layers.unshift(this.#top);
    return frozen;
  }

  committed(batch: Batch): void {
    assert(this.#layers.at(-1) === batch, 'batches are committed in order');
    this.#layers.pop();
    this.#empty.clear();
    this.#scanner.clear();
  }

  /**
   * Returns a read-only snapshot. Until `release`, the snapshot keeps the old value of every key that is overwritten.
   */
  snapshot(): PendingState {
    const snapshot = new PendingState(this.reader());
    this.#snapshots.push(snapshot);
    return snapshot;
  }

  release(snapshot: PendingState): void {
    this.#snapshots = this.#snapshots.filter((other) => other !== snapshot);
  }

  /**
   * Returns this state as a store, so that another `PendingState` can overlay it. Each read takes bounded time: after
   * skipping many deleted keys it lists the remaining ones as `DELETED`, and the overlay skips those.
   */
  reader(): StoreReader {
    return {
      get: (key) => this.get(key),
      range: (range) => this.range(range, undefined, SKIPS_MAX),
    };
  }

  #fill(key: ByteString): void {
    this.#empty.fill(key);
    const isInside = ({ reverse, start, last }: Gap): boolean =>
      reverse ? last <= key && key < start : start < key && key <= last;
    if (this.#gaps.length > 0 && this.#gaps.some(isInside))
      this.#gaps = this.#gaps.filter((gap) => !isInside(gap));
  }

  /**
   * Yields the same keys as `#jumping`. It also caches each long sequence of deleted keys as an empty interval, which
   * later range reads skip.
   */
  *#notingRuns(range: KeyRange, start: ByteString): Generator<Merged> {
    let [first, last, weight] = ['', '', 0];
    const endRun = (): void => {
      if (weight >= RUN_WEIGHT_MIN && first !== last)
        this.#empty.add(range.reverse ? last : first, range.reverse ? first : last);
      weight = 0;
    };
    try {
      for (const entry of this.#jumping(range, start)) {
        const [key, value, storedLength] = entry;
        if (value !== undefined) endRun();
        else {
          if (weight === 0) first = key;
          last = key;
          weight += KEY_WEIGHT + storedLength;
        }
        yield entry;
      }
    } finally {
      endRun();
    }
  }

  /** Like `#merged`, but yields only the two ends of an empty interval. The store is not read within one. */
  *#jumping(range: KeyRange, start: ByteString): Generator<Merged> {
    const reverse = range.reverse === true;
    for (let at = start; ; ) {
      const empty = this.#empty.next(at, reverse);
      if (empty === undefined) return yield* this.#merged(range, at);
      const [near, far] = reverse ? [empty.high, empty.low] : [empty.low, empty.high];
      if (reverse ? near < at : near > at) {
        if (!isWithin(range, near)) return yield* this.#merged(range, at);
        yield* this.#merged(upTo(range, near), at);
        yield [near, this.get(near), 0];
      }
      if (!isWithin(range, far)) return;
      // Give this entry the full weight of a run, so that `#notingRuns` merges adjacent deleted keys with the cached
      // interval.
      yield [far, this.get(far), RUN_WEIGHT_MIN];
      at = far;
    }
  }

  /** Yields the keys of the store and of all layers beyond `start`, with the value undefined for deleted keys. */
  *#merged(range: KeyRange, start: ByteString): Generator<Merged> {
    const { reverse } = range;
    const step = reverse ? -1 : 1;
    const cursors = this.#layers
      .flatMap((layer) => layer.sorted())
      .map((keys) => ({ keys, at: firstAfter(keys, start) - (reverse ? 1 : 0) }));
    const scan = this.#scanner.scan(range, start);
    let stored: Scanned | undefined;
    let isStored = true;
    for (let last = start; ; ) {
      if (isStored) stored = scan.next().value;
      let key = stored?.[0];
      for (const cursor of cursors) {
        while (cursor.keys[cursor.at] === last) cursor.at += step;
        const next = cursor.keys[cursor.at];
        if (next === undefined || !isWithin(range, next)) continue;
        if (key === undefined || (reverse ? next > key : next < key)) key = next;
      }
      if (key === undefined) return;
      last = key;
      isStored = stored?.[0] === last;
      const layer = this.#layers.find(({ writes }) => writes.has(last));
      const below = isStored && stored?.[1] !== DELETED ? stored?.[1] : undefined;
      const storedLength = typeof below === 'number' ? below : (below?.length ?? 0);
      let value = layer?.writes.get(last);
      if (layer === undefined) value = typeof below === 'number' ? this.#store.get(last) : below;
      if (value === undefined && this.#onPass !== undefined) {
        // Ignore a key that only the underlying store lists as deleted. Such keys differ between members, so they must
        // not affect the metered cost or the cached gaps.
        if (layer === undefined) continue;
        this.#onPass(last.length + storedLength);
      }
      yield [last, value, storedLength];
    }
  }
}
