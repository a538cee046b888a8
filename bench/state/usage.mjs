// What Linux tells about a process. Elsewhere the figures are NaN.
import { readFileSync } from 'node:fs';

/** The kernel counts processor time in hundredths of a second. */
const TICK_MS = 10;

function read(path) {
  try {
    return readFileSync(path, 'latin1');
  } catch {
    return '';
  }
}

/** utime and stime are fields 14 and 15, and those of ended children follow. The name before them may contain spaces. */
function cpuMsIn(path, at = 11) {
  const fields = read(path).split(') ').at(-1).split(' ');
  return (Number(fields[at]) + Number(fields[at + 1])) * TICK_MS;
}

/** Processor time of all children of this process that have ended. */
export function childrenCpuMs() {
  return cpuMsIn('/proc/self/stat', 13);
}

/** Processor time of all threads and of the first one, and the resident memory: all, the anonymous part, and the pages of mapped files. */
export function usageOf(pid) {
  const status = read(`/proc/${pid}/status`);
  const bytesOf = (field) => 1_024 * Number(new RegExp(`^${field}:\\s+(\\d+)`, 'm').exec(status)?.[1]);
  return {
    cpuMs: cpuMsIn(`/proc/${pid}/stat`),
    mainMs: cpuMsIn(`/proc/${pid}/task/${pid}/stat`),
    residentBytes: bytesOf('VmRSS'),
    anonymousBytes: bytesOf('RssAnon'),
    // Linux counts the files of a tmpfs as shared memory.
    mappedBytes: bytesOf('RssFile') + bytesOf('RssShmem'),
  };
}

/**
 * Runs `work`, which resolves to the milliseconds that each command took, and describes that with what these processes spent.
 * Processor times are microseconds for one command, by process.
 */
export async function measured(pids, work) {
  const before = pids.map(usageOf);
  const beganMs = performance.now();
  const took = Float64Array.from(await work()).sort();
  const seconds = (performance.now() - beganMs) / 1_000;
  const after = pids.map(usageOf);
  const each = (name) => after.map((usage, i) => (1_000 * (usage[name] - before[i][name])) / took.length);
  return {
    seconds,
    perSecond: took.length / seconds,
    p50: took[took.length >> 1],
    p99: took[Math.floor(0.99 * took.length)],
    cpuMicros: each('cpuMs'),
    mainMicros: each('mainMs'),
    residentBytes: after.map(({ residentBytes }) => residentBytes),
  };
}
