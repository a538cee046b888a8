// The ways in which docs/guides/online.md brings the dice game to other devices.
import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { mkdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { extname, join } from 'node:path';
import { AsnConvert } from '@peculiar/asn1-schema';
import { id_ce_nameConstraints, NameConstraints } from '@peculiar/asn1-x509';
import * as x509 from '@peculiar/x509';
import jsQR from 'jsqr';
// biome-ignore lint/correctness/noUnresolvedImports: Biome does not follow this package's exports
import { chromium } from 'playwright-core';
import { beforeAll, expect, onTestFinished, test } from 'vitest';
import { WebSocket } from 'ws';
import { freePorts } from '../../../dist/cli/member/ports.js';
import { createInvitation, joinTable } from '../../../dist/lobby.js';
import { startRelay } from '../../../dist/relay.js';
import { VERSION } from '../../../template-group/game.ts';
import { temporaryFolder } from '../../kit/cli.ts';
import { createDice, nameRelays, npm, serve } from '../../kit/dice.ts';
import { findBrowser } from '../../kit/find-browser.mjs';
import { canMakeNetwork, makeDevice, makeNetwork } from '../../kit/namespaces.ts';
import { invite } from '../../kit/seats.ts';
import { isInstalled, startCaddy } from '../../kit/servers.mjs';
import { read } from '../../kit/tree.ts';

const GUIDE = read('docs/guides/online.md');
const ON_LOOPBACK = { HOST: '127.0.0.1', PORT: '0' };
const IDLE = { confirm: () => false, play: async () => null, group: { payloadBytes: 3_000 } };
const HAS_NAMESPACES = canMakeNetwork();
const project = join(temporaryFolder(), 'dice');

beforeAll(async () => {
  await createDice(project);
  mkdirSync(join(project, 'page/public/assets'), { recursive: true });
  writeFileSync(join(project, 'page/public/assets/cards.txt'), 'old '.repeat(100_000));
  await npm(project, ['run', 'build']);
}, 180_000);

/** Starts Chromium, in a namespace if `enter` is given. Returns a function that opens a phone's page with a storage of its own. */
async function launch({ enter = [], resolves = [] } = {}) {
  const executablePath = join(temporaryFolder(), 'chromium');
  writeFileSync(executablePath, `#!/bin/sh\nexec ${enter.join(' ')} '${findBrowser()}' "$@"`, {
    mode: 0o755,
  });
  const rules = [...resolves, 'MAP * ~NOTFOUND', 'EXCLUDE 127.0.0.1', 'EXCLUDE 192.168.77.1'];
  const args = ['--no-proxy-server', `--host-resolver-rules=${rules.join(', ')}`];
  const browser = await chromium.launch({ executablePath, args });
  onTestFinished(() => browser.close());
  return async (options = {}) => {
    const page = await browser.newPage({ viewport: { width: 360, height: 740 }, locale: 'en', ...options });
    page.setDefaultTimeout(90_000);
    return page;
  };
}

async function sit(page, name: string): Promise<void> {
  await page.fill('#name', name);
  await page.click('text=Sit down');
  await page.waitForSelector(`li:has-text("${name}")`);
}

async function openTable(page): Promise<string> {
  await page.click('text=Open a table');
  await sit(page, 'Anna');
  return page.inputValue('#link');
}

/** Reads the QR code from a picture of the screen. */
async function scan(page): Promise<string> {
  const picture = (await page.locator('.qr').screenshot()).toString('base64');
  const { pixels, width, height } = await page.evaluate(async (picture) => {
    const bitmap = await createImageBitmap(await (await fetch(`data:image/png;base64,${picture}`)).blob());
    const { width, height } = bitmap;
    const canvas = new OffscreenCanvas(width, height).getContext('2d');
    canvas.drawImage(bitmap, 0, 0);
    return { pixels: canvas.getImageData(0, 0, width, height).data.join(), width, height };
  }, picture);
  return jsQR(Uint8ClampedArray.from(pixels.split(',')), width, height).data;
}

async function passWarning(page, url: string): Promise<void> {
  await expect(page.goto(url)).rejects.toThrow('ERR_CERT_AUTHORITY_INVALID');
  await page.waitForSelector('text=Your connection is not private');
  await page.click('#details-button');
  await page.click('#proceed-link');
}

/** Claims the name "a" at a relay, and waits for the response to a probe, or for a refusal. `closed` resolves to the code and the reason. */
async function connect(url: string, options = {}) {
  const socket = new WebSocket(url, options);
  onTestFinished(() => socket.terminate());
  const closed = new Promise((resolve) => socket.on('close', (code, reason) => resolve(`${code} ${reason}`)));
  await once(socket, 'open');
  for (const bytes of ['\x01\x01a', '\x01\x00']) socket.send(Buffer.from(bytes));
  await Promise.race([once(socket, 'message'), closed]);
  return { socket, closed };
}

test('a phone scans the code, passes the warning and sits down; one that refuses wss: is offered the certificate', {
  skip: !HAS_NAMESPACES,
  timeout: 600_000,
}, async () => {
  const [laptop, phone] = await makeNetwork('192.168.77.1', '192.168.77.2');
  const server = await serve(project, [...laptop.enter, 'npm', 'run', 'phones']);
  expect(server.url).toBe('https://192.168.77.1:8443/');
  const host = await (await launch(laptop))();
  await passWarning(host, server.url);
  const link = await openTable(host);
  expect(link).toMatch(/^https:\/\/192\.168\.77\.1:8443\/#\w{88}$/);
  expect(await scan(host)).toBe(link);

  const newPhone = await launch(phone);
  const android = await newPhone();
  await passWarning(android, link);
  await sit(android, 'Ben');
  await host.waitForSelector('li:has-text("Ben")');

  const iphone = await newPhone({ ignoreHTTPSErrors: true });
  await iphone.addInitScript(() => {
    if (localStorage.isTrusted) return;
    globalThis.WebSocket = class extends globalThis.WebSocket {
      constructor(url) {
        super(`${url}`.replace(':8443', ':8444'));
      }
    };
  });
  await iphone.goto(link);
  await iphone.waitForSelector('#trust:has-text("Certificate Trust Settings")');
  const authority = await iphone.$eval('#trust a', async ({ href }) => (await fetch(href)).text());
  // iOS lists only authorities in its trust settings.
  expect(new X509Certificate(authority).ca).toBe(true);
  const verify = `https.get(process.argv[1], { ca: process.argv[2] }, (response) => response.pipe(process.stdout))`;
  expect(phone.run(process.execPath, '-e', verify, `${server.url}livez`, authority)).toBe('ok\n');
  await iphone.evaluate('localStorage.isTrusted = true');
  await iphone.click('text="Reload"');
  await sit(iphone, 'Cleo');
  expect([await iphone.locator('#trust').count(), await android.locator('#trust').count()]).toEqual([0, 0]);

  await server.stop('SIGINT');
  expect(server.output()).not.toMatch(/error|cannot/i);
});

test('the certificate is kept while it fits, and no stored key can sign for another site', async () => {
  const { certificateFor } = await import(join(project, 'server/certificate.js'));
  const file = join(project, 'node_modules/.cache/phones-certificate.json');
  const first = await certificateFor(['10.0.0.1', '10.0.0.2']);
  expect(await certificateFor(['10.0.0.2'])).toEqual(first);
  expect(new X509Certificate(first.cert).ca).toBe(false);
  expect(readFileSync(file, 'utf8').match(/BEGIN PRIVATE KEY/g)).toHaveLength(1);
  expect(statSync(file).mode & 0o077).toBe(0);
  expect(new X509Certificate((await certificateFor(['10.0.0.3'])).cert).checkIP('10.0.0.3')).toBe('10.0.0.3');
  writeFileSync(file, '{"cert');
  expect((await certificateFor(['10.0.0.1'])).cert).toContain('BEGIN CERTIFICATE');
});

test("the certificates have key identifiers, and the authority is limited to the computer's addresses", async () => {
  const { certificateFor } = await import(join(project, 'server/certificate.js'));
  const created = await certificateFor(['10.0.0.1', '10.0.0.2'], join(temporaryFolder(), 'certificate.json'));
  const [server, authority] = [created.cert, created.authority].map((pem) => new x509.X509Certificate(pem));
  expect(server.getExtension(x509.AuthorityKeyIdentifierExtension).keyId).toBe(
    authority.getExtension(x509.SubjectKeyIdentifierExtension).keyId,
  );
  const { permittedSubtrees } = AsnConvert.parse(
    authority.getExtension(id_ce_nameConstraints).value,
    NameConstraints,
  );
  expect(Array.from(permittedSubtrees, ({ base }) => base.dNSName ?? base.iPAddress)).toEqual([
    'invalid',
    '10.0.0.1/32',
    '10.0.0.2/32',
  ]);
});

test('a public file is sent again exactly if it has changed, and only hashed files are kept unchecked', async () => {
  const { url } = await serve(project, ['node', 'server/start.js'], ON_LOOPBACK);
  const [script] = /hashed\/[^"]+/.exec(await (await fetch(url)).text());
  expect((await fetch(url + script, { method: 'HEAD' })).headers.get('cache-control')).toContain('immutable');
  async function cards(headers = {}) {
    const response = await fetch(`${url}assets/cards.txt`, { headers });
    expect(response.headers.get('cache-control')).toBe('no-cache');
    return {
      status: response.status,
      etag: response.headers.get('etag'),
      start: (await response.text()).slice(0, 3),
    };
  }
  const condition = { 'if-none-match': (await cards()).etag };
  expect(await cards(condition)).toMatchObject({ status: 304, start: '' });
  expect(await cards({ range: 'bytes=1-2' })).toEqual({ status: 206, etag: expect.any(String), start: 'ld' });
  writeFileSync(join(project, 'dist/assets/cards.txt'), 'new '.repeat(100_000));
  expect(await cards(condition)).toMatchObject({ status: 200, start: 'new' });
});

test('the screen stays on at a table, also after a refusal and a return, until the table closes', async () => {
  const { url } = await serve(project, ['node', 'server/start.js'], ON_LOOPBACK);
  const invitation = await invite({ version: VERSION }, { storage: 'memory' });
  const host = await joinTable({
    ...IDLE,
    invitation,
    name: 'Anna',
    relay: `${url.replace('http', 'ws')}relay/`,
    storage: 'memory',
  });
  onTestFinished(host.close);
  const page = await (await launch())();
  await page.addInitScript(`globalThis.locks = [];
    WakeLock.prototype.request = async () => {
      const lock = { released: locks.length === 0, release: async () => void (lock.released = true) };
      if (locks.push(lock) === 1) throw new DOMException('no tap yet', 'NotAllowedError');
      return lock;
    }`);
  const expectHeld = (...held) =>
    page.waitForFunction(`locks.map(({ released }) => !released).join() === '${held}'`);
  await page.goto(`${url}#${invitation}`);
  await expectHeld(false);
  await sit(page, 'Ben');
  await page.click('h1');
  await expectHeld(false, true);
  await page.evaluate("locks[1].release(), document.dispatchEvent(new Event('visibilitychange'))");
  await expectHeld(false, false, true);
  await host.leave();
  await expectHeld(false, false, false);
});

test('`npm run dev` stays on loopback, `npm start` does not, and phones need a network', {
  skip: !HAS_NAMESPACES,
}, async () => {
  const { enter, run } = await makeDevice();
  const listening = () => run('ss', '-Hltn').match(/\S+(?=:\d+ )/g);
  await serve(project, [...enter, 'npm', 'run', 'dev']);
  expect(listening().filter((address) => !['127.0.0.1', '[::1]'].includes(address))).toEqual([]);
  await serve(project, [...enter, 'npm', 'start']);
  expect(listening()).toContain('0.0.0.0');
  await expect(serve(project, [...enter, 'node', 'server/phones.js'])).rejects.toThrow(
    /with 1: .*no network/,
  );
});

test('`npm run dev` prints no error when pages go away while packets are on their way', async () => {
  const [port] = await freePorts(1);
  const server = await serve(project, [
    'npm',
    'run',
    'dev',
    '--',
    '--host',
    '127.0.0.1',
    '--port',
    `${port}`,
  ]);
  const room = `ws://127.0.0.1:${port}/relay/room`;
  const sender = await connect(room);
  const timer = setInterval(() => sender.socket.send(Buffer.from('\x01\x01ahello')), 1);
  onTestFinished(() => clearInterval(timer));
  for (let reloads = 0; reloads < 10; reloads += 1) {
    const { socket } = await connect(room);
    await once(socket, 'message');
    socket.close(1001);
    socket.terminate();
  }
  await once((await connect(room)).socket, 'message');
  await server.stop('SIGINT');
  expect(server.output()).not.toContain('error');
});

test('`npm start` serves only the page, warns of a link with %23, and tells its clients when it stops', async () => {
  const { url, stop } = await serve(project, ['npm', 'start'], ON_LOOPBACK);
  const statusOf = async (path, headers = {}) => (await fetch(url + path, { headers })).status;
  for (const path of ['metrics', 'certificate.crt', '..%2fpackage.json', '%00', '%', 'hashed/gone.js'])
    expect(await statusOf(path), path).toBe(404);
  expect(await statusOf('', { range: 'bytes=5-2' })).toBe(416);
  expect(await statusOf('livez')).toBe(200);
  expect((await fetch(url)).headers.get('cache-control')).toBe('no-cache');

  const page = await (await launch())();
  await page.goto(`${url}%23${await createInvitation({ storage: 'memory' })}`);
  await page.waitForSelector('[role=alert]:has-text("new invitation")');
  await page.getByRole('button', { name: 'Begin a new game' }).click();
  await openTable(page);
  expect(await page.innerText('.frame')).toContain('works only on this computer');

  const { port } = new URL(url);
  await expect(npm(project, ['start'], { ...ON_LOOPBACK, PORT: port })).rejects.toThrow(
    'set PORT to a free port',
  );
  await expect(npm(project, ['start'], { ...ON_LOOPBACK, PORT: 'http' })).rejects.toThrow(
    'PORT must be a number',
  );
  const { closed } = await connect(`ws://127.0.0.1:${port}/relay/room`);
  expect(await stop('SIGTERM')).toBe(0);
  expect(await closed).toBe('1001 the relay is stopping');
});

test("behind the guide's Caddy, players meet and survive a restart, and each address has its own limit", {
  skip: !isInstalled('Caddy'),
}, async () => {
  const [, variables, site] = /^(HOST=.*) npm start$[\s\S]*?```caddyfile\n([^`]*)/m.exec(GUIDE);
  const [port] = await freePorts(1);
  const env = { ...Object.fromEntries(variables.split(' ').map((pair) => pair.split('='))), PORT: `${port}` };
  const server = await serve(project, ['npm', 'start'], env);
  const caddy = await startCaddy(temporaryFolder(), site.replace('3000', `${port}`));
  onTestFinished(caddy.stop);
  const newPage = await launch({ resolves: [`MAP dice.example 127.0.0.1:${caddy.port}`] });
  const [host, guest] = [
    await newPage({ ignoreHTTPSErrors: true }),
    await newPage({ ignoreHTTPSErrors: true }),
  ];
  await host.goto('https://dice.example/');
  const link = await openTable(host);
  expect(await server.stop('SIGTERM')).toBe(0);
  await serve(project, ['npm', 'start'], env);
  await guest.goto(link);
  await sit(guest, 'Ben');
  await host.waitForSelector('li:has-text("Ben")');

  const tls = { ca: caddy.authority, servername: 'dice.example', headers: { host: 'dice.example' } };
  const from = (localAddress, room, more) =>
    connect(`wss://127.0.0.1:${caddy.port}/relay/${room}`, { ...tls, localAddress, ...more });
  await Promise.all(Array.from({ length: 256 }, (_, room) => from('127.0.0.2', room)));
  expect(await (await from('127.0.0.2', 'more')).closed).toMatch(/^1013 .*connectionsPerAddress/);
  const stranger = await from('127.0.0.3', 'other', { origin: 'https://other.example' });
  expect(await stranger.closed).toMatch(/^1008 this origin/);
  const [anna, ben] = [await from('127.0.0.3', 'other'), await from('127.0.0.3', 'other')];
  anna.socket.send(Buffer.from('\x01\x01ahello'));
  expect(`${(await once(ben.socket, 'message'))[0]}`).toContain('hello');
});

test('the built page works in a folder of a static host, with the relay that it names, and says if that is down', async () => {
  const relay = await startRelay();
  onTestFinished(relay.close);
  nameRelays(project, { relay: `${relay.url}/` });
  const root = temporaryFolder();
  await npm(project, ['run', 'build', '--', '--outDir', join(root, 'games/dice')]);
  const types = { '.html': 'text/html', '.js': 'text/javascript', '.css': 'text/css' };
  const server = createServer(({ url }, response) => {
    const file = join(root, url.replace(/\/$/, '/index.html'));
    if (statSync(file, { throwIfNoEntry: false }) === undefined) response.writeHead(404).end();
    else response.writeHead(200, { 'content-type': types[extname(file)] }).end(readFileSync(file));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  const page = await (await launch())();
  await page.goto(`http://127.0.0.1:${server.address().port}/games/dice/`);
  const invitation = await openTable(page);
  expect(invitation).toContain('/games/dice/#');
  const guest = await joinTable({ ...IDLE, invitation, name: 'Ben', relay: relay.url, storage: 'memory' });
  onTestFinished(guest.close);
  await page.waitForSelector('li:has-text("Ben")');
  await relay.close();
  await page.waitForSelector('[role=alert]:has-text("No relay answers")');
  expect(await page.locator('.frame').innerText()).not.toMatch(/ws:|1006/);
  expect(await page.locator('#trust').count()).toBe(0);
});
