// One test for each claim of src/relay, through `startRelay` on the loopback interface.
import { once } from 'node:events';
import { connect } from 'node:net';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { openFilesMax } from '../../src/host/platform/open-files.ts';
import { connectionRoom } from '../../src/relay/limits.ts';
import { startRelay } from '../../src/relay.ts';
import { until as untilTrue } from '../kit/until.ts';
import { bundle, clientsOf, envelope, TOKEN } from './clients.ts';
import { testEnvelope } from './envelope.ts';

async function start(options = {}) {
  const relay = await startRelay(options);
  onTestFinished(relay.close);
  /** The limits and checks that have been met. */
  const met = () =>
    Object.entries(relay.stats().refused).flatMap(([cause, count]) => (count > 0 ? cause : []));
  return { relay, met, ...clientsOf(relay.url) };
}

const until = (read) => expect.poll(read, { interval: 5 });
/** The steps of two turns, which can both fall between two samples. */
const TWO_TURNS = 4_200;
const largestRise = (counts) =>
  counts.reduce((most, count, at) => Math.max(most, count - (counts[at - 1] ?? count)), 0);

testEnvelope(start);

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

  test.each([
    [30, []],
    [40, ['bytesPerSecond']],
  ])('for each of %i envelopes in a bundle, as if it had come alone', async (count, expected) => {
    const { join, joinWithBundles, met } = await start({ limits: { bytesPerSecond: 10_000 } });
    const [anna, ben] = [await joinWithBundles('anna'), await join('ben')];
    anna.socket.send(bundle(...Array(count).fill(envelope('ben', 19))));
    await until(() => ben.packets.length).toBe(count);
    expect(met()).toEqual(expected);
  });

  test.each([
    ['alone', (envelopes) => envelopes],
    ['in a bundle', (envelopes) => [bundle(...envelopes)]],
  ])('and gets only one envelope past its rate, if many arrive at once %s', async (_, messagesOf) => {
    vi.useFakeTimers({ toFake: ['performance'] });
    onTestFinished(() => void vi.useRealTimers());
    const { join, joinWithBundles, met } = await start({ limits: { bytesPerSecond: 10_000 } });
    const [anna, ben] = [await joinWithBundles('anna'), await join('ben')];
    vi.advanceTimersByTime(1_000);
    const envelopes = Array.from({ length: 60 }, (_, at) =>
      Buffer.concat([envelope('ben', 38), Buffer.of(at)]),
    );
    for (const message of messagesOf(envelopes)) anna.socket.send(message);
    // `until` would advance the clock.
    await untilTrue(() => met().length > 0 || ben.packets.length === envelopes.length);
    await ben.probe();
    // Each costs 300 bytes.
    expect(ben.packets).toHaveLength(34);
    vi.advanceTimersByTime(1_000);
    await until(() => ben.packets).toEqual(envelopes);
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

test('a burst leaves other connections their turns, and arrives although its sender has closed', async () => {
  // The second that a closed connection may wait does not pass.
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
  onTestFinished(() => void vi.useRealTimers());
  const { relay, join, joinWithBundles } = await start();
  await Promise.all([join('ben'), join('ben'), join('ben'), join('ben')]);
  const anna = await joinWithBundles('anna');
  const counts = [relay.stats().forwarded];
  for (let sent = 0; sent < 48; sent += 1) anna.socket.send(bundle(...Array(64).fill(envelope('ben'))));
  anna.socket.close();
  const hasEnded = () =>
    counts.length > 100 && relay.stats().connections === 4 && counts.at(-1) === counts.at(-100);
  while (!hasEnded()) {
    await new Promise(setImmediate);
    counts.push(relay.stats().forwarded);
  }
  expect(counts.at(-1) - counts[0]).toBe(4 * 48 * 64);
  expect(largestRise(counts)).toBeLessThan(TWO_TURNS);
});

describe('one turn of the event loop does little for all connections together', () => {
  /** Samples a figure in each turn, until it has risen by `total` or the wait has ended. */
  async function risesOf(read, total) {
    const counts = [read()];
    let sampling = setImmediate(function sample() {
      if (read() > counts.at(-1)) counts.push(read());
      sampling = setImmediate(sample);
    });
    onTestFinished(() => clearImmediate(sampling));
    await until(() => counts.at(-1) - counts[0]).toBe(total);
    return largestRise(counts);
  }

  test('if they share a name and send bundles, and another room does not wait for them', async () => {
    const { relay, join, joinWithBundles } = await start();
    const [anna, ben] = [await join('anna'), await join('ben')];
    const crowd = await Promise.all(Array.from({ length: 20 }, () => joinWithBundles('x', '/crowd')));
    const before = relay.stats().forwarded;
    for (const { socket } of crowd) {
      socket.pause();
      socket.send(bundle(...Array(64).fill(envelope('x'))));
    }
    anna.socket.send(envelope('ben', 1));
    const waited = once(ben.socket, 'message').then(() => relay.stats().forwarded - before);
    expect(await risesOf(() => relay.stats().forwarded, 20 * 64 * 20 + 1)).toBeLessThan(TWO_TURNS);
    expect(await waited).toBeLessThan(1.5 * TWO_TURNS);
  });

  test('if each brings thousands of messages in one read', async () => {
    const { relay, join } = await start();
    const crowd = await Promise.all(Array.from({ length: 4 }, () => join('x')));
    // A binary frame with a mask of zeros.
    const frame = Buffer.concat([Buffer.of(0x82, 0x83, 0, 0, 0, 0), envelope('y')]);
    for (const { socket } of crowd) socket._socket.write(Buffer.concat(Array(3_000).fill(frame)));
    expect(await risesOf(() => relay.stats().receivedMessages, 4 * 3_000)).toBeLessThan(TWO_TURNS);
  });
});

test('a reader that keeps up has no backlog, however much it gets in one turn', async () => {
  const { join, joinWithBundles, met } = await start({ limits: { backlogBytes: 1_000 } });
  const [anna, ben] = [await joinWithBundles('anna'), await join('ben')];
  anna.socket.send(bundle(...Array(20).fill(envelope('ben', 10))));
  for (const client of [anna, ben]) await client.probe();
  expect([ben.packets.length, met()]).toEqual([20, []]);
});

test('the metrics count no packet for a connection that is closing', async () => {
  const { relay, join, met } = await start();
  const [anna, ben] = [await join('anna'), await join('ben')];
  ben.socket.pause();
  ben.socket.send('no envelope');
  await until(met).toEqual(['envelope']);
  const before = relay.stats().forwarded;
  anna.socket.send(envelope('ben', 1));
  await anna.probe();
  expect(relay.stats().forwarded - before).toBe(1);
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

test('the metrics count the messages that arrive, beside the packets in them', async () => {
  const { relay, joinWithBundles } = await start();
  const anna = await joinWithBundles('anna');
  anna.socket.send(bundle(envelope('ben', 1), envelope('cleo', 1), envelope('dan', 1)));
  await anna.probe();
  const response = await fetch(`${relay.url.replace('ws', 'http')}/metrics`, {
    headers: { connection: 'close' },
  });
  expect((await response.text()).match(/^quorumcast_relay_received.*/gm)).toEqual([
    'quorumcast_relay_received_messages_total 5',
    'quorumcast_relay_received_packets_total 7',
  ]);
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

test('a connection that stays silent in a full room is told after `joinMs` that it is full', async () => {
  const { open, join } = await start({ limits: { connectionsPerRoom: 1, joinMs: 100_000 } });
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
  onTestFinished(() => void vi.useRealTimers());
  await join('anna');
  const silent = await open();
  vi.advanceTimersByTime(100_000);
  expect(await silent.closed).toBe(1013);
});

test('a limit must be known, and a positive integer', async () => {
  for (const limits of [{ room: 1 }, { rooms: 0 }, { rooms: 1.5 }])
    await expect(start({ limits })).rejects.toThrow(RangeError);
});
