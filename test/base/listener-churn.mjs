// Adds and removes many listeners at one long-lived signal. Prints the share of their memory that reached V8's old generation.
import { GCProfiler } from 'node:v8';
import { onAbort } from '../../dist/base/signal.js';

const [LISTENERS, AT_A_TIME, WORDS] = [30_000, 50, 1_000];
const { signal } = new AbortController();
onAbort(signal, () => undefined);
globalThis.gc();
globalThis.gc();

const profiler = new GCProfiler();
profiler.start();
const forgets = [];
for (let i = 0; i < LISTENERS; i += 1) {
  const request = new Array(WORDS).fill(0);
  forgets[i % AT_A_TIME]?.();
  forgets[i % AT_A_TIME] = onAbort(signal, () => request.length);
}
const oldBytes = ({ heapSpaceStatistics }) =>
  heapSpaceStatistics.find(({ spaceName }) => spaceName === 'old_space').spaceUsedSize;
let promotedBytes = 0;
for (const { beforeGC, afterGC } of profiler.stop().statistics)
  promotedBytes += Math.max(0, oldBytes(afterGC) - oldBytes(beforeGC));
console.log(promotedBytes / (LISTENERS * WORDS * 8));
