import { setImmediate } from 'node:timers/promises';
import { Worker } from 'node:worker_threads';
import { internalError, QuorumcastError } from '../../base/index.ts';
import { type Backend, type Snapshot, type StateStore, TrieStore, type Writes } from '../../state/index.ts';
import { nativeHashBytes } from '../platform/sha256.ts';
import { LmdbTable } from './lmdb-table.ts';
import type { WorkerReply, WorkerRequest, WorkerTask } from './lmdb-worker.ts';

/** Writes go to the thread in parts that take about a millisecond to copy. Each counts as its text and `WRITE_BYTES`. */
const PART_BYTES = 2 ** 20;
const WRITE_BYTES = 256;

/** Opens the state in a folder, or begins it. `script` is that of the thread that writes. @throws QuorumcastError */
export async function openLmdbState(script: string, task: WorkerTask): Promise<StateStore> {
  const thread = new WriterThread(script, task);
  let table: LmdbTable | undefined;
  try {
    const diskBytes = await thread.reply();
    table = new LmdbTable(task.library, task.folder);
    return new TrieStore(new LmdbBackend(table, thread, diskBytes), nativeHashBytes);
  } catch (error) {
    await table?.close();
    await thread.close();
    throw error;
  }
}

/** Reads lmdb in this thread, and has another one hash and write. */
class LmdbBackend implements Backend {
  diskBytes: number;
  readonly #table: LmdbTable;
  readonly #thread: WriterThread;

  constructor(table: LmdbTable, thread: WriterThread, diskBytes: number) {
    this.#table = table;
    this.#thread = thread;
    this.diskBytes = diskBytes;
  }

  snapshot(): Snapshot {
    return this.#table.snapshot();
  }

  async commit(writes: Writes, meta: string, partial: boolean): Promise<void> {
    const keys: string[] = [];
    const values: (string | undefined)[] = [];
    let bytes = 0;
    for (const [key, value] of writes) {
      keys.push(key);
      values.push(value);
      bytes += WRITE_BYTES + key.length + (value?.length ?? 0);
      if (bytes < PART_BYTES) continue;
      this.#thread.post({ kind: 'writes', keys: keys.splice(0), values: values.splice(0) });
      bytes = 0;
      await setImmediate();
    }
    this.#thread.post({ kind: 'writes', keys, values });
    this.#thread.post({ kind: 'commit', meta, partial });
    this.diskBytes = await this.#thread.reply();
  }

  async close(): Promise<void> {
    await this.#table.close();
    await this.#thread.close();
  }
}

/** The thread that writes. It keeps the process alive only while somebody waits for it. */
class WriterThread {
  readonly #worker: Worker;
  readonly #ended: Promise<void>;
  #waiting: { resolve(diskBytes: number): void; reject(error: QuorumcastError): void } | undefined;
  #failure: QuorumcastError | undefined;
  #isClosing = false;

  constructor(script: string, task: WorkerTask) {
    // The flags of the program, such as --input-type or a loader, are not meant for this script.
    this.#worker = new Worker(script, { workerData: task, execArgv: [] });
    this.#worker.on('message', (reply: WorkerReply) => {
      if (!this.#isClosing) this.#worker.unref();
      if ('diskBytes' in reply) this.#waiting?.resolve(reply.diskBytes);
      else this.#waiting?.reject(new QuorumcastError(reply.code, reply.message, reply.details));
    });
    this.#worker.on('error', (error) => this.#fail(error));
    this.#ended = new Promise((resolve) => {
      this.#worker.once('exit', () => {
        this.#fail('the thread that writes the state has ended');
        resolve();
      });
    });
  }

  post(request: WorkerRequest): void {
    this.#worker.postMessage(request);
  }

  /** Resolves to the length of the file once the thread has done what it was last asked. */
  reply(): Promise<number> {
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
