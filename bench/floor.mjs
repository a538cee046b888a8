// How far members are from the floor: from processes that only hash each payload, exchange two votes and, durable, write and sync
// both (bench/cluster/floor.mjs). Members and floors run in turn, durable and in memory, since the speed of a machine drifts.
// npm run bench:floor -- [--rounds N] [--size BYTES] [--json]; docs/reference/performance.md says what the figures mean.
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { limitsOf, windowOf } from './cluster/cases.mjs';
import { Cluster, Fanout, Writers } from './cluster/measure.mjs';
import { rival } from './cluster/rivals.mjs';
import { warmUp } from './cluster/warm-up.mjs';
import { machine, machineLine } from './machine.mjs';
import { short, show, size as sizeText, spread } from './numbers.mjs';

/** @import { Mode } from './cluster/cases.mjs' */
/** @import { Throughput } from './cluster/measure.mjs' */
/** @import { Load } from './types.ts' */
/** @typedef {{ load: (run: Load) => Promise<Throughput>, stop: () => Promise<void> }} Runner */
/** @typedef {{ [name: string]: Throughput }} Round */

const { values: flags } = parseArgs({
  options: {
    rounds: { type: 'string', default: '7' },
    size: { type: 'string', multiple: true },
    json: { type: 'boolean', default: false },
  },
});
const RUN_MS = 2_000;
/** Before each measured run: while others had their turn, the engine gave memory back. */
const AGAIN_MS = 1_000;
const RUN_BYTES_MAX = 268_435_456;

/** @type {readonly { size: number, mode: Mode }[]} */
const CASES = [
  { size: 32, mode: 'single' },
  { size: 1_024, mode: 'single' },
  { size: 1_024, mode: 'many' },
  { size: 65_536, mode: 'single' },
  { size: 1_048_576, mode: 'single' },
];

/** What is compared, each within a round. */
/** @type {Readonly<Record<string, (round: Round, disk: number) => number>>} */
const RATIOS = {
  'durable ÷ in memory': (round) => quotient(round, 'durable', 'memory'),
  'the same, of the floors': (round) => quotient(round, 'durable floor', 'floor'),
  'in memory ÷ floor': (round) => quotient(round, 'memory', 'floor'),
  'in memory ÷ hash and vote': (round) => quotient(round, 'memory', 'hash and vote'),
  'floor ÷ hash and vote': (round) => quotient(round, 'floor', 'hash and vote'),
  'durable ÷ durable floor': (round) => quotient(round, 'durable', 'durable floor'),
  'durable ÷ bare writer': (round, disk) => (round['durable']?.perSecond ?? Number.NaN) / disk,
  'durable floor ÷ bare writer': (round, disk) => (round['durable floor']?.perSecond ?? Number.NaN) / disk,
  'durable ÷ strict floor': (round) => quotient(round, 'durable', 'strict floor'),
  'strict floor ÷ floor': (round) => quotient(round, 'strict floor', 'floor'),
  'strict floor ÷ bare writer': (round, disk) => (round['strict floor']?.perSecond ?? Number.NaN) / disk,
  'in memory ÷ plain fan-out': (round) => quotient(round, 'memory', 'plain'),
  'floor ÷ plain fan-out': (round) => quotient(round, 'floor', 'plain'),
  'processor time of the sender, durable ÷ plain': (round) =>
    sender(round, 'durable') / sender(round, 'plain'),
  'the same, of the durable floor': (round) => sender(round, 'durable floor') / sender(round, 'plain'),
  'the same, of the strict floor': (round) => sender(round, 'strict floor') / sender(round, 'plain'),
};

/** @param {Round} round @param {string} name @param {string} other */
function quotient(round, name, other) {
  return (round[name]?.perSecond ?? Number.NaN) / (round[other]?.perSecond ?? Number.NaN);
}

/** @param {Round} round @param {string} name */
function sender(round, name) {
  return round[name]?.cpuMicrosEach[0] ?? Number.NaN;
}

/** To a floor a list is one long payload. @param {Runner} floor @returns {Runner} */
function withLists(floor) {
  return {
    async load(run) {
      const { atOnce, size } = run;
      const lists = await floor.load({ ...run, size: size * atOnce });
      const cpuMicrosEach = lists.cpuMicrosEach.map((micros) => micros / atOnce);
      return {
        ...lists,
        perSecond: lists.perSecond * atOnce,
        cpuMicros: lists.cpuMicros / atOnce,
        cpuMicrosEach,
      };
    },
    stop: () => floor.stop(),
  };
}

/** Four processes of each kind. @param {string} dir @param {{ size: number, mode: Mode }} one */
async function start(dir, one) {
  /** @param {boolean} durable */
  const members = (durable) =>
    Cluster.start({
      dir: join(dir, durable ? 'durable' : 'memory'),
      durable,
      limits: limitsOf(one),
      profile: undefined,
      byBatch: one.mode === 'many',
    });
  /** @param {string} name */
  const floor = (name) => {
    const found = rival(name);
    if ('needs' in found) throw new Error(`${name} needs ${found.needs}`);
    return Fanout.start(join(dir, name), 4, found).then(withLists);
  };
  /** @type {Record<string, Runner>} */
  const runners = {};
  try {
    runners['durable'] = await members(true);
    runners['memory'] = await members(false);
    runners['floor'] = await floor('floor');
    runners['durable floor'] = await floor('durable-floor');
    runners['strict floor'] = await floor('strict-floor');
    if (one.size === 1_048_576) runners['hash and vote'] = await floor('hash-and-vote');
    runners['plain'] = await Fanout.start(join(dir, 'plain'), 4);
  } catch (error) {
    await stop(runners);
    throw error;
  }
  return runners;
}

/** @param {Record<string, Runner>} runners */
async function stop(runners) {
  await Promise.all(Object.values(runners).map((runner) => runner.stop()));
}

/** @template Item @param {readonly Item[]} items */
function shuffled(items) {
  return items
    .map((item) => ({ item, rank: Math.random() }))
    .sort((a, b) => a.rank - b.rank)
    .map(({ item }) => item);
}

/** @param {string} dir @param {{ size: number, mode: Mode }} one */
async function measure(dir, one) {
  const { size, mode } = one;
  const window = windowOf(one);
  const atOnce = mode === 'many' ? Math.min(1_024, window / 8) : 1;
  const run = { size, window, durationMs: RUN_MS, bytesMax: RUN_BYTES_MAX, atOnce };
  const runners = await start(dir, one);
  const writers = await Writers.start(dir, 4);
  try {
    await warmUp(run, Object.values(runners), false);
    /** @type {{ round: Round, disk: number }[]} */
    const rounds = [];
    while (rounds.length < Number(flags.rounds)) {
      /** @type {Round} */
      const round = {};
      // What one leaves to the disk can slow down the next, so they do not always follow the same one.
      for (const [name, runner] of shuffled(Object.entries(runners))) {
        await runner.load({ ...run, durationMs: AGAIN_MS });
        round[name] = await runner.load(run);
      }
      const disk = await writers.load(size, round['durable']?.perSync ?? 1, RUN_MS / 2);
      rounds.push({ round, disk });
    }
    const names = Object.keys(runners);
    const rates = names.map(
      (name) =>
        /** @type {const} */ ([
          name,
          spread(rounds.map(({ round }) => round[name]?.perSecond ?? Number.NaN)),
        ]),
    );
    const ratios = Object.entries(RATIOS).flatMap(([name, of]) => {
      const found = rounds.map(({ round, disk }) => of(round, disk));
      return found.some(Number.isNaN) ? [] : [/** @type {const} */ ([name, spread(found)])];
    });
    return { size, mode, perSecond: Object.fromEntries(rates), ratios: Object.fromEntries(ratios) };
  } finally {
    await writers.stop();
    await stop(runners);
  }
}

const about = machine();
console.log(flags.json ? JSON.stringify({ event: 'machine', ...about }) : machineLine(about));
const sizes = flags.size?.map(Number);
const dir = await mkdtemp(join(tmpdir(), 'quorumcast-floor-'));
try {
  for (const [i, one] of CASES.entries()) {
    if (sizes !== undefined && !sizes.includes(one.size)) continue;
    const row = await measure(join(dir, String(i)), one);
    if (flags.json) console.log(JSON.stringify(row));
    else {
      const rates = Object.entries(row.perSecond).map(([name, rate]) => `${name} ${short(rate.median)}`);
      console.log(
        `\n${sizeText(one.size)}${one.mode === 'many' ? ' in lists' : ''}, messages/s: ${rates.join(', ')}`,
      );
      for (const [name, ratio] of Object.entries(row.ratios))
        console.log(`  ${name.padEnd(46)} ${show(ratio)}`);
    }
  }
} finally {
  await rm(dir, { recursive: true, force: true, maxRetries: 5 });
}
