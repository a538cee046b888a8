// Clients with their own keys at four durable members, each a process: signed transfers beside verifying alone, a proven read beside
// a plain one, and the latency of others while one client floods their member.
// npm run bench -- clients [--quick] [--json] [--only transfers|reads|flood|idle] [--dir FOLDER] [--profile FOLDER]
import { mkdtemp, rm } from 'node:fs/promises';
import { Agent } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { makeClusterFolder } from '../../dist/cli/local/cluster-folder.js';
import { Helper, steadily } from '../cluster/calls.mjs';
import { machine, machineLine } from '../kit/machine.mjs';
import { percentile, short, show, spread } from '../kit/numbers.mjs';
import { measured } from '../state/usage.mjs';
import { anyTransfer, ask, COMMANDS, newWallets } from './wallets.mjs';

const { values: flags } = parseArgs({
  options: {
    quick: { type: 'boolean', default: false },
    json: { type: 'boolean', default: false },
    only: { type: 'string' },
    dir: { type: 'string', default: tmpdir() },
    profile: { type: 'string' },
  },
});
const ROUNDS = flags.quick ? 1 : 3;
const TRANSFERS = flags.quick ? 6_144 : 20_480;
const VERIFY_MS = flags.quick ? 1_000 : 3_000;
const READS = flags.quick ? 200 : 3_000;
const PACE = { perSecond: 50, count: flags.quick ? 150 : 1_000 };
const UNDER_WAY = 512;
/** After this time the members rest, and have saved their states. */
const SETTLE_MS = 20_000;
const IDLE_MS = flags.quick ? 5_000 : 30_000;

const say = (text, line) => console.log(flags.json ? JSON.stringify(line) : text);
const median = (values) => percentile(values, 50);
const agent = new Agent({ keepAlive: true });
const wallets = newWallets(2_000);
const helpers = [];

function helper(name, nodeFlags = []) {
  helpers.push(new Helper(new URL(`./${name}.mjs`, import.meta.url), nodeFlags));
  return helpers.at(-1);
}

/** Returns the milliseconds until the answer. */
async function timed(address, path, options = {}) {
  const beganMs = performance.now();
  const { status, text } = await ask(address, path, { agent, ...options });
  if (status !== 200 || text.includes('"problem"') || text.includes('"refused"'))
    throw new Error(`${path} has failed: ${status} ${text.slice(0, 300)}`);
  return performance.now() - beganMs;
}

async function signed(members, count) {
  const seal = await members[0].ask('seal');
  return Array.from({ length: count }, () => anyTransfer(wallets, seal));
}

/** Every transfer is signed beforehand, sent over HTTP and answered with its receipt. */
async function transfer(members, addresses, together, count) {
  const commands = await signed(members, count);
  const bodies = Array.from({ length: count / together }, (_, at) =>
    JSON.stringify(
      together === 1 ? commands[at] : { commands: commands.slice(at * together, (at + 1) * together) },
    ),
  );
  const path = `${COMMANDS}${together === 1 ? '' : '/list'}?timeout=60s`;
  const work = async () => {
    const took = [];
    const callers = Array.from({ length: UNDER_WAY / together }, async (_, at) => {
      for (let body = bodies.pop(); body !== undefined; body = bodies.pop())
        took.push(
          ...Array(together).fill(await timed(addresses[at % addresses.length].unlimited, path, { body })),
        );
    });
    await Promise.all(callers);
    await Promise.all(members.map((member) => member.ask('sync')));
    return took;
  };
  return measured(
    members.map(({ pid }) => pid),
    work,
  );
}

async function transfers(members, addresses) {
  for (const together of [64, 1]) {
    const count = together === 1 ? TRANSFERS / 2 : TRANSFERS;
    await transfer(members, addresses, together, count / 2);
    const rounds = [];
    for (let round = 0; round < ROUNDS; round += 1) {
      const alone = await Promise.all(members.map((member) => member.ask('verify', VERIFY_MS)));
      const { perSecond, cpuMicros } = await transfer(members, addresses, together, count);
      // Each member verifies every transfer, so four that only verify reach what one of them does.
      const verified = median(alone.map((one) => one.perSecond));
      const verifyMicros = median(alone.map((one) => one.cpuMicros));
      rounds.push({
        perSecond,
        verified,
        ratio: perSecond / verified,
        cpuMicros: median(cpuMicros),
        verifyMicros,
      });
    }
    const of = (name) => spread(rounds.map((round) => round[name]));
    say(
      `signed transfers, ${together} a request: ${show(of('perSecond'))} a second ÷ ${show(of('verified'))} that are only verified = ${show(of('ratio'))}` +
        `; at each member ${short(of('cpuMicros').median)} µs, of which ${short(of('verifyMicros').median)} verify`,
      { figure: 'transfers', together, rounds },
    );
  }
}

async function reads(members, addresses) {
  await transfer(members, addresses, 64, flags.quick ? 512 : 4_096);
  await sleep(2_000);
  const [plain, proven] = [[], []];
  for (let at = 0; at < 2 * READS; at += 1) {
    const key = encodeURIComponent(JSON.stringify(['balance', wallets[at % wallets.length].client]));
    plain.push(
      await timed(addresses[0].operator, `/v1/machines/ledger/value?key=${key}`, {
        headers: { authorization: `Bearer ${addresses[0].token}` },
      }),
    );
    proven.push(await timed(addresses[0].unlimited, `/v1/machines/ledger/proof?key=${key}`));
  }
  const [plainMs, provenMs] = [plain, proven].map((took) => median(took.slice(READS)));
  const ratio = provenMs / plainMs;
  say(`a proven read, p50: ${short(provenMs)} ms ÷ ${short(plainMs)} ms of a plain one = ${short(ratio)}`, {
    figure: 'reads',
    plainMs,
    provenMs,
    ratio,
  });
}

/** The others come through a proxy, each from an address of its own. */
async function othersP99(members, address) {
  const commands = await signed(members, PACE.count);
  const calls = [];
  await steadily(PACE, (at) => {
    const headers = { 'x-forwarded-for': `192.0.2.${at % 250}` };
    calls.push(timed(address, `${COMMANDS}?timeout=60s`, { headers, body: JSON.stringify(commands[at]) }));
    // The failure is reported below.
    calls.at(-1).catch(() => undefined);
  });
  return percentile(await Promise.all(calls), 99);
}

async function flood(members, [{ limited: address }]) {
  const flooder = helper('flooder');
  await othersP99(members, address);
  for (const together of [1, 48]) {
    const rounds = [];
    for (let round = 0; round < ROUNDS; round += 1) {
      const quietMs = await othersP99(members, address);
      await flooder.ask('begin', { address, seal: await members[0].ask('seal'), together });
      const floodedMs = await othersP99(members, address);
      rounds.push({ quietMs, floodedMs, ratio: floodedMs / quietMs, flooder: await flooder.ask('end') });
    }
    const of = (name) => show(spread(rounds.map((round) => round[name])));
    say(
      `others, p99, while one floods with ${together} a request: ${of('floodedMs')} ms ÷ ${of('quietMs')} ms without = ${of('ratio')}` +
        `; the flooder got ${JSON.stringify(rounds.at(-1).flooder)}`,
      { figure: 'flood', together, rounds },
    );
  }
}

/** What a member does while nobody uses it, and how long the first command after that takes. */
async function idle(members, [{ unlimited }]) {
  const [first, second] = await signed(members, 2);
  await sleep(SETTLE_MS);
  const before = await members[0].ask('activity');
  await sleep(IDLE_MS);
  const after = await members[0].ask('activity');
  const [ordered, writtenBytes] = [after.ordered - before.ordered, 512 * (after.blocks - before.blocks)];
  const firstMs = await timed(unlimited, COMMANDS, { body: JSON.stringify(first) });
  const secondMs = await timed(unlimited, COMMANDS, { body: JSON.stringify(second) });
  say(
    `idle for ${IDLE_MS / 1_000} s: ${ordered} messages ordered, ${writtenBytes} bytes written` +
      `; then a transfer takes ${short(firstMs)} ms, and the next ${short(secondMs)} ms`,
    { figure: 'idle', ordered, writtenBytes, firstMs, secondMs },
  );
}

const PARTS = { transfers, reads, flood, idle };
if (flags.only !== undefined && !Object.hasOwn(PARTS, flags.only)) {
  console.error(`--only takes one of ${Object.keys(PARTS).join(', ')}`);
  process.exit(2);
}
const dir = await mkdtemp(join(flags.dir, 'quorumcast-bench-'));
const interrupted = new Promise((resolve) => process.once('SIGINT', () => resolve(130)));

async function measure() {
  const about = machine();
  say(machineLine(about), { machine: about });
  const cluster = await makeClusterFolder(dir, { members: 4, ordered: true });
  const profiling = flags.profile === undefined ? [] : ['--cpu-prof', '--cpu-prof-dir', flags.profile];
  const members = cluster.members.map((_, at) => helper('member', at === 0 ? profiling : []));
  const addresses = await Promise.all(
    cluster.members.map(({ keyFile, dataDir }, at) =>
      members[at].ask('start', { clusterFile: cluster.clusterFile, keyFile, dataDir }),
    ),
  );
  for (const [name, part] of Object.entries(PARTS))
    if ((flags.only ?? name) === name) await part(members, addresses);
  return 0;
}

try {
  process.exitCode = await Promise.race([measure(), interrupted]);
} finally {
  await Promise.all(helpers.map((one) => one.stop()));
  await rm(dir, { recursive: true, force: true });
}
process.exit();
