#!/usr/bin/env node
// Changes of members under load, as operators make them: in every epoch one joins with the whole history, one leaves, and any of them is
// killed at any moment. Then the one order of all messages has to be the same, byte for byte, at all.
// npm run lab -- membership [--quick] [--changes N] [--seed N] [--json] [--keep]
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { performance } from 'node:perf_hooks';
import { setTimeout as pause } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { Prng } from '../../../dist/base/prng.js';
import { freePorts } from '../../../dist/cli/member/ports.js';
import { approveCluster } from '../../../dist/clusters/host/membership/definition/approvals.js';
import {
  loadClusterDefinition,
  serializeClusterDefinition,
} from '../../../dist/clusters/host/membership/definition/definition.js';
import { signCluster } from '../../../dist/clusters/host/membership/definition/signatures.js';
import { makeCard, writeCard } from '../../../dist/clusters/host/membership/identity/card.js';
import { generateIdentity, writeIdentity } from '../../../dist/clusters/host/membership/identity/identity.js';
import { command, judge, Member, PROGRAM, until } from './operator.mjs';

const MEMBERS = 4;
/** Between two kills. */
const KILL_MS = [20, 1_500];
/** In one change. */
const KILLS_MIN = 4;
const KILLS_MORE = 12;

const { values: flags } = parseArgs({
  options: {
    quick: { type: 'boolean', default: false },
    changes: { type: 'string' },
    seed: { type: 'string' },
    json: { type: 'boolean', default: false },
    keep: { type: 'boolean', default: false },
  },
});
const changes = Number(flags.changes ?? (flags.quick ? 1 : 10));
const seed = Number(flags.seed ?? Math.floor(Math.random() * 2 ** 32));
if (!Number.isInteger(changes) || changes < 1 || changes > 1_000 || !Number.isInteger(seed) || seed < 0) {
  console.error('npm run lab -- membership [--quick] [--changes N] [--seed N] [--json] [--keep]');
  process.exit(2);
}

const startedMs = performance.now();
const prng = new Prng(seed);
/** @type {Map<string, import('../../../dist/clusters/host/membership/identity/identity.js').Identity>} */
const keys = new Map();
const dir = mkdtempSync(join(tmpdir(), 'quorumcast-epochs-'));

/** @param {{ event: string } & Record<string, unknown>} news @param {string} text */
function say(news, text) {
  const at = ((performance.now() - startedMs) / 1_000).toFixed(1);
  console.log(flags.json ? JSON.stringify({ ...news, s: Number(at) }) : `${at.padStart(7)} s  ${text}`);
}

/** @param {Member} member */
async function makeKey({ name, address }) {
  const identity = generateIdentity(name);
  keys.set(name, identity);
  await writeIdentity(identity, join(dir, `${name}.key`));
  await writeCard(makeCard(identity, [address]), join(dir, `${name}.card.json`));
}

/** All members sign the definition in `file`. @param {string} file @param {readonly Member[]} members */
async function sign(file, members) {
  let cluster = await loadClusterDefinition(join(dir, file));
  for (const { name } of members) {
    const identity = keys.get(name);
    if (identity !== undefined && cluster.memberNamed(name) !== undefined)
      cluster = signCluster(cluster, identity);
  }
  writeFileSync(join(dir, file), serializeClusterDefinition(cluster));
}

/** They sign it, and those of the epoch before approve it. @param {string} before @param {string} file @param {readonly Member[]} members */
async function signNext(before, file, members) {
  await sign(file, members);
  const present = await loadClusterDefinition(join(dir, before));
  let cluster = await loadClusterDefinition(join(dir, file));
  for (const { name } of present.members) {
    const identity = keys.get(name);
    if (identity !== undefined) cluster = approveCluster(present, cluster, identity);
  }
  writeFileSync(join(dir, file), serializeClusterDefinition(cluster));
}

/** Kills one after the other, each once the last one is back. @param {readonly Member[]} members @param {number} times */
async function killing(members, times) {
  const [least = 0, most = 0] = KILL_MS;
  for (let kill = 0; kill < times; kill += 1) {
    await pause(least + prng.below(most - least));
    const victim = prng.pick(members);
    await victim.kill();
    victim.start();
    await until(`${victim.name} is back`, async () => (await victim.get('/livez')) !== undefined, [victim]);
  }
}

/** One joins, the one that is there longest leaves. @param {readonly Member[]} members @param {Member} joiner @param {number} epoch */
async function change(members, joiner, epoch) {
  const [leaver = joiner, ...staying] = members;
  const [before, file] = [`cluster-${epoch - 1}.json`, `cluster-${epoch}.json`];
  await makeKey(joiner);
  const about = [`${joiner.name}.card.json`, '--without', leaver.name, '--cluster', before];
  await command(PROGRAM, dir, 'cluster', 'next', ...about, '-o', file);
  await signNext(before, file, [...members, joiner]);
  joiner.start();
  const load = joiner.load();
  const now = [...staying, joiner];
  const kills = KILLS_MIN + prng.below(flags.quick ? 1 : KILLS_MORE);
  const killed = killing([...members, joiner], kills);
  const target = prng.pick(staying);
  const isTaken = async () => {
    await target.give(file);
    const view = await target.epochs();
    return view !== undefined && (view.epoch === epoch || (view.next ?? null) !== null);
  };
  await Promise.all([killed, until(`${target.name} takes the definition`, isTaken, [])]);
  const isThere = async () => {
    const views = await Promise.all(now.map((member) => member.epochs()));
    return views.every((view) => view?.epoch === epoch);
  };
  await until(`all are in epoch ${epoch}`, isThere, now);
  leaver.rest();
  say(
    { event: 'changed', epoch, joined: joiner.name, left: leaver.name, kills },
    `epoch ${epoch}: ${joiner.name} joined, ${leaver.name} left, ${kills} times kill -9`,
  );
  // The others have all that it said.
  await leaver.kill();
  return { now, load, kills };
}

/** @type {Member[]} */
const all = [];
const loads = [];
/** @type {string[]} */
let violations = [];
let kills = 0;
let verdict = { accepted: 0, places: 0 };
try {
  say(
    { event: 'started', seed, dir },
    `seed ${seed}: npm run lab -- membership --seed ${seed} --changes ${changes}`,
  );
  // Below the ports that the system gives out: there a member that is down could find its own taken.
  const count = 2 * (MEMBERS + changes);
  const [first] = await freePorts(count);
  for (let i = 0; i < MEMBERS + changes; i += 1)
    all.push(new Member(dir, `m${i}`, first + 2 * i, `cluster-${Math.max(1, i - MEMBERS + 2)}.json`));
  let members = all.slice(0, MEMBERS);
  for (const member of members) await makeKey(member);
  const cards = members.map(({ name }) => `${name}.card.json`);
  await command(
    PROGRAM,
    dir,
    'cluster',
    'init',
    '-n',
    'epochs',
    '--ordered',
    ...cards,
    '-o',
    'cluster-1.json',
  );
  await sign('cluster-1.json', members);
  for (const member of members) {
    member.start();
    loads.push(member.load());
  }
  for (const [i, joiner] of all.slice(MEMBERS).entries()) {
    const changed = await change(members, joiner, i + 2);
    members = changed.now;
    loads.push(changed.load);
    kills += changed.kills;
  }
  for (const member of all) member.rest();
  await Promise.all(loads);
  const judged = await judge(members, all);
  violations = judged.violations;
  verdict = judged;
} catch (error) {
  violations = [error instanceof Error ? error.message : String(error)];
} finally {
  for (const member of all) member.rest();
  await Promise.all(all.map((member) => member.kill()));
}
say(
  { event: 'verdict', seed, changes, kills, ...verdict, violations },
  violations.length === 0
    ? `${changes} changes, ${kills} kills: ${verdict.places} messages in the same order at all, each of the ${verdict.accepted} accepted ones once`
    : `BROKEN:\n${violations.slice(0, 25).join('\n')}`,
);
if (flags.keep || violations.length > 0) console.error(`keys, logs and data are in ${dir}`);
else rmSync(dir, { recursive: true, force: true });
process.exitCode = violations.length === 0 ? 0 : 1;
