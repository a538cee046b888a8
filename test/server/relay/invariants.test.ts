// One test for each claim of src/server/relay, through `startRelay` on the loopback interface.
import { once } from 'node:events';
import { connect } from 'node:net';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { WebSocket } from 'ws';
import { openFilesMax } from '../../../src/host/platform/open-files.ts';
import { startRelay } from '../../../src/relay.ts';
import { connectionRoom } from '../../../src/server/relay/limits.ts';

const TOKEN = 'a-token-of-some-length';
const envelope = (name, bytes = 0) =>
  Buffer.concat([Buffer.of(1, name.length), Buffer.from(name), Buffer.alloc(bytes)]);

async function start(options = {}) {
  const relay = await startRelay(options);
  const sockets = [];
  onTestFinished(() => {
    for (const socket of sockets) socket.terminate();
    return relay.close();
  });

  /** Opens a connection. `probe` resolves once the relay has handled all that was sent before it, or to the code of its closing. */
  async function open(path = '/room', socketOptions = {}) {
    const socket = new WebSocket(relay.url + path, socketOptions).on('error', () => {});
    sockets.push(socket);
    const closed = new Promise((resolve) => socket.on('close', resolve));
    const packets = [];
    let onResponse: (limit: string) => void;
    socket.on('message', (message) =>
      message[1] === 0 ? onResponse(message.subarray(2).toString() || 'open') : packets.push(message),
    );
    await once(socket, 'open');
    function probe() {
      socket.send(envelope(''));
      return Promise.race([
        closed,
        new Promise((resolve) => {
          onResponse = resolve;
        }),
      ]);
    }
    return { socket, packets, closed, probe };
  }

  /** Also claims a name. `outcome` is 'open', or the code with which the relay has closed the connection. */
  async function join(name, ...where) {
    const client = await open(...where);
    client.socket.send(envelope(name));
    return { ...client, outcome: await client.probe() };
  }

  /** The limits and checks that have been met. */
  const met = () =>
    Object.entries(relay.stats().refused).flatMap(([cause, count]) => (count > 0 ? cause : []));
  return { relay, open, join, met };
}

const until = (read) => expect.poll(read, { interval: 5 });

test('a packet goes to every connection of its room that has claimed the name, and to no other', async () => {
  const { join } = await start();
  const clients = [
    await join('ben'),
    await join('ben', '/room?tab=2'),
    await join('cleo'),
    await join('ben', '/other'),
  ];
  const anna = await join('anna');
  anna.socket.send(envelope('ben', 10));
  for (const client of [anna, ...clients]) await client.probe();
  expect(clients.map(({ packets }) => packets.length)).toEqual([1, 1, 0, 0]);
});

describe('a sender is charged', () => {
  const RATE = { limits: { bytesPerSecond: 100_000 } };

  test.each([
    [1, []],
    [3, ['bytesPerSecond']],
  ])('for each of %i copies of its packet', async (copies, expected) => {
    const { join, met } = await start(RATE);
    const readers = await Promise.all(Array.from({ length: copies }, () => join('ben')));
    (await join('anna')).socket.send(envelope('ben', 40_000));
    await until(() => readers.every(({ packets }) => packets.length === 1)).toBe(true);
    expect(met()).toEqual(expected);
  });

  test.each([
    ['a packet that nobody gets', (socket) => socket.send(envelope('nobody', 1_000))],
    ['the overhead of short messages', (socket) => [1, 2, 3].map(() => socket.send(envelope('nobody', 1)))],
    ['pings', (socket) => [1, 2, 3].map(() => socket.ping())],
    ['pongs', (socket) => [1, 2, 3].map(() => socket.pong())],
  ])('for %s', async (_, send) => {
    const { open, met } = await start({ limits: { bytesPerSecond: 700 } });
    const { socket } = await open();
    socket.send(envelope('anna'));
    send(socket);
    await until(met).toEqual(['bytesPerSecond']);
  });

  test('and saves up no more than one second of its rate', async () => {
    vi.useFakeTimers({ toFake: ['performance'] });
    onTestFinished(() => void vi.useRealTimers());
    const { join, met } = await start({ limits: { bytesPerSecond: 50_000 } });
    const [anna, ben] = [await join('anna'), await join('ben')];
    vi.advanceTimersByTime(60_000);
    anna.socket.send(envelope('ben', 60_000));
    await once(ben.socket, 'message');
    expect(met()).toEqual(['bytesPerSecond']);
    vi.advanceTimersByTime(1_000);
  });

  test('and is not read while it is in debt, loses nothing, and is told the limit', async () => {
    const { join, met } = await start({ limits: { bytesPerSecond: 50_000 } });
    const [anna, ben] = [await join('anna'), await join('ben')];
    const startMs = performance.now();
    anna.socket.send(envelope('ben', 60_000));
    await until(met).toEqual(['bytesPerSecond']);
    const response = await anna.probe();
    await ben.probe();
    // The debt of 10,000 bytes takes 200 ms. A slow machine only takes longer.
    expect(performance.now() - startMs).toBeGreaterThan(150);
    expect([response, ben.packets.length]).toEqual(['bytesPerSecond', 1]);
  });
});

test.each(['backlogBytes', 'allBacklogBytes'])(
  'what waits for a slow reader is bounded by %s, and others lose nothing',
  async (limit) => {
    const limits = { bytesPerSecond: 2 ** 30, backlogBytes: 2 ** 30, [limit]: 100_000 };
    const { relay, join, met } = await start({ limits });
    const [anna, slow, fast] = [await join('anna'), await join('slow'), await join('fast')];
    slow.socket.pause();
    // The kernel takes the first megabytes.
    for (let count = 0; count < 1_000 && met().length === 0; count += 1) {
      anna.socket.send(envelope('slow', 60_000));
      await anna.probe();
    }
    anna.socket.send(envelope('fast', 1));
    for (const client of [anna, fast]) await client.probe();
    expect([met(), fast.packets.length]).toEqual([[limit], 1]);
    expect(relay.stats().backlogBytes).toBeLessThan(200_000);
    slow.socket.terminate();
    await until(() => relay.stats().backlogBytes).toBe(0);
  },
);

test.each([
  ['connections', '/room'],
  ['connectionsPerAddress', '/room'],
  ['connectionsPerRoom', '/room'],
  ['rooms', '/second'],
])('beyond the limit %s a connection is refused, until another has left', async (limit, second) => {
  const { relay, join, met } = await start({ limits: { [limit]: 2 } });
  const clients = [
    await join('a'),
    await join('b', second),
    await join('c', limit === 'rooms' ? '/third' : '/room'),
  ];
  expect([clients.map(({ outcome }) => outcome), met()]).toEqual([['open', 'open', 1013], [limit]]);
  clients[1].socket.close();
  await until(() => relay.stats().connections).toBe(1);
  expect((await join('c', limit === 'rooms' ? '/third' : '/room')).outcome).toBe('open');
});

test.each([
  ['connectionsPerAddress', 32, []],
  // A proxy's connections have no address yet, so only the limit on all spare ones applies.
  ['connections', connectionRoom(openFilesMax(), 1).spare, ['127.0.0.1']],
])(
  'connections that never send a request count towards %s, and beyond %i spare ones they are cut',
  async (limit, spare, proxies) => {
    const { relay } = await start({ proxies, limits: { [limit]: 1, joinMs: 600_000 } });
    const streams = Array.from({ length: 1 + spare + 1 }, () =>
      connect(Number(new URL(relay.url).port), '127.0.0.1')
        .on('error', () => {})
        .resume(),
    );
    onTestFinished(() => {
      for (const stream of streams) stream.destroy();
    });
    await until(() => relay.stats().refused[limit]).toBe(1);
    await until(() => streams.filter(({ closed }) => closed).length).toBe(1);
  },
);

test.each([
  ['a trusted proxy', ['127.0.0.1'], ['open', 'open', 1013]],
  ['anybody else', [], ['open', 1013, 1013]],
])(
  'X-Forwarded-For names the client only if it comes from a trusted proxy: %s',
  async (_, proxies, expected) => {
    const { join } = await start({ proxies, limits: { connectionsPerAddress: 1 } });
    const outcomes = [];
    for (const address of ['192.0.2.1', '192.0.2.2', '192.0.2.1'])
      outcomes.push((await join('a', '/room', { headers: { 'x-forwarded-for': address } })).outcome);
    expect(outcomes).toEqual(expected);
  },
);

test('only the listed origins may connect, and programs without one', async () => {
  const { join } = await start({ origins: ['https://dice.example'] });
  const origins = [
    'https://dice.example',
    undefined,
    'https://dice.example.evil.example',
    'http://dice.example',
    'null',
  ];
  const clients = await Promise.all(origins.map((origin) => join('a', '/room', { origin })));
  expect(clients.map(({ outcome }) => outcome)).toEqual(['open', 'open', 1008, 1008, 1008]);
});

test('a connection needs the whole token', async () => {
  const { join } = await start({ token: TOKEN });
  const clients = await Promise.all([
    join('a', '/room', { headers: { authorization: `Bearer ${TOKEN}` } }),
    ...[`?token=${TOKEN}`, `?token=${TOKEN}x`, `?token=${TOKEN.slice(0, -1)}`, ''].map((query) =>
      join('a', `/room${query}`),
    ),
  ]);
  expect(clients.map(({ outcome }) => outcome)).toEqual(['open', 'open', 1008, 1008, 1008]);
});

test('the metrics need the token, and name no room and no address', async () => {
  const { relay, join } = await start({ token: TOKEN });
  await join('anna', `/secret-room?token=${TOKEN}`);
  const get = (query) =>
    fetch(`${relay.url.replace('ws', 'http')}/metrics${query}`, { headers: { connection: 'close' } });
  expect((await get('')).status).toBe(401);
  const text = await (await get(`?token=${TOKEN}`)).text();
  expect(text).toContain('quorumcast_relay_rooms 1');
  expect(text).not.toMatch(/secret-room|127\.0\.0\.1/);
});

test.each([
  ['a text', '\x01\x01a', 1002],
  ['another version', Buffer.of(2, 1, 97), 1002],
  ['a name that is cut', Buffer.of(1, 2, 97), 1002],
  ['a name of 33 bytes', envelope('a'.repeat(33)), 1002],
  ['a packet that is too long', envelope('a'.repeat(32), 1_001), 1009],
])('%s closes its connection', async (_, message, code) => {
  const anna = await (await start({ limits: { packetBytes: 1_000 } })).join('anna');
  anna.socket.send(envelope('a'.repeat(32), 1_000));
  expect(await anna.probe()).toBe('open');
  anna.socket.send(message);
  expect(await anna.probe()).toBe(code);
});

test('a room has a short, plain name', async () => {
  const { join } = await start();
  const clients = await Promise.all(
    ['x'.repeat(128), 'x'.repeat(129), 'a%20b'].map((room) => join('a', `/${room}`)),
  );
  expect(clients.map(({ outcome }) => outcome)).toEqual(['open', 1002, 1002]);
});

test('a connection is closed if it claims no name in `joinMs`, or sends no probe in `idleMs`', async () => {
  const { open, join, met } = await start({ limits: { joinMs: 100_000, idleMs: 300_000 } });
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
  onTestFinished(() => void vi.useRealTimers());
  const [nameless, anna] = [await open(), await join('anna')];
  vi.advanceTimersByTime(100_000);
  expect(met()).toEqual(['joinMs']);
  await nameless.closed;
  await anna.probe();
  vi.advanceTimersByTime(299_999);
  expect(met()).toEqual(['joinMs']);
  vi.advanceTimersByTime(1);
  expect(met()).toEqual(['joinMs', 'idleMs']);
  await anna.closed;
});

test('a limit must be known, and a positive integer', async () => {
  for (const limits of [{ room: 1 }, { rooms: 0 }, { rooms: 1.5 }])
    await expect(start({ limits })).rejects.toThrow(RangeError);
});
