import type { StateChanges } from '../api/index.ts';
import { fromHex, toHex } from '../base/index.ts';
import {
  type ByteString,
  decodeKey,
  fromByteString,
  type StateStore,
  type StateView,
  toByteString,
  USER_SPACE,
  type Writes,
} from '../state/index.ts';

/** The memory for changed keys. Each counts its length and `KEY_BYTES`, each commit `COMMIT_BYTES`. */
const KEPT_BYTES_MAX = 67_108_864;
const KEY_BYTES = 40;
const COMMIT_BYTES = 256;
/** A page is read without giving way to the event loop. */
const PAGE_KEYS = 2_048;
const PAGE_CHARS = 524_288;
/** A page also ends after passing so many keys that were sent already. */
const PASSED_MAX = 65_536;
/** Entries are read so many at a time, since each may have 64 KiB. */
const READ_ENTRIES = 64;
/** An old state keeps the store from reusing pages, so few are held, and only while their readers ask. */
const GOALS_MAX = 4;
const GOAL_IDLE_MS = 10_000;

/** One commit. All changed keys are numbered, and its own end before `end`. */
interface Written {
  readonly index: number;
  readonly root: string;
  readonly keys: readonly ByteString[];
  readonly end: number;
  readonly bytes: number;
}

/** The state that one reader is brought to. */
interface Goal {
  readonly commit: Written;
  readonly view: StateView;
  /** The number under which each key was sent. */
  readonly sent: Map<ByteString, number>;
  askedMs: number;
}

export interface ChangeFeedOptions {
  readonly store: StateStore;
  /** The index of the store's last commit. */
  readonly index: number;
  /** Keeps the cursors of another feed from being taken for places in this one. */
  readonly id: string;
  readonly nowMs: () => number;
  readonly bytesMax?: number;
}

/**
 * Lets others keep a copy of a store. It remembers which keys the last commits have changed. A reader without a known cursor first
 * gets all keys, each page from the commit that is the last by then. The keys that have changed meanwhile follow, all from one commit.
 * So the copy is one state at the end, and no old state is held while millions of keys are read.
 *
 * A cursor is the root of a commit, which means the same at every member and after a restart; or `ID.NUMBER.aKEY` while all keys are
 * read; or `ID.NUMBER.bGOAL` among changed keys.
 */
export class ChangeFeed {
  readonly #options: ChangeFeedOptions;
  /** Oldest first. The keys of the first are not needed: nobody can continue before it. */
  readonly #commits: Written[];
  readonly #goals = new Map<number, Goal>();
  #goalCount = 0;
  #bytes = 0;

  constructor(options: ChangeFeedOptions) {
    this.#options = options;
    this.#commits = [{ index: options.index, root: toHex(options.store.root), keys: [], end: 0, bytes: 0 }];
  }

  /** The store has committed these writes. */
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

  /** The cursor of a copy that has the last commit. Undefined for the moment between a commit and `add`. */
  get cursor(): string | undefined {
    const { root } = this.#last;
    return root === toHex(this.#options.store.root) ? root : undefined;
  }

  /** Returns the page after a cursor. If that is unknown here, the pages begin anew with all keys. */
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

  /** A reader whose goal was dropped goes on to a later one, which has all keys that differ from the earlier. */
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
