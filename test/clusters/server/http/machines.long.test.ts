import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import bank from '../../../../examples/clusters/bank.mjs';
import { machineFinding } from '../../../../src/cli/doctor/machines.ts';
import { serializeClusterDefinition } from '../../../../src/clusters/host/membership/definition/definition.ts';
import { NoTimeRefusal, Refusal } from '../../../../src/clusters/machine/executor/model/refusal.ts';
import { checkRules } from '../../../../src/clusters/machine/executor/rules/check-rules.ts';
import { hostMachine, replicate } from '../../../../src/clusters/member/replicate.ts';
import { problemOfRules } from '../../../../src/clusters/server/http/machine-access.ts';
import { verifyOutcome, verifyValue } from '../../../../src/verify.ts';
import { jsonLines, quorumcast, temporaryFolder } from '../../../kit/cli.ts';
import { ask, expectProblem, openEvents, serve, until } from '../../../kit/http.ts';
import { TestCluster } from '../../../kit/node.ts';

const HOSTILE = 'a\nb\u001b[2J\u202e';

/** Stores what it is told, and has queries that misbehave. */
const store = {
  name: 'store',
  fractions: true,
  transact(tx, { put = [], fail, echo }) {
    if (fail !== undefined) throw new Error(fail);
    for (const [key, value] of put)
      tx.put(key, typeof value === 'number' && value > 999 ? 'x'.repeat(value) : value);
    return typeof echo === 'number' && echo > 999 ? 'x'.repeat(echo) : echo;
  },
  queries: {
    echo: (_view, ...args) => args,
    nothing: () => undefined,
    refuses() {
      throw new Refusal('secret', 'not for you');
    },
    throws() {
      throw null;
    },
    recurses: function again() {
      return [again()];
    },
    rejects: () => ({ later: Promise.reject(new Error('too late')) }),
    map: () => new Map(),
    bigint: () => 1n,
    long: (_view, count) => new Array(count).fill('x'.repeat(1_000)),
  },
};

/** Members in memory, the first with HTTP before any machine runs, and the command line beside their definition. */
async function desk(members: number) {
  const nodes = await new TestCluster({ members, ordered: true }).startAll();
  const { http, port, logged } = await serve(nodes[0]);
  const cwd = temporaryFolder();
  const cluster = serializeClusterDefinition(nodes[0].current.definition);
  writeFileSync(join(cwd, 'cluster.json'), cluster);
  const get = (path, query = {}) => ask(port, `/v1/machines/${path}?${new URLSearchParams(query)}`);
  const post = (path, body, headers = {}) =>
    ask(port, `/v1/machines/${path}`, {
      method: 'POST',
      headers: { 'content-type': 'application/json', ...headers },
      body: typeof body === 'string' ? body : JSON.stringify(body),
    });
  const cli = (...args) => quorumcast(args, { cwd, env: { QUORUMCAST_HTTP: String(port) } });
  const json = async (...args) => {
    const { code, stdout, stderr } = await cli(...args, '--json');
    return { exit: code, ...jsonLines(stdout + stderr).at(-1) };
  };
  return { nodes, http, port, logged, cwd, cluster, get, post, cli, json };
}

test('only the machine’s own "no-time" invites another try', async () => {
  const { nodes, post } = await desk(1);
  await replicate(nodes[0], {
    transact() {
      throw new Refusal('no-time', 'the dentist has none');
    },
  });
  for (const path of ['state/commands', 'state/commands?receipt=true&timeout=60s'])
    expect((await post(path, {})).json()).toMatchObject({ refused: 'no-time', retryable: false });
  expect(problemOfRules(new NoTimeRefusal())).toMatchObject({ status: 422, retryable: true });
});

test('commands: results, keys, refusals, lists, and receipts that verify', async () => {
  const { nodes, port, cluster, get, post } = await desk(4);
  expectProblem(await post('bank/commands', {}), 404, 'ERR_NOT_FOUND');
  const [own] = await Promise.all(nodes.map((node) => replicate(node, bank)));
  expect((await ask(port, '/v1/machines')).json().machines).toMatchObject([
    { name: 'bank', ready: true, queries: ['balance', 'total'] },
  ]);
  const pay = { to: 'p1', amount: 30 };
  const keyed = { 'Idempotency-Key': 'order-17' };
  expect((await post('bank/commands', pay, keyed)).json()).toEqual({ result: { left: 70 } });
  expectProblem(await post('bank/commands', { ...pay, amount: 1 }, keyed), 409, 'ERR_IDEMPOTENCY_CONFLICT');

  const trust = { cluster, machine: 'bank' };
  const { receipt, index, ...claim } = (await post('bank/commands?receipt=true', pay, keyed)).json();
  expect(claim).toEqual({ machine: 'bank', command: pay, result: { left: 70 } });
  for (const text of [receipt, (await get(`bank/receipts/${index}`)).text])
    expect(verifyOutcome(text, { ...trust, ...claim })).toMatchObject({ from: 'p0', index, repeated: true });

  const tooMuch = { to: 'p1', amount: 71 };
  const refused = await post('bank/commands', tooMuch);
  expectProblem(refused, 422, 'ERR_REFUSED');
  expect(refused.json()).toMatchObject({ refused: 'no-funds', detail: 'p0 has only 70', definite: true });
  const { outcome } = (await post('bank/commands?receipt=true', tooMuch)).json();
  expect(outcome.refused).toBe('no-funds');
  expect(verifyOutcome(outcome.receipt, { ...trust, ...outcome }).index).toBe(outcome.index);

  const commands = [pay, null, tooMuch, pay].map((command) => ({ command }));
  expect((await post('bank/commands/list', { commands })).json().outcomes).toMatchObject([
    { result: { left: 40 } },
    { problem: { status: 422, refused: 'no-account' } },
    { problem: { status: 422, refused: 'no-funds' } },
    { result: { left: 10 } },
  ]);
  for (const [name, value] of [
    ['p1', 190],
    ['nobody', undefined],
  ]) {
    const proven = (
      await get('bank/proof', { key: JSON.stringify(['balance', name]), timeout: '60s' })
    ).json();
    expect(proven.value).toBe(value);
    expect(verifyValue(proven, trust).version).toBe(1);
  }
  expect((await get('bank/diff/p2', { timeout: '60s' })).json()).toMatchObject({ keys: [], complete: true });

  await Promise.all(nodes.slice(2).map((node) => node.close()));
  const late = await post('bank/commands?timeout=50ms', pay);
  expectProblem(late, 504, 'ERR_TIMEOUT');
  expect(late.json().definite).toBe(false);
  expect((await get('bank/queries/total')).json().result).toBe(400);
  expectProblem(await get('bank/queries/total', { sync: true, timeout: '50ms' }), 504, 'ERR_TIMEOUT');
  await own.close();
  expectProblem(await get('bank'), 404, 'ERR_NOT_FOUND');
});

test('a command that waits while the server closes may have an effect, and can be repeated', async () => {
  const { nodes, http, post } = await desk(4);
  await Promise.all(nodes.map((node) => replicate(node, store)));
  await Promise.all(nodes.slice(2).map((node) => node.close()));
  const waiting = post('store/commands', { echo: 1 });
  await until(() => nodes[0].status().machines[0].pending > 0);
  await http.close();
  expectProblem(await waiting, 503, 'ERR_CLOSED');
  expect((await waiting).json()).toMatchObject({ definite: false, retryable: true });
});

test('bad requests and queries that misbehave get a problem, and harm nothing', async () => {
  const { nodes, logged, get, post } = await desk(1);
  await replicate(nodes[0], store);
  for (const name of ['constructor', '__proto__', 'toString', 'absent'])
    expectProblem(await get(`store/queries/${name}`), 404, 'ERR_NOT_FOUND');
  expectProblem(await get('constructor/queries/echo'), 404, 'ERR_NOT_FOUND');
  for (const [name, refused] of [
    ['refuses', 'secret'],
    ['throws', 'exception'],
    ['recurses', 'exception'],
  ])
    expect((await get(`store/queries/${name}`)).json()).toMatchObject({ status: 422, refused });
  for (const name of ['rejects', 'map', 'bigint']) expectProblem(await get(`store/queries/${name}`), 422);
  expectProblem(await get('store/queries/long', { args: '[1000000]' }), 422, 'ERR_PAYLOAD_TOO_LARGE');
  expect((await get('store/queries/long', { args: '[200]' })).json().result).toHaveLength(200);
  expect((await get('store/queries/nothing')).json()).toEqual({ index: expect.any(Number) });

  const nested = (levels) => '['.repeat(levels) + ']'.repeat(levels);
  for (const args of ['{}', '[', nested(2_000)])
    expectProblem(await get('store/queries/echo', { args }), 400);
  for (const key of ['a', '[null]', '[{}]', '[1e999]', `["${'k'.repeat(600)}"]`])
    for (const path of ['value', 'proof']) expectProblem(await get(`store/${path}`, { key }), 400);
  for (const body of [
    '',
    '{',
    '{"a":1,"a":2}',
    '1e999',
    nested(65),
    nested(100_000),
    `"${'x'.repeat(70_000)}"`,
  ])
    expectProblem(await post('store/commands', body), 400);
  expect((await post('store/commands', nested(64))).status).toBe(200);
  expectProblem(await post('store/commands', `"${'x'.repeat(1_048_576)}"`), 413, 'ERR_PAYLOAD_TOO_LARGE');
  const many = (count, command) => ({ commands: new Array(count).fill({ command }) });
  for (const body of [
    [],
    { commands: [{}] },
    many(0, {}),
    many(257, {}),
    { commands: [{ command: 1, key: '' }] },
  ])
    expectProblem(await post('store/commands/list', body), 400);
  expectProblem(await get('store/object'), 400);
  expectProblem(await get('store/diff/p0'), 400);

  // Figures of the node are rounded; those of an application must not be.
  const exact = '{"__proto__":{"admin":true},"rate":0.123456789}';
  expect((await post('store/commands', `{"echo":${exact}}`)).text).toBe(`{"result":${exact}}\n`);
  expect({}.admin).toBeUndefined();

  const reply = await post('store/commands/list', many(80, { echo: 60_000 }));
  expect(reply.text.length).toBeLessThan(4_300_000);
  expect(reply.json().outcomes.at(-1).problem).toMatchObject({
    code: 'ERR_PAYLOAD_TOO_LARGE',
    definite: false,
  });
  expect(logged.filter(({ level }) => level === 'error')).toEqual([]);
});

test('entries come in pages that are bounded by count and by size', async () => {
  const { nodes, get, cli } = await desk(1);
  const machine = await replicate(nodes[0], store);
  const put = (name, count, value) => Array.from({ length: count }, (_, i) => [[name, i], value]);
  await machine.submit({ put: [...put('few', 64, null), ...put('large', 40, 60_000)] });
  const page = async (query) => {
    const { entries, more } = (await get('store/entries', query)).json();
    return [entries.length, more];
  };
  expect(await page({ prefix: '["few"]', limit: 63 })).toEqual([63, true]);
  expect(await page({ prefix: '["few"]', limit: 64 })).toEqual([64, false]);
  expect(await page({ prefix: '["few"]', after: '["few",61]' })).toEqual([2, false]);
  expect(await page({ prefix: '["large"]' })).toEqual([18, true]);
  const all = jsonLines((await cli('state', 'list', 'large', '--json')).stdout);
  expect(all.map(({ key }) => key)).toEqual(put('large', 40).map(([key]) => key));
  expect(await page({ after: '["few",3]', before: '["few",6]' })).toEqual([2, false]);
  expect(await page({ prefix: '["few"]', after: '["few",0]', reverse: true })).toEqual([63, false]);
  for (const query of [{ before: '[null]' }, { reverse: 'maybe' }])
    expect((await get('store/entries', query)).status).toBe(400);
  const backwards = await cli('state', 'list', 'large', '--reverse', '--before', '["large",39]', '--json');
  expect(jsonLines(backwards.stdout)).toEqual(all.toReversed().slice(1));
  const part = await cli('state', 'list', 'few', '--after', '["few",9]', '--limit', '2');
  expect(part.stdout).toBe('["few",10]  null\n["few",11]  null\n');
  expect(await cli('state', 'get', 'few', '3')).toMatchObject({ code: 0, stdout: 'null\n' });
  expect(await cli('state', 'get', 'few', '"3"')).toMatchObject({ code: 1, stdout: '' });
});

test('a plain object takes commands, and is read whole', async () => {
  const { nodes, get, post, cli } = await desk(1);
  await replicate(nodes[0], {
    initial: () => ({ sum: 0 }),
    apply(state, amount) {
      if (typeof amount !== 'number') throw new Error('no number');
      state.sum += amount;
      return state.sum;
    },
  });
  expect((await post('state/commands', 5)).json()).toEqual({ result: 5 });
  expect((await post('state/commands', {})).json()).toMatchObject({ status: 422, refused: 'exception' });
  expect((await cli('state', 'get')).stdout).toBe('{"sum":5}\n');
  expectProblem(await get('state/entries'), 400);
});

test('the command line: exit codes, text of others, and proofs that are checked offline', async () => {
  const { nodes, cwd, cli, json } = await desk(1);
  expect(await json('state', 'get', 'a')).toMatchObject({ exit: 1, code: 'ERR_NOT_FOUND' });
  await replicate(nodes[0], store);
  const command = JSON.stringify({ put: [[[HOSTILE], HOSTILE]], echo: HOSTILE });
  const outcome = await cli('state', 'submit', command, '--receipt');
  const refusal = await cli('state', 'submit', '{"fail":"no"}', '--receipt');
  const value = await cli('state', 'get', HOSTILE, '--proof');
  const absence = await cli('state', 'get', 'none', '--proof');
  expect([outcome, refusal, value, absence].map(({ code }) => code)).toEqual([0, 1, 0, 0]);
  const verify = (text, ...flags) => {
    writeFileSync(join(cwd, 'proof.json'), text);
    return json('state', 'verify', 'proof.json', ...flags);
  };
  expect(await verify(refusal.stdout)).toMatchObject({ exit: 0, refused: 'exception' });
  expect(await verify(`{"status":422,"refused":"exception","outcome":${refusal.stdout}}`)).toMatchObject({
    exit: 0,
  });
  expect(await verify(absence.stdout)).toMatchObject({ exit: 0, key: ['none'] });
  const altered = ({ stdout }, fields) => JSON.stringify({ ...JSON.parse(stdout), ...fields });
  for (const forged of [
    altered(outcome, { result: 1 }),
    altered(outcome, { refused: 'no' }),
    altered(outcome, { index: 99 }),
    altered(value, { command: 1, result: 2 }),
    JSON.stringify({ result: 'paid', outcome: JSON.parse(refusal.stdout) }),
    altered(refusal, { refused: undefined }),
    altered(value, { value: undefined }),
    altered(absence, { value: 1 }),
    altered(value, { key: 7 }),
    altered(value, { machine: 'bank' }),
    altered(outcome, { command: 0 }).replace(
      '"command":0',
      `"command":${'['.repeat(50_000)}${']'.repeat(50_000)}`,
    ),
    'null',
    '{',
  ])
    expect(await verify(forged), forged.slice(0, 200)).toMatchObject({ exit: 1, verified: false });
  expect(await verify(value.stdout, '--machine', 'bank')).toMatchObject({ exit: 1, reason: 'other-record' });

  const outputs = [outcome, value];
  for (const { stdout } of [outcome, value]) {
    expect(await verify(stdout)).toMatchObject({ exit: 0, verified: true, machine: 'store' });
    outputs.push(await cli('state', 'verify', 'proof.json'));
  }
  for (const args of [
    ['submit', command],
    ['submit', JSON.stringify({ fail: HOSTILE })],
    ['list'],
    ['get', HOSTILE],
    ['query', 'echo', HOSTILE],
  ])
    outputs.push(await cli('state', ...args));
  for (const { stdout, stderr } of outputs) {
    expect(stdout + stderr).toContain('\\u001b');
    for (const raw of ['\u001b', '\u202e', '\nb']) expect(stdout + stderr).not.toContain(raw);
  }

  const args = await json('state', 'query', 'echo', '007', '7', '"7"', 'true', '{"a":1}', '1e3');
  expect(args.result).toEqual(['007', 7, '7', true, { a: 1 }, '1e3']);
  expect(await json('state', 'submit', '{"fail":"no"}')).toEqual({
    exit: 1,
    refused: 'exception',
    message: 'no',
  });
  for (const bad of ['{echo:1}', '{"echo":9007199254740993}', '{"a":1,"a":2}'])
    expect(await json('state', 'submit', bad)).toMatchObject({ exit: 64 });
  await replicate(nodes[0], bank);
  expect(await json('state', 'query', 'total')).toMatchObject({ exit: 64 });
  expect(await json('state', 'query', 'total', '-m', 'bank', '--sync')).toMatchObject({
    exit: 0,
    result: 400,
  });
  expect(await json('state', '-m', 'store')).toMatchObject({ exit: 0, name: 'store' });
});

test('a machine that cannot start shows everywhere', async () => {
  const { nodes, port, get, cli, json } = await desk(1);
  const events = await openEvents(port, '/v1/events?types=machine:state');
  const initial = () => {
    throw new Error(HOSTILE);
  };
  await hostMachine(nodes[0], checkRules({ ...store, initial }));
  expect((await events.next()).data).toMatchObject({ name: 'store', to: 'stopped' });
  events.close();
  expect((await ask(port, '/readyz')).status).toBe(503);
  expect((await ask(port, '/readyz?machines=ignore')).status).toBe(200);
  expect((await cli('wait', '--margin', '0', '--timeout', '1ms')).code).toBe(2);
  expect((await get('store/entries')).json()).toMatchObject({ status: 503, retryable: false });
  expect((await ask(port, '/metrics')).text).toContain(
    'quorumcast_machine_state{machine="store",state="stopped"} 1',
  );
  const { machines } = (await ask(port, '/v1/status')).json();
  expect(machineFinding(machines[0]).level).toBe('fail');
  expect(await json('state')).toMatchObject({ exit: 2, state: 'stopped' });
  for (const args of [['state'], ['status'], ['status', '--all', String(port)]]) {
    const { code, stdout } = await cli(...args);
    expect(code).toBe(2);
    expect(stdout).toMatch(/store +stopped/);
    expect(stdout).not.toContain('\nb');
  }
});

test('a member that holds up a new version is named, and so are the keys of one that differs', async () => {
  const { nodes, port, cli, json } = await desk(4);
  const rulesOf = (maker) => checkRules({ ...store, initial: (tx) => tx.put(['made by'], maker) });
  // Two against two: nobody has a majority to repair itself from.
  await Promise.all(nodes.map((node, i) => hostMachine(node, rulesOf(i < 2 ? 'p0' : HOSTILE))));
  await Promise.all(
    nodes.map((node, i) => replicate(node, i < 3 ? { name: 'bank', versions: { 1: bank, 2: bank } } : bank)),
  );
  const waiting = 'quorumcast_machine_waiting{machine="bank",reason="version",member="p3"} 1';
  await until(async () => (await ask(port, '/metrics')).text.includes(waiting));
  expect((await cli('status')).stdout).toContain('p3 is not ready');
  const { machines } = nodes[0].status();
  expect(machineFinding(machines[1])).toMatchObject({ level: 'warn', hint: expect.stringContaining('p3') });
  expect(await json('state', 'diff', 'p3', '-m', 'store')).toMatchObject({
    exit: 1,
    keys: [{ key: '["made by"]', ours: '"p0"', theirs: JSON.stringify(HOSTILE) }],
  });
});
