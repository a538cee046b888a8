// What one order of all messages costs: four durable members, each a process, of a cluster that has the order and of one that has not,
// in turn; and what its record costs. npm run bench -- order [--quick] [--json] [--beside cometbft]; docs/clusters/reference/scaling.md says what the figures mean.
import { fork } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { makeClusterFolder } from '../../dist/cli/local/cluster-folder.js';
import { createNode } from '../../dist/index.js';
import { COMETBFT, cometbft } from '../cluster/cometbft.mjs';
import { machine, machineLine } from '../kit/machine.mjs';
import { short, spread } from '../kit/numbers.mjs';
import { proofCost } from './receipts.mjs';

const { values: flags } = parseArgs({
  options: {
    order: { type: 'boolean' },
    quick: { type: 'boolean', default: false },
    json: { type: 'boolean', default: false },
    beside: { type: 'string' },
  },
});
const QUICK = flags.quick;
const JSON_LINES = flags.json;
const BESIDE = flags.beside === 'cometbft';
const ROUNDS = QUICK ? 2 : 7;
const RUN_MS = QUICK ? 1_000 : 3_000;
const WARM_MS = QUICK ? 3_000 : 10_000;
const SIZE = 1_024;
const IDLE_MS = 3_000;
/** The numbers of entries at which proofs are compared. */
const [FEW_ENTRIES, MANY_ENTRIES] = [100_000, QUICK ? 1_000_000 : 10_000_000];

/** @typedef {'singly' | 'in lists' | 'one at a time' | 'receipts'} Mode */
/** @typedef {{ readonly perSecond: number, readonly p50: number }} Result */

/** How many messages are under way at each member, how many go together, and how long the cluster rests after each. */
const MODES = /** @type {const} */ ({
  singly: { window: 4_096, together: 1, restMs: 0 },
  'in lists': { window: 16, together: 256, restMs: 0 },
  // Votes and marks of one message are over before the next one.
  'one at a time': { window: 1, together: 1, restMs: 20 },
  // The same, but each message waits for its receipt.
  receipts: { window: 1, together: 1, restMs: 20 },
});

/** One member: broadcasts for a while, and says how many of its messages came to where they are waited for. */
async function member() {
  const { clusterFile, keyFile, dataDir, wait } = JSON.parse(process.env['MEMBER'] ?? '{}');
  const node = await createNode({ cluster: clusterFile, identity: keyFile, dataDir });
  await node.whenReady();
  process.send?.('ready');
  const payload = new Uint8Array(SIZE).fill(0x61);
  process.on('message', async (/** @type {{ mode: Mode, ms: number } | 'frames' | 'receipt'} */ order) => {
    if (order === 'receipt') {
      process.send?.(Buffer.byteLength((await node.receipt(1)).text));
      return;
    }
    if (order === 'frames') {
      const frames = /** @type {any} */ (node).driver.counters.messagesOut;
      process.send?.(frames);
      return;
    }
    const { window, together, restMs } = MODES[order.mode];
    const list = Array.from({ length: together }, () => payload);
    const until = performance.now() + order.ms;
    let count = 0;
    /** @type {number[]} */
    const took = [];
    const one = async () => {
      while (performance.now() < until) {
        const began = performance.now();
        if (order.mode === 'receipts') await (await node.broadcast(payload)).certified();
        else if (together === 1) await node.broadcast(payload, { waitFor: wait });
        else await node.broadcastMany(list, { waitFor: wait });
        took.push(performance.now() - began);
        count += together;
        if (restMs > 0) await pause(restMs);
      }
    };
    await Promise.all(Array.from({ length: window }, one));
    const p50 = took.toSorted((a, b) => a - b)[took.length >> 1] ?? 0;
    process.send?.({ perSecond: (count * 1_000) / order.ms, p50 });
  });
  process.on('disconnect', () => process.exit());
}

/** @param {string} dir @param {'delivered' | 'ordered'} wait */
async function cluster(dir, wait, record = true) {
  const folder = join(dir, record ? wait : 'unrecorded');
  const made = await makeClusterFolder(folder, { members: 4, ordered: wait === 'ordered', record });
  const members = made.members.map(({ keyFile, dataDir }) =>
    fork(fileURLToPath(import.meta.url), [], {
      env: {
        ...process.env,
        MEMBER: JSON.stringify({ clusterFile: made.clusterFile, keyFile, dataDir, wait }),
      },
    }),
  );
  await Promise.all(members.map((child) => once(child, 'message')));
  /** @param {object | string} order @param {typeof members} whom @returns {Promise<any[]>} */
  const ask = (order, whom = members) =>
    Promise.all(
      whom.map(async (child) => {
        const answer = once(child, 'message');
        child.send(order);
        return (await answer)[0];
      }),
    );
  return {
    /** All of them at once; one of them alone where one message is under way. @param {Mode} mode @param {number} ms @returns {Promise<Result>} */
    async load(mode, ms) {
      const results = await ask({ mode, ms }, MODES[mode].window === 1 ? members.slice(0, 1) : members);
      return {
        perSecond: results.reduce((sum, { perSecond }) => sum + perSecond, 0),
        p50: results[0]?.p50 ?? 0,
      };
    },
    /** Messages of the protocol that leave in a second while nobody broadcasts. */
    async idle() {
      await pause(1_000);
      const before = await ask('frames');
      await pause(IDLE_MS);
      const after = await ask('frames');
      return after.reduce((sum, frames, i) => sum + frames - before[i], 0) / (IDLE_MS / 1_000);
    },
    /** Bytes of the receipt of the first message, which has the longest path. @returns {Promise<number>} */
    async receiptBytes() {
      return (await ask('receipt', members.slice(0, 1)))[0];
    },
    async stop() {
      for (const child of members) child.disconnect();
      await Promise.all(members.map((child) => child.exitCode ?? once(child, 'exit')));
    },
  };
}

/** @param {string} dir @param {Awaited<ReturnType<typeof cluster>>} ordered */
async function recordCosts(dir, ordered) {
  const ratios = [];
  for (let round = 0; round < ROUNDS; round += 1) {
    const place = await ordered.load('one at a time', RUN_MS);
    ratios.push((await ordered.load('receipts', RUN_MS)).p50 / place.p50);
  }
  const [few, many] = [await proofCost(dir, FEW_ENTRIES), await proofCost(dir, MANY_ENTRIES)];
  const row = {
    mode: 'receipts',
    latencyRatio: spread(ratios),
    bytes: await ordered.receiptBytes(),
    few,
    many,
  };
  if (JSON_LINES) console.log(JSON.stringify(row));
  else
    console.log(
      `receipts       ${row.bytes} bytes; p50 until the receipt ÷ until the index: ${row.latencyRatio.median.toFixed(2)}\n` +
        `proofs         ${many.cpuMs.toFixed(2)} ms among ${short(many.size)} entries, ${few.cpuMs.toFixed(2)} among ${short(few.size)}: ${(many.cpuMs / few.cpuMs).toFixed(2)}` +
        `   memory: ${(many.memoryBytes / few.memoryBytes).toFixed(2)}`,
    );
}

async function main() {
  const dir = await mkdtemp(join(tmpdir(), 'quorumcast-order-'));
  await writeFile(join(dir, 'package.json'), '{}');
  const plain = await cluster(dir, 'delivered');
  const ordered = await cluster(dir, 'ordered');
  const unrecorded = await cluster(dir, 'ordered', false);
  const comet = BESIDE ? await cometbft(join(dir, 'cometbft'), SIZE) : undefined;
  if (BESIDE && comet === undefined)
    console.error(`cometbft: skipped: needs Go, and ${COMETBFT} from its module proxy`);
  try {
    if (!JSON_LINES) console.log(`${machineLine(machine())}\nfour durable members, messages of 1 KiB\n`);
    for (const mode of /** @type {Mode[]} */ (['singly', 'in lists', 'one at a time'])) {
      // Its commands come one by one only.
      const rival = mode === 'in lists' ? undefined : comet;
      for (const one of [plain, ordered, unrecorded, ...(rival ? [rival] : [])])
        await one.load(mode, WARM_MS);
      /** @type {{ plain: Result, ordered: Result, unrecorded: Result, comet: Result | undefined }[]} */
      const rounds = [];
      for (let round = 0; round < ROUNDS; round += 1)
        rounds.push({
          plain: await plain.load(mode, RUN_MS),
          ordered: await ordered.load(mode, RUN_MS),
          unrecorded: await unrecorded.load(mode, RUN_MS),
          comet: await rival?.load(mode, RUN_MS),
        });
      /** @param {(round: (typeof rounds)[number]) => number} figure */
      const over = (figure) => spread(rounds.map(figure));
      const row = {
        mode,
        plainPerSecond: over((round) => round.plain.perSecond),
        orderedPerSecond: over((round) => round.ordered.perSecond),
        ratio: over((round) => round.ordered.perSecond / round.plain.perSecond),
        recordRatio: over((round) => round.ordered.perSecond / round.unrecorded.perSecond),
        plainMs: over((round) => round.plain.p50),
        orderedMs: over((round) => round.ordered.p50),
        latencyRatio: over((round) => round.ordered.p50 / round.plain.p50),
        ...(rival && {
          cometPerSecond: over((round) => round.comet?.perSecond ?? Number.NaN),
          cometRatio: over((round) => round.ordered.perSecond / (round.comet?.perSecond ?? Number.NaN)),
        }),
      };
      if (JSON_LINES) console.log(JSON.stringify(row));
      else
        console.log(
          `${mode.padEnd(14)} ${short(row.orderedPerSecond.median)}/s ordered, ${short(row.plainPerSecond.median)}/s delivered: ${row.ratio.median.toFixed(2)}` +
            `   p50 ${row.orderedMs.median.toFixed(1)} and ${row.plainMs.median.toFixed(1)} ms: ${row.latencyRatio.median.toFixed(2)}` +
            `   with the record ÷ without: ${row.recordRatio.median.toFixed(2)}` +
            (row.cometPerSecond === undefined
              ? ''
              : `   CometBFT ${short(row.cometPerSecond.median)}/s: ${row.cometRatio?.median.toFixed(1)} times`),
        );
    }
    await recordCosts(dir, ordered);
    const idle = { ordered: await ordered.idle(), plain: await plain.idle() };
    if (JSON_LINES) console.log(JSON.stringify({ mode: 'idle', ...idle }));
    else console.log(`idle           ${idle.ordered} messages a second, ${idle.plain} without the order`);
  } finally {
    await Promise.all([plain.stop(), ordered.stop(), unrecorded.stop(), comet?.stop()]);
    await rm(dir, { recursive: true, force: true, maxRetries: 5 });
  }
}

await (process.env['MEMBER'] === undefined ? main() : member());
