// Writes the log to a pipe or socket without waiting for its reader, since a blocked process serves no peer and hears no signal.
//
// `process.stderr` would queue without a limit, keep the process from ending, and treat a closed pipe as an error.
import { fstatSync, writeSync } from 'node:fs';
import { codeOf } from '../../base/realm.ts';
import { stopBlocking } from '../platform/stop-blocking.ts';

const WAITING_BYTES_MAX = 4 * 2 ** 20;
const RETRY_MS = 10;
/** How long an ending process waits for the reader. */
const EXIT_WAIT_MS = 1_000;

/** Writes without blocking, and returns the number of bytes that were taken. @throws EAGAIN if there is no room */
type WriteSome = (bytes: Uint8Array) => number;

/** Writes each line at once while the reader keeps up. Otherwise lines wait, and beyond a limit whole lines are dropped. */
export class LogPipe {
  readonly #writeSome: WriteSome;
  readonly #waiting: Uint8Array[] = [];
  #waitingBytes = 0;
  #gap: { lines: number; readonly report: (lines: number) => void } | undefined;
  #retry: NodeJS.Timeout | undefined;

  constructor(writeSome: WriteSome) {
    this.#writeSome = writeSome;
  }

  /** If this line begins a gap, `report` gets the number of dropped lines once the reader has caught up. */
  write(line: string, report: (lines: number) => void): void {
    if (this.#waitingBytes >= WAITING_BYTES_MAX) this.#gap ??= { lines: 0, report };
    if (this.#gap !== undefined) this.#gap.lines += 1;
    else {
      const bytes = Buffer.from(line);
      this.#waiting.push(bytes);
      this.#waitingBytes += bytes.length;
    }
    this.#flush();
  }

  /** Blocks until all lines are written, for at most `waitMs`. */
  finish(waitMs: number): void {
    const untilMs = performance.now() + waitMs;
    while (this.#waiting.length > 0 && performance.now() < untilMs) {
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, RETRY_MS);
      this.#flush();
    }
  }

  #flush(): void {
    for (let [bytes] = this.#waiting; bytes !== undefined; [bytes] = this.#waiting) {
      const taken = this.#offer(bytes);
      this.#waitingBytes -= taken;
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
  process.once('exit', () => shared?.finish(EXIT_WAIT_MS));
  return shared;
}
