// Random transfers between the accounts of a bank with `transact`, at durable members with a record. docs/clusters/reference/scaling.md says what the
// figures mean.
// npm run bench -- state [--accounts SMALL,MIDDLE,LARGE]            how its cost grows with the state, and what agreed rules cost
// npm run bench -- state --beside functions [--accounts N]          only what agreed rules cost
// npm run bench -- state --beside floor [--members N]               where the time of a single command goes
// npm run bench -- state --beside etcd,cometbft,order|none [--accounts N,...] [--members N] [--callers N] [--etcd PROGRAM]
// npm run bench -- state --far MS [--members N] [--etcd PROGRAM]    one caller beside etcd, over links of so many milliseconds one way
// npm run bench -- state --against COMMIT [--accounts N,...] [--members N] [--callers N]
// All take [--quick] [--json] [--rounds N] [--dir FOLDER]. With --beside they take [--warm-up SECONDS].
// Beside etcd or CometBFT and without --callers, each system is shown at the best of several loads.
import { spawnSync } from 'node:child_process';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { parseArgs } from 'node:util';
import { CALLERS_TRIED } from '../kit/best-load.mjs';
import { ROOT, withCheckout } from '../kit/checkout.mjs';
import { machine, machineLine } from '../kit/machine.mjs';
import { show, spread } from '../kit/numbers.mjs';
import { compareWithFunctions } from './agreed.mjs';
import { compareWithOthers } from './beside.mjs';
import { compareOverLongLinks } from './far.mjs';
import { compareWithFloor } from './single.mjs';
import { compareSizes } from './sizes.mjs';

const BANK = 'bench/state/bank.mjs';

const { values: flags } = parseArgs({
  options: {
    state: { type: 'boolean' },
    quick: { type: 'boolean', default: false },
    json: { type: 'boolean', default: false },
    accounts: { type: 'string' },
    beside: { type: 'string' },
    against: { type: 'string' },
    far: { type: 'string' },
    members: { type: 'string', default: '4' },
    callers: { type: 'string' },
    rounds: { type: 'string' },
    'warm-up': { type: 'string' },
    etcd: { type: 'string' },
    dir: { type: 'string', default: tmpdir() },
  },
});

function refuse(why) {
  console.error(why);
  process.exit(64);
}

function numberOf(flag, text, min) {
  if (!/^\d+$/.test(text) || Number(text) < min)
    refuse(`--${flag} takes whole numbers from ${min} on, not ${text}`);
  return Number(text);
}

if ([flags.against, flags.beside, flags.far].filter((flag) => flag !== undefined).length > 1)
  refuse('give only one of --against, --beside and --far');
const beside = (flags.against ?? flags.far) === undefined ? flags.beside?.split(',') : [];
const [usual, quick] = beside ? ['10000,1000000', '10000'] : ['100000,1000000,10000000', '1000,10000,100000'];
const sizes = (flags.accounts ?? (flags.quick ? quick : usual))
  .split(',')
  .map((one) => numberOf('accounts', one, 10));
if (beside === undefined && sizes.length !== 3)
  refuse('--accounts takes three sizes, such as 1000,10000,100000');
if (beside?.some((name) => !['etcd', 'cometbft', 'order', 'floor', 'functions', 'none'].includes(name)))
  refuse(`--beside takes etcd, cometbft, order, floor, functions or none, not ${flags.beside}`);
for (const alone of ['floor', 'functions'])
  if (beside?.includes(alone) && beside.length > 1) refuse(`--beside ${alone} takes no other system`);

const warmUpMs =
  flags['warm-up'] === undefined ? undefined : 1_000 * numberOf('warm-up', flags['warm-up'], 1);
const callers = numberOf('callers', flags.callers ?? '512', 32);
const hasRival = beside?.some((name) => ['etcd', 'cometbft'].includes(name));
const interrupted = new AbortController();
const say = (text, line) => console.log(flags.json ? JSON.stringify(line) : text);
const options = {
  sizes,
  beside,
  members: numberOf('members', flags.members, 1),
  callers,
  loads: hasRival && flags.callers === undefined ? CALLERS_TRIED : [callers],
  rounds: numberOf('rounds', flags.rounds ?? (flags.quick ? '1' : '3'), 1),
  etcdServer: flags.etcd,
  // Other systems are compared after `firstMs` of load. Parts of the product are compared when most of their code is compiled.
  firstMs: warmUpMs ?? (flags.quick ? 1_000 : 3_000),
  warmUpMs: warmUpMs ?? (flags.quick ? 2_000 : 75_000),
  singleWarmUpMs: warmUpMs ?? (flags.quick ? 1_000 : 10_000),
  singleMs: flags.quick ? 1_000 : 5_000,
  runMs: flags.quick ? 3_000 : 12_000,
  linkMs: numberOf('far', flags.far ?? '1', 1),
  farCommands: flags.quick ? 4 : 12,
  signal: interrupted.signal,
  say,
  async inFolder(work) {
    const dir = await mkdtemp(join(flags.dir, 'quorumcast-state-'));
    return work(dir).finally(() => rm(dir, { recursive: true, force: true, maxRetries: 5 }));
  },
};

/** The other commit's members run its own benchmark. */
function compareWithCommit(given) {
  if (spawnSync('git', ['cat-file', '-e', `${flags.against}:${BANK}`], { cwd: ROOT }).status !== 0)
    refuse(`--against takes a commit that has ${BANK}, not ${flags.against}`);
  return withCheckout(flags.against, async (folder) => {
    const { Bank } = await import(pathToFileURL(join(folder, BANK)));
    return compareWithOthers({ ...given, OtherBank: Bank });
  });
}

async function compare() {
  if (flags.against !== undefined) return compareWithCommit(options);
  if (flags.far !== undefined) return compareOverLongLinks({ ...options, accounts: sizes[0] });
  if (beside?.includes('functions')) return compareWithFunctions({ ...options, accounts: sizes[0] });
  if (beside?.includes('floor')) return compareWithFloor({ ...options, accounts: sizes[0] });
  if (beside !== undefined) return compareWithOthers(options);
  return [
    ...(await compareSizes(options)),
    ...(await compareWithFunctions({ ...options, accounts: 10_000 })),
  ];
}

process.once('SIGINT', () => interrupted.abort());
const about = machine();
say(machineLine(about), { event: 'machine', ...about });
const rows = await compare().catch((error) => {
  if (!interrupted.signal.aborted) throw error;
  process.exit(130);
});
for (const [figure, text, values, goal] of rows) {
  const value = spread(values);
  const line = `${text.padEnd(66)} ${show(value).padEnd(20)}${goal && ` goal ${goal}`}`;
  say(line.trimEnd(), { event: 'figure', figure, text, ...value, goal });
}
