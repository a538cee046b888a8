#!/usr/bin/env node
// Four members pay under idempotency keys, and retry all of them after each of: the vote for the newest version of the order, kill -9, a
// fetched state, and a recovery from a backup. Every balance has to be right, and no broadcast may go out twice.
// npm run lab -- retries [BUILT_FOLDER] [--json] [--keep]    With a built earlier release, the members begin with that one.
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { freePorts } from '../../../dist/cli/member/ports.js';
import { asRead } from '../../../dist/proof/machine-list.js';
import { command, Member, PROGRAM, until } from './operator.mjs';

const RULES = `export default {
  name: 'bank',
  transact(tx, { to, length }) {
    if (to) tx.put(['balance', to], (tx.get(['balance', to]) ?? 0) + 1);
    return 'x'.repeat(length);
  },
};`;
/** Results of the first length are kept for good, and those of the second are not. */
const LENGTHS = [3, 300];
/** The payments of each member in each step. */
const PAYMENTS = 6;
/** So many results of `FILLER_LENGTH` push all other keys out of a member's window. */
const FILLERS = 71;
const FILLER_LENGTH = 60_000;
const RETENTION = ['--retention', '8MiB'];
const COMMANDS = '/v1/machines/bank/commands';

const { values: flags, positionals } = parseArgs({
  allowPositionals: true,
  options: { json: { type: 'boolean', default: false }, keep: { type: 'boolean', default: false } },
});
const earlier =
  positionals[0] && resolve(process.env['INIT_CWD'] ?? '.', positionals[0], 'dist/command/main.js');
const root = mkdtempSync(join(tmpdir(), 'quorumcast-retries-'));
let dir = root;
/** @type {Member[]} */
let members = [];
/** Each payment credits an account of its own with 1. @type {{ at: number, to: string, length: number }[]} */
const payments = [];
let fillers = 0;
/** The retries that have got `ERR_ALREADY_APPLIED`. */
let gone = 0;

/** @param {string} event @param {string} text @param {object} more */
const say = (event, text, more = {}) =>
  console.log(flags.json ? JSON.stringify({ event, text, ...more }) : text);
/** @param {string[]} args */
const cli = (...args) => command(PROGRAM, dir, ...args);
/** @param {number} at */
const asMember = (at) => ['--http', members[at].http, '--key', `m${at}.key`];

/** Repeats a request under its key until it has a final response. @param {number} at @param {string} path @param {unknown} body @param {string} key */
async function settle(at, path, body, key) {
  /** @type {any} */
  let response;
  const isFinal = async () => {
    response = await members[at].post(path, body, key);
    return (
      response?.ok ||
      ['ERR_ALREADY_APPLIED', 'ERR_REFUSED', 'ERR_IDEMPOTENCY_CONFLICT'].includes(response?.code)
    );
  };
  await until(`m${at} answers "${key}"`, isFinal, members);
  return response;
}

/** @param {typeof payments[number]} payment */
async function pay({ at, to, length }) {
  const response = await settle(at, COMMANDS, { to, length }, to);
  if (response.code === 'ERR_ALREADY_APPLIED' && length === LENGTHS[1]) gone += 1;
  else if (response.result !== 'x'.repeat(length))
    throw new Error(`"${to}" gets ${JSON.stringify(response)}`);
}

function payAnew() {
  const added = Array.from({ length: 4 * PAYMENTS }, (_, i) => ({
    at: Math.floor(i / PAYMENTS),
    to: `payee ${payments.length + i}`,
    length: LENGTHS[i % 2],
  }));
  payments.push(...added);
  return added.map(pay);
}

function flushWindows() {
  const fill = (/** @type {number} */ at) =>
    settle(at, COMMANDS, { length: FILLER_LENGTH }, `filler ${++fillers}`);
  return Promise.all(members.flatMap((_, at) => Array.from({ length: FILLERS }, () => fill(at))));
}

/** @param {string} step */
async function retryAndCheck(step) {
  await Promise.all(payments.map(pay));
  for (const member of members) {
    /** @type {string | undefined} */
    let text;
    const hasRead = async () => {
      text = await member.get('/v1/machines/bank/entries?sync=true&limit=1000');
      return text !== undefined;
    };
    await until(`${member.name} shows the balances`, hasRead, members);
    /** @type {{ entries: { value: number }[] }} */
    const { entries } = JSON.parse(text ?? '');
    if (entries.length !== payments.length || entries.some(({ value }) => value !== 1))
      throw new Error(`${step}: ${payments.length} payments leave these balances at ${member.name}: ${text}`);
    const { repairs } = JSON.parse((await member.get('/v1/machines/bank')) ?? '{}');
    if (repairs !== 0) throw new Error(`${step}: ${member.name} had another state than the others`);
  }
  say('step', `${step}: ${payments.length} payments are retried, and every balance is right`);
}

/** Makes four members with new keys in `dir`. @param {string} file @returns {Promise<string[]>} their cards */
async function makeMembers(file) {
  const [port] = await freePorts(8);
  members = [0, 1, 2, 3].map((at) => new Member(dir, `m${at}`, port + 2 * at, file));
  for (const { name, address } of members) await cli('keygen', name, '--address', address);
  return members.map(({ name }) => `${name}.card.json`);
}

/** @param {string} file */
async function sign(file) {
  for (const { name } of members) await cli('cluster', 'sign', file, '--key', `${name}.key`);
}

async function foundWithOrder7() {
  writeFileSync(join(dir, 'bank.mjs'), RULES);
  const cards = await makeMembers('cluster.json');
  await cli('cluster', 'init', '-n', 'retries', '--rules', 'bank.mjs', ...cards, '-o', 'cluster.json');
  const path = join(dir, 'cluster.json');
  writeFileSync(path, JSON.stringify({ ...asRead(JSON.parse(readFileSync(path, 'utf8'))), orderVersion: 7 }));
  await sign('cluster.json');
  for (const [at, member] of members.entries()) member.start(at < 2 ? PROGRAM : earlier, ...RETENTION);
  await Promise.all(payAnew());
  await retryAndCheck('under version 7 of the order');
}

/** @param {number} at @param {() => void} [meanwhile] */
async function killAndStart(at, meanwhile) {
  await members[at].kill();
  meanwhile?.();
  members[at].start(PROGRAM, ...RETENTION);
}

async function vote() {
  const propose = () => cli('cluster', 'propose', '--ordered', '--json', ...asMember(0));
  if (earlier !== undefined) {
    const refusal = await propose().catch(String);
    if (!refusal.includes('m2, m3 run an earlier release'))
      throw new Error(`an early proposal gives ${refusal}`);
    for (const at of [2, 3]) await killAndStart(at);
    for (const { http } of members) await cli('wait', '--margin', '1', '--http', http);
  }
  const { digest } = JSON.parse(await propose());
  for (const at of [1, 2]) await cli('cluster', 'vote', digest, '--yes', ...asMember(at));
  const hasBegun = async () =>
    (await Promise.all(members.map((one) => one.epochs()))).every((view) => view?.epoch === 2);
  await until('all are in epoch 2', hasBegun, members);
}

/** Broadcasts the same message each time. It must keep its first number. @param {number | undefined} seq */
async function greet(seq) {
  const response = await settle(0, '/v1/broadcasts', { text: 'hello' }, 'greeting');
  if (!response.ok || response.seq !== (seq ?? response.seq))
    throw new Error(`the retry of broadcast ${seq} gets ${JSON.stringify(response)}`);
  return Number(response.seq);
}

/** Has m0 broadcast until its log has dropped this message. @param {number} seq */
async function dropMessage(seq) {
  const isDropped = async () => {
    await settle(0, '/v1/broadcasts', { text: 'x'.repeat(500_000) }, `filler ${++fillers}`);
    return (await members[0].get(`/v1/broadcasts/m0/${seq}`)) === undefined;
  };
  await until('the first broadcast is dropped', isDropped, members);
}

async function recover() {
  await cli('backup', 'backup', '--http', members[0].http, '--timeout', '60s');
  await Promise.all(members.map((member) => member.kill()));
  dir = join(root, 'recovered');
  mkdirSync(dir);
  const cards = await makeMembers('recovered.json');
  await cli('cluster', 'recover', ...cards, '--from', '../backup', '--cluster', '../cluster.json');
  await sign('recovered.json');
  for (const member of members) member.start(PROGRAM, '--from-backup', '../backup');
}

async function run() {
  await foundWithOrder7();
  const seq = await greet(undefined);
  await vote();
  await Promise.all(payAnew());
  await flushWindows();
  await retryAndCheck('after the vote for the newest order');

  await dropMessage(seq);
  const paying = payAnew();
  await Promise.race(paying);
  await Promise.all([0, 1, 2, 3].map((at) => killAndStart(at)));
  await Promise.all(paying);
  await flushWindows();
  await greet(seq);
  await retryAndCheck('after kill -9 of all members');

  await killAndStart(3, () => rmSync(join(dir, 'data-m3/bank.state'), { recursive: true }));
  await retryAndCheck('after m3 has lost its state, and fetched it');

  await recover();
  await retryAndCheck('after a recovery from a backup');
}

process.once('SIGINT', async () => {
  await Promise.all(members.map((member) => member.kill()));
  if (!flags.keep) rmSync(root, { recursive: true, force: true });
  process.exit(130);
});

const violations = await run().then(
  () => [],
  (error) => [error instanceof Error ? error.message : String(error)],
);
await Promise.all(members.map((member) => member.kill()));
say('verdict', violations[0] ?? 'each payment was made once', {
  violations,
  payments: payments.length,
  gone,
});
if (flags.keep || violations.length > 0) console.error(`keys, logs and data are in ${root}`);
else rmSync(root, { recursive: true, force: true });
process.exit(violations.length === 0 ? 0 : 1);
