// How long the event loop of this process stands still.
import { openSync, readSync } from 'node:fs';

const LOOK_MS = 5;

/** Returns a function that tells how long Linux has let the main thread wait for a core so far; elsewhere always 0. */
function waitClock() {
  if (process.platform !== 'linux') return () => 0;
  const file = openSync(`/proc/self/task/${process.pid}/schedstat`);
  const bytes = Buffer.alloc(128);
  return () => bytes.toString('latin1', 0, readSync(file, bytes, { position: 0 })).split(' ')[1] / 1e6;
}

const waitedMs = waitClock();

/**
 * Returns a function that ends the watch. That gives the longest time between two looks, and the longest without the time in which
 * other threads had all cores.
 */
export function watchStalls() {
  const longest = { stallMs: 0, ownStallMs: 0 };
  let before = { atMs: performance.now(), waitedMs: waitedMs() };
  const timer = setInterval(() => {
    const now = { atMs: performance.now(), waitedMs: waitedMs() };
    const stallMs = now.atMs - before.atMs;
    longest.stallMs = Math.max(longest.stallMs, stallMs);
    longest.ownStallMs = Math.max(longest.ownStallMs, stallMs - (now.waitedMs - before.waitedMs));
    before = now;
  }, LOOK_MS);
  return () => {
    clearInterval(timer);
    return longest;
  };
}
