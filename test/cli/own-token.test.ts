import { chmodSync, existsSync, mkdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { NodeClient } from '../../src/cli/http/http-client.ts';
import { freePorts } from '../../src/cli/member/ports.ts';
import { IdleServer } from '../../src/cli/service/idle-server.ts';
import { listenerOf, makeOwnToken } from '../../src/clusters/server/own-token.ts';
import { loadUserIds } from '../../src/clusters/server/sign-in/ids.ts';
import { readMemberToken } from '../../src/host/access/token.ts';
import {
  createNode,
  generateIdentity,
  initCluster,
  makeCard,
  serveHttp,
  signCluster,
} from '../../src/index.ts';
import { quorumcast, temporaryFolder } from '../kit/cli.ts';
import { bearerOf } from '../kit/own-token.ts';

const ANY_PORT = '127.0.0.1:0';
const GIVEN = 'a-token-of-thirty-two-characters';

/** A member alone, with its data in `folder` below a new working folder. */
async function member(folder: string | false = '.quorumcast') {
  const cwd = temporaryFolder();
  const identity = generateIdentity('p0');
  const cluster = signCluster(initCluster([makeCard(identity, ['127.0.0.1:9'])], { name: 'test' }), identity);
  const dataDir = folder && join(cwd, folder);
  const node = await createNode({ cluster, identity, dataDir, listen: ANY_PORT });
  onTestFinished(async () => void (await node.close()));
  return { cwd, node, dataDir, file: join(dataDir || '', 'http/token') };
}

/** Another program's listener, and the `Authorization` headers that it has got. */
async function neighbour(port = 0) {
  const heard: unknown[] = [];
  const server = createServer((request, response) => {
    heard.push(request.headers.authorization);
    response.writeHead(401).end('{}');
  });
  await new Promise<void>((done) => server.listen(port, '127.0.0.1', done));
  onTestFinished(() => void server.close().closeAllConnections());
  return { heard, url: `http://127.0.0.1:${server.address().port}` };
}

const statusOf = async (address: string, path: string, init = {}) =>
  (await fetch(`http://${address}${path}`, init)).status;

test('without a given token, only the probes and the metrics are open', async () => {
  const { node, dataDir, file } = await member();
  const { address, token } = await serveHttp(node, { listen: ANY_PORT });
  expect(await statusOf(address, '/v1/deliveries')).toBe(401);
  expect(await statusOf(address, '/v1/broadcasts', { method: 'POST', body: 'x' })).toBe(401);
  for (const path of ['/livez', '/readyz', '/metrics']) expect(await statusOf(address, path)).toBe(200);
  expect(await statusOf(address, '/v1/status', { headers: bearerOf(dataDir) })).toBe(200);
  expect([readFileSync(file, 'utf8'), statSync(file).mode & 0o777]).toEqual([`${token}\n`, 0o600]);
});

test('a given token guards the metrics too, and is not stored', async () => {
  const { node, file } = await member();
  const { address, token } = await serveHttp(node, { listen: ANY_PORT, token: GIVEN });
  expect([await statusOf(address, '/metrics'), token, existsSync(file)]).toEqual([401, GIVEN, false]);
});

test('a node in memory is reached with the token of its server', async () => {
  const { address, token } = await serveHttp((await member(false)).node, { listen: ANY_PORT });
  expect(await statusOf(address, '/v1/status')).toBe(401);
  expect(await statusOf(address, '/v1/status', { headers: { authorization: `Bearer ${token}` } })).toBe(200);
});

test('commands find the token by the default folder, the settings or the variable', async () => {
  const plain = await member();
  await serveHttp(plain.node, { listen: ANY_PORT });
  expect((await quorumcast(['send', 'hello'], { cwd: plain.cwd })).code).toBe(0);

  const { cwd, node, dataDir, file } = await member('var lib');
  const { address } = await serveHttp(node, { listen: ANY_PORT });
  const config = join(cwd, 'settings.json');
  writeFileSync(config, JSON.stringify({ dataDir: 'var lib', http: { listen: address } }));
  const peers = (flags: string[], env = {}) =>
    quorumcast(['peers', ...flags], { cwd: temporaryFolder(), env });
  expect((await peers([], { QUORUMCAST_CONFIG: config })).code).toBe(0);
  expect(
    (await peers(['--http', address.replace('127.0.0.1', 'localhost')], { QUORUMCAST_CONFIG: config })).code,
  ).toBe(0);
  expect((await peers(['--http', address], { QUORUMCAST_DATA_DIR: dataDir })).code).toBe(0);
  expect((await quorumcast(['peers', '--http', address], { cwd, env: {} })).code).toBe(0);
  expect((await peers(['--http', address, '--token-file', file])).code).toBe(0);
  expect((await peers(['--http', address])).stderr).toMatch(/ERR_FORBIDDEN.*QUORUMCAST_DATA_DIR/s);
});

test('no command sends the token to another listener', async () => {
  const { cwd, node, file } = await member();
  await serveHttp(node, { listen: ANY_PORT });
  const { heard, url } = await neighbour();
  for (const line of [
    ['status', '--http', url],
    ['status', '--http', url, '--token-file', file],
    ['status', '--all', url],
    ['doctor', '--http', url.slice('http://'.length)],
    ['record', 'audit', url, '--digest', '0'.repeat(64)],
  ]) {
    await quorumcast(line, { cwd });
    expect(new Set(heard.splice(0)), line.join(' ')).toEqual(new Set([undefined]));
  }
});

test('a file that a crash has left is not sent to whoever takes the port', async () => {
  const { cwd, node, file } = await member();
  const server = await serveHttp(node, { listen: ANY_PORT });
  await server.close();
  expect(existsSync(file)).toBe(false);
  mkdirSync(join(file, '..'));
  writeFileSync(file, server.token);
  const { heard, url } = await neighbour(Number(server.address.split(':')[1]));
  await quorumcast(['peers', '--http', url], { cwd });
  expect(heard).toEqual([undefined]);
});

test('an empty file does not block a start, and a running command follows a restart', async () => {
  const { node, dataDir, file } = await member();
  mkdirSync(join(file, '..'));
  writeFileSync(file, '');
  const first = await serveHttp(node, { listen: ANY_PORT });
  const client = await NodeClient.at(first.address, { dataDir, http: {} });
  await client.json('/v1/status');
  await first.close();
  const second = await serveHttp(node, { listen: first.address });
  expect(second.token).not.toBe(first.token);
  expect(await client.json('/v1/status')).toMatchObject({ name: 'p0' });
});

test('a second listener leaves the file of the first alone', async () => {
  const { node, file } = await member();
  const { token } = await serveHttp(node, { listen: ANY_PORT });
  await (await serveHttp(node, { listen: ANY_PORT })).close();
  expect(readFileSync(file, 'utf8').trim()).toBe(token);
});

test('a listener that cannot save its token stays closed, and logs why', async () => {
  const { node, dataDir } = await member();
  writeFileSync(join(dataDir, 'http'), '');
  const errors: string[] = [];
  const logger = { debug() {}, info() {}, warn() {}, error: (event: string) => void errors.push(event) };
  const { address } = await serveHttp(node, { listen: ANY_PORT, logger });
  expect([await statusOf(address, '/v1/status'), errors]).toEqual([401, ['http.token-unsaved']]);
});

test('an idle service makes a token too', async () => {
  const [listen, dataDir] = [`127.0.0.1:${(await freePorts(1))[0]}`, temporaryFolder()];
  const server = new IdleServer(() => ({ state: 'failed', message: 'damaged', hint: '' }));
  await server.open(listen, undefined, dataDir);
  onTestFinished(() => server.close());
  expect(await statusOf(listen, '/v1/status')).toBe(401);
  expect(await statusOf(listen, '/v1/status', { headers: bearerOf(dataDir) })).toBe(503);
});

test('a member without a data directory needs a token file', async () => {
  const cwd = temporaryFolder();
  writeFileSync(join(cwd, 'quorumcast.json'), '{ "dataDir": false }');
  const { stderr } = await quorumcast(['config', 'check'], { cwd });
  expect(stderr).toContain('needs a token file');
});

test.each([
  ['a token file', readMemberToken],
  ['the secret of users', (secretFile: string) => loadUserIds({ secretFile })],
])('%s may be shared with a group, but not with all users', async (_, read) => {
  const path = join(temporaryFolder(), 'secret');
  writeFileSync(path, 'a'.repeat(64));
  chmodSync(path, 0o444);
  await expect(read(path)).rejects.toMatchObject({
    code: 'ERR_CONFIG',
    hint: expect.stringContaining(`chmod o-rwx ${path}`),
  });
  chmodSync(path, 0o440);
  await expect(read(path)).resolves.toBeDefined();
});

test('a token names its listener only while its checksum holds', () => {
  const vector = `qc1.MTI3LjAuMC4xOjc0ODA.${'0'.repeat(64)}.dafc9f36`;
  expect([listenerOf(vector), listenerOf(vector.replace('.0', '.1'))]).toEqual(['127.0.0.1:7480', undefined]);
  expect(listenerOf(makeOwnToken('[::1]:1'))).toBe('[::1]:1');
});
