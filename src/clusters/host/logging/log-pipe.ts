// Writes the log to a pipe or socket without waiting for its reader, since a blocked process serves no peer and hears no signal.
//
// `process.stderr` would queue without a limit, keep the process from ending, and treat a closed pipe as an error.
import { fstatSync, writeSync } from 'node:fs';
import { codeOf } from '../../../base/realm.ts';
import { stopBlocking } from '../../../host/platform/stop-blocking.ts';

const WAITING_BYTES_MAX = 4 * 2 ** 20;
const RETRY_MS = 10;
/** How long an ending process waits for any reader, and for one that makes progress. */
const EXIT_WAIT_MS = 1_000;
const EXIT_WAIT_MS_MAX = 10_000;
/** A reader has stopped if it takes nothing for this long. A slow one may take a whole buffer at once, and then pause. */
const STOPPED_MS = 3_000;
/** The exit code after a second Ctrl-C, which asks for haste. */
const INTERRUPTED = 130;

/** Writes without blocking, and returns the number of bytes that were taken. @throws EAGAIN if there is no room */
type WriteSome = (bytes: Uint8Array) => number;

/** Writes each line at once while the reader keeps up. Otherwise lines wait, and beyond a limit whole lines are dropped. */
export class LogPipe {
  readonly #writeSome: WriteSome;
  readonly #waiting: Uint8Array[] = [];
  #waitingBytes = 0;
  #progressMs = Number.NEGATIVE_INFINITY;
  #gap: { lines: number; readonly report: (lines: number) => void } | undefined;
  #retry: NodeJS.Timeout | undefined;

  constructor(writeSome: WriteSome) {
    this.#writeSome = writeSome;
  }

  /** If this line begins a gap, `report` gets the number of dropped lines once the reader has caught up. */
  write(line: string, report: (lines: number) => void): void {
    if (this.#waitingBytes >= WAITING_BYTES_MAX) this.#gap ??= { lines: 0, report };
    if (this.#gap === undefined) this.append(Buffer.from(line));
    else {
      this.#gap.lines += 1;
      this.#flush();
    }
  }

  /** Writes bytes that are never dropped, such as the error that ends the process. */
  append(bytes: Uint8Array): void {
    this.#waiting.push(bytes);
    this.#waitingBytes += bytes.length;
    this.#flush();
  }

  /** Blocks until all lines are written: for `waitMs`, and up to `waitMsMax` while the reader makes progress. */
  finish(waitMs: number, waitMsMax = waitMs): void {
    const startMs = performance.now();
    const untilMs = (): number =>
      Math.min(startMs + waitMsMax, Math.max(startMs + waitMs, this.#progressMs + STOPPED_MS));
    while (this.#waiting.length > 0 && performance.now() < untilMs()) {
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, RETRY_MS);
      this.#flush();
    }
  }

  #flush(): void {
    for (let [bytes] = this.#waiting; bytes !== undefined; [bytes] = this.#waiting) {
      const taken = this.#offer(bytes);
      this.#waitingBytes -= taken;
      if (taken > 0) this.#progressMs = performance.now();
      if (taken < bytes.length) {
        this.#waiting[0] = bytes.subarray(taken);
        this.#retry ??= setTimeout(() => this.#flush(), RETRY_MS).unref();
        this.#retry.refresh();
        return;
      }
      this.#waiting.shift();
    }
    const gap = this.#gap;
    this.#gap = undefined;
    gap?.report(gap.lines);
  }

  #offer(bytes: Uint8Array): number {
    try {
      return this.#writeSome(bytes);
    } catch (error) {
      // Any other error means that the reader has gone, and the line is discarded.
      return /^(?:EAGAIN|EBUSY|ENOBUFS)$/.test(codeOf(error)) ? 0 : bytes.length;
    }
  }
}

let shared: LogPipe | undefined;

/** Returns the one writer of standard error; undefined for a file or a terminal, and on Windows, where pipes always block. */
export function stderrPipe(): LogPipe | undefined {
  if (shared !== undefined || process.platform === 'win32') return shared;
  const stats = fstatSync(2);
  if (!stats.isFIFO() && !stats.isSocket()) return undefined;
  shared = new LogPipe((bytes) => {
    stopBlocking(process.stderr);
    return writeSync(2, bytes);
  });
  process.once('exit', (code) =>
    shared?.finish(EXIT_WAIT_MS, code === INTERRUPTED ? EXIT_WAIT_MS : EXIT_WAIT_MS_MAX),
  );
  return shared;
}

/** Writes to standard error behind the log's waiting lines. Returns false, and writes nothing, if no log goes into a pipe. */
export function appendToLog(bytes: Uint8Array): boolean {
  shared?.append(bytes);
  return shared !== undefined;
}
