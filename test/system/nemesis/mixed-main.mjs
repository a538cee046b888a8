#!/usr/bin/env node
// A cluster of an earlier release is upgraded to this checkout under load, one member after the other, and changes its epoch halfway and at the end.
// All members have to read the same order after each step, and the command line of each version has to work with nodes of the other.
// npm run lab -- mixed [COMMIT | BUILT_FOLDER] [--json] [--keep]    The default is the previous release.
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { performance } from 'node:perf_hooks';
import { parseArgs } from 'node:util';
import { freePorts } from '../../../dist/cli/member/ports.js';
import { buildOf } from '../../released/checkout.mjs';
import { PREVIOUS } from '../../released/releases.mjs';
import { command, judge, Member, PROGRAM, until } from './operator.mjs';

const USAGE = 'npm run lab -- mixed [COMMIT | BUILT_FOLDER] [--json] [--keep]';
const MEMBERS = 4;
/** All members order so many messages more after each step. */
const STEP_MESSAGES = 100;
/** Between two messages of one member. CI runs this beside other tests. */
const LOAD_MS = 100;

const { values: flags, positionals } = parseArgs({
  allowPositionals: true,
  options: { json: { type: 'boolean', default: false }, keep: { type: 'boolean', default: false } },
});
if (positionals.length > 1) {
  console.error(USAGE);
  process.exit(2);
}

const startedMs = performance.now();
const dir = mkdtempSync(join(tmpdir(), 'quorumcast-mixed-'));
/** @type {Member[]} */
const members = [];
/** @type {Promise<void>[]} */
const loads = [];

/** @param {string} event @param {string} text @param {object} more */
function say(event, text, more = {}) {
  const at = ((performance.now() - startedMs) / 1_000).toFixed(1);
  console.log(
    flags.json ? JSON.stringify({ event, text, ...more, s: Number(at) }) : `${at.padStart(7)} s  ${text}`,
  );
}

/** Returns the command line of a built folder, or builds that of a commit. @param {string} release */
async function programOf(release) {
  let folder = resolve(process.env['INIT_CWD'] ?? '.', release);
  if (!existsSync(join(folder, 'dist/cli/main.js'))) {
    say('building', `building ${release}`);
    folder = await buildOf(release);
  }
  return join(folder, JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8')).bin.quorumcast);
}

/** @param {string} text @returns {any[]} */
function jsonLines(text) {
  return text.split('\n').flatMap((line) => (line === '' ? [] : [JSON.parse(line)]));
}

/** Waits until all have ordered more, and compares those messages. The verdict compares all, once the load has ended. @param {string} step */
async function compareAfter(step) {
  const counts = () => Promise.all(members.map(async (member) => (await member.ordered()) ?? 0));
  const limit = Math.max(...(await counts())) + STEP_MESSAGES;
  await until(`${step}: all go on`, async () => Math.min(...(await counts())) >= limit, members);
  const orders = await Promise.all(
    members.map(async (member) => {
      const path = `/v1/ordered?from=o${limit - STEP_MESSAGES}&limit=${STEP_MESSAGES}`;
      const lines = jsonLines((await member.get(path)) ?? '');
      if (lines.length !== STEP_MESSAGES)
        throw new Error(`${step}: ${member.name} reads ${lines.length} of ${STEP_MESSAGES} messages`);
      return lines
        .map(({ index, senderName, seq, digest }) => `${index} ${senderName} ${seq} ${digest}`)
        .join();
    }),
  );
  const other = members.find((_, i) => orders[i] !== orders[0]);
  if (other !== undefined)
    throw new Error(`${step}: ${other.name} has another order than ${members[0]?.name}`);
  say('step', `${step}: all read the same up to index ${limit}`, { ordered: limit });
}

/** Uses a node with the command line of another version. @param {string} program @param {Member} member */
async function tryCommands(program, member) {
  const ask = async (/** @type {string[]} */ ...args) =>
    jsonLines(await command(program, dir, ...args, '--http', member.http, '--json'));
  const demand = (/** @type {string} */ what, /** @type {boolean} */ isSo) => {
    if (!isSo) throw new Error(`\`${what}\` of ${program} is wrong at ${member.name}`);
  };
  const text = `${member.name} is asked`;
  const sent = (await ask('send', text)).at(-1);
  member.accepted.set(text, sent.seq);
  const [{ delivered }] = await ask('status');
  const last = await ask('tail', '-n', '3');
  demand('tail -n', last.length > 0 && Number.parseInt(last[0].cursor.slice(1), 10) > delivered - 3);
  const [first] = await ask('tail', '--consumer', 'other-version', '--limit', '1');
  const [second] = await ask('tail', '--consumer', 'other-version', '--limit', '1');
  const [next] = await ask('tail', '--from', first.cursor, '--limit', '1');
  demand('tail --consumer', second.digest === next.digest && second.digest !== first.digest);
  demand('tail --from', (await ask('tail', '--from', sent.cursor, '--limit', '1')).length === 1);
  demand('tail --ordered', (await ask('tail', '--ordered', '--limit', '2')).at(-1).index === 2);
}

/** @param {string} program @param {Member} member */
function makeKey(program, { name, address }) {
  return command(program, dir, 'keygen', name, '--address', address);
}

/** Makes a cluster with the earlier release alone, and starts it. @param {string} earlier @param {number} port */
async function found(earlier, port) {
  for (let i = 0; i < MEMBERS; i += 1) members.push(new Member(dir, `m${i}`, port + 2 * i, 'cluster-1.json'));
  for (const member of members) await makeKey(earlier, member);
  const cards = members.map(({ name }) => `${name}.card.json`);
  await command(
    earlier,
    dir,
    'cluster',
    'init',
    '-n',
    'mixed',
    '--ordered',
    ...cards,
    '-o',
    'cluster-1.json',
  );
  for (const { name } of members)
    await command(earlier, dir, 'cluster', 'sign', 'cluster-1.json', '--key', `${name}.key`);
  for (const member of members) {
    member.start(earlier);
    loads.push(member.load(LOAD_MS));
  }
  await compareAfter('all run the earlier release');
}

/** @param {Member} member @param {NodeJS.Signals} signal */
async function upgrade(member, signal) {
  await member.kill(signal);
  member.start();
  await command(PROGRAM, dir, 'wait', '--margin', '1', '--http', member.http);
  await compareAfter(`${member.name} is upgraded after ${signal}`);
}

/** Adds a member that runs `program`, with its commands, as docs/clusters/guides/every-member.md says. @param {string} program @param {number} epoch @param {number} port */
async function add(program, epoch, port) {
  const [before, file] = [`cluster-${epoch - 1}.json`, `cluster-${epoch}.json`];
  const joiner = new Member(dir, `m${members.length}`, port + 2 * members.length, file);
  const cluster = (/** @type {string[]} */ ...args) => command(program, dir, 'cluster', ...args);
  await makeKey(program, joiner);
  // Only this release makes a record, from the keys that the upgraded members have told the first one.
  const record = program === PROGRAM ? ['--record', '--data-dir', `data-${members[0].name}`] : [];
  await cluster('next', `${joiner.name}.card.json`, '--cluster', before, '--out', file, ...record);
  members.push(joiner);
  for (const { name } of members) await cluster('sign', file, '--key', `${name}.key`, '--previous', before);
  joiner.start(program);
  loads.push(joiner.load(LOAD_MS));
  await cluster('switch', file, '--http', members[0].http);
  const isThere = async () =>
    (await Promise.all(members.map((member) => member.epochs()))).every((view) => view?.epoch === epoch);
  await until(`all are in epoch ${epoch}`, isThere, members);
  await compareAfter(`${joiner.name} has joined in epoch ${epoch}`);
}

/** The record begins with the last epoch, unless the earlier release has one. The new member gives a receipt, which is traced to the first definition. */
async function tryReceipt() {
  const [sender, joiner] = [members[0], members[members.length - 1]];
  const ask = async (/** @type {string[]} */ ...args) =>
    jsonLines(await command(PROGRAM, dir, ...args, '--json')).at(-1);
  const text = 'this one has a receipt';
  const { seq, index } = await ask('send', text, '--wait', 'ordered', '--http', sender.http);
  sender.accepted.set(text, seq);
  await until('the new member has it', async () => ((await joiner.ordered()) ?? 0) >= index, members);
  writeFileSync(join(dir, 'payload'), text);
  writeFileSync(
    join(dir, 'receipt'),
    await command(PROGRAM, dir, 'record', 'receipt', `${index}`, '--http', joiner.http),
  );
  await ask('record', 'export', 'exported', '--http', joiner.http);
  const proven = await ask(
    'record',
    'verify',
    'receipt',
    '--cluster',
    'cluster-1.json',
    '--epochs',
    'exported',
    '--payload',
    'payload',
  );
  const hadRecord = readFileSync(join(dir, 'cluster-1.json'), 'utf8').includes('"recordKey"');
  const isInPlace = hadRecord ? proven.leaf === index - 1 : proven.leaf < index - 1;
  if (!proven.verified || proven.index !== index || proven.from !== sender.name || !isInPlace)
    throw new Error(`the receipt of index ${index} proves ${JSON.stringify(proven)}`);
  say(
    'step',
    `the record begins at index ${index - proven.leaf}, and the first definition verifies a receipt of ${joiner.name}`,
  );
}

async function stopAll() {
  for (const member of members) member.rest();
  await Promise.all(members.map((member) => member.kill()));
}

process.once('SIGINT', async () => {
  await stopAll();
  if (!flags.keep) rmSync(dir, { recursive: true, force: true });
  process.exit(130);
});

/** @type {{ violations: string[], accepted?: number, places?: number }} */
let verdict;
try {
  const earlier = await programOf(positionals[0] ?? PREVIOUS.commit);
  // Below the ports that the system gives out: there a member that is down could find its own taken.
  const [port] = await freePorts(2 * (MEMBERS + 2));
  await found(earlier, port);
  const [first, second] = members;
  await upgrade(first, 'SIGTERM');
  await Promise.all([tryCommands(earlier, first), tryCommands(PROGRAM, second)]);
  say('step', 'the command line of each version works with a node of the other');
  await upgrade(second, 'SIGKILL');
  await add(earlier, 2, port);
  for (const [i, member] of members.slice(2).entries())
    await upgrade(member, i % 2 === 0 ? 'SIGTERM' : 'SIGKILL');
  await add(PROGRAM, 3, port);
  await tryReceipt();
  for (const member of members) member.rest();
  await Promise.all(loads);
  verdict = await judge(members, members);
} catch (error) {
  verdict = { violations: [error instanceof Error ? error.message : String(error)] };
} finally {
  await stopAll();
}
const { violations, places, accepted } = verdict;
say(
  'verdict',
  violations.length === 0
    ? `${places} messages in the same order at all, each of the ${accepted} accepted ones once`
    : `BROKEN:\n${violations.slice(0, 25).join('\n')}`,
  verdict,
);
if (flags.keep || violations.length > 0) console.error(`keys, logs and data are in ${dir}`);
else rmSync(dir, { recursive: true, force: true });
process.exitCode = violations.length === 0 ? 0 : 1;
