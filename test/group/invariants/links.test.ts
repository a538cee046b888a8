// src/group/links/links.ts and peer-link.ts, between two members and without an engine.
import { describe, expect, test, vi } from 'vitest';
import { encodeAgreementFrames } from '../../../src/base/codec/agreement-frame.ts';
import { PacketLinks } from '../../../src/group/links/links.ts';
import { HEAD, PACKET_KIND } from '../../../src/group/links/packet.ts';
import { QUEUED_BYTES_MAX } from '../../../src/group/links/peer-link.ts';
import { planOf } from '../../../src/group/member/definition.ts';
import { PLATFORM } from '../../../src/group/platforms/node.ts';
import { GroupWorld } from '../../../src/lab/virtual/group-world.ts';
import { SYNC } from '../../../src/protocol/member/agreements/topic.ts';

const FRAME = encodeAgreementFrames(1, [{ form: 'bit', topic: 'any', body: SYNC }]);
const isSealed = (packet) => packet[1] === PACKET_KIND.short;
const flipped = (packet, at) => packet.with(at, packet.at(at) ^ 0x40);

/** Each process admits only the log 1, and no position below one that it has admitted. `route` decides what becomes of its packets. */
function network() {
  const world = new GroupWorld(2, 1);
  const processes = [];
  const clock = {
    nowMs: () => world.nowMs,
    wallMs: () => 1_000 + world.nowMs,
    soon: (run) => world.after(0, run),
    after: world.after.bind(world),
  };

  function start(id, given = {}) {
    const key = world.keys[id];
    const { cluster, self } = planOf('joinGroup', { name: 'links', members: world.members, key, f: 0 });
    const own = { id, log: 1, position: 0, admitted: 0, events: [], frames: 0, sent: [], randomCalls: 0 };
    own.deliver = (packet) =>
      world.after(5, () => {
        for (const other of processes) if (other.id !== id) other.receive(packet);
      });
    own.route = own.deliver;
    own.receive = (packet) => own.links.receive(packet);
    Object.assign(own, given);
    const events = {
      claim: () => ({ logId: new Uint8Array(16).fill(own.log), position: own.position }),
      admit(_, [log], position) {
        if (log !== 1) return 'state-lost';
        if (position < own.admitted) return 'state-rolled-back';
        own.admitted = position;
        return 'ok';
      },
      onUp: () => own.events.push('up'),
      onDown: (_, reason) => own.events.push(`down: ${reason}`),
      onRefused: ({ reason, byPeer }) => own.events.push(`${byPeer ? 'is refused' : 'refuses'}: ${reason}`),
      receiver: { frame: () => ++own.frames },
    };
    const options = {
      cluster,
      self,
      key,
      clock,
      messageKey: new Uint8Array(32),
      cipher: PLATFORM.cipher(),
      deliveries: () => 0,
      packetBytes: 1_200,
      random: (length) => ++own.randomCalls && world.prng.bytes(length),
      send: (_, packet) => own.sent.push(packet.slice()) && own.route(packet.slice()),
      onMessageKey() {},
      onError: (error) => own.events.push(error),
    };
    own.links = new PacketLinks(options, events);
    /** Sends a frame, in a packet that reports this position of the log. */
    own.report = (position = own.position) => {
      own.position = position;
      own.links.send(1 - id, FRAME);
      return world.pass(50);
    };
    processes.push(own);
    return own;
  }
  return { world, start, clock };
}

async function linked() {
  const { world, start, clock } = network();
  const [anna, ben] = [start(0), start(1)];
  await world.pass(500);
  expect([anna.events.splice(0), ben.events.splice(0)]).toEqual([['up'], ['up']]);
  return { world, start, clock, anna, ben };
}

test('a paused link keeps its frames while further packets are opened', async () => {
  const { world, anna, ben } = await linked();
  anna.links.pause(1, true);
  await ben.report();
  // A longer position moves the data within the packet.
  await ben.report(2 ** 40);
  anna.links.pause(1, false);
  await world.pass(50);
  expect([anna.frames, anna.events]).toEqual([2, []]);
});

describe('a packet that is not authentic', () => {
  test('changes nothing but a counter', async () => {
    const { anna, ben } = await linked();
    ben.route = () => {};
    await ben.report();
    const packet = ben.sent.at(-1);
    const forged = [...packet.keys()]
      .slice(HEAD.counter)
      .flatMap((at) => [flipped(packet, at), packet.subarray(0, at)]);
    for (const one of [...forged, anna.sent.at(-1), 'a text', new Uint8Array(0)]) anna.receive(one);
    expect([anna.frames, anna.links.refusals.get('invalid-packet')]).toEqual([0, forged.length]);
    anna.receive(packet);
    await anna.report();
    expect([anna.frames, anna.events]).toEqual([1, []]);
  });

  test('is no sign of life, so silence ends the link', async () => {
    const { world, anna, ben } = await linked();
    ben.route = (packet) => ben.deliver(flipped(packet, -1));
    await world.pass(9_000);
    expect(anna.events).toEqual([]);
    await world.pass(3_000);
    expect(anna.events).toEqual(['down: idle']);
  });

  test('causes no key exchange and no response, and its stamp is not remembered', async () => {
    const { world, start } = network();
    const [anna, ben] = [start(0, { route() {} }), start(1, { route() {} })];
    await world.pass(10);
    const before = [ben.sent.length, ben.randomCalls];
    for (const at of anna.sent[0].keys()) if (at % 7 === 0) ben.receive(flipped(anna.sent[0], at));
    await world.pass(50);
    expect([ben.sent.length, ben.randomCalls]).toEqual(before);
    ben.receive(anna.sent[0]);
    await world.pass(10);
    expect(ben.sent.at(-1)[1]).toBe(PACKET_KIND.response);
  });
});

describe('while an acknowledgement waits for its timer', () => {
  /** Ben sends two frames, 2 ms apart. Resolves just before the second one arrives. */
  async function twoFrames({ world, anna, ben }) {
    ben.links.send(0, FRAME);
    await world.pass(2);
    ben.links.send(0, FRAME);
    await world.pass(4);
    anna.sent.length = 0;
  }

  /** Two members that know the round trip, and have nothing under way. */
  async function measured() {
    const pair = await linked();
    await pair.anna.report();
    await pair.ben.report();
    await pair.world.pass(200);
    return pair;
  }

  test('a further packet starts no task, and both are acknowledged in time', async () => {
    const pair = await measured();
    const { world, clock, anna, ben } = pair;
    await twoFrames(pair);
    const soon = vi.spyOn(clock, 'soon');
    await world.pass(5);
    expect([anna.frames, soon.mock.calls.length, anna.sent.length]).toEqual([3, 0, 0]);
    await world.pass(25);
    expect([anna.sent.length, ben.links.queuedBytes(0)]).toEqual([1, 0]);
  });

  test('replies move that timer, so at most one fires for each exchange', async () => {
    const { world, clock, anna, ben } = await measured();
    const fired = vi.fn();
    clock.after = (ms, run) =>
      world.after(ms, () => {
        fired();
        run();
      });
    for (let turn = 0; turn < 20; turn += 1) {
      ben.links.send(0, FRAME);
      await world.pass(6);
      anna.links.send(1, FRAME);
      await world.pass(14);
    }
    expect(anna.frames + ben.frames).toBe(42);
    expect(fired.mock.calls.length).toBeLessThanOrEqual(20);
  });

  test('a packet that shows a loss starts the repair without that timer', async () => {
    const pair = await measured();
    const { world, anna, ben } = pair;
    anna.route = () => {
      anna.route = anna.deliver;
    };
    anna.links.send(1, FRAME);
    await world.pass(12);
    anna.links.send(1, FRAME);
    ben.links.send(0, FRAME);
    await world.pass(16);
    expect(ben.frames).toBe(3);
  });
});

test('the links keep no reference to a packet', async () => {
  const { world, start } = network();
  const both = [start(0), start(1)];
  for (const own of both)
    own.receive = (packet) => {
      own.links.receive(packet);
      packet.fill(0);
    };
  await world.pass(500);
  await both[0].report();
  expect(both[1].frames).toBe(1);
});

test.each([
  ['frames flow', ({ anna }) => anna.report()],
  ['the engine drops the link', ({ call }) => call((links) => links.drop(1, 'a test'))],
  ['the queue overflows', ({ call }) => call((links) => links.send(1, new Uint8Array(QUEUED_BYTES_MAX + 1)))],
  ['the links close', ({ call }) => call((links) => links.close())],
  ["a linked peer's log turns out to be rolled back", ({ ben }) => ben.report(9).then(() => ben.report(5))],
])('the transport is not called during a packet or a call of the engine when %s', async (_, act) => {
  const { world, anna, ben } = await linked();
  let sentDuring = 0;
  function call(work) {
    const before = anna.sent.length;
    work(anna.links);
    sentDuring += anna.sent.length - before;
  }
  anna.receive = (packet) => call((links) => links.receive(packet));
  const before = anna.sent.length;
  call((links) => links.send(1, FRAME));
  await act({ anna, ben, call });
  await world.pass(100);
  expect([sentDuring, anna.sent.length > before]).toEqual([0, true]);
});

test('a link ends if too much waits for its peer', async () => {
  const { world, anna } = await linked();
  expect([QUEUED_BYTES_MAX, 1].map((length) => anna.links.send(1, new Uint8Array(length)))).toEqual([
    true,
    false,
  ]);
  await world.pass(1);
  expect(anna.events).toEqual(['down: queue-overflow']);
});

test('a repeated packet causes no response, also once its data has been read', async () => {
  const { world, anna, ben } = await linked();
  await ben.report();
  const before = anna.sent.length;
  for (const packet of ben.sent.filter(isSealed)) anna.receive(packet);
  await world.pass(100);
  expect([anna.frames, anna.sent.length]).toEqual([1, before]);
});

test('frames wait while reading is paused, and come once', async () => {
  const { world, anna, ben } = await linked();
  anna.links.pause(1, true);
  await ben.report();
  expect(anna.frames).toBe(0);
  anna.links.pause(1, false);
  for (const packet of ben.sent) anna.receive(packet);
  await world.pass(100);
  expect([anna.frames, anna.events]).toEqual([1, []]);
});

describe.each([
  ['the leader', 0],
  ['the follower', 1],
])('%s', (_, id) => {
  async function roles() {
    const { anna, ben, ...rest } = await linked();
    return { ...rest, judge: [anna, ben][id], peer: [ben, anna][id] };
  }

  test('gives no link to a log that it does not recognise, and keeps the one that it has', async () => {
    const { world, start, judge, peer } = await roles();
    const other = start(1 - id, { log: 2 });
    await world.pass(500);
    await peer.report();
    expect([judge.events, judge.frames, other.events]).toEqual([
      ['refuses: state-lost'],
      1,
      ['is refused: state-lost'],
    ]);
  });

  test('has no link before its peer has admitted its own log', async () => {
    const { world, start } = network();
    const [refused, peer] = [start(id, { log: 2 }), start(1 - id)];
    // The peer's request begins the session, so the first sealed packet is the peer's too.
    refused.route = (packet) => packet[1] === PACKET_KIND.request || refused.deliver(packet);
    await world.pass(3_000);
    expect([new Set(refused.events), new Set(peer.events)]).toEqual([
      new Set(['is refused: state-lost']),
      new Set(['refuses: state-lost']),
    ]);
  });

  test('refuses an old copy of a log, although that has grown since it was opened', async () => {
    const { world, start, peer } = await roles();
    await peer.report(9);
    const copy = start(1 - id, { position: 5 });
    copy.position = 20;
    await world.pass(500);
    expect(copy.events).toEqual(['is refused: state-rolled-back']);
  });
});

test('a position that falls within a session ends the link, and the peer is told why', async () => {
  const { anna, ben } = await linked();
  await ben.report(9);
  await ben.report(5);
  expect([anna.events, ben.events]).toEqual([
    ['down: state-rolled-back', 'refuses: state-rolled-back'],
    ['down: state-rolled-back', 'is refused: state-rolled-back'],
  ]);
});

describe('a delayed packet cannot make a log look rolled back', () => {
  test('within a session', async () => {
    const { anna, ben } = await linked();
    await ben.report(5);
    const old = [...ben.sent];
    await ben.report(9);
    for (const packet of old) anna.receive(packet);
    await ben.report();
    expect(anna.events).toEqual([]);
  });

  test('at the start of a new session, while the old one reports more', async () => {
    const { world, start, anna, ben } = await linked();
    const next = start(1, { position: 5 });
    next.route = (packet) => isSealed(packet) || next.deliver(packet);
    await world.pass(500);
    await ben.report(9);
    next.route = next.deliver;
    await world.until(() => anna.events.length > 0);
    expect(anna.events).toEqual(['down: replaced', 'up']);
  });
});
