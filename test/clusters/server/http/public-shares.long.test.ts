// What one address can take of the public listener, and what is left for the others.
import { EventEmitter, once } from 'node:events';
import { connect } from 'node:net';
import { expect, onTestFinished, test } from 'vitest';
import { FairPool } from '../../../../src/clusters/server/http/fair-pool.ts';
import { SharedAllowance } from '../../../../src/clusters/server/http/public/allowance.ts';
import { idPrice } from '../../../../src/clusters/server/http/public/commands.ts';
import { Connections } from '../../../../src/clusters/server/http/public/connections.ts';
import { MemoryQueue } from '../../../../src/clusters/server/http/public/memory-queue.ts';
import { startPublic } from '../../../../src/clusters/server/http/public/server.ts';
import { createMetrics } from '../../../../src/clusters/server/metrics/metrics.ts';
import { publicCountsOf } from '../../../../src/clusters/server/metrics/public.ts';
import { serveHttp } from '../../../../src/clusters/server/serve.ts';
import { until } from '../../../kit/node.ts';
import { COMMANDS, listen, members, PAY } from '../../../kit/public-http.ts';
import { newClient } from '../../../kit/signing.ts';

const BEHIND_PROXY = { proxies: ['127.0.0.1'] };

/** Opens a connection, sends this text, and collects the answer. */
function send(address, text) {
  const socket = connect(Number(address.split(':')[1]), '127.0.0.1').on('error', () => undefined);
  onTestFinished(() => socket.destroy());
  const sent = { socket, answer: '', closed: new Promise((resolve) => socket.once('close', resolve)) };
  socket.on('data', (bytes) => {
    sent.answer += bytes;
  });
  socket.write(text);
  return sent;
}

const head = (line, client, more = '') =>
  `${line} HTTP/1.1\r\nHost: a\r\nX-Forwarded-For: ${client}\r\n${more}\r\n`;
const CHUNKED = 'Transfer-Encoding: chunked\r\n';
const byteByByte = (text) => [...text].map((char) => `1\r\n${char}\r\n`).join('');

test('a full pool evicts the oldest shares of the largest holder, and only for one that holds less', () => {
  const pool = new FairPool(100, 60);
  const evicted = [];
  const take = (address, amount, name = address) =>
    pool.open(address, () => evicted.push(name)).resize(amount);
  expect([take('a', 20, 'a1'), take('a', 20, 'a2'), take('a', 20, 'a3'), take('a', 1)]).toEqual([
    true,
    true,
    true,
    false,
  ]);
  expect([take('b', 40), take('b', 20), evicted]).toEqual([true, false, []]);
  expect([take('c', 5), evicted]).toEqual([true, ['a1']]);
  const share = pool.open('d', () => undefined);
  expect(share.resize(15)).toBe(true);
  share.release();
  expect([share.resize(1), take('e', 15), evicted]).toEqual([false, true, ['a1']]);
});

test('when all connections are taken a new address gets one, and an address at its limit gives up an idle one', () => {
  const connections = new Connections(6, 3, new FairPool(100), false);
  const open = (address) => {
    const socket = Object.assign(new EventEmitter(), {
      destroyed: false,
      destroy() {
        socket.emit('close');
        return Object.assign(socket, { destroyed: true });
      },
    });
    return connections.add(address, socket) && socket;
  };
  const held = ['a', 'a', 'a', 'b', 'b', 'b'].map(open);
  expect([open('b'), Boolean(open('c'))]).toEqual([false, true]);
  connections.of(held[4]).requests = 0;
  expect(open('b')).not.toBe(false);
  expect(held.map(({ destroyed }) => destroyed)).toEqual([true, false, false, false, true, false]);
});

test('many busy addresses together get the total rate, and a modest one is never refused', () => {
  let nowMs = 0;
  const allowance = new SharedAllowance(50, 2_000, () => nowMs);
  let [served, refusedModest] = [0, 0];
  for (; nowMs < 30_000; nowMs += 20) {
    for (let address = 0; address < 200; address += 1)
      if (allowance.spend(`busy${address}`, 1) === undefined) served += 1;
    if (nowMs % 500 === 0 && allowance.spend('modest', 1) !== undefined) refusedModest += 1;
  }
  expect(served).toBeGreaterThan(55_000);
  expect(served).toBeLessThanOrEqual(68_000);
  expect(refusedModest).toBe(0);
});

test('commands cost more once the memory for ids is half full', () => {
  const priceAt = (idsUsed) => idPrice({ status: () => ({ clients: { idsUsed } }) });
  expect([0, 0.5, 0.75, 1.01].map(priceAt)).toEqual([1, 1, 16.5, 32]);
});

test("the operator's listener keeps no body that comes without the token", async () => {
  const { nodes } = await members();
  const token = 'correct-horse-battery-staple';
  const server = await serveHttp(nodes[0], { listen: '127.0.0.1:0', token });
  const body = Buffer.alloc(2 ** 25);
  const sent = send(
    server.address,
    `GET /v1/events HTTP/1.1\r\nHost: localhost\r\nAuthorization: Bearer ${token}\r\n\r\n` +
      `POST /v1/broadcasts HTTP/1.1\r\nHost: localhost\r\nContent-Length: ${body.length}\r\n\r\n`,
  );
  // The first answer never ends, so this is written only if the member discards it.
  expect(await new Promise((resolve) => sent.socket.write(body, resolve))).toBeFalsy();
  expect(sent.answer).not.toContain('HTTP/1.1 401');
});

test('a body may come byte by byte, up to a number of chunks, and its address pays for them', async () => {
  const { nodes, seal } = await members();
  const { address, ask } = await listen(nodes[0], { ...BEHIND_PROXY, rate: 1 });
  const command = JSON.stringify(newClient().sign(seal, PAY));
  const short = send(
    address,
    `${head(`POST ${COMMANDS}`, '192.0.2.1', CHUNKED)}${byteByByte(command)}0\r\n\r\n`,
  );
  const long = send(
    address,
    head(`POST ${COMMANDS}/list`, '192.0.2.2', CHUNKED) + byteByByte(' '.repeat(5_000)),
  );
  await until('both are answered', () => short.answer.includes('receipt') && long.answer.includes('chunks'));
  expect([short, long].map(({ answer }) => answer.slice(9, 12))).toEqual(['200', '400']);
  const { status, headers } = await ask('/', { headers: { 'x-forwarded-for': '192.0.2.2' } });
  expect([status, Number(headers.get('retry-after')) > 60]).toEqual([429, true]);
});

test('endless chunks close the connection, also on a route that reads no body and in a pipelined request', async () => {
  const { nodes } = await members();
  const { address } = await listen(nodes[0], BEHIND_PROXY);
  const waiting = `GET /v1/machines/state/seal?index=${2 ** 50}&timeout=60s`;
  const chunks = byteByByte(' '.repeat(9_000));
  const sent = [
    send(address, head(waiting, '192.0.2.1', CHUNKED) + chunks),
    send(address, head(waiting, '192.0.2.2') + head(`POST ${COMMANDS}`, '192.0.2.2', CHUNKED) + chunks),
  ];
  await Promise.all(sent.map(({ closed }) => closed));
  expect(sent.map(({ answer }) => answer)).toEqual(['', '']);
  await until('nothing is held', () => publicCountsOf(nodes[0]).connections === 0);
});

test('a body counts with what it takes once it is parsed, and an address has only half of the memory', async () => {
  const { nodes, seal } = await members(4);
  await Promise.all(nodes.slice(2).map((node) => node.close({ timeoutMs: 0 })));
  const { address } = await listen(nodes[0], { ...BEHIND_PROXY, rate: 100_000, commandBytes: 65_536 });
  // Without a quorum these wait. Their bodies together have 2.5 MiB.
  const signed = newClient().sign(seal, Array(32_000).fill(0));
  const body = JSON.stringify({ commands: Array(4).fill(signed) });
  const request =
    head(`POST ${COMMANDS}/list?timeout=60s`, '192.0.2.1', `Content-Length: ${body.length}\r\n`) + body;
  const sent = Array.from({ length: 10 }, () => send(address, request));
  await Promise.race(sent.map(({ socket }) => once(socket, 'data')));
  expect(sent.map(({ answer }) => answer).join('')).toMatch(/^HTTP\/1\.1 429 /);
});

test('when the memory is full, waiting requests and unfinished bodies of the largest holders get 429', async () => {
  const {
    nodes: [node],
    seal,
  } = await members();
  const ignore = () => undefined;
  const { address, close } = await startPublic({
    ...BEHIND_PROXY,
    node,
    listen: '127.0.0.1:0',
    metrics: createMetrics(node),
    logger: { debug: ignore, info: ignore, warn: ignore, error: ignore },
    // Eight requests fit, four of each address.
    limits: { memoryBytes: 280_000, requestTimeoutMs: 60_000 },
  });
  onTestFinished(close);
  const fill = async (text) => {
    const sent = Array.from({ length: 5 }, () => send(address, text));
    await until('the fifth is refused', () => sent.some(({ answer }) => answer !== ''));
    return () => sent.filter(({ answer }) => answer.startsWith('HTTP/1.1 429 ')).length;
  };
  const waiting = await fill(head(`GET /v1/machines/state/seal?index=${2 ** 50}&timeout=60s`, '192.0.2.1'));
  const unfinished = await fill(`${head(`POST ${COMMANDS}`, '192.0.2.2', 'Content-Length: 9\r\n')}{`);
  expect([waiting(), unfinished()]).toEqual([1, 1]);

  send(address, `${head(`POST ${COMMANDS}`, '192.0.2.3', 'Content-Length: 9\r\n')}{`);
  const body = JSON.stringify(newClient().sign(seal, PAY));
  const honest = send(
    address,
    head(`POST ${COMMANDS}`, '192.0.2.4', `Content-Length: ${body.length}\r\n`) + body,
  );
  await until('both have given way', () => waiting() === 2 && unfinished() === 2);
  await until('the command is answered', () => honest.answer.includes('"receipt"'));
});

test('twenty addresses read payloads at once', async () => {
  const {
    nodes: [node],
  } = await members();
  const { ask } = await listen(node, { ...BEHIND_PROXY, record: 'payloads' });
  // The disk is slow: no read ends before all requests have arrived.
  const recorded = node.recorded.bind(node);
  const arrived = until('all have connected', () => publicCountsOf(node).connections >= 20);
  node.recorded = (...given) => arrived.then(() => recorded(...given));
  const answers = Array.from({ length: 20 }, (_, i) =>
    ask('/v1/record/payloads/000.p/1', { headers: { 'x-forwarded-for': `192.0.2.${i}` } }),
  );
  expect((await Promise.all(answers)).map(({ status }) => status)).toEqual(Array(20).fill(200));
});

test('work waits for memory in the order of its arrival, and can give up', async () => {
  const queue = new MemoryQueue(10);
  const events = [];
  const [first, second, third] = [20, 6, 6, 4, 1].map((bytes, i) => {
    const over = new AbortController();
    void queue.enter(bytes, over.signal).then((isAdmitted) => events.push([i, isAdmitted]));
    return over;
  });
  const after = async (over) => {
    over?.abort();
    await undefined;
    return events.splice(0).join(' ');
  };
  expect(await after()).toBe('0,true');
  expect(await after(first)).toBe('1,true');
  expect(await after(third)).toBe('2,false 3,true');
  expect(await after(second)).toBe('4,true');
});

test('a named proxy that sends no X-Forwarded-For is reported once, but not for its health checks', async () => {
  const { nodes } = await members();
  const warnings = [];
  const ignore = () => undefined;
  const logger = { debug: ignore, info: ignore, error: ignore, warn: (...line) => warnings.push(line) };
  const { ask } = await listen(nodes[0], { ...BEHIND_PROXY, logger });
  await ask('/readyz');
  await ask('/', { headers: { 'x-forwarded-for': '192.0.2.1' } });
  expect(warnings).toEqual([]);
  await ask('/');
  await ask('/');
  expect(warnings).toEqual([
    ['http.no-forwarded-for', { proxy: '127.0.0.1', hint: expect.stringContaining('proxy_set_header') }],
  ]);
});

test('a request with an unknown expectation is counted like any other', async () => {
  const { nodes } = await members();
  const { address } = await listen(nodes[0], BEHIND_PROXY);
  const waiting = head(`GET /v1/machines/state/seal?index=${2 ** 50}&timeout=60s`, '192.0.2.1');
  const expecting = head('GET /', '192.0.2.1', 'Expect: nothing\r\n');
  const one = send(address, expecting);
  await until('it is answered', () => publicCountsOf(nodes[0]).requests.size > 0 && one.answer !== '');
  await send(address, waiting + expecting.repeat(5)).closed;
});

test('a request behind the last answer of its connection does not stay open for ever', async () => {
  const { nodes } = await members();
  const { address, ask } = await listen(nodes[0], { ...BEHIND_PROXY, rate: 16 });
  // In HTTP/1.0 an answer without a length ends the connection.
  const last = 'OPTIONS * HTTP/1.0\r\nConnection: keep-alive\r\nX-Forwarded-For: 192.0.2.1\r\n\r\n';
  for (let i = 0; i < 16; i += 1) await send(address, last + head('GET /', '192.0.2.2')).closed;
  expect((await ask('/', { headers: { 'x-forwarded-for': '192.0.2.2' } })).status).toBe(200);
});
