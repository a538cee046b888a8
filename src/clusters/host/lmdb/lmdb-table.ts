import { mkdirSync, statSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import type * as Lmdb from 'lmdb';
import { reasonOf } from '../../../base/reason.ts';
import { crc32 } from '../../../host/platform/crc32.ts';
import type { ByteString } from '../../../proof/trie/byte-string.ts';
import { damagedState } from '../../../proof/trie/errors.ts';
import type { WritableTable } from '../../../proof/trie/records.ts';
import type { Snapshot } from '../../../proof/trie/store.ts';
import { needsRestart } from './failures.ts';
import { PAGE_BYTES } from './lmdb-pages.ts';

/** The name that lmdb gives its file. */
export const DATA_FILE = 'data.mdb';
/** The folder, next to the data file, that holds copies of old snapshots. */
export const VIEWS_FOLDER = 'views';

const LOCK_FILE = 'lock.mdb';
/** One step of a copy takes at most this many bytes, and about a millisecond. */
const COPY_BYTES = 256 * 1_024;
const CHECKSUM_BYTES = 4;
/**
 * The initial size of the memory map. It reserves address space, not memory or disk. If the file outgrows the map, lmdb
 * creates a new one and keeps the old one.
 */
const MAP_BYTES = 2 ** 30;
/**
 * After a commit, lmdb keeps its list of free pages in memory only if it has at most this many entries. Every commit checks the
 * whole list, which can take the square of its length. At lmdb's default of 75,000, each small commit that follows heavy load
 * on a large state can take a second. The list stays on the disk, and lmdb reads from there what it needs.
 *
 * `maxFreeSpaceToLoad` keeps its default. A lower one speeds up commits of long values, but they then keep growing the file.
 */
const RETAINED_FREE_ENTRIES_MAX = 2_000;

/** Encodes keys without allocating a `Buffer` for each. */
const KEY_ENCODER = {
  writeKey(name: ByteString, target: Uint8Array, start: number): number {
    for (let i = 0; i < name.length; i += 1) target[start + i] = name.charCodeAt(i);
    return start + name.length;
  },
  readKey: (source: Buffer, start: number, end: number) => source.toString('latin1', start, end),
};

/** The disk space that a table uses. */
export interface TableSize {
  readonly fileBytes: number;
  /** The bytes that are reachable from the last commit. */
  readonly liveBytes: number;
}

/** The records of one commit in lmdb. */
export interface LmdbSnapshot extends Snapshot {
  /**
   * Copies a batch of records, starting at the key `from`. Returns the key at which to continue; undefined at the end.
   */
  copyTo(table: LmdbTable, from: ByteString): ByteString | undefined;
}

/** Loads lmdb with its native part. @throws Error if there is none for this platform */
export function loadLmdb(library: string): typeof Lmdb {
  return createRequire(library)(library);
}

/** The records of a state in lmdb, each followed by its CRC-32. One thread writes, and others may read. */
export class LmdbTable implements WritableTable {
  readonly place: string;
  readonly #db: Lmdb.RootDatabase<Buffer, ByteString>;
  #scratch = Buffer.allocUnsafeSlow(4_096);

  /** `library` is the path of lmdb's module. A `scratch` table is never synced. */
  constructor(library: string, folder: string, mode: 'durable' | 'scratch' | 'read-only' = 'durable') {
    this.place = folder;
    if (mode !== 'read-only') prepareLock(folder);
    const options = {
      path: folder,
      noSubdir: false,
      readOnly: mode === 'read-only',
      noSync: mode === 'scratch',
      encoding: 'binary' as const,
      keyEncoder: KEY_ENCODER,
      // A commit must be durable when it returns.
      overlappingSync: false,
      // Reads are scattered: in a state that is larger than memory, reading ahead would only push other pages out.
      noReadAhead: true,
      maxFreeSpaceToRetain: RETAINED_FREE_ENTRIES_MAX,
      pageSize: PAGE_BYTES,
      permissionsMode: 0o600,
      // Reserve no large map on Windows, where the file takes the size of its map, or on 32-bit ARM.
      ...(process.platform !== 'win32' && process.arch !== 'arm' && { mapSize: MAP_BYTES }),
    };
    this.#db = loadLmdb(library).open(options);
  }

  get(name: ByteString, within?: Lmdb.GetOptions): ByteString | undefined {
    let bytes: Uint8Array | undefined;
    try {
      // lmdb's types lack the second parameter. The bytes are valid until the next read.
      bytes = (this.#db.getBinaryFast as FastGet).call(this.#db, name, within);
    } catch (error) {
      if (isPanic(error)) throw needsRestart(this.place, error);
      throw damagedState(this.place, `${DATA_FILE}: ${reasonOf(error)}`);
    }
    if (bytes === undefined) return undefined;
    const end = bytes.length - CHECKSUM_BYTES;
    const buffer = Buffer.isBuffer(bytes) ? bytes : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
    if (end < 0 || crc32(buffer, 0, end) !== buffer.readUInt32BE(end)) {
      throw damagedState(
        this.place,
        `the record ${JSON.stringify(name)} in ${DATA_FILE} has a wrong checksum`,
      );
    }
    return buffer.toString('latin1', 0, end);
  }

  set(name: ByteString, record: ByteString | undefined): void {
    if (record === undefined) {
      this.#db.removeSync(name);
      return;
    }
    const length = record.length + CHECKSUM_BYTES;
    if (length > this.#scratch.length) this.#scratch = Buffer.allocUnsafeSlow(2 * length);
    const scratch = this.#scratch;
    scratch.write(record, 'latin1');
    scratch.writeUInt32BE(crc32(scratch, 0, record.length), record.length);
    this.#db.putSync(name, scratch.subarray(0, length));
  }

  /**
   * Durably commits what `write` sets, or nothing if `write` throws. A nested call takes effect only if the outer one
   * commits.
   */
  transact(write: () => void): void {
    this.#db.transactionSync(write);
  }

  /**
   * Whether a write of lmdb's meta page has failed. lmdb then starts no transaction until all threads have closed the
   * file.
   */
  get hasPanicked(): boolean {
    try {
      this.#db.resetReadTxn();
      this.#db.doesExist('\0');
      return false;
    } catch (error) {
      return isPanic(error);
    } finally {
      this.#db.resetReadTxn();
    }
  }

  /** Returns a snapshot of the latest commit, whichever thread made it. */
  snapshot(): LmdbSnapshot {
    this.#db.resetReadTxn();
    const within = { transaction: this.#db.useReadTransaction() };
    // Release lmdb's own reference to the read transaction, so that the transaction ends when the snapshot is closed.
    this.#db.resetReadTxn();
    return {
      place: this.place,
      get: (name) => this.get(name, within),
      copyTo: (table, from) => this.#copyTo(table, from, within.transaction),
      release: () => within.transaction.done(),
    };
  }

  get size(): TableSize {
    const stats = this.#db.getStats() as Stats;
    const live = stats.treeBranchPageCount + stats.treeLeafPageCount + stats.overflowPages;
    // End the read transaction now. Left to lmdb's timer, it would keep the next commit from reusing pages.
    this.#db.resetReadTxn();
    return { fileBytes: (stats.lastPageNumber + 1) * PAGE_BYTES, liveBytes: live * PAGE_BYTES };
  }

  close(): Promise<void> {
    return this.#db.close();
  }

  #copyTo(table: LmdbTable, from: ByteString, transaction: Lmdb.Transaction): ByteString | undefined {
    return table.#db.transactionSync(() => {
      let bytes = 0;
      for (const { key, value } of this.#db.getRange({ start: from || '\0', transaction })) {
        if (bytes >= COPY_BYTES) return key;
        bytes += key.length + value.length;
        table.#db.putSync(key, value, { append: true });
      }
      return undefined;
    });
  }
}

type Stats = Record<'lastPageNumber' | 'treeBranchPageCount' | 'treeLeafPageCount' | 'overflowPages', number>;
type FastGet = (name: ByteString, options?: Lmdb.GetOptions) => Uint8Array | undefined;

/** Whether an error is lmdb's MDB_PANIC. The binding gives it the code EINVAL, and names it only in the message. */
function isPanic(error: unknown): boolean {
  return reasonOf(error).includes('MDB_PANIC');
}

/**
 * Allocates lmdb's lock file. lmdb would create a sparse file and map it, and on a full disk the first write to that
 * map raises a signal instead of an error.
 */
function prepareLock(folder: string): void {
  const lock = join(folder, LOCK_FILE);
  const bytes = 3 * PAGE_BYTES;
  if ((statSync(lock, { throwIfNoEntry: false })?.size ?? 0) < bytes) {
    mkdirSync(folder, { recursive: true, mode: 0o700 });
    writeFileSync(lock, new Uint8Array(bytes), { mode: 0o600 });
  }
}
