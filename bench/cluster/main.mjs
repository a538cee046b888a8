// Members on this machine, each a process: broadcasts a second that all of them delivered, and how long one takes,
// beside the plain fan-out of the same bytes over the same kind of links, in turn with it. docs/clusters/reference/scaling.md says what
// the figures mean.
// npm run bench -- broadcast [--quick] [--json] [--size BYTES] [--mode single|batched|many]
// [--store durable|memory] [--members N] [--rounds N] [--cores 1] [--out PATH] [--against COMMIT]
// [--no-latency] [--no-faults] [--dir FOLDER] [--profile FOLDER]
import { spawnSync } from 'node:child_process';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { CASES, deliveryTimes, firstAndLast } from '../counts/delays.mjs';
import { load, machine, machineLine } from '../kit/machine.mjs';
import { spread } from '../kit/numbers.mjs';
import { cases, limitsOf, storeName, windowOf } from './cases.mjs';
import { against } from './compare.mjs';
import { Cluster, Fanout, Writers } from './measure.mjs';
import { nameOf, Report } from './report.mjs';
import { warmUp } from './warm-up.mjs';

/** @import { Case } from './cases.mjs' */
/** @import { Latency, Throughput } from './measure.mjs' */

// `--state` and `--order` are older spellings of `npm run bench -- state` and `npm run bench -- order`.
for (const name of ['state', 'order']) {
  if (!process.argv.includes(`--${name}`)) continue;
  await import(`../${name}/main.mjs`);
  process.exit();
}

const { values: flags } = parseArgs({
  options: {
    quick: { type: 'boolean', default: false },
    json: { type: 'boolean', default: false },
    size: { type: 'string', multiple: true },
    mode: { type: 'string' },
    store: { type: 'string' },
    members: { type: 'string', multiple: true },
    rounds: { type: 'string' },
    cores: { type: 'string' },
    out: { type: 'string' },
    against: { type: 'string' },
    dir: { type: 'string', default: tmpdir() },
    latency: { type: 'boolean', default: true },
    faults: { type: 'boolean', default: true },
    profile: { type: 'string' },
    beside: { type: 'string' },
  },
  allowNegative: true,
});
if (flags.beside !== undefined)
  console.error(
    '--beside is ignored: broadcasts are compared only with the plain fan-out. `npm run bench -- state --beside floor` measures a floor.',
  );

const ROUNDS = Number(flags.rounds ?? (flags.quick ? 1 : 5));
const RUN_MS = flags.quick ? 700 : 2_000;
const RUN_BYTES_MAX = flags.quick ? 67_108_864 : 268_435_456;
/** Shares of the rate at full load at which latency is measured. */
const SHARES = flags.quick ? [] : [0.1, 0.5, 0.9];
/** Most broadcasts of one latency run: their arrivals are kept. */
const PACED_MAX = 20_000;
/** What one run may take: members in memory keep no more of it to compare. @param {number} size */
const runBytes = (size) => Math.max(RUN_BYTES_MAX, 8 * size);
const report = new Report({ json: flags.json, out: flags.out });

/** @param {Case} one @param {Cluster} cluster @param {Fanout} fanout @param {Writers | undefined} writers */
async function measureLoad(one, cluster, fanout, writers) {
  const { size, mode } = one;
  const window = windowOf(one);
  const atOnce = mode === 'many' ? Math.min(1_024, window / 8) : 1;
  const run = { size, window, durationMs: RUN_MS, bytesMax: runBytes(size), atOnce };
  await warmUp(run, [cluster, fanout], flags.quick);
  /** @type {{ members: Throughput, plain: Throughput, disk: number }[]} */
  const rounds = [];
  for (let round = 0; round < ROUNDS; round += 1) {
    const measured = await cluster.load(run);
    const disk = (await writers?.load(size, measured.perSync, RUN_MS / 2)) ?? Number.NaN;
    rounds.push({ members: measured, plain: await fanout.load(run), disk });
  }
  /** @param {(round: (typeof rounds)[number]) => number} figure */
  const over = (figure) => spread(rounds.map(figure));
  const figures = {
    perSecond: over(({ members }) => members.perSecond),
    plainPerSecond: over(({ plain }) => plain.perSecond),
    ratio: over(({ members, plain }) => members.perSecond / plain.perSecond),
    cpuMicros: over(({ members }) => members.cpuMicros),
    plainCpuMicros: over(({ plain }) => plain.cpuMicros),
    cpuRatio: over(({ members, plain }) => plain.cpuMicros / members.cpuMicros),
    cpuMicrosSender: over(({ members }) => members.cpuMicrosEach[0] ?? Number.NaN),
    cpuMicrosReceiver: over(({ members }) => members.cpuMicrosEach[1] ?? Number.NaN),
    plainCpuMicrosSender: over(({ plain }) => plain.cpuMicrosEach[0] ?? Number.NaN),
    ...(writers && {
      diskPerSecond: over(({ disk }) => disk),
      diskRatio: over(({ members, disk }) => members.perSecond / disk),
    }),
    gcShare: over(({ members }) => members.gcShare),
    rssMiB: over(({ members }) => members.rssMiB),
    wire: over(({ members }) => members.wire),
    messages: over(({ members }) => members.messages),
    perSync: over(({ members }) => members.perSync),
    syncMs: over(({ members }) => members.syncMs),
  };
  report.throughput(one, figures, { window, rounds: ROUNDS, load: load() });
  return figures.perSecond.median;
}

/** @param {Case} one @param {Cluster} cluster @param {Fanout} fanout @param {number} perSecond @param {number | undefined} share */
async function measureLatency(one, cluster, fanout, perSecond, share) {
  const { size } = one;
  const count = Math.min(PACED_MAX, Math.max(5, Math.round(perSecond * (flags.quick ? 0.25 : 2))));
  const pace = { size, perSecond, count };
  await cluster.pace({ ...pace, count: Math.max(2, Math.round(count / 10)) });
  await fanout.pace({ ...pace, count: Math.max(2, Math.round(count / 10)) });
  /** @type {{ members: Latency, plain: Latency }[]} */
  const rounds = [];
  for (let round = 0; round < ROUNDS; round += 1) {
    rounds.push({ members: await cluster.pace(pace), plain: await fanout.pace(pace) });
  }
  /** @param {(round: (typeof rounds)[number]) => number} figure */
  const over = (figure) => spread(rounds.map(figure));
  const figures = {
    p50: over(({ members }) => members.p50),
    p99: over(({ members }) => members.p99),
    p999: over(({ members }) => members.p999),
    plainP50: over(({ plain }) => plain.p50),
    plainP99: over(({ plain }) => plain.p99),
    ratio: over(({ members, plain }) => members.p50 / plain.p50),
  };
  const text = share === undefined ? `${perSecond} /s` : `${share * 100} % of full load`;
  const more = {
    offeredPerSecond: perSecond,
    share: share ?? null,
    samples: count,
    rounds: ROUNDS,
    load: load(),
  };
  report.latency(one, text, figures, more);
}

/** Returns whether all went well and all correct members delivered the same. @param {Case} one @param {string} dir @param {Fanout} fanout */
async function measure(one, dir, fanout) {
  const { members, durable, fault, mode, size } = one;
  const { profile } = flags;
  const byBatch = mode === 'many';
  const cluster = await Cluster.start({
    dir,
    members,
    durable,
    limits: limitsOf(one),
    profile,
    byBatch,
    fault,
  });
  const writers = durable ? await Writers.start(dir, members) : undefined;
  try {
    const perSecond = await measureLoad(one, cluster, fanout, writers);
    if (flags.latency && mode === 'single') {
      // At a low rate every message is alone in its instance, whatever the limits allow.
      await measureLatency(one, cluster, fanout, size >= 1_048_576 ? 20 : 200, undefined);
      for (const share of SHARES) await measureLatency(one, cluster, fanout, perSecond * share, share);
    }
    if (await cluster.agrees()) return true;
    throw new Error('the delivered logs of the members differ');
  } catch (error) {
    console.error(`${nameOf(one)}:`, error);
    return false;
  } finally {
    await writers?.stop();
    await cluster.stop();
  }
}

/** How many messages have to follow one another, exactly: in virtual time. @param {number} n */
function sayDelays(n) {
  for (const one of CASES) {
    const { first, last } = firstAndLast(deliveryTimes(n, one));
    report.say(`n=${n} message delays, ${one.name}: ${first} to ${last}`, {
      event: 'delays',
      members: n,
      form: one.form,
      faulty: one.faulty,
      first,
      last,
    });
  }
}

async function main() {
  const about = machine();
  report.say(machineLine(about), { event: 'machine', ...about, arguments: process.argv.slice(2) });
  const dir = await mkdtemp(join(flags.dir, 'quorumcast-bench-'));
  const members = flags.members?.map(Number) ?? [4];
  const sizes = flags.size?.map(Number);
  let differ = 0;
  try {
    for (const count of members) {
      sayDelays(count);
      const fanout = await Fanout.start(join(dir, `fanout-${count}`), count);
      try {
        const wanted = { sizes, mode: flags.mode, store: flags.store, members: [count], quick: flags.quick };
        for (const [index, one] of cases(wanted).entries()) {
          if (one.fault !== 'none' && !flags.faults) continue;
          if (!(await measure(one, join(dir, `${count}-${index}-${storeName(one.durable)}`), fanout)))
            differ += 1;
        }
      } finally {
        await fanout.stop();
      }
    }
  } finally {
    await rm(dir, { recursive: true, force: true });
  }
  report.say(differ === 0 ? 'all delivered logs agree' : 'ROWS FAILED, OR DELIVERED LOGS DIFFER: see above', {
    event: 'end',
    agree: differ === 0,
  });
  report.picture(machineLine(about));
  process.exitCode = differ === 0 ? 0 : 1;
}

/** The same again with all processes on so many processors. @param {string} cores */
function onCores(cores) {
  const list = cores === '1' ? '0' : `0-${Number(cores) - 1}`;
  const own = process.argv
    .slice(2)
    .filter((word, i, words) => word !== '--cores' && words[i - 1] !== '--cores');
  const words = ['-c', list, process.execPath, fileURLToPath(import.meta.url), ...own];
  const { status, error } = spawnSync('taskset', words, { stdio: 'inherit' });
  if (error !== undefined) console.error(`--cores needs the program taskset: ${error.message}`);
  process.exitCode = status ?? 1;
}

if (flags.against !== undefined) process.exitCode = await against(flags.against, flags);
else if (flags.cores !== undefined) onCores(flags.cores);
else await main();
