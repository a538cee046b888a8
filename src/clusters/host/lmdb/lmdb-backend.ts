import { join } from 'node:path';
import { setImmediate } from 'node:timers/promises';
import { Worker } from 'node:worker_threads';
import { internalError, QuorumcastError } from '../../../base/quorumcast-error.ts';
import { nativeHashBytes } from '../../../host/platform/sha256.ts';
import {
  type Backend,
  type Snapshot,
  type StateStore,
  TrieStore,
  type Writes,
} from '../../../proof/trie/store.ts';
import { dropGate, openGate } from './exit-gate.ts';
import { PAGE_BYTES } from './lmdb-pages.ts';
import { MovableSnapshot } from './lmdb-snapshot.ts';
import { LmdbTable, type TableSize, VIEWS_FOLDER } from './lmdb-table.ts';
import type { WorkerReply, WorkerRequest, WorkerTask } from './lmdb-worker.ts';

/**
 * Writes are sent to the writer thread in parts of this size, which take about a millisecond to copy. Each write counts
 * as its length plus `WRITE_BYTES`.
 */
const PART_BYTES = 2 ** 20;
const WRITE_BYTES = 256;

/**
 * An open snapshot keeps lmdb from reusing pages. It is therefore moved to a separate file once more than this many
 * later commits exist and `KEPT_BYTES_MAX` is exceeded too.
 */
const KEPT_COMMITS_MAX = 16;
/** A snapshot is moved only if later commits have written twice the size of the state plus this many bytes. */
const KEPT_BYTES_MAX = 16 * 2 ** 20;
/** Even an empty commit writes about this many pages. */
const COMMIT_PAGES = 8;

/**
 * Opens or creates the state in a folder. `script` is the path of the writer thread's script.
 * @throws QuorumcastError
 */
export async function openLmdbState(script: string, task: WorkerTask): Promise<StateStore> {
  const thread = new WriterThread(script, task);
  let table: LmdbTable | undefined;
  try {
    const size = await thread.reply();
    table = new LmdbTable(task.library, task.folder);
    return new TrieStore(new LmdbBackend(task, table, thread, size), nativeHashBytes);
  } catch (error) {
    await table?.close();
    await thread.close();
    throw error;
  }
}

/** The lmdb backend of a state store. Reads run in the calling thread; a writer thread hashes and commits. */
class LmdbBackend implements Backend {
  readonly #task: WorkerTask;
  readonly #table: LmdbTable;
  readonly #thread: WriterThread;
  #size: TableSize;
  /** The snapshots that are still in the main lmdb file, each with the number and size of the commits made since. */
  readonly #kept = new Map<MovableSnapshot, { commits: number; bytes: number }>();
  readonly #moved = new Set<Promise<void>>();
  #copies = 0;

  constructor(task: WorkerTask, table: LmdbTable, thread: WriterThread, size: TableSize) {
    this.#task = task;
    this.#table = table;
    this.#thread = thread;
    this.#size = size;
  }

  get diskBytes(): number {
    return this.#size.fileBytes;
  }

  snapshot(): Snapshot {
    const snapshot = new MovableSnapshot(this.#table.snapshot());
    this.#kept.set(snapshot, { commits: 0, bytes: 0 });
    return snapshot;
  }

  async commit(writes: Writes, meta: string, partial: boolean): Promise<void> {
    const keys: string[] = [];
    const values: (string | undefined)[] = [];
    let bytes = 0;
    let pageBytes = 0;
    for (const [key, value] of writes) {
      keys.push(key);
      values.push(value);
      bytes += WRITE_BYTES + key.length + (value?.length ?? 0);
      pageBytes += PAGE_BYTES + (value?.length ?? 0);
      if (bytes < PART_BYTES) continue;
      this.#thread.post({ kind: 'writes', keys: keys.splice(0), values: values.splice(0) });
      bytes = 0;
      await setImmediate();
    }
    this.#thread.post({ kind: 'writes', keys, values });
    this.#thread.post({ kind: 'commit', meta, partial });
    this.#size = await this.#thread.reply();
    this.#moveOldSnapshots(COMMIT_PAGES * PAGE_BYTES + Math.min(pageBytes, this.#size.liveBytes));
  }

  async close(): Promise<void> {
    await Promise.all(this.#moved);
    await this.#table.close();
    await this.#thread.close();
  }

  /**
   * Moves snapshots that have stayed open too long into files of their own, so that lmdb can reuse their pages.
   * `writtenBytes` estimates how much the last commit wrote.
   */
  #moveOldSnapshots(writtenBytes: number): void {
    for (const [snapshot, since] of this.#kept) {
      since.commits += 1;
      since.bytes += writtenBytes;
      const isOld =
        since.commits > KEPT_COMMITS_MAX && since.bytes > KEPT_BYTES_MAX + 2 * this.#size.liveBytes;
      if (isOld || snapshot.isReleased) this.#kept.delete(snapshot);
      if (!isOld || snapshot.isReleased) continue;
      this.#copies += 1;
      const folder = join(this.#task.folder, VIEWS_FOLDER, `${this.#copies}`);
      const moved = snapshot.moveTo(folder, () => new LmdbTable(this.#task.library, folder, 'scratch'));
      this.#moved.add(moved);
      void moved.then(() => this.#moved.delete(moved));
    }
  }
}

/** The handle of the writer thread. The thread keeps the process alive only while a reply is awaited. */
class WriterThread {
  readonly #worker: Worker;
  readonly #ended: Promise<void>;
  #waiting: { resolve(size: TableSize): void; reject(error: QuorumcastError): void } | undefined;
  #failure: QuorumcastError | undefined;
  #isClosing = false;

  constructor(script: string, task: WorkerTask) {
    const gate = openGate();
    // The flags of the program, such as --input-type or a loader, are not meant for this script.
    this.#worker = new Worker(script, { workerData: { task, gate }, execArgv: [] });
    this.#worker.on('message', (reply: WorkerReply) => {
      if (!this.#isClosing) this.#worker.unref();
      if (reply === 'closed') void this.#worker.terminate();
      else if ('fileBytes' in reply) this.#waiting?.resolve(reply);
      else this.#waiting?.reject(new QuorumcastError(reply.code, reply.message, reply.details));
    });
    this.#worker.on('error', (error) => this.#fail(error));
    this.#ended = new Promise((resolve) => {
      this.#worker.once('exit', () => {
        dropGate(gate);
        this.#fail('the thread that writes the state has ended');
        resolve();
      });
    });
  }

  post(request: WorkerRequest): void {
    this.#worker.postMessage(request);
  }

  /** Resolves to the size of the table once the thread has completed the last request. */
  reply(): Promise<TableSize> {
    if (this.#failure !== undefined) return Promise.reject(this.#failure);
    this.#worker.ref();
    return new Promise((resolve, reject) => {
      this.#waiting = { resolve, reject };
    });
  }

  close(): Promise<void> {
    this.#isClosing = true;
    this.#worker.ref();
    this.post({ kind: 'close' });
    return this.#ended;
  }

  #fail(cause: unknown): void {
    this.#failure ??= internalError(cause);
    this.#waiting?.reject(this.#failure);
  }
}
