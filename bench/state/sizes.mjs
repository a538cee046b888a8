// How the cost of a state grows with its size.
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { spread } from '../kit/numbers.mjs';
import { Bank } from './bank.mjs';
import { measureStore, storeAccounts } from './store.mjs';
import { mean, whole } from './text.mjs';

const CALLERS = 512;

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

/** `state` is the folder of a store with the accounts. */
async function measureSize(dir, { accounts, state, withFetch }, options) {
  const { signal, runMs, inFolder } = options;
  const storeAlone = await inFolder((own) => measureStore(own, state, accounts));
  signal.throwIfAborted();
  const bank = new Bank(signal);
  try {
    await bank.start(dir, accounts, 4, { state });
    const load = () => bank.load({ callers: CALLERS, ms: 2 * runMs, after: () => bank.settle() });
    // The first run compiles the code, and reads the state from the disk.
    await load();
    await bank.all('watchStalls');
    const { perSecond, cpuMicros } = await load();
    const stalls = await longestStalls(bank);
    const heapBytes = Math.max(...(await bank.all('heapBytes')));
    const fetch = withFetch ? await measureFetch(bank, options) : undefined;
    const restartMs = await measureRestart(bank, options);
    await bank.check();
    return { perSecond, cpuMicros: mean(cpuMicros), ...storeAlone, ...stalls, heapBytes, restartMs, fetch };
  } finally {
    await bank.stop();
  }
}

/** Returns the runs of each size. The first run of the middle size also measures a fetch. */
async function measureInRounds(statesDir, options) {
  const { sizes, rounds, signal, inFolder } = options;
  const states = sizes.map((_, i) => join(statesDir, `${i}`));
  for (const [i, accounts] of sizes.entries()) await storeAccounts(states[i], accounts, signal);
  const runs = sizes.map(() => []);
  for (let round = 1; round <= rounds; round += 1)
    for (const [i, accounts] of sizes.entries()) {
      signal.throwIfAborted();
      console.error(`${whole(accounts)} accounts: round ${round} of ${rounds}`);
      const task = { accounts, state: states[i], withFetch: i === 1 && round === 1 };
      runs[i].push(await inFolder((dir) => measureSize(dir, task, options)));
    }
  return runs;
}

/** Prints the medians of one size, and its longest stalls. */
function report(accounts, runs, say) {
  const { fetch, ...figures } = runs[0];
  for (const name of Object.keys(figures)) {
    const values = runs.map((run) => run[name]);
    figures[name] = ['stallMs', 'ownStallMs'].includes(name) ? Math.max(...values) : spread(values).median;
  }
  const { perSecond, cpuMicros, storeMicros, singleMicros, stallMs, ownStallMs, heapBytes, restartMs } =
    figures;
  say(
    `${whole(accounts).padStart(10)} accounts: ${whole(perSecond)} transfers/s, ${whole(cpuMicros)} µs a transfer and member ` +
      `(the store alone ${whole(storeMicros)}, and ${whole(singleMicros)} for a commit of one), ` +
      `longest stall ${whole(stallMs)} ms (own ${whole(ownStallMs)}), ` +
      `heap ${whole(heapBytes / 2 ** 20)} MiB, restart ${whole(restartMs)} ms`,
    { event: 'size', accounts, ...figures, fetch, rounds: runs },
  );
}

/** Returns the rows of the summary: name, text, the value of each round, and goal. */
export async function compareSizes(options) {
  const { sizes, inFolder, say } = options;
  const all = await inFolder((dir) => measureInRounds(dir, options));
  for (const [i, accounts] of sizes.entries()) report(accounts, all[i], say);
  const [small, [{ fetch }], large] = all;
  const [few, some, many] = sizes.map(whole);
  const growth = (name) => large.map((run, round) => run[name] / small[round][name]);
  const longest = (name) => Math.max(...[...all.flat(), fetch].map((one) => one[name]));
  return [
    ['cpu', `processor time of a transfer, ${many} ÷ ${few}`, growth('cpuMicros'), '≤ 3'],
    ['store-cpu', 'the same in the store alone', growth('storeMicros'), ''],
    ['stall', 'longest stall of an event loop, ms', [longest('stallMs')], '≤ 50'],
    ['own-stall', 'the same without waiting for a core', [longest('ownStallMs')], '≤ 50'],
    ['heap', `JavaScript heap, ${many} ÷ ${few}`, growth('heapBytes'), '≤ 1.5'],
    ['restart', `restart after kill -9, ${many} ÷ ${few}`, growth('restartMs'), '≤ 2'],
    ['fetch', `rate while one fetches ${some} (${whole(fetch.seconds)} s) ÷ before`, [fetch.ratio], '≥ 0.6'],
  ];
}
