// Where the processor time of four durable members goes, kernel and all threads included. Needs Linux and perf.
// npm run bench:profile -- [--size BYTES] [--json]; docs/reference/performance.md says what the figures mean.
import { execFileSync, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { limitsOf, windowOf } from './cluster/cases.mjs';
import { Cluster } from './cluster/measure.mjs';
import { warmUp } from './cluster/warm-up.mjs';
import { machine, machineLine } from './machine.mjs';
import { size as sizeText } from './numbers.mjs';

/** @import { Mode } from './cluster/cases.mjs' */
/** @typedef {{ isMain: boolean, symbol: string, object: string }} Sample */

const { values: flags } = parseArgs({
  options: { size: { type: 'string', multiple: true }, json: { type: 'boolean', default: false } },
});
const RUNS = 5;
const RUN_MS = 2_000;
const RUN_BYTES_MAX = 268_435_456;
/** `-e cpu-clock`: virtual machines often have no hardware counters. */
const RECORD = ['record', '--quiet', '-e', 'cpu-clock', '-F', '1000'];

/** @type {readonly { size: number, mode: Mode }[]} */
const CASES = [
  { size: 1_024, mode: 'single' },
  { size: 1_024, mode: 'many' },
  { size: 65_536, mode: 'single' },
  { size: 1_048_576, mode: 'single' },
];

const CRYPTOGRAPHY = /sha256|sha512|aesni|ghash|gcm_|^fe_|^ge_|^sc_|^table_select|^cmov/i;
const COLLECTOR = /Scaveng|Marking|MarkCompact|Sweep|Evacuat|BodyDescriptor|SizeFromMap|heap::base/;

/** A sample belongs to the first part that takes it. Files are written and synced by other threads than the main one. */
/** @type {Readonly<Record<string, (sample: Sample) => boolean>>} */
const PARTS = {
  'the kernel: files, threads': ({ object, isMain }) => object.includes('kernel') && !isMain,
  'the kernel: sockets, memory': ({ object }) => object.includes('kernel'),
  'SHA-256, AES-GCM, signatures': ({ symbol }) => CRYPTOGRAPHY.test(symbol),
  'garbage collection': ({ symbol }) => COLLECTOR.test(symbol),
  'copies, allocator, checksums': ({ symbol, object }) =>
    /libc[.-]/.test(object) || symbol.startsWith('crc32'),
  'JavaScript, V8, Node': () => true,
};

/** The samples in a file of perf. @param {string} file @returns {Sample[]} */
function samplesIn(file) {
  const words = ['script', '-i', file, '-F', 'pid,tid,ip,sym,dso'];
  const text = execFileSync('perf', words, { encoding: 'utf8', maxBuffer: 2 ** 28, stdio: 'pipe' });
  return Array.from(
    text.matchAll(/^\s*(\d+)\/(\d+)\s+\w+ (.*) \((.*)\)$/gm),
    ([, pid, tid, symbol = '', object = '']) => ({ isMain: pid === tid, symbol, object }),
  );
}

/** By part: its share of all samples. @param {readonly Sample[]} samples */
function sharesOf(samples) {
  const parts = samples.map((sample) => Object.entries(PARTS).find(([, takes]) => takes(sample))?.[0]);
  return Object.fromEntries(
    Object.keys(PARTS).map((name) => [name, parts.filter((part) => part === name).length / parts.length]),
  );
}

/** @param {string} dir @param {{ size: number, mode: Mode }} one */
async function measure(dir, one) {
  const window = windowOf(one);
  const byBatch = one.mode === 'many';
  const atOnce = byBatch ? Math.min(1_024, window / 8) : 1;
  const run = { size: one.size, window, durationMs: RUN_MS, bytesMax: RUN_BYTES_MAX, atOnce };
  const file = join(dir, 'perf.data');
  const cluster = await Cluster.start({
    dir: join(dir, 'cluster'),
    durable: true,
    limits: limitsOf(one),
    profile: undefined,
    byBatch,
  });
  try {
    await warmUp(run, [cluster], false);
    // It also ends when the members do.
    const perf = spawn('perf', [...RECORD, '-o', file, '-p', cluster.pids.join()], { stdio: 'ignore' });
    const ended = once(perf, 'exit');
    for (let left = RUNS; left > 0; left -= 1) await cluster.load(run);
    perf.kill('SIGINT');
    await ended;
  } finally {
    await cluster.stop();
  }
  return sharesOf(samplesIn(file));
}

/** Whether perf is there, and may look into the kernel: otherwise it leaves out that time. @param {string} dir */
function canRecord(dir) {
  const words = [...RECORD, '--all-kernel', '-o', join(dir, 'perf.data'), 'true'];
  return spawnSync('perf', words, { stdio: 'ignore' }).status === 0;
}

const dir = await mkdtemp(join(tmpdir(), 'quorumcast-profile-'));
try {
  if (canRecord(dir)) {
    const about = machine();
    console.log(flags.json ? JSON.stringify({ event: 'machine', ...about }) : machineLine(about));
    for (const one of CASES) {
      if (flags.size?.includes(String(one.size)) === false) continue;
      const shares = await measure(dir, one);
      const title = `\n${sizeText(one.size)}${one.mode === 'many' ? ' in lists' : ''}`;
      const lines = Object.entries(shares).map(
        ([name, share]) => `  ${name.padEnd(30)} ${(100 * share).toFixed(0).padStart(3)} %`,
      );
      console.log(flags.json ? JSON.stringify({ ...one, shares }) : [title, ...lines].join('\n'));
    }
  } else {
    console.error('This needs Linux and perf in PATH, as root or with kernel.perf_event_paranoid at most 1.');
    process.exitCode = 2;
  }
} finally {
  await rm(dir, { recursive: true, force: true, maxRetries: 5 });
}
