// How the template's server sends files. The sections named are those of RFC 9110.

import { type ChildProcess, spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { mkdirSync, readdirSync, readFileSync, utimesSync, writeFileSync } from 'node:fs';
import { request } from 'node:http';
import { connect } from 'node:net';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { gunzipSync } from 'node:zlib';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { temporaryFolder } from '../../kit/folder.ts';
import { ROOT } from '../../kit/tree.ts';
import { until } from '../../kit/until.ts';

const TEXT = '0123456789'.repeat(200);
const DATE = 'Fri, 01 Jan 2100 00:00:00 GMT';
const GZIP = { 'accept-encoding': 'br, gzip' };
const root = temporaryFolder();
let server: ChildProcess;
let port: number;

beforeAll(async () => {
  mkdirSync(join(root, 'hashed'));
  for (const name of ['index.html', 'hashed/a.js']) writeFileSync(join(root, name), TEXT);
  const program = `import { startSite } from './template-group/server/site.js';
    console.log(new URL((await startSite({}, { root: process.argv[1] })).url).port);`;
  server = spawn(process.execPath, ['--input-type=module', '-e', program, root], {
    cwd: ROOT,
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  port = Number((await once(server.stdout, 'data'))[0]);
});
afterAll(() => void server.kill('SIGKILL'));

async function begin(path: string, headers = {}, method = 'GET') {
  const [response] = await once(
    request({ host: '127.0.0.1', port, path, headers, method, agent: false }).end(),
    'response',
  );
  return response;
}

async function get(...args: Parameters<typeof begin>) {
  const response = await begin(...args);
  return { ...response.headers, status: response.statusCode, body: await buffer(response) };
}

describe.each(['/', '/hashed/a.js'])('%s', (path) => {
  test.each([
    ['13.1.1', { 'if-match': '"old", TAG' }, 200, TEXT],
    ['13.1.1', { 'if-match': 'W/TAG' }, 412, ''],
    ['13.1.2', { 'if-none-match': '"old", W/TAG' }, 304, ''],
    ['13.1.2', { 'if-none-match': '*' }, 304, ''],
    ['13.1.3', { 'if-none-match': '"old"', 'if-modified-since': DATE }, 200, TEXT],
    ['13.1.5', { range: 'bytes=1-2', 'if-range': 'TAG' }, 206, '12'],
    ['13.1.5', { range: 'bytes=1-2', 'if-range': 'W/TAG' }, 200, TEXT],
    ['13.1.5', { range: 'bytes=1-2', 'if-range': DATE }, 200, TEXT],
    ['13.1.5', { range: 'bytes=9999-', 'if-range': '"old"' }, 200, TEXT],
    ['13.2.2', { range: 'bytes=1-2', 'if-none-match': 'TAG' }, 304, ''],
    ['13.2.2', { 'if-match': '"old"', 'if-none-match': 'TAG' }, 412, ''],
    ['14.1.2', { range: 'bytes=-3', ...GZIP }, 206, '789'],
    ['14.1.2', { range: 'bytes=-9999' }, 206, TEXT],
    ['14.1.2', { range: 'bytes=1998-9999' }, 206, '89'],
    ['14.2', { range: 'bytes=2000-' }, 416, ''],
    ['14.2', { range: 'lines=1-2' }, 200, TEXT],
    ['14.2', { range: 'bytes=1-2,5-6' }, 200, TEXT],
    ['12.5.3', { 'accept-encoding': 'gzip;q=0' }, 200, TEXT],
  ])('by section %s, %j gets %i', async (_, conditions, status, body) => {
    const { etag } = await get(path);
    const headers = Object.entries(conditions).map(([name, value]) => [name, value.replace('TAG', etag)]);
    const response = await get(path, Object.fromEntries(headers));
    expect([response.status, `${response.body}`]).toEqual([status, body]);
  });

  test.each([{}, GZIP])('with %j, a 304 and a HEAD have the fields of the full response', async (headers) => {
    const full = await get(path, headers);
    expect(`${headers === GZIP ? gunzipSync(full.body) : full.body}`).toBe(TEXT);
    expect(full.etag.startsWith('W/')).toBe(headers === GZIP);
    const fields = { etag: full.etag, vary: 'Accept-Encoding', 'cache-control': full['cache-control'] };
    expect(await get(path, { ...headers, 'if-none-match': full.etag })).toMatchObject({
      status: 304,
      ...fields,
    });
    expect(await get(path, { ...headers, range: 'bytes=1-2' }, 'HEAD')).toMatchObject({
      status: 200,
      ...fields,
    });
  });
});

test('the tag follows the content, although length and time stay the same', async () => {
  const tags = [];
  for (const content of ['old', 'new', 'old']) {
    writeFileSync(join(root, 'rules.txt'), content);
    utimesSync(join(root, 'rules.txt'), 1, 1);
    tags.push((await get('/rules.txt')).etag);
  }
  expect(tags.map((tag) => tag === tags[0])).toEqual([true, false, true]);
});

describe.each(['large.mp4', 'large.txt'])('%s', { skip: process.platform !== 'linux' }, (name) => {
  const FILE_BYTES = 30e6;
  const figure = (file: string, field: string) =>
    Number(new RegExp(`${field}:\\s*(\\d+)`).exec(readFileSync(`/proc/${server.pid}/${file}`, 'utf8'))[1]);
  const openFiles = () => readdirSync(`/proc/${server.pid}/fd`).length;
  beforeAll(() => writeFileSync(join(root, name), randomBytes(FILE_BYTES)));

  test('is closed again if its clients leave before the response', async () => {
    const before = openFiles();
    for (let count = 0; count < 24; count += 1) {
      const socket = connect(port, '127.0.0.1');
      const text = `GET /${name} HTTP/1.1\r\nHost: dice.example\r\nAccept-Encoding: gzip\r\n\r\n`;
      // The second request waits for the response to the first.
      socket.write(text + text, () => socket.destroy());
      await once(socket, 'close');
    }
    await get(`/${name}`);
    await until(() => openFiles() <= before);
  });

  test('takes little memory while 24 downloads stall, and is closed after them', async () => {
    const [filesBefore, kilobytesBefore] = [openFiles(), figure('status', 'VmRSS')];
    const stalled = await Promise.all(Array.from({ length: 24 }, () => begin(`/${name}`, GZIP)));
    // In the time of one whole download, the server could have read the file for each of the others.
    await get(`/${name}`, GZIP);
    const grownBytes = 1_024 * (figure('status', 'VmRSS') - kilobytesBefore);
    for (const response of stalled) response.destroy();
    expect(grownBytes).toBeLessThan((24 * FILE_BYTES) / 4);
    await until(() => openFiles() <= filesBefore);
  });
});
