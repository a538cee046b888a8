import { availableParallelism } from 'node:os';
import { Worker } from 'node:worker_threads';
import type { HashedDrafts, PackedDrafts } from '../../node/record/entry-drafts.ts';
import { workerScript } from './worker-script.ts';

/** A thread that is so far behind has no core of its own, and gets no more until it has caught up. */
const WAITING_MAX = 16;

interface Waiting {
  readonly resolve: (hashed: HashedDrafts) => void;
  readonly reject: (error: unknown) => void;
}

/** Hashes entries beside the main thread. It starts with its first job, and keeps the process alive only while it has one. */
export class HashThread {
  readonly #findScript: () => string | undefined;
  readonly #waiting: Waiting[] = [];
  #worker: Worker | undefined;
  #isUnusable = false;

  /** `findScript` returns undefined if there is to be no thread. */
  constructor(findScript: () => string | undefined) {
    this.#findScript = findScript;
  }

  /** Takes `packed.bytes` away. Returns undefined, or rejects, if the caller has to hash them itself. */
  hash(packed: PackedDrafts): Promise<HashedDrafts> | undefined {
    if (this.#isUnusable || this.#waiting.length >= WAITING_MAX) return undefined;
    this.#worker ??= this.#start();
    const worker = this.#worker;
    this.#isUnusable = worker === undefined;
    if (worker === undefined) return undefined;
    return new Promise((resolve, reject) => {
      worker.postMessage(packed, [packed.bytes.buffer]);
      if (this.#waiting.push({ resolve, reject }) === 1) worker.ref();
    });
  }

  #start(): Worker | undefined {
    try {
      const script = this.#findScript();
      // The flags of the program, such as --input-type or a loader, are not meant for this script.
      const worker = script === undefined ? undefined : new Worker(script, { execArgv: [] });
      worker?.on('message', (hashed: HashedDrafts) => {
        this.#waiting.shift()?.resolve(hashed);
        if (this.#waiting.length === 0) worker.unref();
      });
      worker?.on('error', (error) => this.#fail(error));
      worker?.on('exit', () => this.#fail(new Error('the thread that hashes has ended')));
      return worker;
    } catch {
      // Node's permission model or a limit of the system forbids threads.
      return undefined;
    }
  }

  #fail(error: unknown): void {
    this.#isUnusable = true;
    for (const { reject } of this.#waiting.splice(0)) reject(error);
  }
}

const SHARED = new HashThread(() => workerScript('platform/hash-worker.js'));

/** Uses one thread for all nodes of this process. Undefined with two cores or fewer: the main thread, seals and the collector fill those. */
export const hashInThread: HashThread['hash'] | undefined =
  availableParallelism() > 2 ? (packed) => SHARED.hash(packed) : undefined;
