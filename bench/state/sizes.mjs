// How the cost of a state grows with its size. docs/reference/performance.md says what the figures mean.
import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { openDiskState } from '../../dist/host/lmdb/open.js';
import { ownerOfStates } from '../../dist/machine/seal-store.js';
import { encodeKey } from '../../dist/proof/trie/key.js';
import { percentile } from '../numbers.mjs';
import { Bank } from './bank.mjs';
import { BALANCE, keyOf } from './rules/bank.mjs';
import { mean, whole } from './text.mjs';

const CALLERS = 512;
/** One commit opens this many accounts. */
const OPENED = 20_000;

/** Writes the accounts into a store, once for all members, and returns its folder. */
async function storeAccounts(dir, accounts, signal) {
  await mkdir(dir, { mode: 0o700 });
  const store = await openDiskState({ dir, machine: 'bank', owner: ownerOfStates('dev') });
  try {
    for (let from = 0; from < accounts; from += OPENED) {
      signal.throwIfAborted();
      if (from % 1e6 === 0 && from > 0) console.error(`${whole(from)} accounts are open`);
      const length = Math.min(OPENED, accounts - from);
      const writes = Array.from({ length }, (_, i) => [encodeKey(keyOf(from + i)), String(BALANCE)]);
      await store.commit(new Map(writes), '');
    }
    return dir;
  } finally {
    await store.close();
  }
}

async function longestStalls(bank, members) {
  const all = await bank.all('stalls', undefined, members);
  const longest = (name) => Math.max(...all.map((one) => one[name]));
  return { stallMs: longest('stallMs'), ownStallMs: longest('ownStallMs') };
}

/** Measures three members before and while the fourth fetches the whole state. */
async function measureFetch(bank, { runMs }) {
  const members = bank.members.slice(0, 3);
  const callers = (3 * CALLERS) / 4;
  const before = await bank.load({ members, callers, ms: 2 * runMs });
  await bank.kill();
  await bank.forgetState();
  await bank.restart();
  await bank.all('watchStalls', undefined, members);
  const fetch = async () => {
    if (!(await bank.members[3].ask('replicate'))) throw new Error('the member has not fetched its state');
  };
  const during = await bank.load({ members, callers, during: fetch });
  const stalls = await longestStalls(bank, members);
  return { seconds: during.seconds, ratio: during.perSecond / before.perSecond, ...stalls };
}

/** Returns the time from the start of a member that was killed under load until it is current. */
async function measureRestart(bank, { runMs, signal }) {
  const kill = () => sleep(runMs / 3, undefined, { signal }).then(() => bank.kill());
  await bank.load({ members: bank.members.slice(0, 3), callers: (3 * CALLERS) / 4, during: kill });
  const beganMs = performance.now();
  await bank.restart();
  await bank.members[3].ask('replicate');
  return performance.now() - beganMs;
}

async function measureSize(dir, accounts, withFetch, options) {
  const { signal, say, runMs, rounds } = options;
  const bank = new Bank(signal);
  try {
    const state = await storeAccounts(join(dir, 'accounts'), accounts, signal);
    await bank.start(join(dir, 'cluster'), accounts, 4, { state });
    console.error(`${whole(accounts)} accounts are open: load, restarts${withFetch ? ', a fetch' : ''}`);
    const load = () => bank.load({ callers: CALLERS, ms: 2 * runMs, after: () => bank.settle() });
    // The first run compiles the code, and reads the state from the disk.
    await load();
    await bank.all('watchStalls');
    const { perSecond, cpuMicros } = await load();
    const stalls = await longestStalls(bank);
    const heapBytes = Math.max(...(await bank.all('heapBytes')));
    const fetch = withFetch ? await measureFetch(bank, options) : undefined;
    const restarts = [];
    while (restarts.length < rounds) restarts.push(await measureRestart(bank, options));
    await bank.check();
    const restartMs = percentile(restarts, 50);
    const figures = { perSecond, cpuMicros: mean(cpuMicros), ...stalls, heapBytes, restartMs, fetch };
    say(
      `${whole(accounts).padStart(10)} accounts: ${whole(perSecond)} transfers/s, ${whole(figures.cpuMicros)} µs a transfer and member, ` +
        `longest stall ${whole(stalls.stallMs)} ms (own ${whole(stalls.ownStallMs)}), heap ${whole(heapBytes / 2 ** 20)} MiB, restart ${whole(restartMs)} ms`,
      { event: 'size', accounts, ...figures },
    );
    return figures;
  } finally {
    await bank.stop();
  }
}

/** Returns the rows of the summary: name, text, value and goal. */
export async function compareSizes(options) {
  const { sizes, inFolder } = options;
  const all = [];
  for (const [i, accounts] of sizes.entries())
    all.push(await inFolder((dir) => measureSize(dir, accounts, i === 1, options)));
  const [small, { fetch }, large] = all;
  const [few, some, many] = sizes.map(whole);
  const growth = (name) => large[name] / small[name];
  const longest = (name) => Math.max(...[...all, fetch].map((one) => one[name]));
  return [
    ['cpu', `processor time of a transfer, ${many} ÷ ${few}`, [growth('cpuMicros')], '≤ 3'],
    ['stall', 'longest stall of an event loop, ms', [longest('stallMs')], '≤ 50'],
    ['own-stall', 'the same without waiting for a core', [longest('ownStallMs')], '≤ 50'],
    ['heap', `JavaScript heap, ${many} ÷ ${few}`, [growth('heapBytes')], '≤ 1.5'],
    ['restart', `restart after kill -9, ${many} ÷ ${few}`, [growth('restartMs')], '≤ 2'],
    ['fetch', `rate while one fetches ${some} (${whole(fetch.seconds)} s) ÷ before`, [fetch.ratio], '≥ 0.6'],
  ];
}
