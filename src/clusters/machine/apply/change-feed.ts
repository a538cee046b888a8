import { fromByteString, fromHex, toByteString, toHex } from '../../../base/bytes.ts';
import type { StateChanges } from '../../../node/calls/feed.ts';
import type { ByteString } from '../../../proof/trie/byte-string.ts';
import { decodeKey, USER_SPACE } from '../../../proof/trie/key.ts';
import type { StateStore, StateView, Writes } from '../../../proof/trie/store.ts';

/** The memory limit for changed keys. A key counts as its length plus `KEY_BYTES`, and a commit as `COMMIT_BYTES`. */
const KEPT_BYTES_MAX = 67_108_864;
const KEY_BYTES = 40;
const COMMIT_BYTES = 256;
/** Pages are small, because each is read without yielding to the event loop. */
const PAGE_KEYS = 2_048;
const PAGE_CHARS = 524_288;
/** A page also ends after skipping this many keys that were already sent. */
const PASSED_MAX = 65_536;
/** Entries are read in batches of this size, since each may have 64 KiB. */
const READ_ENTRIES = 64;
/**
 * An open view of an old state keeps the store from reusing pages. The feed therefore holds at most this many views,
 * and only while their readers are active.
 */
const GOALS_MAX = 4;
const GOAL_IDLE_MS = 10_000;

/** One commit. Changed keys are numbered across all commits, and `end` is the number after this commit's last key. */
interface Written {
  readonly index: number;
  readonly root: string;
  readonly keys: readonly ByteString[];
  readonly end: number;
  readonly bytes: number;
}

/** The state that one reader's copy will equal once it has read all pages. */
interface Goal {
  readonly commit: Written;
  readonly view: StateView;
  /**
   * For each key that was sent to this reader: the number of the change for which it was sent. Later changes of the key
   * are skipped, because the value that was sent came from `view` and already includes them.
   */
  readonly sent: Map<ByteString, number>;
  askedMs: number;
}

export interface ChangeFeedOptions {
  readonly store: StateStore;
  /** The index of the store's last commit. */
  readonly index: number;
  /** Distinguishes this feed's cursors from those of other feeds. */
  readonly id: string;
  readonly nowMs: () => number;
  readonly bytesMax?: number;
}

/**
 * Lets readers keep a copy of a store. The `Applier` calls `add` after each commit, and readers call `page` with the
 * cursor of their previous page. The feed remembers which keys the recent commits have changed.
 *
 * A reader without a known cursor first gets all keys, each page from the latest commit at that moment. It then gets
 * the keys that changed in the meantime, all from one commit. So the copy ends as one consistent state, and no old
 * state is held open while millions of keys are read.
 *
 * A cursor has one of three forms: the root of a commit, which means the same at every member and after a restart;
 * `ID.NUMBER.aKEY` while all keys are read; or `ID.NUMBER.bGOAL` while changed keys are read.
 */
export class ChangeFeed {
  readonly #options: ChangeFeedOptions;
  /** Oldest first. The keys of the first commit are never sent, because no reader can continue from before it. */
  readonly #commits: Written[];
  readonly #goals = new Map<number, Goal>();
  #goalCount = 0;
  #bytes = 0;

  constructor(options: ChangeFeedOptions) {
    this.#options = options;
    this.#commits = [{ index: options.index, root: toHex(options.store.root), keys: [], end: 0, bytes: 0 }];
  }

  /** Records writes that the store has committed. */
  add(index: number, writes: Writes): void {
    const { store, nowMs, bytesMax = KEPT_BYTES_MAX } = this.#options;
    const keys = [...writes.keys()].filter((key) => key.startsWith(USER_SPACE));
    const bytes = keys.reduce((sum, key) => sum + key.length + KEY_BYTES, COMMIT_BYTES);
    this.#commits.push({ index, root: toHex(store.root), keys, end: this.#last.end + keys.length, bytes });
    this.#bytes += bytes;
    while (this.#bytes > bytesMax) {
      this.#commits.shift();
      this.#bytes -= (this.#commits[0] as Written).bytes;
    }
    for (const [number, { askedMs }] of this.#goals) if (nowMs() - askedMs > GOAL_IDLE_MS) this.#drop(number);
  }

  close(): void {
    for (const number of this.#goals.keys()) this.#drop(number);
  }

  #drop(number: number): void {
    this.#goals.get(number)?.view.release();
    this.#goals.delete(number);
  }

  get #last(): Written {
    return this.#commits.at(-1) as Written;
  }

  /**
   * The cursor of a reader whose copy of the state includes the last commit. Undefined for the moment between a commit
   * and the call of `add` that records it.
   */
  get cursor(): string | undefined {
    const { root } = this.#last;
    return root === toHex(this.#options.store.root) ? root : undefined;
  }

  /** Returns the page after a cursor. An unknown cursor starts over with all keys. */
  page(cursor = ''): StateChanges {
    const [, id, digits, kind, rest = ''] = /^(\w+)\.(\d+)\.([ab])(\w*)$/.exec(cursor) ?? [];
    const next =
      id === this.#options.id ? Number(digits) : this.#commits.findLast(({ root }) => root === cursor)?.end;
    if (next === undefined || next < (this.#commits[0] as Written).end || next > this.#last.end)
      return this.#all(this.#last.end, '');
    return kind === 'a'
      ? this.#all(next, toByteString(fromHex(rest) ?? new Uint8Array(0)))
      : this.#changed(next, Number(rest));
  }

  #all(next: number, after: ByteString): StateChanges {
    const { store, id } = this.#options;
    const entries: StateChanges['entries'][number][] = [];
    let last: ByteString | undefined = after;
    for (let chars = 0; last !== undefined && entries.length < PAGE_KEYS && chars < PAGE_CHARS; ) {
      const part = store.range({ prefix: USER_SPACE, after: last || undefined, limit: READ_ENTRIES });
      for (const [key, json] of part) {
        entries.push([decodeKey(key), json]);
        chars += key.length + json.length;
        last = key;
        if (chars >= PAGE_CHARS) break;
      }
      if (part.length < READ_ENTRIES && chars < PAGE_CHARS) last = undefined;
    }
    const keyOf = (key: ByteString | undefined) => (key ? decodeKey(key) : null);
    return {
      index: this.#last.index,
      cursor: `${id}.${next}.${last === undefined ? 'b' : `a${toHex(fromByteString(last))}`}`,
      complete: false,
      range: { after: keyOf(after), through: keyOf(last) },
      entries,
    };
  }

  #changed(from: number, goalNumber: number): StateChanges {
    const number = this.#goals.has(goalNumber) ? goalNumber : this.#newGoal();
    const goal = this.#goals.get(number) as Goal;
    const { commit, view, sent } = goal;
    const entries: StateChanges['entries'][number][] = [];
    let [at, chars] = [this.#commits.findLastIndex(({ end }) => end <= from), 0];
    goal.askedMs = this.#options.nowMs();
    for (let next = from; next < commit.end; next += 1) {
      if (entries.length === PAGE_KEYS || chars >= PAGE_CHARS || next - from === PASSED_MAX)
        return {
          index: commit.index,
          cursor: `${this.#options.id}.${next}.b${number}`,
          complete: false,
          entries,
        };
      while ((this.#commits[at] as Written).end <= next) at += 1;
      const { keys, end } = this.#commits[at] as Written;
      const key = keys[keys.length - (end - next)] as ByteString;
      if ((sent.get(key) ?? next) < next) continue;
      sent.set(key, next);
      const json = view.get(key) ?? null;
      entries.push([decodeKey(key), json]);
      chars += key.length + (json?.length ?? 0);
    }
    this.#drop(number);
    return { index: commit.index, cursor: commit.root, complete: true, entries };
  }

  /**
   * Opens a view of the last commit as the state that a reader's copy will reach, and returns its number. This may
   * evict the oldest view; its reader then continues towards a later one, which covers every key changed since.
   */
  #newGoal(): number {
    const [oldest] = this.#goals.keys();
    if (oldest !== undefined && this.#goals.size === GOALS_MAX) this.#drop(oldest);
    this.#goalCount += 1;
    this.#goals.set(this.#goalCount, {
      commit: this.#last,
      view: this.#options.store.view(),
      sent: new Map(),
      askedMs: 0,
    });
    return this.#goalCount;
  }
}
