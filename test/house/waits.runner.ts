// Fails a short test that waits in vain, and quotes its last `await`. A busy machine gets more time: computing does not count as
// waiting, and waiting counts less while there are more running processes than cores.
import { readFileSync } from 'node:fs';
import { availableParallelism, loadavg } from 'node:os';
import { performance } from 'node:perf_hooks';
import { TestRunner } from 'vitest';

const PATIENCE_MS = Number(process.env['PATIENCE_MS'] ?? 30_000);
const CHECK_EVERY_MS = PATIENCE_MS / 30;
// A test may replace these.
const { setInterval, clearInterval } = globalThis;

let lastWait: readonly [start: number, end: number] | undefined;

// `waits.mjs` inserts the calls.
Object.defineProperty(globalThis, '__wait', {
  configurable: true,
  value(start: number, end: number, awaited: unknown) {
    lastWait = [start, end];
    return awaited;
  },
});

function failureIn(path: string): Error {
  if (lastWait === undefined) return new Error('waited in vain for the promise that the test returns');
  const text = readFileSync(path, 'utf8');
  const line = text.slice(0, lastWait[0]).split('\n').length;
  const condition = text
    .slice(...lastWait)
    .trim()
    .replace(/\s+/g, ' ');
  const error = new Error(`waited in vain at line ${line} for ${condition}`);
  return Object.assign(error, { stack: `${error}\n    at ${path}:${line}:1` });
}

export default class extends TestRunner {
  async runTask(test): Promise<void> {
    lastWait = undefined;
    let timer: NodeJS.Timeout;
    const givingUp = new Promise((_, reject) => {
      let idleMs = performance.nodeTiming.idleTime;
      let waitedMs = 0;
      timer = setInterval(() => {
        const { idleTime } = performance.nodeTiming;
        // A longer gap means that the process was suspended, and with it whatever the test waits for.
        waitedMs +=
          Math.min(idleTime - idleMs, 2 * CHECK_EVERY_MS) /
          Math.max(1, loadavg()[0] / availableParallelism());
        idleMs = idleTime;
        if (waitedMs > PATIENCE_MS) reject(failureIn(test.file.filepath));
      }, CHECK_EVERY_MS).unref();
    });
    try {
      await Promise.race([TestRunner.getTestFn(test)(), givingUp]);
    } finally {
      clearInterval(timer);
    }
  }
}
