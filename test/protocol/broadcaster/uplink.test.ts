// The invariants of bursts and flushes, at member 0 of seven.
import { expect, test } from 'vitest';
import { MemberDriver } from '../../../src/protocol/broadcaster/member-driver.ts';
import { Committee } from '../../../src/protocols.ts';
import { BASE, statusOf, wireOf } from './wire.ts';

function alone() {
  const options = { committee: new Committee(7, 2), payloadBytes: 70_000 };
  const [wire, packets] = [wireOf(options), []];
  const send = (to, bytes) => packets.push({ to, ...wire.decode(bytes) });
  const member = new MemberDriver({ ...BASE, ...options, send });
  const tell = (from, messages, tick = 1, echoedTick = 0) => {
    for (const bytes of wire.encode({ messages, tick, echoedTick })) member.receive(from, bytes);
  };
  const withKind = (kind) =>
    packets.filter(({ messages }) => messages.some(({ body }) => body.kind === kind));
  const pong = (...peers) => {
    const { tick, messages } = withKind('ping').at(-1);
    const { instance } = messages.at(-1);
    for (const peer of peers) tell(peer, [{ sender: peer, instance, body: { kind: 'pong' } }], 1, tick);
    member.tick();
  };
  return { wire, packets, member, tell, withKind, pong };
}

/** Member 6 has been sent a payload at its wish, and wishes for it again. */
function afterBurst() {
  const scene = alone();
  const payload = new Uint8Array(5_000);
  scene.member.broadcast(payload);
  const pull = { sender: 0, instance: 1, body: { kind: 'pull', digest: scene.wire.digestOf(0, 1, payload) } };
  for (const tick of [10, 20, 30]) scene.tell(6, [pull], tick);
  return scene;
}

/** The member's first message stands still at member 1, until a flush begins. */
function inFlush() {
  const scene = alone();
  scene.member.broadcast('first');
  while (scene.withKind('ping').length === 0 && scene.member.now < 100) {
    scene.tell(1, [statusOf(0, 1)]);
    scene.member.tick();
  }
  scene.packets.splice(0, scene.packets.length - 1);
  return scene;
}

test('the next burst waits until f+1 peers have answered the PING after the last', () => {
  const { withKind, pong } = afterBurst();
  pong(5, 6, 6);
  expect(withKind('payload')).toHaveLength(1);
  pong(1);
  expect(withKind('payload')).toHaveLength(2);
});

test('a PONG for an earlier PING does not count', () => {
  const { member, tell, withKind } = afterBurst();
  for (const peer of [1, 2, 3]) tell(peer, [{ sender: peer, instance: 7, body: { kind: 'pong' } }]);
  member.tick();
  expect(withKind('payload')).toHaveLength(1);
});

test('no packet echoes a later tick than that of a waiting request', () => {
  const { member, packets, pong } = afterBurst();
  packets.splice(0, packets.length - 1);
  member.broadcast('second');
  pong(1, 2, 3);
  const toLiar = packets.slice(1).filter(({ to }) => to === 6);
  expect(toLiar.map(({ echoedTick, messages }) => `${messages.at(-1).body.kind} ${echoedTick}`)).toEqual([
    'echo 20',
    'payload 20',
    'ping 30',
  ]);
});

test('a flush holds all but PING and PONG, which pass no held message, and ends with STATUS and a repetition', () => {
  const { member, packets, tell, pong } = inFlush();
  const flushTick = member.now;
  member.broadcast('second');
  tell(2, [{ sender: 2, instance: 1, body: { kind: 'ping' } }]);
  for (let tick = 0; tick < 30; tick += 1) member.tick();
  const kinds = () => packets.flatMap(({ messages }) => messages.map(({ body }) => body.kind));
  expect(new Set(kinds())).toEqual(new Set(['ping', 'pong']));
  pong(1, 2, 3);
  expect(new Set(packets.map(({ tick }) => tick))).toEqual(new Set([flushTick]));
  const last = (peer) =>
    packets.findLast(({ to }) => to === peer).messages.filter(({ sender }) => sender === 0);
  expect([1, 2].map((peer) => last(peer).map(({ instance, body }) => `${body.kind} ${instance}`))).toEqual([
    ['initial 2', 'echo 2', 'status 1', 'initial 1', 'echo 1'],
    ['initial 2', 'echo 2', 'status 1'],
  ]);
});

test('any packet that echoes the tick of a flush answers its PING', () => {
  const { member, tell, withKind } = inFlush();
  for (const peer of [1, 2, 3]) tell(peer, [statusOf(peer, 1)], 1, member.now);
  member.tick();
  expect(withKind('status')).toHaveLength(6);
});

test('a flush that nobody answers ends after two seconds', () => {
  const { member, withKind } = inFlush();
  member.broadcast('second');
  for (let tick = 0; tick < 79; tick += 1) member.tick();
  expect(withKind('initial')).toHaveLength(0);
  member.tick();
  expect(withKind('initial')).toHaveLength(6);
});

test('a flush repeats nothing that may still be on a slow link', () => {
  const { withKind, pong } = inFlush();
  pong(2, 3, 4);
  expect([withKind('status').length, withKind('initial')]).toEqual([6, []]);
});

test('a liar that echoes each tick at once is asked for a hash ever more rarely', () => {
  const { member, packets, tell } = alone();
  for (const peer of [1, 5, 6]) tell(peer, [statusOf(1, 2)]);
  for (let tick = 0; tick < 70; tick += 1) {
    member.tick();
    for (const liar of [5, 6]) tell(liar, [statusOf(liar, 1)], 1, member.now + 1);
  }
  const requests = packets.flatMap(({ to, messages }) => (to === 6 ? messages : []));
  const hashes = requests.filter(({ body }) => body.kind === 'fetch' && !body.wantsBytes);
  expect(hashes.length).toBeGreaterThan(0);
  expect(hashes.length).toBeLessThan(10);
});

test('a flush holds no forwarded shards', () => {
  const { wire, tell, pong, withKind } = inFlush();
  const shard = (instance) => ({
    sender: 6,
    instance,
    body: wire.wordOf(6, instance, new Uint8Array(70_000)).shardOf(0),
  });
  tell(6, [shard(1)]);
  pong(1, 2, 3);
  expect(withKind('shard')).toEqual([]);
  tell(6, [shard(2)]);
  expect(withKind('shard')).not.toEqual([]);
});

test('a flush gathers no STATUS', () => {
  const { member, packets, pong } = inFlush();
  for (let tick = 0; tick < 70; tick += 1) member.tick();
  pong(1, 2, 3);
  const { messages } = packets.findLast(({ to }) => to === 2);
  expect(messages.filter(({ sender }) => sender === 1)).toMatchObject([
    { instance: 1, body: { kind: 'status' } },
  ]);
});

test('a peer gets two PONGs in a tick', () => {
  const { member, tell, withKind } = alone();
  for (const instance of [1, 2, 3, 4]) {
    tell(6, [{ sender: 6, instance, body: { kind: 'ping' } }]);
    if (instance === 3) member.tick();
  }
  expect(withKind('pong').map(({ messages }) => messages[0].instance)).toEqual([1, 2, 4]);
});

test('each peer is sometimes the first to be sent a packet', () => {
  const { member, packets } = alone();
  for (let sent = 0; sent < 60; sent += 1) member.broadcast('m');
  expect(new Set(packets.filter((_, at) => at % 6 === 0).map(({ to }) => to)).size).toBe(6);
});

test('each stream is sometimes the first after a flush', () => {
  const { member, packets, tell, pong, withKind } = inFlush();
  const firsts = new Set();
  for (let instance = 1; instance <= 20; instance += 1) {
    pong(1, 2, 3);
    firsts.add(packets.findLast(({ to }) => to === 1).messages[0].sender);
    packets.length = 0;
    while (withKind('ping').length === 0) {
      packets.length = 0;
      tell(1, [statusOf(0, 1)]);
      member.tick();
    }
    // A held vote would otherwise always come first.
    tell(6, [{ sender: 6, instance, body: { kind: 'initial', payload: Uint8Array.of(1) } }]);
  }
  expect(firsts.size).toBeGreaterThan(4);
});

test('flushes that a liar calls for keep their distance', () => {
  const { member, packets, tell, pong, withKind } = alone();
  const beginnings = [];
  for (let tick = 0; tick < 500; tick += 1) {
    const claims = [1, 2, 3, 4, 5, 6].map((sender) => {
      const { body, ...about } = statusOf(sender, 1);
      return { ...about, body: { ...body, asks: (tick + 15 * sender) % 90 > 0 } };
    });
    tell(6, claims);
    member.tick();
    if (withKind('ping').length > 0) {
      beginnings.push(member.now);
      pong(1, 2, 3);
    }
    packets.length = 0;
  }
  const pauses = beginnings.slice(1).map((tick, at) => tick - beginnings[at]);
  expect(pauses.length).toBeGreaterThan(4);
  expect(Math.min(...pauses)).toBeGreaterThan(36);
});

test('a flush gathers no requests', () => {
  const { member, tell, pong, withKind } = inFlush();
  for (const peer of [1, 2, 3]) tell(peer, [statusOf(1, 2)]);
  for (let tick = 0; tick < 20; tick += 1) member.tick();
  pong(1, 2, 3);
  expect(withKind('fetch')).toEqual([]);
  for (let tick = 0; tick < 5; tick += 1) member.tick();
  expect(withKind('fetch')).not.toEqual([]);
});

test('the idle round trip of a link follows a longer route', () => {
  const { member, tell } = alone();
  tell(1, [statusOf(1, 1)]);
  while (member.now < 1_000) {
    member.tick();
    tell(1, [statusOf(1, 1)], 1, Math.max(0, member.now - 10));
  }
  expect(member.linkTo(1).idleTicks).toBe(10);
});
