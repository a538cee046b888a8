// The sidecar as a real process.
import { once } from 'node:events';
import { chmodSync, cpSync, readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { freePorts } from '../../../../src/cli/member/ports.ts';
import { generateKey } from '../../../../src/group.ts';
import { temporaryFolder } from '../../../kit/folder.ts';
import { until } from '../../../kit/until.ts';
import { MAIN, parties, sidecar, start } from './kit.ts';

const SECRET = Buffer.from('a secret share').toString('base64');
const INVALID = { number: -32602 };
const both = (members, method, paramsOf) =>
  Promise.all(members.map((one, at) => one.call(method, paramsOf(at))));

async function joinedPair() {
  const all = await parties(['anna', 'ben']);
  const pair = ['anna', 'ben'].map((name) => sidecar(all.dirOf(name)));
  return { ...all, pair, joined: await both(pair, 'join', () => all.settings('run 1')) };
}

test('`key` makes a key once, and wrong usage is refused', async () => {
  const dir = join(temporaryFolder(), 'new/anna');
  const run = (...args) => start(process.execPath, [MAIN, ...args]).ended;
  const [first, second] = await Promise.all([run('key', '--dir', dir), run('key', '--dir', dir)]);
  expect(first).toEqual({ code: 0, stdout: expect.stringMatching(/^[0-9a-f]{64}\n$/), stderr: '' });
  expect([second, readdirSync(dir)]).toEqual([first, ['key', 'used-names']]);
  for (const args of [['rpc'], ['sign', '--dir', dir], ['key', '--key', 'x']])
    expect(await run(...args)).toMatchObject({ code: 64, stdout: '' });
});

test('two members exchange rounds, print nothing else, and exit with 0 after `close`', async () => {
  const { pair, joined } = await joinedPair();
  const { sessionId } = joined[0];
  expect(joined).toEqual(['anna', 'ben'].map((self) => ({ self, members: ['anna', 'ben'], sessionId })));
  const round = (at) => ({
    topic: 'deal',
    toAll: at === 0 ? '' : 'AQ==',
    toEach: { [at === 0 ? 'ben' : 'anna']: SECRET },
  });
  const all = { anna: '', ben: 'AQ==' };
  expect(await both(pair, 'exchange', round)).toEqual([
    { all, mine: { ben: SECRET } },
    { all, mine: { anna: SECRET } },
  ]);
  expect(await both(pair, 'close', () => undefined)).toEqual([{ leftBehind: [] }, { leftBehind: [] }]);
  for (const { ended } of pair) expect(await ended).toMatchObject({ code: 0, stderr: '' });
});

test('bad input gets an error that quotes no secret, sends nothing, and ends nothing', async () => {
  const { pair, settings } = await joinedPair();
  const [anna, ben] = pair;
  const request = '{"jsonrpc":"2.0","method":"close"';
  for (const [line, code, id = null] of [
    [`{"toAll":"${SECRET}" x`, -32700],
    [Buffer.of(0xff, 0xfe, 0x7b, 0), -32700],
    ['null', -32600],
    [`[${request},"id":1}]`, -32600],
    [`${request}}`, -32600],
    [`${request},"id":9007199254740993}`, -32600],
    ['{"id":"a","method":"close"}', -32600, 'a'],
    ['\r\n\ufeff{"jsonrpc":"2.0","id":7,"method":"constructor"}\r', -32601, 7],
    [`${request},"id":1,"params":[]}`, -32602, 1],
    [`${request},"id":1,"params":{"pad":"${'x'.repeat(9 * 2 ** 20)}"}}`, -32600],
  ]) {
    anna.child.stdin.write(Buffer.concat([Buffer.from(line), Buffer.from('\n')]));
    expect(await anna.read()).toMatchObject({ id, error: { code } });
  }
  for (const params of [
    {},
    { toAll: SECRET, topic: 7 },
    { toAll: SECRET, topic: 't'.repeat(300) },
    { toAll: SECRET, timeout: 5 },
    { toAll: SECRET, timeoutMs: 2 ** 31 },
    { toAll: SECRET.replace(/=/g, '') },
    { toAll: [1] },
    { toAll: SECRET, toEach: {} },
    { toAll: SECRET, toEach: { ben: SECRET, anna: SECRET } },
    { toAll: SECRET, toEach: { ben: Buffer.alloc(1_000_001).toString('base64') } },
  ])
    expect(await anna.call('exchange', { topic: 'one', ...params })).toMatchObject(INVALID);
  expect(await anna.call('join', settings('run 2'))).toMatchObject(INVALID);
  const [result] = await both(pair, 'exchange', () => ({ topic: 'one', toAll: 'AQ==', toEach: null }));
  expect(result.all).toEqual({ anna: 'AQ==', ben: 'AQ==' });
  for (const topic of ['one', 'session id'])
    expect(await anna.call('exchange', { topic, toAll: 'AQ==' })).toMatchObject(INVALID);
  await both([anna, ben], 'close', () => undefined);
  expect(JSON.stringify(await anna.ended)).not.toContain(SECRET.slice(0, 10));
});

test('a used name is refused after kill -9 and with other members, and a restored folder gets a new session id', async () => {
  const { dirOf, members, settings } = await parties(['anna']);
  const copy = join(temporaryFolder(), 'copy');
  cpSync(dirOf('anna'), copy, { recursive: true });
  const first = sidecar(dirOf('anna'));
  const { sessionId } = await first.call('join', settings('run 1'));
  first.child.kill('SIGKILL');
  const second = sidecar(dirOf('anna'));
  for (const more of [{}, { members: { ...members, ben: generateKey().publicKey } }])
    expect(await second.call('join', settings('run 1', more))).toMatchObject({ code: 'ERR_NAME_USED' });
  expect(await second.call('join', settings('run 2'))).toMatchObject({ self: 'anna' });
  const restored = await sidecar(copy).call('join', settings('run 1'));
  expect([restored.self, restored.sessionId === sessionId]).toEqual(['anna', false]);
});

test('a mistake in `join` does not use up the name', async () => {
  const { dirOf, settings } = await parties(['anna']);
  const anna = sidecar(dirOf('anna'));
  const join1 = (more) => anna.call('join', settings('run 1', more));
  const [port] = await freePorts(1);
  expect(await anna.call('exchange', { topic: 'one', toAll: '' })).toMatchObject(INVALID);
  for (const more of [
    { relays: ['http://127.0.0.1/'] },
    { relays: [] },
    { members: null },
    { name: 7 },
    { storage: 'x' },
  ])
    expect(await join1(more)).toMatchObject(INVALID);
  expect(await join1({ members: { anna: generateKey().publicKey } })).toMatchObject({
    code: 'ERR_NOT_A_MEMBER',
  });
  const dead = `ws://127.0.0.1:${port}/room`;
  expect(await join1({ relays: [dead], timeoutMs: 3_000 })).toMatchObject({
    code: 'ERR_RELAY',
    message: expect.stringMatching(/ECONNREFUSED|connecting/),
  });
  chmodSync(join(dirOf('anna'), 'key'), 0o644);
  expect(await join1()).toMatchObject({ code: 'ERR_IDENTITY', message: expect.stringContaining('600') });
  chmodSync(join(dirOf('anna'), 'key'), 0o600);
  expect(await join1({ relays: [dead, ...settings('run 1').relays] })).toMatchObject({ self: 'anna' });
});

test('a member that joins alone is told who is missing', async () => {
  const { dirOf, settings } = await parties(['anna', 'ben']);
  expect(await sidecar(dirOf('anna')).call('join', settings('run 1', { timeoutMs: 5_000 }))).toMatchObject({
    code: 'ERR_TIMEOUT',
    missing: ['ben'],
    message: expect.stringMatching(/^not all members have joined\. .*ben has not answered/),
  });
});

test('a key whose used names are lost is refused', async () => {
  const { dirOf, settings } = await parties(['anna']);
  rmSync(join(dirOf('anna'), 'used-names'), { recursive: true });
  expect(await sidecar(dirOf('anna')).call('join', settings('run 1'))).toMatchObject({
    code: 'ERR_IDENTITY',
  });
});

test('a round that times out blames nobody, and one whose peer closes fails early', async () => {
  const [anna, ben] = (await joinedPair()).pair;
  expect(await anna.call('exchange', { topic: 'one', toAll: '', timeoutMs: 200 })).toMatchObject({
    code: 'ERR_TIMEOUT',
    missing: ['ben'],
    message: expect.stringContaining('does not show who is at fault'),
  });
  expect(await anna.call('exchange', { topic: 'one', toAll: SECRET })).toMatchObject(INVALID);
  const waiting = anna.call('exchange', { topic: 'one', toAll: '', timeoutMs: 2 ** 30 });
  await ben.call('close');
  expect(await waiting).toMatchObject({ code: 'ERR_PEER_CLOSED', closed: ['ben'] });
});

test('the end of the input cuts a call short, with exit code 1', async () => {
  const [anna, ben] = (await joinedPair()).pair;
  anna.write('exchange', { topic: 'one', toAll: '', timeoutMs: 2 ** 30 });
  anna.child.stdin.end();
  expect(await anna.ended).toMatchObject({ code: 1 });
  ben.child.kill('SIGINT');
  expect(await ben.ended).toMatchObject({ code: 1 });
});

test('a new run can begin in a folder whose last sidecar has not ended', async () => {
  const { dirOf, settings } = await parties(['anna']);
  for (const name of ['run 1', 'run 2'])
    expect(await sidecar(dirOf('anna')).call('join', settings(name))).toMatchObject({ self: 'anna' });
});

test('further requests stay in the pipe while a call waits, and are then answered in turn', async () => {
  const [anna, ben] = (await joinedPair()).pair;
  anna.write('exchange', { topic: 'one', toAll: '' }, 0);
  for (let id = 1; id <= 20; id += 1) anna.write('unknown', { pad: 'x'.repeat(2 ** 20) }, id);
  await ben.call('exchange', { topic: 'other', toAll: '', timeoutMs: 1_000 });
  expect(anna.child.stdin.writableLength).toBeGreaterThan(15 * 2 ** 20);
  await ben.call('exchange', { topic: 'one', toAll: '' });
  for (let id = 0; id <= 20; id += 1) expect((await anna.read()).id).toBe(id);
});

test('the sidecar ends when its parent is killed, although its input stays open', async () => {
  const { dirOf } = await parties(['anna']);
  const args = JSON.stringify([MAIN, 'rpc', '--dir', dirOf('anna')]);
  // A second child keeps the pipe open. It ends with the sidecar, whose output it passes on.
  const parent = `const { spawn } = require('node:child_process');
    const sidecar = spawn(process.execPath, ${args}, { stdio: ['pipe', 'pipe', 'inherit'] });
    spawn(process.execPath, ['-e', 'process.stdin.pipe(process.stdout)'], { stdio: [sidecar.stdout, 1, 2, sidecar.stdin] });
    sidecar.stdin.write('{}\\n');`;
  const { child, ended } = start(process.execPath, ['-e', parent]);
  await once(child.stdout, 'data');
  child.kill('SIGKILL');
  await until(() => child.signalCode !== null);
  expect((await ended).stderr).toContain('ends without `close`');
});
