// The command `relay`: who is admitted, who is told what, and the set-up of the guide behind nginx.
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { request } from 'node:http';
import { connect } from 'node:net';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { expect, onTestFinished, test } from 'vitest';
import { WebSocket } from 'ws';
import { webSocketTransport } from '../../src/group.ts';
import { limitsOf, openFilesWarning } from '../../src/relay/limits.ts';
import { startRelay } from '../../src/relay.ts';
import { begin, quorumcast, temporaryFolder, until } from '../kit/cli.ts';
import { isInstalled, startNginx } from '../kit/servers.mjs';
import { ROOT, read } from '../kit/tree.ts';

const TOKEN = 'a+token/of=some%length';

async function start(options) {
  const relay = await startRelay(options);
  onTestFinished(relay.close);
  return relay;
}

/** `outcome` is 'admitted', or the code and reason with which the relay has closed the connection. */
function knock(url, options) {
  const socket = new WebSocket(url, options).on('error', () => {});
  onTestFinished(() => socket.terminate());
  const closed = new Promise((resolve) => socket.on('close', (code, reason) => resolve(`${code} ${reason}`)));
  socket.on('open', () => {
    socket.send(Buffer.from([1, 1, 97]));
    socket.send(Buffer.from([1, 0]));
  });
  const admitted = new Promise((resolve) => socket.on('message', () => resolve('admitted')));
  return { socket, closed, outcome: Promise.race([closed, admitted]) };
}

async function get(url, { body, ...options } = {}) {
  const [response] = await once(
    request(url.replace(/^ws/, 'http'), { agent: false, ...options }).end(body),
    'response',
  );
  return `${response.statusCode} ${await text(response)}`;
}

test('origin and token are checked, the client is told, and the metrics count it', async () => {
  const { url } = await start({ origins: ['https://Dice.example:443/'], token: TOKEN });
  const room = `${url}/room?token=${encodeURIComponent(TOKEN)}`;
  const outcomes = [
    knock(room, { origin: 'https://dice.example' }),
    knock(`${url}/room`, { headers: { authorization: `Bearer ${TOKEN}` } }),
    knock(room.replace('%2B', '+')),
    knock(room, { origin: 'https://dice.example.evil.example' }),
    knock(room, { origin: 'null' }),
    knock(`${room}x`),
    knock(`${url}/room`),
  ].map(({ outcome }) => outcome);
  expect(await Promise.all(outcomes)).toEqual([
    ...Array(3).fill('admitted'),
    ...Array(2).fill('1008 this origin is not allowed'),
    ...Array(2).fill('1008 the token is missing or wrong'),
  ]);
  expect([await get(`${url}/livez`), await get(`${url}/metrics`)]).toEqual([
    '200 ok\n',
    expect.stringMatching(/^401/),
  ]);
  const metrics = await get(`${url}/metrics`, { headers: { authorization: `Bearer ${TOKEN}` } });
  for (const line of [
    'refused_total{cause="origin"} 2',
    'refused_total{cause="token"} 2',
    'rooms 1',
    'packets_total 3',
  ])
    expect(metrics).toContain(`\nquorumcast_relay_${line}\n`);
  expect(metrics).toContain('process_resident_memory_bytes');
});

test('a full relay tells a transport why, answers its routes, and cuts a flood', async () => {
  const relay = await start({ limits: { connections: 1, joinMs: 600_000 } });
  const first = knock(relay.url);
  await first.outcome;
  const transport = webSocketTransport(relay.url);
  const stop = transport.listen(() => {}, 'ben');
  await expect.poll(() => transport.status().reason).toContain('limit connections)');
  stop();
  expect(await get(`${relay.url}/metrics`)).toMatch(/cause="connections"} [1-9]/);
  const mute = Array.from({ length: 40 }, () =>
    connect(Number(new URL(relay.url).port), '127.0.0.1')
      .on('error', () => {})
      .resume(),
  );
  await until(() => mute.filter(({ destroyed }) => destroyed).length >= 8);
  for (const socket of mute) socket.destroy();
});

test('X-Forwarded-For counts only from a trusted proxy, and an address that has left has room again', async () => {
  const from = (relay, address) => knock(relay.url, { headers: { 'x-forwarded-for': address } });
  const limits = { connectionsPerAddress: 1 };
  const [direct, proxied] = [await start({ limits }), await start({ limits, proxies: ['127.0.0.0/8'] })];
  const first = from(proxied, '2001:db8::1');
  await Promise.all([first.outcome, from(direct, '192.0.2.1').outcome]);
  expect(await from(direct, '192.0.2.2').outcome).toMatch(/^1013 .*connectionsPerAddress/);
  expect(await from(proxied, '192.0.2.2, 2001:db8::2').outcome).toMatch(/^1013 .*connectionsPerAddress/);
  expect(await from(proxied, '192.0.2.2').outcome).toBe('admitted');
  first.socket.close();
  await until(() => proxied.stats().connections === 1);
  expect(await from(proxied, '2001:db8::1').outcome).toBe('admitted');
});

test('one address cannot take every room', async () => {
  const { url } = await start({ proxies: ['127.0.0.1'] });
  const from = (address, room) =>
    knock(`${url}/${room}`, { headers: { 'x-forwarded-for': address } }).outcome;
  await Promise.all(Array.from({ length: 256 }, (_, room) => from('192.0.2.1', room)));
  expect(await from('192.0.2.2', 'lunch')).toBe('admitted');
});

test('a sender that is slowed learns the limit', async () => {
  const relay = await start({ limits: { bytesPerSecond: 10_000 } });
  const transport = webSocketTransport(relay.url);
  onTestFinished(transport.listen(() => {}, 'ben'));
  // It waits for the connection, and so comes before the first probe.
  transport.send('anna', new Uint8Array(11_000));
  await expect.poll(transport.status).toEqual({ connected: true, reason: '', limit: 'bytesPerSecond' });
  expect(relay.stats().refused.bytesPerSecond).toBeGreaterThan(0);
});

test.each(['ping', 'pong'])('a flood of %s frames counts towards the rate', async (kind) => {
  const relay = await start({ limits: { bytesPerSecond: 10_000 } });
  const { socket, outcome } = knock(`${relay.url}/room`);
  await outcome;
  for (let count = 0; count < 2_000; count += 1) socket[kind]();
  await until('the sender is slowed', () => relay.stats().refused.bytesPerSecond > 0);
});

test('a desktop app can be allowed by the origin file://, which admits no other', async () => {
  const { url } = await start({ origins: ['file://'] });
  const outcomes = ['file://', 'null', 'https://dice.example'].map(
    (origin) => knock(url, { origin }).outcome,
  );
  expect(await Promise.all(outcomes)).toEqual([
    'admitted',
    ...Array(2).fill('1008 this origin is not allowed'),
  ]);
  for (const origin of ['null', 'file:///dice/index.html'])
    await expect(startRelay({ origins: [origin] })).rejects.toMatchObject({ code: 'ERR_CONFIG' });
});

test('the status 426 names the protocol', async () => {
  const url = (await start()).url.replace('ws', 'http');
  const { status, headers } = await fetch(url);
  expect([status, headers.get('upgrade'), headers.get('connection')]).toEqual([
    426,
    'websocket',
    'upgrade, close',
  ]);
});

test('too many fragments and an invalid frame get a reason, and are counted', async () => {
  const relay = await start();
  const [split, invalid] = [knock(relay.url), knock(`${relay.url}/other`)];
  await Promise.all([split.outcome, invalid.outcome]);
  const sendIn = (parts) => {
    for (let part = 1; part <= parts; part += 1)
      split.socket.send(Buffer.from(part === 1 ? [1, 1, 97] : [0]), { fin: part === parts });
  };
  sendIn(64);
  await once(split.socket, 'message');
  sendIn(65);
  invalid.socket.send(Buffer.from([1, 0]), { mask: false });
  expect([await split.closed, await invalid.closed]).toEqual([
    '1008 a message has more than 64 fragments',
    '1002 a WebSocket frame is invalid',
  ]);
  expect(relay.stats().refused).toMatchObject({ fragments: 1, envelope: 1 });
});

test('only the default of `connections` follows the limit on open files', () => {
  expect([4_144, 1_024].map((files) => limitsOf({}, files).connections)).toEqual([4_096, 976]);
  expect(limitsOf({ connections: 2_000 }, 1_024).connections).toBe(2_000);
  expect(openFilesWarning({ connections: 2_000 }, 1_024)).toContain('976 of the 2000');
  expect([openFilesWarning({}, 4_144), openFilesWarning({ connections: 976 }, 1_024)]).toEqual([
    undefined,
    undefined,
  ]);
});

test('a relay with few open files says so, tells further clients, stays healthy, and ends at a hang-up', {
  skip: process.platform !== 'linux',
}, async () => {
  const command = [process.execPath, join(ROOT, 'dist/command/main.js'), 'relay', '--port', '0'];
  const child = spawn('sh', ['-c', 'ulimit -n 100; exec "$@"', 'sh', ...command]);
  onTestFinished(() => void child.kill('SIGKILL'));
  const said = text(child.stderr);
  const url = `${(await once(child.stdout, 'data'))[0]}`.trim();
  const outcomes = [];
  while (outcomes.length < 110) outcomes.push(await knock(`${url}/${outcomes.length}`).outcome);
  expect(outcomes).toEqual([
    ...Array(52).fill('admitted'),
    ...Array(58).fill('1013 too many connections (limit connections)'),
  ]);
  expect(await get(`${url}/livez`)).toBe('200 ok\n');
  child.kill('SIGHUP');
  expect(await once(child, 'exit')).toEqual([0, null]);
  expect(await said).toContain('100 open files, so the relay admits only 52 connections');
});

test('a request that offers HTTP/2 is answered as a plain one, with its body', async () => {
  const headers = { connection: 'Upgrade, HTTP2-Settings', upgrade: 'h2c', 'http2-settings': '' };
  expect(await get(`${(await start()).url}/livez`, { headers })).toBe('200 ok\n');
  const echo = await start({ onRequest: (asked, response) => asked.pipe(response) });
  expect(await get(echo.url, { headers, method: 'POST', body: 'hello' })).toBe('200 hello');
});

test.each([
  [['--limit', 'room=1'], 64, 'connectionsPerRoom'],
  [['--limit', 'rooms=0'], 64, 'positive integer'],
  [['--origin', 'dice.example'], 78, 'is not the origin'],
  [['--origin', 'https://dice.example/play'], 78, 'is not the origin'],
  [['--proxy', 'nginx'], 78, 'not a valid IP address'],
  [['--token-file', 'none'], 78, 'cannot be read'],
])('relay %j exits with %i', async (args, code, said) => {
  const result = await quorumcast(['relay', '--port', '0', ...args], { cwd: temporaryFolder() });
  expect(result).toMatchObject({ code, stderr: expect.stringContaining(said) });
});

test('a port that is taken is named', async () => {
  const { port } = new URL((await start()).url);
  expect((await quorumcast(['relay', '--port', port])).stderr).toContain('ERR_ADDRESS_IN_USE');
});

test("the guide's command and nginx serve wss:, limit each client's address, and stop cleanly", {
  skip: !isInstalled('nginx'),
}, async () => {
  const [, flags, server] = /## Behind nginx.*?quorumcast (relay .*?)\n.*?```nginx\n(.*?)```/s.exec(
    read('docs/guides/online.md'),
  );
  const command = begin([...flags.split(' '), '--port', '0', '--limit', 'connectionsPerAddress=1', '--json']);
  onTestFinished(() => void command.child.kill('SIGKILL'));
  await until(() => command.output.stdout.includes('\n'));
  const { host } = new URL(JSON.parse(command.output.stdout).url);
  const folder = temporaryFolder();
  const certificate =
    '-x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=dice.example -keyout dice.key -out dice.crt';
  execFileSync('openssl', ['req', ...certificate.split(' ')], { cwd: folder, stdio: 'ignore' });
  const nginx = await startNginx(folder, (port) =>
    server.replace('443', `127.0.0.1:${port}`).replace('127.0.0.1:7480', host).replaceAll('/etc/ssl', folder),
  );
  onTestFinished(nginx.stop);
  const tls = {
    ca: readFileSync(join(folder, 'dice.crt')),
    servername: 'dice.example',
    origin: 'https://dice.example',
  };
  const from = (localAddress, more) =>
    knock(`wss://127.0.0.1:${nginx.port}/relay/room`, { ...tls, localAddress, ...more });
  const [anna, ben] = [from('127.0.0.2'), from('127.0.0.3')];
  expect([await anna.outcome, await ben.outcome]).toEqual(['admitted', 'admitted']);
  anna.socket.send(Buffer.from('\x01\x01ahello'));
  expect(`${(await once(ben.socket, 'message'))[0]}`).toBe('\x01\x01ahello');
  const disguised = from('127.0.0.2', { headers: { 'x-forwarded-for': '192.0.2.1' } });
  expect(await disguised.outcome).toMatch(/^1013 .*connectionsPerAddress/);
  expect(await from('127.0.0.4', { origin: 'https://other.example' }).outcome).toMatch(/^1008 this origin/);
  command.child.kill('SIGTERM');
  expect(await ben.closed).toBe('1001 the relay is stopping');
  expect(await command.result).toMatchObject({
    code: 0,
    stdout: expect.stringContaining('{"event":"stopped"}'),
  });
});
