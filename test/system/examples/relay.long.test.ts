import { once } from 'node:events';
import { connect } from 'node:net';
import { expect, onTestFinished, test } from 'vitest';
import { WebSocket } from 'ws';
import { startRelay } from '../../../examples/relay/relay.mjs';
import { until } from '../../kit/until.ts';

const PROBE = Buffer.from([1, 0]);
const envelope = (name, packet = '') =>
  Buffer.concat([Buffer.from([1, name.length]), Buffer.from(name + packet)]);

async function start(limits = {}) {
  const relay = await startRelay({ limits: { joinMs: 600_000, idleMs: 600_000, ...limits } });
  onTestFinished(relay.close);
  function open(room = 'room') {
    const socket = new WebSocket(`${relay.url}/${room}`).on('error', () => {});
    const closed = new Promise((resolve) =>
      socket.on('close', (code, reason) => resolve(`${code} ${reason}`)),
    );
    const packets = [];
    socket.on(
      'message',
      (message) => message[1] > 0 && packets.push(message.toString('latin1', 2 + message[1])),
    );
    /** Resolves once the relay has read all that this connection has sent, and this connection all that the relay had for it. */
    async function probe() {
      socket.send(PROBE);
      await new Promise((resolve) => socket.on('message', (message) => message[1] === 0 && resolve()));
    }
    return { socket, closed, packets, probe };
  }
  async function join(name, room = 'room') {
    const peer = open(room);
    await once(peer.socket, 'open');
    peer.socket.send(envelope(name));
    await peer.probe();
    return peer;
  }
  return { relay, open, join };
}

test('a packet goes to every connection of the room that has claimed the name, and to no other', async () => {
  const { relay, join } = await start();
  const peers = await Promise.all([
    join('anna'),
    join('ben'),
    join('ben'),
    join('cleo'),
    join('ben', 'other'),
  ]);
  peers[0].socket.send(envelope('ben', 'hello'));
  for (const peer of peers) await peer.probe();
  expect(peers.map(({ packets }) => packets)).toEqual([[], ['hello'], ['hello'], [], []]);
  for (const { socket } of peers) socket.close();
  await until(() => relay.stats().rooms === 0);
});

test('rooms and their connections are limited, and a seat is free again after its connection', async () => {
  const { relay, open, join } = await start({ rooms: 2, connectionsPerRoom: 2 });
  const [anna] = await Promise.all([join('anna'), join('ben'), join('anna', 'second')]);
  const late = open();
  await once(late.socket, 'open');
  for (const message of [envelope('dan'), PROBE]) late.socket.send(message);
  expect(await late.closed).toBe('1013 the room is full');
  expect(await open('third').closed).toBe('1013 too many rooms');
  expect(await open('x'.repeat(200)).closed).toMatch(/^1002 a room has/);
  anna.socket.close();
  await until(() => relay.stats().connections === 2);
  await join('cleo');
});

test.each(['connections', 'connectionsPerAddress'])(
  '%s also counts a connection that sends nothing',
  async (limit) => {
    const { relay, open, join } = await start({ [limit]: 2 });
    const mute = connect(Number(new URL(relay.url).port), '127.0.0.1').on('error', () => {});
    await once(mute, 'connect');
    await join('anna');
    expect(await open().closed).toMatch(new RegExp(`^1013 .*limit ${limit}\\)`));
    mute.destroy();
  },
);

test.each([
  ['text', '\x01\x00', 1002],
  ['nothing', Buffer.alloc(0), 1002],
  ['one byte', Buffer.from([1]), 1002],
  ['another version', Buffer.from([2, 0]), 1002],
  ['a name that is cut off', Buffer.from([1, 3, 97]), 1002],
  ['a long name', envelope('a'.repeat(33)), 1002],
  ['a long packet', envelope('ben', 'x'.repeat(200)), '1009 .*packetBytes'],
])('%s ends only the connection that sent it', async (_, message, code) => {
  const { join } = await start({ packetBytes: 100 });
  const [anna, ben] = await Promise.all([join('anna'), join('ben')]);
  anna.socket.send(message);
  expect(await anna.closed).toMatch(new RegExp(`^${code}`));
  await ben.probe();
  expect(ben.packets).toEqual([]);
});

test('a connection that claims no name, or stops probing, is closed', async () => {
  expect(await (await start({ joinMs: 100 })).open().closed).toMatch(/^1008 .*joinMs/);
  const idle = (await start({ idleMs: 1 })).open();
  idle.socket.on('open', () => idle.socket.send(envelope('anna')));
  expect(await idle.closed).toMatch(/^1008 .*idleMs/);
});

test('a fast sender is slowed to its rate, and loses nothing', async () => {
  const { join } = await start({ bytesPerSecond: 1_000_000 });
  const [anna, ben] = await Promise.all([join('anna'), join('ben')]);
  const startedMs = performance.now();
  for (let i = 0; i < 30; i += 1) anna.socket.send(envelope('ben', 'x'.repeat(50_000)));
  await until(() => ben.packets.length === 30);
  // A second's worth passes at once, and a few packets have been read before each pause.
  expect(performance.now() - startedMs).toBeGreaterThan(250);
});

test.each(['backlogBytes', 'allBacklogBytes'])(
  '%s bounds what a slow reader costs, and others go on',
  async (limit) => {
    const { relay, join } = await start({ backlogBytes: 2 ** 30, [limit]: 200_000, bytesPerSecond: 2 ** 30 });
    const [anna, ben, cleo] = await Promise.all([join('anna'), join('ben'), join('cleo')]);
    ben.socket.pause();
    for (let i = 0; i < 500; i += 1) anna.socket.send(envelope('ben', 'x'.repeat(60_000)));
    await anna.probe();
    anna.socket.send(envelope('cleo', 'hello'));
    await until(() => cleo.packets.length === 1);
    expect(relay.stats().dropped).toBeGreaterThan(0);
    expect(relay.stats().backlogBytes).toBeLessThan(270_000);
    ben.socket.terminate();
    await until(() => relay.stats().backlogBytes === 0);
  },
);

test('a misspelt or impossible limit is refused', async () => {
  await expect(startRelay({ limits: { room: 1 } })).rejects.toThrow('there is no limit named room');
  await expect(startRelay({ limits: { rooms: Number.NaN } })).rejects.toThrow(
    'rooms must be a positive integer',
  );
});
