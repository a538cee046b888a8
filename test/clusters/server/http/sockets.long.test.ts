import { once } from 'node:events';
import { createServer as createHttpServer, type ServerResponse } from 'node:http';
import { createServer } from 'node:net';
import { Readable } from 'node:stream';
import { describe, expect, test } from 'vitest';
import { HTTP_LIMITS_DEFAULT } from '../../../../src/clusters/server/http/limits.ts';
import { ResponseBudget } from '../../../../src/clusters/server/http/response-budget.ts';
import { StuckReaders } from '../../../../src/clusters/server/http/server.ts';
import { afterwards, ask, dial, oneOf, openEvents, serve, stand, until } from '../../../kit/http.ts';

/** No test lasts until these deadlines. So if a test shortens one of them, only that one can close a connection. */
const PATIENT = {
  headersTimeoutMs: 3_600_000,
  requestTimeoutMs: 3_600_000,
  keepAliveTimeoutMs: 3_600_000,
  checkIntervalMs: 50,
};
const QUICK_HEADERS = { ...PATIENT, headersTimeoutMs: 250 };

async function secondsUntil(closed: Promise<void>): Promise<number> {
  const start = performance.now();
  await closed;
  return (performance.now() - start) / 1_000;
}

describe('a client that stops reading', () => {
  test('is disconnected after the timeout, not after twice the timeout', async () => {
    const stuck = new StuckReaders(90_000);
    let answer: ServerResponse | undefined;
    const server = createHttpServer((request, response) => {
      answer = response;
      stuck.watch(request.socket);
      Readable.from(Array.from({ length: 1_000 }, () => Buffer.alloc(65_536))).pipe(response);
    }).listen(0, '127.0.0.1');
    afterwards(() => server.close());
    await once(server, 'listening');
    const address = server.address();
    const { socket, closed } = await dial(typeof address === 'object' && address !== null ? address.port : 0);
    /** Until the socket takes no more: then a part of the last write has gone out. */
    const full = async (): Promise<void> => {
      let before = -1;
      await until(async () => {
        const still = answer?.writableNeedDrain === true && answer.socket?.bytesWritten === before;
        before = answer?.socket?.bytesWritten ?? -1;
        await new Promise((resolve) => setTimeout(resolve, 100));
        return still;
      });
    };
    socket.pause();
    socket.write('GET / HTTP/1.1\r\nHost: localhost\r\n\r\n');
    await full();
    const taken = answer?.socket?.bytesWritten ?? 0;
    stuck.check(0);
    stuck.check(89_999);
    expect(answer?.socket?.destroyed).toBe(false);
    // Whoever takes something has as long again.
    socket.resume();
    await until(() => (answer?.socket?.bytesWritten ?? 0) > taken);
    socket.pause();
    await full();
    stuck.check(90_000);
    expect(answer?.socket?.destroyed).toBe(false);
    stuck.check(180_000);
    expect(answer?.socket?.destroyed).toBe(true);
    socket.resume();
    await closed;
  });

  test('is disconnected if others wait for memory: all responses together stay within the bound', async () => {
    const room = new ResponseBudget({ answersBytes: 1_000_000, stuckTimeoutMs: 20 });
    const cut: number[] = [];
    const held: number[] = [];
    await Promise.all(
      Array.from({ length: 10 }, async (_, reader) => {
        await room.open(() => cut.push(reader)).reserve(400_000);
        held.push(room.bytes);
      }),
    );
    expect(Math.max(...held)).toBe(800_000);
    expect(cut).toEqual([0, 1, 2, 3, 4, 5, 6, 7]);
  });

  test('does not delay small responses, and a response longer than the whole budget is sent', async () => {
    const room = new ResponseBudget({ answersBytes: 1_000_000, stuckTimeoutMs: 60_000 });
    const large = room.open(() => expect.unreachable('nobody waits'));
    await large.reserve(5_000_000);
    const small = room.open(() => undefined).reserve(1_000);
    expect(small).toBeInstanceOf(Promise);
    large.left(100_000);
    await small;
    expect(room.bytes).toBe(101_000);
    expect(room.open(() => undefined).reserve(1_000)).toBeUndefined();
  });
});

test('long responses whose data comes at once are created one at a time, with other work in between', async () => {
  const room = new ResponseBudget({ answersBytes: 1_000_000, stuckTimeoutMs: 60_000 });
  let turns = 0;
  const work = (): void => {
    turns += 1;
    next = setImmediate(work);
  };
  let next = setImmediate(work);
  afterwards(() => clearImmediate(next));
  const shares = Array.from({ length: 5 }, () => room.open(() => undefined));
  const created = await Promise.all(shares.map((share) => share.turn(100_000)?.then(() => turns)));
  expect(new Set(created).size).toBe(5);
  expect(shares[0]?.turn(1_000)).toBeUndefined();
});

test('simultaneous requests are answered one after another, and too many are refused', async () => {
  const { port } = await stand({ limits: { pipelined: 3 } });
  const ask = (path: string): string => `GET ${path} HTTP/1.1\r\nHost: localhost\r\n\r\n`;
  const polite = await dial(port);
  polite.socket.write(ask('/livez') + ask('/nowhere') + ask('/livez'));
  await until(() => polite.said().split('HTTP/1.1 ').length === 4);
  expect(polite.said().match(/HTTP\/1\.1 \d+/g)).toEqual(['HTTP/1.1 200', 'HTTP/1.1 404', 'HTTP/1.1 200']);
  const greedy = await dial(port);
  greedy.socket.write(ask('/v1/deliveries?wait=60s').repeat(5));
  await greedy.closed;
});

describe('a slow client', () => {
  test('has five seconds for its headers by default, not thirty', async () => {
    const { port } = await stand();
    const { socket, said, closed } = await dial(port);
    socket.write('GET /livez HTTP/1.1\r\nHost: localhost\r\n');
    const seconds = await secondsUntil(closed);
    expect(seconds).toBeGreaterThan(4.5);
    expect(seconds).toBeLessThan(29);
    expect(said()).toMatch(/^HTTP\/1\.1 408 .*did not arrive in time/s);
  });

  test('that sends nothing is disconnected, and sooner if the deadline is shorter', async () => {
    const [usual, quick] = [await stand(), await stand({ limits: QUICK_HEADERS })];
    const [earlier, later] = [await dial(usual.port), await dial(quick.port)];
    const first = await Promise.race([earlier, later].map((client) => client.closed.then(() => client)));
    expect(first).toBe(later);
  });

  test('that sends its headers byte by byte is disconnected', async () => {
    const { port } = await stand({ limits: QUICK_HEADERS });
    const { socket, said, closed } = await dial(port);
    socket.write('GET /livez HTTP/1.1\r\nHost: localhost\r\nX: ');
    const drip = setInterval(() => socket.write('x'), 20);
    afterwards(() => clearInterval(drip));
    await closed;
    expect(said()).toMatch(/^HTTP\/1\.1 408 /);
  });

  test('that sends its body byte by byte is disconnected, and nothing is broadcast', async () => {
    const { port, node, logged } = await stand({ limits: { ...QUICK_HEADERS, requestTimeoutMs: 1_000 } });
    const { socket, closed } = await dial(port);
    socket.write('POST /v1/broadcasts HTTP/1.1\r\nHost: localhost\r\nContent-Length: 60000\r\n\r\n');
    const drip = setInterval(() => socket.write('x'), 20);
    afterwards(() => clearInterval(drip));
    await closed;
    expect(node.status().delivered).toBe(0);
    expect(logged.filter(({ level }) => level === 'error')).toEqual([]);
  });

  test('that keeps an idle connection is disconnected', async () => {
    const { port } = await stand({ limits: { ...PATIENT, keepAliveTimeoutMs: 250 } });
    const { socket, said, closed } = await dial(port);
    socket.write('GET /livez HTTP/1.1\r\nHost: localhost\r\n\r\n');
    await until(() => said().includes('"live":true'));
    await closed;
  });

  test('that disconnects in the middle of its body leaves nothing behind', async () => {
    const { port, node, logged } = await stand({ limits: { bodiesBytes: 65_536 } });
    for (let i = 0; i < 5; i += 1) {
      const { socket, closed } = await dial(port);
      socket.write('POST /v1/broadcasts HTTP/1.1\r\nHost: localhost\r\nContent-Length: 60000\r\n\r\nabc');
      await new Promise((resolve) => setImmediate(resolve));
      socket.destroy();
      await closed;
    }
    const reply = await ask(port, '/v1/broadcasts?wait=delivered', {
      method: 'POST',
      body: Buffer.alloc(60_000),
    });
    expect(reply.status).toBe(200);
    expect(node.status().delivered).toBe(1);
    expect(logged.filter(({ level }) => level === 'error')).toEqual([]);
  });
});

describe('many sockets', () => {
  test('do not block requests when a thousand are idle', async () => {
    const { port } = await stand({ limits: PATIENT });
    const idle = [];
    for (let i = 0; i < 1_000; i += 100) {
      idle.push(...(await Promise.all(Array.from({ length: 100 }, () => dial(port)))));
    }
    expect((await ask(port, '/readyz')).status).toBe(200);
    expect(idle.filter(({ socket }) => !socket.destroyed)).toHaveLength(1_000);
  });

  test('beyond the limit are closed unread, and accepted again later', async () => {
    const { port } = await stand({ limits: { ...PATIENT, connections: 5 } });
    const held = await Promise.all(Array.from({ length: 5 }, () => dial(port)));
    const { socket, said, closed } = await dial(port);
    socket.write('GET /livez HTTP/1.1\r\nHost: localhost\r\n\r\n');
    await closed;
    expect(said()).toBe('');
    for (const { socket: one } of held) one.destroy();
    await until(async () => (await ask(port, '/livez').catch(() => undefined))?.status === 200);
  });
});

describe('closing', () => {
  test('finishes by its deadline although clients stay connected', async () => {
    const { port, http } = await stand({ members: 4, limits: { ...PATIENT, closeTimeoutMs: 100 } });
    await dial(port);
    const { socket } = await dial(port);
    socket.write('POST /v1/broadcasts HTTP/1.1\r\nHost: localhost\r\nContent-Length: 9\r\n\r\n');
    const events = await openEvents(port, '/v1/events');
    const waiting = ask(port, '/v1/broadcasts?wait=delivered&timeout=60s', { method: 'POST', body: 'x' });
    await until(async () => (await ask(port, '/v1/status')).text.includes('"open":1'));
    await Promise.all([http.close(), http.close()]);
    expect(await events.next()).toBeUndefined();
    expect((await waiting).json()).toMatchObject({ delivered: false });
    await expect(ask(port, '/livez')).rejects.toThrow(/ECONNREFUSED/);
  });
});

describe('starting', () => {
  test('on a port that is taken names it', async () => {
    const node = await oneOf(1);
    const other = createServer().listen(0, '127.0.0.1');
    afterwards(() => void other.close());
    await until(() => other.listening);
    const address = other.address();
    const port = typeof address === 'object' ? address?.port : 0;
    await expect(serve(node, { listen: `127.0.0.1:${port}` })).rejects.toMatchObject({
      code: 'ERR_ADDRESS_IN_USE',
      message: expect.stringContaining(`127.0.0.1:${port}`),
    });
  });

  test('on an address that does not exist is refused', async () => {
    const node = await oneOf(1);
    const token = 'correct-horse-battery-staple';
    await expect(serve(node, { listen: '192.0.2.1:0', token })).rejects.toMatchObject({ code: 'ERR_LISTEN' });
    for (const listen of ['', '127.0.0.1', ':80', '127.0.0.1:65536', '127.0.0.1:x']) {
      await expect(serve(node, { listen })).rejects.toMatchObject({ code: 'ERR_CONFIG' });
    }
  });

  test('does not change globals of the program', async () => {
    const before = [globalThis.Request, globalThis.Response, globalThis.Headers];
    await stand();
    expect([globalThis.Request, globalThis.Response, globalThis.Headers]).toEqual(before);
  });

  test('the documented deadlines equal those of the code', () => {
    expect(HTTP_LIMITS_DEFAULT).toMatchObject({
      connections: 1_024,
      streams: 128,
      headersTimeoutMs: 5_000,
      requestTimeoutMs: 30_000,
      keepAliveTimeoutMs: 65_000,
      checkIntervalMs: 1_000,
      heartbeatMs: 15_000,
    });
  });
});
