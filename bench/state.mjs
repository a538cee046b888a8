// Random transfers between the accounts of a bank with `transact`: four durable members, each a process with its own callers, at
// three sizes, and beside three members of etcd. docs/protocols/state-store.md says what the figures mean.
// npm run bench -- --state [--quick] [--json] [--accounts SMALL,MIDDLE,LARGE] [--etcd PROGRAM] [--dir FOLDER]
import { spawnSync } from 'node:child_process';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { makeClusterFolder } from '../dist/cli/cluster-folder.js';
import { LABEL } from '../dist/node/state/label.js';
import { lmdbFiles } from '../dist/node/state/lmdb-files.js';
import { LmdbTable } from '../dist/node/state/lmdb-table.js';
import { openDiskState } from '../dist/node/state/open.js';
import { Helper } from './cluster/calls.mjs';
import { machine, machineLine } from './machine.mjs';
import { percentile } from './numbers.mjs';
import { measureEtcd } from './state/etcd.mjs';

const { values: flags } = parseArgs({
  options: {
    state: { type: 'boolean' },
    quick: { type: 'boolean', default: false },
    json: { type: 'boolean', default: false },
    accounts: { type: 'string' },
    etcd: { type: 'string', default: 'etcd' },
    dir: { type: 'string', default: tmpdir() },
  },
});
const SIZES = flags.accounts ?? (flags.quick ? '1000,10000,100000' : '100000,1000000,10000000');
const WARM_UP_MS = flags.quick ? 1_000 : 4_000;
const RUN_MS = flags.quick ? 3_000 : 15_000;
const RESTARTS = flags.quick ? 1 : 3;
const CALLERS_EACH = 128;
/** Accounts that are being opened at a time. */
const OPENING = 20_000;

const interrupted = new AbortController();
const { signal } = interrupted;
const say = (text, line) => console.log(flags.json ? JSON.stringify(line) : text);
const whole = (number) => Math.round(number).toLocaleString('en');

/** Four members, of which the last is the one that crashes. */
class Bank {
  members = [];
  #cluster;
  #accounts;

  async start(dir, accounts) {
    this.#accounts = accounts;
    this.#cluster = await makeClusterFolder(dir, { members: 4, ordered: true });
    await Promise.all([0, 1, 2, 3].map((i) => this.#spawn(i)));
    await this.all('replicate');
    for (let from = 0; from < accounts; from += OPENING) {
      signal.throwIfAborted();
      await this.members[0].ask('open', { from, until: Math.min(accounts, from + OPENING) });
      if (from % 1e6 === 0 && from > 0) console.error(`${whole(from)} accounts are open`);
    }
    await this.all('sync');
  }

  all(name, argument, members = this.members) {
    return Promise.all(members.map((member) => member.ask(name, argument)));
  }

  /** Lets the callers of these members work, and runs `during` after a warm-up. */
  async loaded(members, during) {
    await this.all('load', { accounts: this.#accounts, callers: CALLERS_EACH }, members);
    await sleep(WARM_UP_MS, undefined, { signal });
    const result = await during();
    await this.all('rest', undefined, members);
    return result;
  }

  /** Measures these members while `work` runs. */
  async measure(members, work = () => sleep(RUN_MS, undefined, { signal })) {
    const before = await this.all('counters', undefined, members);
    const beganMs = performance.now();
    await work();
    const after = await this.all('counters', undefined, members);
    const seconds = (performance.now() - beganMs) / 1_000;
    const sum = (name) => after.reduce((total, counters, i) => total + counters[name] - before[i][name], 0);
    return {
      seconds,
      perSecond: sum('transfers') / seconds,
      cpuMicros: (1_000 * sum('cpuMs')) / sum('transfers') / members.length,
      stallMs: Math.max(...after.map(({ stallMs }) => stallMs)),
    };
  }

  /** Returns the time from the start of a member that was killed under load until it is current. */
  async restartMs() {
    await this.loaded(this.members.slice(0, 3), () => this.#kill());
    const beganMs = performance.now();
    await this.#spawn(3);
    await this.members[3].ask('replicate');
    return performance.now() - beganMs;
  }

  /** Measures three members before and while the fourth fetches the whole state. */
  async fetch() {
    const others = this.members.slice(0, 3);
    const before = await this.loaded(others, () => this.measure(others));
    await this.#kill();
    await beginFetch(this.#cluster.members[3].dataDir);
    await this.#spawn(3);
    const fetch = async () => {
      if (!(await this.members[3].ask('replicate'))) throw new Error('the member has not fetched its state');
    };
    return { before, during: await this.loaded(others, () => this.measure(others, fetch)) };
  }

  #spawn(i) {
    const { clusterFile, members } = this.#cluster;
    const { keyFile, dataDir } = members[i];
    this.members[i] = new Helper(new URL('state/member.mjs', import.meta.url), ['--expose-gc']);
    return this.members[i].ask('start', { clusterFile, keyFile, dataDir });
  }

  #kill() {
    process.kill(this.members[3].pid, 'SIGKILL');
    return this.members[3].stop();
  }
}

/** Leaves the state as a crash at the start of a fetch does. Without any state the member would apply its whole log instead. */
async function beginFetch(dir) {
  const table = new LmdbTable(lmdbFiles().library, join(dir, 'bank.state'), 'read-only');
  const { machine: name, owner } = JSON.parse(table.get(LABEL));
  await table.close();
  const store = await openDiskState({ dir, machine: name, owner, discard: true });
  await store.commit(new Map(), '', { partial: true });
  await store.close();
}

async function inFolder(work) {
  const dir = await mkdtemp(join(flags.dir, 'quorumcast-state-'));
  return work(dir).finally(() => rm(dir, { recursive: true, force: true, maxRetries: 5 }));
}

async function measureSize(dir, accounts, withFetch) {
  const bank = new Bank();
  try {
    await bank.start(dir, accounts);
    console.error(`${whole(accounts)} accounts are open: load, restarts${withFetch ? ', a fetch' : ''}`);
    const load = await bank.loaded(bank.members, () => bank.measure(bank.members));
    const heapBytes = Math.max(...(await bank.all('heapBytes')));
    const restarts = [];
    while (restarts.length < RESTARTS) restarts.push(await bank.restartMs());
    const restartMs = percentile(restarts, 50);
    const figures = { ...load, heapBytes, restartMs, fetch: withFetch ? await bank.fetch() : undefined };
    if ((await bank.all('divergence')).some(Boolean)) throw new Error('the members have diverged');
    say(
      `${whole(accounts).padStart(10)} accounts: ${whole(load.perSecond)} transfers/s, ${whole(load.cpuMicros)} µs a transfer and member, ` +
        `longest stall ${whole(load.stallMs)} ms, heap ${whole(heapBytes / 2 ** 20)} MiB, restart ${whole(restartMs)} ms`,
      { event: 'size', accounts, ...figures },
    );
    return figures;
  } finally {
    await Promise.all(bank.members.map((member) => member.stop()));
  }
}

async function etcdRate(accounts) {
  const version = spawnSync(flags.etcd, ['--version'], { encoding: 'utf8' }).stdout?.split('\n')[0];
  if (!version) {
    console.error(`there is no program "${flags.etcd}": name it with --etcd to compare`);
    return Number.NaN;
  }
  const run = {
    program: flags.etcd,
    accounts,
    callers: 4 * CALLERS_EACH,
    warmUpMs: WARM_UP_MS,
    runMs: RUN_MS,
    signal,
  };
  const perSecond = await inFolder((dir) => measureEtcd({ ...run, dir }));
  say(`${whole(accounts).padStart(10)} accounts: ${whole(perSecond)} transfers/s with ${version}`, {
    event: 'etcd',
    version,
    accounts,
    perSecond,
  });
  return perSecond;
}

async function main() {
  const sizes = SIZES.split(',').map(Number);
  const about = machine();
  say(machineLine(about), { event: 'machine', ...about });
  const small = await inFolder((dir) => measureSize(dir, sizes[0], false));
  const middle = await inFolder((dir) => measureSize(dir, sizes[1], true));
  const etcd = await etcdRate(sizes[1]);
  const large = await inFolder((dir) => measureSize(dir, sizes[2], false));
  const { before, during } = middle.fetch;
  const [few, some, many] = sizes.map(whole);
  const stallMs = Math.max(...[small, middle, large, during].map((one) => one.stallMs));
  for (const [figure, text, value, goal] of [
    ['rate', `transfers a second at ${some} accounts ÷ etcd`, middle.perSecond / etcd, '≥ 1'],
    ['cpu', `processor time of a transfer, ${many} ÷ ${few}`, large.cpuMicros / small.cpuMicros, '≤ 2.5'],
    ['stall', 'longest stall of an event loop, ms', stallMs, '≤ 50'],
    ['heap', `JavaScript heap, ${many} ÷ ${few}`, large.heapBytes / small.heapBytes, '≤ 1.5'],
    ['restart', `restart after kill -9, ${many} ÷ ${few}`, large.restartMs / small.restartMs, '≤ 2'],
    [
      'fetch',
      `rate while one fetches ${some} (${whole(during.seconds)} s) ÷ before`,
      during.perSecond / before.perSecond,
      '≥ 0.6',
    ],
  ]) {
    const shown = Number.isNaN(value) ? '-' : value.toFixed(2);
    say(`${text.padEnd(58)} ${shown.padStart(7)}   goal ${goal}`, { event: 'figure', figure, value, goal });
  }
}

if (!/^([1-9]\d+)(,[1-9]\d+){2}$/.test(SIZES)) {
  console.error(`--accounts takes three whole numbers from 10 on, such as 1000,10000,100000, not ${SIZES}`);
  process.exit(64);
}
process.once('SIGINT', () => interrupted.abort());
await main().catch((error) => {
  if (!signal.aborted) throw error;
  process.exit(130);
});
