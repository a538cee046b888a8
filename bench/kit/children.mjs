// Waiting for the server processes of a benchmark, and stopping them.
import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';

const WAIT_MS = 300_000;
const STOP_MS = 10_000;

/** Polls `isTrue`. Throws if one of the processes ends first. */
export async function waitUntil(children, what, isTrue) {
  for (const endMs = performance.now() + WAIT_MS; !(await isTrue()); await sleep(250)) {
    if (children.some(hasEnded)) throw new Error('a member has ended');
    if (performance.now() > endMs) throw new Error(`timed out waiting until ${what}`);
  }
}

/** Sends the signal, and kills the processes that do not end in time. */
export async function stopAll(children, signal = 'SIGTERM') {
  const stopOne = async (child) => {
    if (hasEnded(child)) return;
    const timer = setTimeout(() => child.kill('SIGKILL'), STOP_MS);
    child.kill(signal);
    await once(child, 'exit');
    clearTimeout(timer);
  };
  await Promise.all(children.map(stopOne));
}

export function hasEnded({ exitCode, signalCode }) {
  return exitCode !== null || signalCode !== null;
}
