import { createRequire } from 'node:module';
import type * as Lmdb from 'lmdb';
import { reasonOf } from '../../base/index.ts';
import { type ByteString, damagedState, type Snapshot, type WritableTable } from '../../state/index.ts';
import { crc32 } from '../storage/crc32.ts';

const CHECKSUM_BYTES = 4;
/** Address space, not memory or disk. lmdb maps the file anew when it outgrows this, and keeps the old map. */
const MAP_BYTES = 2 ** 30;

/** Writes names without a `Buffer` for each. */
const KEY_ENCODER = {
  writeKey(name: ByteString, target: Uint8Array, start: number): number {
    for (let i = 0; i < name.length; i += 1) target[start + i] = name.charCodeAt(i);
    return start + name.length;
  },
  readKey: (source: Buffer, start: number, end: number) => source.toString('latin1', start, end),
};

/** Loads lmdb with its native part. @throws Error if there is none for this platform */
export function loadLmdb(library: string): typeof Lmdb {
  return createRequire(library)(library);
}

/** The records of a state in lmdb, each followed by its CRC-32. One thread writes, and others may read. */
export class LmdbTable implements WritableTable {
  readonly place: string;
  readonly #db: Lmdb.RootDatabase<Buffer, ByteString>;
  #scratch = Buffer.allocUnsafeSlow(4_096);

  /** `library` is the path of lmdb's module. */
  constructor(library: string, folder: string, readOnly = false) {
    this.place = folder;
    const options = {
      path: folder,
      noSubdir: false,
      readOnly,
      encoding: 'binary' as const,
      keyEncoder: KEY_ENCODER,
      // A commit must be durable when it returns.
      overlappingSync: false,
      // Reads are scattered: in a state that is larger than memory, reading ahead would only push other pages out.
      noReadAhead: true,
      pageSize: 4_096,
      permissionsMode: 0o600,
      // On Windows the file takes the size of its map.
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
      throw damagedState(this.place, reasonOf(error));
    }
    if (bytes === undefined) return undefined;
    const end = bytes.length - CHECKSUM_BYTES;
    const buffer = Buffer.isBuffer(bytes) ? bytes : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
    if (end < 0 || crc32(buffer, 0, end) !== buffer.readUInt32BE(end)) {
      throw damagedState(this.place, `the record ${JSON.stringify(name)} has a wrong checksum`);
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

  /** Commits what `write` sets, durably; or nothing, if it throws. */
  transact(write: () => void): void {
    this.#db.transactionSync(write);
  }

  /** Returns the last commit of any thread. */
  snapshot(): Snapshot {
    this.#db.resetReadTxn();
    const within = { transaction: this.#db.useReadTransaction() };
    // This leaves the transaction to the snapshot alone, so that it ends with it.
    this.#db.resetReadTxn();
    return {
      place: this.place,
      get: (name) => this.get(name, within),
      release: () => within.transaction.done(),
    };
  }

  /** The number of bytes that the pages in use reach up to. */
  get usedBytes(): number {
    const { lastPageNumber, pageSize } = this.#db.getStats() as { lastPageNumber: number; pageSize: number };
    return (lastPageNumber + 1) * pageSize;
  }

  close(): Promise<void> {
    return this.#db.close();
  }
}

type FastGet = (name: ByteString, options?: Lmdb.GetOptions) => Uint8Array | undefined;
