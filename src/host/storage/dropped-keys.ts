/**
 * The idempotency keys of the messages that a group's log has dropped. They never expire. Decided topics and finished rounds are
 * kept in the same way, each under a list of its own.
 *
 * Each trimming adds a sorted run, and runs of similar length are merged in the background. So there are only logarithmically many.
 * One file lists them. On a file system they take no memory. On other disks, which cannot be read at once, they are loaded.
 *
 * Invariants:
 * - A run is durable before it is listed, and is removed only once it is no longer listed.
 * - Damage is an error, and never makes a key look new.
 *
 * Limits: a lookup blocks for about one read in each run. A merge needs room for a second copy of its runs.
 */

import { join } from 'node:path';
import { toHex } from '../../base/bytes.ts';
import { codeOf } from '../../base/realm.ts';
import { encodeUtf8 } from '../../base/utf8.ts';
import type { EarlierUse } from '../../node/calls/policy.ts';
import { checkedContent, checkedText } from '../../node/checked-text.ts';
import { closedError } from '../../node/log/indexed-store.ts';
import { TaskQueue } from '../../node/promises/task-queue.ts';
import { nativeSha256 } from '../platform/sha256.ts';
import type { Disk } from './disk.ts';
import { filesIn, replaceFile } from './files.ts';
import {
  compareHashes,
  damagedKeys,
  findIn,
  mergedRows,
  PAGE_BYTES,
  pagesOf,
  type Run,
  type RunShape,
  rowOf,
  runName,
} from './key-pages.ts';

/** How many pages are written at a time. Other work runs in between. */
const WRITTEN_PAGES = 128;
const NO_DIGEST = new Uint8Array(0);

/** A key, the number of its message or whatever else grows with each `add`, and the digest of that message. */
type Entry = readonly [key: string, use: { readonly seq: number; readonly digest?: Uint8Array }];

interface OpenRun extends Run {
  close(): void;
}

interface List {
  /** The keys of all messages up to this one are in the runs. */
  readonly lastSeq: number;
  /** The oldest first. */
  readonly runs: readonly (readonly [id: number, rows: number, pages: number])[];
}

/** Options of `DroppedKeys.open`. */
export interface DroppedKeysOptions {
  readonly dir: string;
  readonly disk: Disk;
  /** The name of the file that lists the runs. Default: `keys`. */
  readonly list?: string;
  /** The digest of the group. */
  readonly digest: Uint8Array;
  /** Called if a merge has failed. It is tried again after the next `add`. */
  readonly onError: (error: unknown) => void;
}

export class DroppedKeys {
  readonly #options: DroppedKeysOptions;
  readonly #name: string;
  #runs: readonly OpenRun[] = [];
  #lastSeq = 0;
  #lastId = 0;
  #hasList = false;
  readonly #listing = new TaskQueue();
  #merging: Promise<void> | undefined;
  #isClosed = false;

  private constructor(options: DroppedKeysOptions) {
    this.#options = options;
    this.#name = options.list ?? 'keys';
  }

  /** The highest `seq` among the keys; 0 if there are none. */
  get lastSeq(): number {
    return this.#lastSeq;
  }

  /** @throws QuorumcastError ERR_STORAGE_CORRUPT */
  static async open(options: DroppedKeysOptions): Promise<DroppedKeys> {
    const keys = new DroppedKeys(options);
    try {
      await keys.#load();
    } catch (error) {
      await keys.close();
      throw error;
    }
    return keys;
  }

  async #load(): Promise<void> {
    const { dir, disk } = this.#options;
    const names = await disk.list(dir);
    const stored = names.filter((name) => /^(.+)-\d+\.qck/.exec(name)?.[1] === this.#name);
    if (stored.length === 0 && !names.includes(this.#name)) return;
    const content = checkedContent(this.#name, await filesIn(dir, disk).read(this.#name));
    if (content === undefined) throw damagedKeys(this.#name);
    const { lastSeq, runs }: List = JSON.parse(content);
    for (const [id, rows, pages] of runs)
      this.#runs = [...this.#runs, await this.#openRun({ list: this.#name, id, rows }, pages)];
    this.#lastSeq = lastSeq;
    this.#lastId = Math.max(0, ...runs.map(([id]) => id));
    this.#hasList = true;
    // The last process may have ended before this list was durable.
    await disk.syncDirectory(dir);
    for (const name of stored)
      if (!this.#runs.some((run) => name === runName(run))) await disk.remove(join(dir, name));
  }

  /** @throws QuorumcastError ERR_STORAGE_CORRUPT, ERR_CLOSED */
  find(key: string): EarlierUse | undefined {
    if (this.#runs.length === 0) return undefined;
    if (this.#isClosed) throw closedError();
    const hash = this.#hashOf(key);
    for (const run of this.#runs) {
      const found = findIn(run, hash);
      if (found !== undefined) return { seq: found.seq, digestPrefix: toHex(found.digest) };
    }
    return undefined;
  }

  /** Resolves once the keys are durable. They must include all that are new, up to the last message among them. One call at a time. */
  async add(keys: readonly Entry[]): Promise<void> {
    const fresh = keys.filter(([, { seq }]) => seq > this.#lastSeq);
    if (fresh.length === 0) return;
    // So a run without a list is damage.
    if (!this.#hasList) await this.#list((runs) => runs);
    const rows = fresh.map(([key, { seq, digest = NO_DIGEST }]) => rowOf(this.#hashOf(key), seq, digest));
    const run = await this.#write(rows.length, rows.sort(compareHashes));
    if (run === undefined) throw closedError();
    await this.#list(
      (runs) => [...runs, run],
      fresh.reduce((last, [, { seq }]) => Math.max(last, seq), 0),
    ).catch((error: unknown) => {
      run.close();
      throw error;
    });
    this.#merging ??= this.#merge()
      .catch(this.#options.onError)
      .finally(() => {
        this.#merging = undefined;
      });
  }

  /** Resolves when no merge is under way. */
  async idle(): Promise<void> {
    await this.#merging;
  }

  /** Gives up a merge. No `add` may be under way. */
  async close(): Promise<void> {
    if (this.#isClosed) return;
    this.#isClosed = true;
    await this.idle();
    for (const run of this.#runs) run.close();
  }

  #hashOf(key: string): Uint8Array {
    return nativeSha256(this.#options.digest, encodeUtf8(key));
  }

  /** Merges neighbours until each run is more than twice as long as the next. */
  async #merge(): Promise<void> {
    const { dir, disk } = this.#options;
    for (;;) {
      const at = this.#runs.findLastIndex((run, index) => run.rows <= 2 * (this.#runs[index + 1]?.rows ?? 0));
      const [older, newer] = [this.#runs[at], this.#runs[at + 1]];
      if (older === undefined || newer === undefined || this.#isClosed) return;
      const both = await this.#write(older.rows + newer.rows, mergedRows(older, newer));
      if (both === undefined) return;
      await this.#list((runs) =>
        runs.flatMap((run) => (run === newer ? [] : run === older ? both : run)),
      ).catch((error: unknown) => {
        both.close();
        throw error;
      });
      for (const run of [older, newer]) run.close();
      for (const run of [older, newer]) await disk.remove(join(dir, runName(run)));
    }
  }

  /** Changes the list durably, after all earlier changes. */
  #list(change: (runs: readonly OpenRun[]) => readonly OpenRun[], seq = 0): Promise<void> {
    const { dir, disk } = this.#options;
    return this.#listing.run(async () => {
      const [runs, lastSeq] = [change(this.#runs), Math.max(this.#lastSeq, seq)];
      const list: List = { lastSeq, runs: runs.map(({ id, rows, pages }) => [id, rows, pages]) };
      await filesIn(dir, disk).write(this.#name, checkedText(this.#name, JSON.stringify(list)));
      [this.#runs, this.#lastSeq, this.#hasList] = [runs, lastSeq, true];
    });
  }

  /** Writes a run durably. Returns undefined if `close` has interrupted that. */
  async #write(count: number, rows: Iterable<Uint8Array>): Promise<OpenRun | undefined> {
    const { dir, disk } = this.#options;
    this.#lastId += 1;
    const shape = { list: this.#name, id: this.#lastId, rows: count };
    const path = join(dir, runName(shape));
    const pages = pagesOf(shape, rows);
    if (disk.openNow === undefined) {
      const all = [...pages];
      const bytes = new Uint8Array(all.length * PAGE_BYTES);
      for (const [number, page] of all.entries()) bytes.set(page, number * PAGE_BYTES);
      await disk.close(await replaceFile(path, bytes, disk));
      return loadedRun(shape, all.length, bytes);
    }
    let written: number | undefined;
    const fd = await disk.open(path, 'new');
    try {
      written = await this.#writePages(fd, pages);
    } finally {
      await disk.close(fd);
      if (written === undefined) await disk.remove(path);
    }
    if (written === undefined) return undefined;
    await disk.syncDirectory(dir);
    return this.#openRun(shape, written);
  }

  /** Returns their number once they are durable, or undefined after `close`. */
  async #writePages(fd: number, pages: Iterable<Uint8Array>): Promise<number | undefined> {
    const { disk } = this.#options;
    let [written, part]: [number, Uint8Array[]] = [0, []];
    for (const page of pages) {
      if (part.push(page) < WRITTEN_PAGES) continue;
      await disk.write(fd, part, written * PAGE_BYTES);
      if (this.#isClosed) return undefined;
      [written, part] = [written + part.length, []];
    }
    if (part.length > 0) await disk.write(fd, part, written * PAGE_BYTES);
    await disk.sync(fd);
    return written + part.length;
  }

  async #openRun(shape: RunShape, pages: number): Promise<OpenRun> {
    const { dir, disk } = this.#options;
    const path = join(dir, runName(shape));
    try {
      if (disk.openNow === undefined) return loadedRun(shape, pages, await disk.read(path));
      const file = disk.openNow(path);
      const buffer = new Uint8Array(PAGE_BYTES);
      return {
        ...shape,
        pages,
        close: file.close,
        page: (number) => buffer.subarray(0, file.read(buffer, number * PAGE_BYTES)),
      };
    } catch (error) {
      throw codeOf(error) === 'ENOENT' ? damagedKeys(runName(shape)) : error;
    }
  }
}

function loadedRun(shape: RunShape, pages: number, bytes: Uint8Array): OpenRun {
  return {
    ...shape,
    pages,
    close() {},
    page: (number) => bytes.subarray(number * PAGE_BYTES, (number + 1) * PAGE_BYTES),
  };
}
