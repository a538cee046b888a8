// Verifies clients' signatures without holding up the event loop.
import { verify } from 'node:crypto';
import { availableParallelism } from 'node:os';
import { setImmediate } from 'node:timers';
import { Worker } from 'node:worker_threads';
import { isWeakSignature, type VerifyBytes } from '../../../../base/crypto/ed25519.ts';
import { reasonOf } from '../../../../base/reason.ts';
import { importedKey, verifyBytes } from '../../../../host/signatures/signature.ts';
import { findSodium } from '../../../../host/signatures/sodium.ts';
import { packBatch, type Signed } from './verifier-batch.ts';

/** The most signatures that one turn of the event loop verifies. That takes a few milliseconds. */
const TURN_MAX = 32;
/** A smaller batch takes longer to hand to a thread than to verify. */
const BATCH_MIN = 4;
const BATCH_MAX = 64;
/** The cores that a member needs for its main thread, and for its disk, its seals and V8's own threads. */
const BUSY_CORES = 2;
const THREADS_MAX = 2;
/** The most verifications in Node's thread pool. File operations share that pool, and queue behind them. */
const POOLED_MAX = 32;

interface Job {
  readonly signed: Signed;
  readonly resolve: (isValid: boolean) => void;
  readonly reject: (error: unknown) => void;
}

/** Collects the signatures of one turn of the event loop, and verifies them in batches, in the order of their arrival. */
export class VerifierPool {
  readonly #worker: string | undefined;
  readonly #waiting: Job[] = [];
  readonly #idle: Worker[] = [];
  /** The batch of each thread that is at work. */
  readonly #busy = new Map<Worker, readonly Job[]>();
  #threadsMax: number;
  /** The number of signatures in Node's thread pool. */
  #pooled = 0;
  #isScheduled = false;

  /**
   * `worker` is the script of a thread that verifies with libsodium. Up to `threadsMax` such threads start when they are
   * needed; with none, the batches run on the event loop. Without `worker`, Node's thread pool verifies each signature.
   */
  constructor(worker: string | undefined, threadsMax: number) {
    this.#worker = worker;
    this.#threadsMax = threadsMax;
  }

  verify(...signed: Signed): Promise<boolean> {
    return new Promise((resolve, reject) => {
      this.#waiting.push({ signed, resolve, reject });
      this.#schedule();
    });
  }

  #schedule(): void {
    if (this.#isScheduled || this.#waiting.length === 0) return;
    this.#isScheduled = true;
    setImmediate(() => {
      this.#isScheduled = false;
      this.#dispatch();
    });
  }

  #dispatch(): void {
    const [waiting, script] = [this.#waiting, this.#worker];
    if (script === undefined) {
      for (const job of waiting.splice(0, POOLED_MAX - this.#pooled)) this.#verifyInNodePool(job);
      return;
    }
    while (waiting.length >= BATCH_MIN && this.#busy.size < this.#threadsMax) this.#handOver(script);
    if (waiting.length >= BATCH_MIN && this.#busy.size > 0) return;
    for (const { signed, resolve, reject } of waiting.splice(0, TURN_MAX)) {
      try {
        resolve(verifyBytes(...signed));
      } catch (error) {
        reject(error);
      }
    }
    this.#schedule();
  }

  #handOver(script: string): void {
    const thread = this.#idle.pop() ?? this.#start(script);
    if (thread === undefined) return;
    const jobs = this.#waiting.splice(0, BATCH_MAX);
    this.#busy.set(thread, jobs);
    thread.ref();
    thread.postMessage(packBatch(jobs.map(({ signed }) => signed)));
  }

  #start(script: string): Worker | undefined {
    let thread: Worker;
    try {
      // Inherit no flags: some, such as `--input-type`, keep a thread from starting.
      thread = new Worker(script, { execArgv: [] });
    } catch (error) {
      this.#loseThread(reasonOf(error));
      return undefined;
    }
    const takeJobs = (): readonly Job[] => {
      const jobs = this.#busy.get(thread) ?? [];
      this.#busy.delete(thread);
      return jobs;
    };
    thread.on('message', (verdicts: readonly boolean[]) => {
      for (const [at, { resolve }] of takeJobs().entries()) resolve(verdicts[at] === true);
      thread.unref();
      this.#idle.push(thread);
      this.#schedule();
    });
    // An error is followed by `exit`.
    let reason: string | undefined;
    thread.on('error', (error) => {
      reason = reasonOf(error);
    });
    thread.on('exit', (code) => {
      this.#loseThread(reason ?? `exit code ${code}`);
      if (this.#idle.includes(thread)) this.#idle.splice(this.#idle.indexOf(thread), 1);
      this.#waiting.unshift(...takeJobs());
      this.#schedule();
    });
    return thread;
  }

  /** A thread that fails or cannot start is not replaced, because its successor would probably fail too. */
  #loseThread(reason: string): void {
    this.#threadsMax -= 1;
    process.emitWarning(`a thread that verifies signatures has failed: ${reason}`, {
      code: 'QUORUMCAST_VERIFIER',
      detail:
        'The other threads or the event loop do its work, which is slower. A restart replaces the thread.',
    });
  }

  #verifyInNodePool({ signed: [publicKey, message, signature], resolve, reject }: Job): void {
    const finish = (error: unknown, isValid = false): void => {
      this.#pooled -= 1;
      this.#schedule();
      if (error) reject(error);
      else resolve(isValid);
    };
    this.#pooled += 1;
    try {
      const key = isWeakSignature(signature) ? undefined : importedKey(publicKey);
      if (key === undefined) finish(undefined);
      else verify(null, message, key, signature, finish);
    } catch (error) {
      finish(error);
    }
  }
}

let shared: VerifierPool | undefined;

/** Like `verifyBytes`, but in the pool that all members of this process share. */
export function verifyInPool(...signed: Parameters<VerifyBytes>): Promise<boolean> {
  if (shared === undefined) {
    const sodium = findSodium();
    const threads = Math.min(THREADS_MAX, availableParallelism() - BUSY_CORES);
    shared = new VerifierPool(sodium.library && sodium.worker, threads);
  }
  return shared.verify(...signed);
}
