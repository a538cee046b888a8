import { existsSync, readFileSync, renameSync, rmSync, statSync, truncateSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { Prng } from '../../../base/prng.ts';
import { QuorumcastError } from '../../../base/quorumcast-error.ts';
import { syncFolder } from '../../../host/platform/durable-file.ts';
import { nativeHashBytes } from '../../../host/platform/sha256.ts';
import { damagedState } from '../../../proof/trie/errors.ts';
import { TrieWriter, type Write } from '../../../proof/trie/update.ts';
import { cannotCommit, needsRestart } from './failures.ts';
import { checkLabel, LABEL, type Label, labelRecord } from './label.ts';
import { checkPages, PAGE_BYTES } from './lmdb-pages.ts';
import { DATA_FILE, LmdbTable, type TableSize, VIEWS_FOLDER } from './lmdb-table.ts';

/** Counts unclean shutdowns: this file has one byte for each start since the state was last closed or checked. */
const STARTS_FILE = 'starts';
/** A file up to this length is checked at every start, which takes a tenth of a second. */
const CHECKED_BYTES_MAX = 64 * 2 ** 20;
/**
 * A file longer than `CHECKED_BYTES_MAX` is checked in full only after this many unclean shutdowns, because corruption
 * may have caused them.
 */
const UNCLOSED_STARTS_MAX = 2;

/**
 * A long commit gives at most this many writes to each of its child transactions. lmdb inserts every page that it changes into a
 * sorted list, which takes the square of their number, but merges the list of a child in one pass.
 */
const CHILD_WRITES = 1_024;
/**
 * A long commit is applied in slices of adjacent keys, each changing about this many pages. Smaller slices would cost
 * more hashing, since each one rehashes the trie branches above its keys.
 */
const SLICE_PAGES = 256;

/** Creates, checks and changes a state in lmdb. Its calls block, so it runs in a thread of its own. */
export class LmdbWriter {
  readonly #folder: string;
  readonly #table: LmdbTable;
  /**
   * Set once lmdb has panicked. No transaction may be started afterwards: the binding would use an uninitialised
   * pointer.
   */
  #panic: QuorumcastError | undefined;

  private constructor(folder: string, table: LmdbTable) {
    this.#folder = folder;
    this.#table = table;
  }

  /** @throws QuorumcastError, errors of the file system */
  static async open(library: string, folder: string, label: Label): Promise<LmdbWriter> {
    if (!existsSync(folder)) await create(library, folder, label);
    const data = join(folder, DATA_FILE);
    if (!existsSync(data)) throw damagedState(folder, `${DATA_FILE} is missing`);
    const starts = join(folder, STARTS_FILE);
    const unclosed = existsSync(starts) ? readFileSync(starts).length : 0;
    const whole = statSync(data).size <= CHECKED_BYTES_MAX || unclosed >= UNCLOSED_STARTS_MAX;
    checkPages(data, folder, whole);
    rmSync(join(folder, VIEWS_FOLDER), { recursive: true, force: true });
    noteStarts(starts, whole ? 1 : unclosed + 1);
    const table = new LmdbTable(library, folder);
    const snapshot = table.snapshot();
    try {
      checkLabel(snapshot, label);
    } catch (error) {
      snapshot.release();
      await table.close();
      throw error;
    }
    snapshot.release();
    return new LmdbWriter(folder, table);
  }

  get size(): TableSize {
    return this.#table.size;
  }

  /** The keys must be distinct. @throws QuorumcastError */
  commit(writes: readonly Write[], meta: string, partial: boolean): void {
    if (this.#panic !== undefined) throw this.#panic;
    const table = this.#table;
    const writer = new TrieWriter(table, nativeHashBytes);
    const sorted = [...writes].sort((a, b) => (a.key < b.key ? -1 : 1));
    const write = (slice: readonly Write[]): void => writer.write(slice, meta, partial);
    try {
      if (sorted.length <= CHILD_WRITES) table.transact(() => write(sorted));
      else {
        const children = planChildren(sorted, table.size.liveBytes / PAGE_BYTES);
        table.transact(() => {
          for (const slices of children) table.transact(() => slices.forEach(write));
        });
      }
    } catch (error) {
      if (table.hasPanicked) {
        this.#panic = needsRestart(this.#folder, error);
        throw this.#panic;
      }
      // lmdb's own errors have a number as their code, which is negative unless it is the system's.
      const code: unknown = (error as { code?: unknown }).code;
      if (error instanceof QuorumcastError || typeof code !== 'number') throw error;
      throw LMDB_DAMAGE.has(code)
        ? damagedState(this.#folder, `${DATA_FILE}: ${String(error)}`)
        : cannotCommit(this.#folder, error);
    }
    this.#extend();
  }

  /**
   * Extends the file to its declared length. Otherwise the next start would suspect truncation and check every page.
   */
  #extend(): void {
    const data = join(this.#folder, DATA_FILE);
    const bytes = this.size.fileBytes;
    try {
      if (statSync(data).size < bytes) truncateSync(data, bytes);
    } catch {
      // Failing to extend the file only makes the next start slower. The commit is durable, so it must not be reported
      // as failed.
    }
  }

  async close(): Promise<void> {
    await this.#table.close();
    rmSync(join(this.#folder, STARTS_FILE), { force: true });
  }
}

/**
 * Cuts sorted writes into slices of neighbouring keys, and returns the slices of each child transaction. `pages` is the size of
 * the state.
 *
 * The slices are shuffled, which has no effect on the root. lmdb inserts the pages that a commit has freed one by one into a
 * sorted array with gaps. In the order of the keys they would arrive at one place, use up its gaps, and each move much of the array.
 */
function planChildren(sorted: readonly Write[], pages: number): Write[][][] {
  const sliceWrites = Math.min(CHILD_WRITES, SLICE_PAGES * Math.ceil(sorted.length / pages));
  const random = new Prng(sorted.length);
  const slices: Write[][] = [];
  for (let at = 0; at < sorted.length; at += sliceWrites)
    slices.splice(random.below(slices.length + 1), 0, sorted.slice(at, at + sliceWrites));
  const children: Write[][][] = [];
  while (slices.length > 0) children.push(slices.splice(0, Math.floor(CHILD_WRITES / sliceWrites)));
  return children;
}

/** The lmdb error codes that mean a corrupt file: MDB_PAGE_NOTFOUND and MDB_CORRUPTED. */
const LMDB_DAMAGE = new Set([-30_797, -30_796]);

/**
 * Creates the empty state under a temporary name and renames it, so that a crash leaves either no state or a complete
 * one.
 */
async function create(library: string, folder: string, label: Label): Promise<void> {
  const draft = `${folder}.new`;
  rmSync(draft, { recursive: true, force: true });
  const table = new LmdbTable(library, draft);
  try {
    table.transact(() => {
      table.set(LABEL, labelRecord(label));
      new TrieWriter(table, nativeHashBytes).create();
    });
  } finally {
    await table.close();
  }
  await syncFolder(draft);
  renameSync(draft, folder);
  await syncFolder(dirname(folder));
}

function noteStarts(path: string, starts: number): void {
  try {
    writeFileSync(path, new Uint8Array(starts), { mode: 0o600 });
  } catch {
    // Failing to count this start must not prevent it: on a full disk the state is still readable, and becomes writable
    // once space is free.
  }
}
