import { clearTimeout, setImmediate, setTimeout } from 'node:timers';
import { MessageChannel, type MessagePort, receiveMessageOnPort, Worker } from 'node:worker_threads';
import { WORKER_SOURCE } from '#rules-worker';
import { memoryHint } from '../../../base/memory-hint.ts';
import { QuorumcastError } from '../../../base/quorumcast-error.ts';
import { reasonOf } from '../../../base/reason.ts';
import { onAbort, type Signal } from '../../../base/signal.ts';
import type { RulesState } from '../../../node/loaded-rules.ts';
import { type Job, type Line, MAIN, type Report, TURN, WORKER } from './jobs.ts';

/** The main thread serves the worker's reads for at most this long before it yields to the event loop. */
const SERVE_NS = 4_000_000n;
/**
 * How long the main thread blocks for the worker's next read. Waiting for a turn of a busy event loop for each read
 * would take far longer.
 */
const PATIENCE_MS = 0.5;
/** A worker without a job ends after this time, and gives back the memory that the rules have used. */
const IDLE_MS = 20_000;

interface Task {
  readonly job: Job;
  readonly state: RulesState | undefined;
  readonly resolve: (result: unknown) => void;
  readonly reject: (error: unknown) => void;
}

interface Running extends Line {
  readonly worker: Worker;
}

/**
 * Runs jobs of the engine in a worker, one after the other, and answers their reads of the state.
 *
 * The worker starts with the first job, and keeps the process alive only while it has one. If a job is aborted or fails,
 * the worker is ended, and the next job gets a new one.
 */
export class RulesThread {
  /** The queued jobs. The first one is running. */
  readonly #tasks: Task[] = [];
  #running: Running | undefined;
  #idle: NodeJS.Timeout | undefined;

  /**
   * Queues a job for the worker, and resolves to its result. Rejects with any error from reading `state`, with the
   * reason of the signal, or with ERR_INTERNAL if the worker fails.
   */
  run(job: Job, state?: RulesState, signal?: Signal): Promise<unknown> {
    if (signal?.aborted === true) return Promise.reject(signal.reason);
    let forget: (() => void) | undefined;
    return new Promise((resolve, reject) => {
      const task = { job, state, resolve, reject };
      forget = signal && onAbort(signal, () => this.#fail(task, signal.reason));
      if (this.#tasks.push(task) === 1) this.#next();
    }).finally(() => forget?.());
  }

  #next(): void {
    const [task] = this.#tasks;
    clearTimeout(this.#idle);
    if (task === undefined) {
      this.#running?.port.unref();
      this.#idle = setTimeout(() => this.#stop(), IDLE_MS).unref();
      return;
    }
    try {
      this.#running ??= this.#start();
      this.#running.port.ref();
      this.#running.port.postMessage(task.job);
    } catch (cause) {
      this.#fail(task, threadFailure(cause));
    }
  }

  #start(): Running {
    const { port1: port, port2 } = new MessageChannel();
    const turn = new Int32Array(new SharedArrayBuffer(4));
    const workerData: Line = { port: port2, turn };
    // The flags of the program, such as --input-type or a loader, are not meant for this script.
    const worker = new Worker(WORKER_SOURCE, { eval: true, execArgv: [], workerData, transferList: [port2] });
    const running = { worker, port, turn };
    const onEnd = (cause: unknown): void => {
      if (this.#running !== running) return;
      const [task] = this.#tasks;
      if (task === undefined) this.#stop();
      else this.#fail(task, threadFailure(cause));
    };
    worker.on('error', onEnd).on('exit', () => onEnd('it has ended'));
    worker.unref();
    // Defer with setImmediate: otherwise Node delivers up to a thousand back-to-back messages in one turn of the event
    // loop.
    port.on('message', (report: Report) => setImmediate(() => this.#serve(running, report)));
    return running;
  }

  #serve(running: Running, first: Report): void {
    const [task] = this.#tasks;
    if (this.#running !== running || task === undefined) return;
    const { port, turn } = running;
    const endNs = process.hrtime.bigint() + SERVE_NS;
    try {
      for (let report: Report | undefined = first; report !== undefined; report = nextReport(port, turn)) {
        if ('result' in report) {
          this.#finish(task, report.result);
          return;
        }
        const { read } = report;
        port.postMessage(typeof read === 'string' ? task.state?.get(read) : task.state?.range(read));
        Atomics.store(turn, TURN, WORKER);
        Atomics.notify(turn, TURN);
        if (process.hrtime.bigint() > endNs) return;
      }
    } catch (error) {
      this.#fail(task, error);
    }
  }

  #finish(task: Task, result: unknown): void {
    this.#tasks.shift();
    task.resolve(result);
    this.#next();
  }

  #fail(task: Task, error: unknown): void {
    const at = this.#tasks.indexOf(task);
    if (at < 0) return;
    this.#tasks.splice(at, 1);
    task.reject(error);
    if (at > 0) return;
    this.#stop();
    this.#next();
  }

  #stop(): void {
    this.#running?.port.close();
    void this.#running?.worker.terminate();
    this.#running = undefined;
  }
}

/** Returns the worker's next read if it arrives within `PATIENCE_MS`. Any other report arrives as a message event. */
function nextReport(port: MessagePort, turn: Int32Array): Report | undefined {
  Atomics.wait(turn, TURN, WORKER, PATIENCE_MS);
  return Atomics.load(turn, TURN) === MAIN ? receiveMessageOnPort(port)?.message : undefined;
}

function threadFailure(cause: unknown): QuorumcastError {
  return new QuorumcastError(
    'ERR_INTERNAL',
    `the thread that runs agreed rules has failed: ${reasonOf(cause)}`,
    {
      hint:
        memoryHint(cause) ??
        'give the process enough memory and permission to start threads (--allow-worker), and start it again',
      cause,
    },
  );
}
