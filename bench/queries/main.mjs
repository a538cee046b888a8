// The tutorial's application as its users meet it: the template's rules at four `quorumcast run` members, signed payments over HTTP,
// and `quorumcast/client`. Processor times need Linux.
// npm run bench -- queries [--quick] [--json] [--only query|watch|watches] [--users COUNT] [--dir FOLDER] [--profile FOLDER]
//   query     a payment and then a query of the balance ÷ a payment alone
//   watch     the time until another user's watch shows a payment ÷ the time until its receipt
//   watches   payments a second while other users have 1,000 watches of their accounts ÷ without. --users, from 16 to 1,000,
//             says how many users share these watches. Default: 1,000
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { WATCHES_MAX } from '../../dist/proof/query.js';
import { Helper, nowMs } from '../cluster/calls.mjs';
import { ROOT } from '../kit/checkout.mjs';
import { Cluster } from '../kit/cluster.mjs';
import { machine, machineLine } from '../kit/machine.mjs';
import { percentile, show, spread } from '../kit/numbers.mjs';
import { measured } from '../state/usage.mjs';
import { openAccounts, pay } from './users.mjs';

const { values: flags } = parseArgs({
  options: {
    quick: { type: 'boolean', default: false },
    json: { type: 'boolean', default: false },
    only: { type: 'string' },
    users: { type: 'string', default: '1000' },
    dir: { type: 'string', default: tmpdir() },
    profile: { type: 'string' },
  },
});
const ROUNDS = flags.quick ? 1 : 3;
const SAMPLES = flags.quick ? 30 : 100;
const WARM_UP_MS = flags.quick ? 5_000 : 15_000;
const WATCHES = 1_000;
const USERS = Number(flags.users);
const USERS_MIN = Math.ceil(WATCHES / WATCHES_MAX);
/** Few clients make the load, because a client verifies the signatures of a checkpoint once for all its receipts. */
const PAYERS = 4;
const CALLERS = 64;
/** A client renews its waiting requests at this interval, so a measurement of this length includes one renewal of each. */
const RENEWAL_MS = 20_000;
/** The pause before each payment that a watch is to show. Members merge changes that follow each other more quickly. */
const PAUSE_MS = 100;
const WELCOME = 100;

const say = (text, line) => console.log(flags.json ? JSON.stringify(line) : text);
const progress = (text) => console.error(`… ${text}`);
const median = (values) => percentile(values, 50);
const mean = (values) => values.reduce((sum, value) => sum + value) / values.length;
const cluster = new Cluster();
const helpers = [];
let accounts = 0;

/** Starts a process of users who have accounts, and do not watch them yet. */
async function newWatchers(count) {
  const watchers = new Helper(new URL('./watchers.mjs', import.meta.url));
  helpers.push(watchers);
  const names = await watchers.ask('open', { access: cluster.access, first: accounts, count });
  accounts += count;
  return { watchers, names };
}

/** Waits until each member has had this many waiting watches. */
async function untilWatches(count) {
  for (const member of cluster.pids.keys())
    await cluster.until(
      `${count} watches wait at each member`,
      async () => (await cluster.metric(member, 'quorumcast_public_watches')) === count,
    );
}

async function timed(work) {
  const beganMs = nowMs();
  await work();
  return nowMs() - beganMs;
}

/** Runs the rounds of a figure, and returns them with a function that formats one of their fields. */
async function inRounds(figure, round) {
  const rounds = [];
  while (rounds.length < ROUNDS) {
    progress(`${figure}: round ${rounds.length + 1} of ${ROUNDS}`);
    rounds.push(await round());
  }
  return { rounds, of: (name) => show(spread(rounds.map((one) => one[name]))) };
}

/** Pairs of users pay each other in turn, so that no account runs out. Resolves to the duration of each payment. */
async function payFor(durationMs, payers) {
  const took = [];
  const endMs = nowMs() + durationMs;
  const caller = async (_, at) => {
    const [one, other] = [payers[at % PAYERS], payers[(at % PAYERS) ^ 1]];
    while (nowMs() < endMs)
      took.push(await timed(() => pay(one, other.name)), await timed(() => pay(other, one.name)));
  };
  await Promise.all(Array.from({ length: CALLERS }, caller));
  return took;
}

async function query([anna, ben]) {
  const payAndQuery = async (from, to) => {
    const { left } = (await pay(from, to.name)).result;
    const { balance } = (await from.client.query('myAccount')).result;
    if (balance !== left) throw new Error(`the query shows ${balance} after a payment that left ${left}`);
  };
  const round = async () => {
    const [alone, both] = [[], []];
    const turns = [
      [anna, ben],
      [ben, anna],
    ];
    while (both.length < SAMPLES) {
      for (const [from, to] of turns) alone.push(await timed(() => pay(from, to.name)));
      for (const [from, to] of turns) both.push(await timed(() => payAndQuery(from, to)));
    }
    return { aloneMs: median(alone), bothMs: median(both), ratio: median(both) / median(alone) };
  };
  progress('query: warming up');
  await round();
  const { rounds, of } = await inRounds('query', round);
  say(
    `a payment and a query, p50: ${of('bothMs')} ms ÷ ${of('aloneMs')} ms of a payment alone = ${of('ratio')}`,
    { figure: 'query', rounds },
  );
}

async function watch([anna]) {
  const { watchers, names } = await newWatchers(1);
  const [name] = names;
  await watchers.ask('watch', 1);
  const round = async () => {
    const [receipts, shown] = [[], []];
    while (shown.length < SAMPLES) {
      await sleep(PAUSE_MS);
      const beganMs = nowMs();
      receipts.push(await timed(() => pay(anna, name)));
      shown.push((await watchers.ask('shownAt', { name, balance: WELCOME + 1 })) - beganMs);
      await watchers.ask('pay', anna.name);
      await watchers.ask('shownAt', { name, balance: WELCOME });
    }
    return { receiptMs: median(receipts), shownMs: median(shown), ratio: median(shown) / median(receipts) };
  };
  progress('watch: warming up');
  await round();
  const { rounds, of } = await inRounds('watch', round);
  await watchers.stop();
  say(
    `another user's watch shows a payment, p50: ${of('shownMs')} ms ÷ ${of('receiptMs')} ms until its receipt = ${of('ratio')}`,
    { figure: 'watch', rounds },
  );
}

async function watches(payers) {
  progress(`watches: opening ${USERS} accounts`);
  const { watchers, names } = await newWatchers(USERS);
  const load = async (durationMs) => {
    const { perSecond, cpuMicros } = await measured([watchers.pid, ...cluster.pids], () =>
      payFor(durationMs, payers),
    );
    return { perSecond, watchersMicros: cpuMicros[0], memberMicros: mean(cpuMicros.slice(1)) };
  };
  // Half of the time without watches comes first and half last, so that a drift of the machine's speed cancels out.
  const round = async () => {
    await untilWatches(0);
    const before = await load(RENEWAL_MS / 2);
    progress(`watches: starting ${WATCHES} watches`);
    await watchers.ask('watch', WATCHES);
    await untilWatches(WATCHES);
    progress('watches: paying beside them');
    const beside = await load(RENEWAL_MS);
    // Check that the watches are still alive.
    await pay(payers[0], names[0]);
    await watchers.ask('shownAt', { name: names[0], balance: WELCOME + 1 });
    await watchers.ask('pay', payers[0].name);
    await watchers.ask('unwatch');
    await untilWatches(0);
    const after = await load(RENEWAL_MS / 2);
    const without = (name) => mean([before[name], after[name]]);
    return {
      ...beside,
      perSecondWithout: without('perSecond'),
      memberMicrosWithout: without('memberMicros'),
      ratio: beside.perSecond / without('perSecond'),
    };
  };
  progress('watches: warming up');
  await payFor(WARM_UP_MS, payers);
  const { rounds, of } = await inRounds('watches', round);
  say(
    `payments a second beside ${WATCHES} watches of ${USERS} users: ${of('perSecond')} ÷ ${of('perSecondWithout')} without = ${of('ratio')}\n` +
      `  processor time for a payment: ${of('memberMicros')} µs at each member, ${of('memberMicrosWithout')} µs without` +
      `; ${of('watchersMicros')} µs in the process of the watching users`,
    { figure: 'watches', users: USERS, rounds },
  );
}

const PARTS = { query, watch, watches };

function refuse(problem) {
  console.error(problem);
  process.exit(2);
}
if (flags.only !== undefined && !Object.hasOwn(PARTS, flags.only))
  refuse(`--only takes one of ${Object.keys(PARTS).join(', ')}`);
if (!(Number.isInteger(USERS) && USERS >= USERS_MIN && USERS <= WATCHES))
  refuse(`--users takes a whole number from ${USERS_MIN} to ${WATCHES}`);
const dir = await mkdtemp(join(flags.dir, 'quorumcast-bench-'));
const interrupted = new Promise((done) => {
  process.on('SIGINT', () => done(130));
  process.on('SIGTERM', () => done(143));
});

async function measure() {
  const about = machine();
  say(machineLine(about), { machine: about });
  progress('starting four members');
  await cluster.start(dir, {
    rules: join(ROOT, 'template/rules.ts'),
    // Users come through a proxy, so that each has an address.
    flags: ['--public-proxies', '127.0.0.1'],
    profileDir: flags.profile && resolve(flags.profile),
  });
  accounts = PAYERS;
  const payers = await openAccounts(cluster.access, 0, accounts);
  for (const [name, part] of Object.entries(PARTS)) if ((flags.only ?? name) === name) await part(payers);
  return 0;
}

try {
  process.exitCode = await Promise.race([measure(), interrupted]);
} finally {
  await Promise.all([...helpers.map((one) => one.stop()), cluster.stop()]);
  await rm(dir, { recursive: true, force: true });
}
process.exit();
