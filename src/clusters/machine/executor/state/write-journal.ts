import type { ByteString } from '../../../../proof/trie/byte-string.ts';
import { USER_SPACE } from '../../../../proof/trie/key.ts';

/** How long, and up to how many characters, overwritten values are kept. */
const JOURNAL_MS = 5_000;
const LENGTH_MAX = 16_777_216;
/** The memory of an entry besides its key and value, in characters. */
const ENTRY_LENGTH = 64;

/** Keys with their previous values, which are undefined for a new key. */
type Former = Map<ByteString, string | undefined>;

/** The effect of one message of the order. */
interface Page {
  /** The last applied index before this message. The values in `former` were current from `after` to `index` - 1. */
  readonly after: number;
  readonly index: number;
  readonly former: Former;
  readonly length: number;
  readonly atMs: number;
}

export interface JournalOptions {
  readonly nowMs: () => number;
  /**
   * Called after each message with the keys that it wrote, or with undefined if any key may have changed. The listener
   * must not use the machine before it has returned.
   */
  readonly onApplied: (keys: Iterable<ByteString> | undefined) => void;
}

/**
 * Keeps the values that the last few seconds' messages have overwritten, so that a query can read the state at a recent
 * index. Members are seldom at the same index, and must answer for the same one.
 *
 * `PendingState` calls `note` before each write and `resolve` before it freezes its writes. `Machine` calls `close`
 * after each message, and `reset` when the rules change. `note` runs inside the rules' transaction, so it never reads the
 * store: a failure there would become the outcome of a command at this member alone.
 */
export class WriteJournal {
  /** The index of the last complete message; undefined until the next `close`. */
  index: number | undefined;
  readonly #options: JournalOptions;
  readonly #below: (key: ByteString) => string | undefined;
  #pages: Page[] = [];
  #length = 0;
  /**
   * `#open` has the previous values of the keys that the current message has written. `#unread` lists those of its keys
   * whose previous values `resolve` has yet to read.
   */
  #open: Former = new Map();
  #unread: ByteString[] = [];

  /** `below` returns the value that a key had at the last call of `PendingState.freeze`. */
  constructor(options: JournalOptions, below: (key: ByteString) => string | undefined) {
    this.#options = options;
    this.#below = below;
  }

  /**
   * Records that a key is about to be written. `before` is its present value, or null if that value has to be read
   * later with `below`.
   */
  note(key: ByteString, before: string | undefined | null): void {
    if (this.index === undefined || key[0] !== USER_SPACE || this.#open.has(key)) return;
    if (before === null) this.#unread.push(key);
    this.#open.set(key, before ?? undefined);
  }

  resolve(): void {
    for (const key of this.#unread) this.#open.set(key, this.#below(key));
    this.#unread.length = 0;
  }

  close(index: number): void {
    this.resolve();
    const [after, former] = [this.index, this.#open];
    const atMs = this.#options.nowMs();
    this.index = index;
    if (after !== undefined) {
      let length = ENTRY_LENGTH;
      for (const [key, value] of former) length += ENTRY_LENGTH + key.length + (value?.length ?? 0);
      this.#pages.push({ after, index, former, length, atMs });
      this.#length += length;
      this.#open = new Map();
      this.#trim(atMs);
    }
    this.#options.onApplied(former.keys());
  }

  reset(): void {
    if (this.index === undefined) return;
    this.index = undefined;
    this.#pages = [];
    this.#length = 0;
    this.#open = new Map();
    this.#unread = [];
    this.#options.onApplied(undefined);
  }

  /** Returns the keys that were written after `index`, with their values at that index; undefined if it is too old. */
  formerAt(index: number): Former | undefined {
    this.resolve();
    this.#trim(this.#options.nowMs());
    if (index < (this.#pages[0]?.after ?? this.index ?? Number.POSITIVE_INFINITY)) return undefined;
    const found = new Map(this.#open);
    for (let at = this.#pages.length - 1; (this.#pages[at]?.index ?? index) > index; at -= 1)
      for (const [key, value] of (this.#pages[at] as Page).former) found.set(key, value);
    return found;
  }

  #trim(nowMs: number): void {
    let count = 0;
    for (const { atMs, length } of this.#pages) {
      if (nowMs - atMs <= JOURNAL_MS && this.#length <= LENGTH_MAX) break;
      this.#length -= length;
      count += 1;
    }
    if (count > 0) this.#pages.splice(0, count);
  }
}
