import { expect, onTestFinished, test } from 'vitest';
import { MemberDriver } from '../../../src/protocol/broadcaster/member-driver.ts';
import { PacketCodec, RESTARTED } from '../../../src/protocol/broadcaster/packet.ts';
import { RetainedStream } from '../../../src/protocol/broadcaster/retained-stream.ts';
import { settingsOf } from '../../../src/protocol/broadcaster/settings.ts';
import { Committee, createBroadcaster, Prng, portableSha256, UsageError } from '../../../src/protocols.ts';
import { runs } from '../../kit/runs.ts';

const committee = new Committee(4, 1);
const nothing = () => undefined;
const BASE = { committee, self: 0, send: nothing, onDeliver: nothing, onGap: nothing };

function lonely(options = {}) {
  const [sent, faults] = [[], []];
  const send = (to, bytes) => sent.push({ to, bytes });
  const member = new MemberDriver({ ...BASE, send, onFault: (fault) => faults.push(fault), ...options });
  return { member, sent, faults };
}

/** Four members with real timers, whose `send` calls the receiver at once. */
function four(optionsOf) {
  const members = committee.ids.map((self) =>
    createBroadcaster({
      ...BASE,
      self,
      send: (to, bytes) => members[to].receive(self, bytes),
      ...optionsOf(self),
    }),
  );
  onTestFinished(() => {
    for (const member of members) member.close();
  });
  return members;
}

/** What member 1 sends to member 0 when it broadcasts, before or after it has heard from that member. */
function packetOf(version, options = {}) {
  const [sender, peer] = [lonely({ ...options, self: 1 }), lonely(options)];
  for (let tick = 0; tick < 20; tick += 1) peer.member.tick();
  if (version === 2) sender.member.receive(0, peer.sent[0].bytes);
  sender.member.broadcast('hello');
  const [{ bytes }] = sender.sent;
  expect(bytes[0]).toBe(version);
  return bytes;
}

test.each([1, 2])('anything but a valid packet of version %i is a fault of the peer', (version) => {
  const bytes = packetOf(version);
  const flipped = Array.from(bytes, (byte, at) => bytes.with(at, byte ^ 1));
  const truncated = Array.from(bytes, (_, at) => bytes.subarray(0, at));
  const invalid = [...flipped, ...truncated, 'text', 1e9, null, undefined, {}, new Uint8Array(10_000_000)];
  const { member, sent, faults } = lonely();
  member.receive(1, bytes.buffer);
  expect(sent).toHaveLength(3);
  for (const input of invalid) member.receive(1, input);
  expect(faults).toEqual(invalid.map(() => ({ accused: 1, code: 'malformed-message' })));
  expect(sent).toHaveLength(3);
});

test.each([1, 2])('the packets of version %i of a member with other settings are refused', (version) => {
  const { member, faults } = lonely();
  member.receive(1, packetOf(version, { payloadBytes: 100 }));
  expect(faults).toEqual([{ accused: 1, code: 'malformed-message' }]);
});

test('well-formed packets with arbitrary messages cause no exception, no delivery and no accusation of others', () => {
  const { limits, digest } = settingsOf(BASE);
  const codec = new PacketCodec({ committee, limits, epoch: 1 }, digest);
  const prng = new Prng(1);
  const number = () => 1 + prng.pick([prng.below(3), prng.below(200), 2 ** 52]);
  const arbitrary = () => {
    const about = { sender: prng.below(4), instance: number() };
    const [digest, payload] = [portableSha256(prng.bytes(1)), prng.bytes(prng.below(200))];
    return prng.pick([
      { ...about, kind: 'instance', body: { kind: prng.pick(['echo', 'ready', 'done', 'pull']), digest } },
      { ...about, kind: 'instance', body: { kind: prng.pick(['initial', 'payload']), payload } },
      {
        ...about,
        kind: 'history',
        body: { kind: prng.pick(['horizon', 'ask', 'count']), messages: number() },
      },
      { ...about, kind: 'closing', body: { kind: prng.pick(['closed', 'all-closed', 'ending']) } },
      { ...about, kind: 'catch-up', body: { kind: prng.pick(['fetch', 'fetch-hash']), count: 5, bytes: 99 } },
      { kind: 'status', bases: Array.from({ length: 3 + prng.below(2) }, number), resync: true },
    ]);
  };
  const { member, faults } = lonely({
    onDeliver: () => expect.unreachable(),
    onGap: () => expect.unreachable(),
  });
  member.broadcast('hello');
  for (let run = 0; run < runs(50_000); run += 1) {
    const header = { tick: number(), echoedTick: number(), isCurrent: prng.chance(1, 2) };
    for (const packet of codec.encode({ ...header, messages: [arbitrary()] })) member.receive(3, packet);
    if (run % 5 === 0) member.tick();
  }
  expect(new Set(faults.map(({ accused }) => accused))).toEqual(new Set([3]));
});

test('a stream that no peer acknowledges retains a bounded number of payloads and digests', () => {
  const stream = new RetainedStream({ bytes: 1_000, instances: 20, window: 4 }, 4);
  const digest = portableSha256();
  const retained = () => {
    const instances = Array.from({ length: stream.base }, (_, at) => at);
    const payloads = instances.filter((instance) => stream.payload(instance, digest) !== undefined);
    return [payloads.length, instances.flatMap((instance) => stream.votes(instance, false)).length];
  };
  const deliver = (bytes) => {
    for (let count = 0; count < 100; count += 1) stream.delivered(digest, new Uint8Array(bytes), bytes);
    return retained();
  };
  expect([deliver(1), deliver(100), deliver(900)]).toEqual([
    [20, 24],
    [10, 24],
    [4, 24],
  ]);
  stream.dropBelow(stream.base);
  expect(retained()).toEqual([0, 0]);
});

test('callbacks may broadcast, and changing a payload afterwards changes nothing', () => {
  const delivered = committee.ids.map(() => []);
  const members = four((self) => ({
    onDeliver: ({ sender, payload }) => {
      delivered[self].push(payload[0]);
      if (sender === self && payload[0] < 200) members[self].broadcast(Uint8Array.of(payload[0] + 1));
      payload.fill(0);
    },
  }));
  const first = Uint8Array.of(1);
  members[0].broadcast(first);
  first.fill(9);
  expect(delivered).toEqual(committee.ids.map(() => Array.from({ length: 200 }, (_, at) => at + 1)));
});

test('the timer repeats what was lost', async () => {
  let isConnected = false;
  const delivery = new Promise((onDeliver) => {
    const members = four((self) => ({
      onDeliver,
      send: (to, bytes) => isConnected && members[to].receive(self, bytes),
    }));
    members[2].broadcast('again');
  });
  isConnected = true;
  expect(await delivery).toEqual({ sender: 2, seq: 1, payload: new TextEncoder().encode('again') });
});

test('an exception of send loses no other packet, and does not make broadcast fail', () => {
  const receivers = [];
  const { member } = lonely({
    send: (to) => {
      if (to === 1) throw new Error('not connected');
      receivers.push(to);
    },
  });
  expect(member.broadcast('hello')).toBe(1);
  expect(receivers).toEqual([2, 3]);
  expect(() => {
    for (let tick = 0; tick < 20; tick += 1) member.tick();
  }).toThrow('not connected');
  expect(receivers).toEqual([2, 3, 2, 3]);
});

test('own messages that cannot leave are refused past the limit, and nothing happens after close', () => {
  const { member, sent } = lonely();
  const fill = () => {
    for (let count = 0; count < 300; count += 1) member.broadcast(new Uint8Array(65_536));
  };
  expect(fill).toThrow(expect.objectContaining({ code: 'ERR_BACKLOG_FULL', retryable: true }));
  member.close();
  sent.length = 0;
  for (let tick = 0; tick < 100; tick += 1) member.tick();
  expect(sent).toEqual([]);
  expect(() => member.broadcast('late')).toThrow('closed');
});

test.each([
  [{ self: 4 }, "self must be a member's number, from 0 to 3, not 4"],
  [{ self: '1' }, 'not a value of type string'],
  [{ committee: { n: 4, f: 1 } }, 'committee must be a Committee'],
  [{ onDeliver: undefined }, 'onDeliver must be a function'],
  [{ onGap: undefined }, 'onGap is required'],
  [{ onDelivery: nothing }, 'unknown option "onDelivery"'],
  [{ payloadBytes: 0 }, 'payloadBytes must be an integer from 1 to 1048576'],
])('the option %o is refused', (options, message) => {
  expect(() => createBroadcaster({ ...BASE, ...options })).toThrow(message);
});

test.each([
  ['has broadcast', (members) => members[3].broadcast('before')],
  ['has only listened', (members) => members[0].broadcast('before')],
])('without onFault, `receive` throws once at a restarted member that %s', (_, before) => {
  const [inTransit, thrown] = [[], []];
  const start = (self) =>
    new MemberDriver({ ...BASE, self, send: (to, bytes) => inTransit.push({ from: self, to, bytes }) });
  const members = committee.ids.map(start);
  function pass() {
    for (let tick = 0; tick < 100; tick += 1) {
      for (const member of members) member.tick();
      for (const { from, to, bytes } of inTransit.splice(0)) {
        try {
          members[to].receive(from, bytes);
        } catch ({ code }) {
          thrown.push({ to, code });
        }
      }
    }
  }
  before(members);
  pass();
  members[3] = start(3);
  pass();
  expect(thrown).toEqual([{ to: 3, code: 'ERR_STATE_LOST' }]);
});

test.each([1, 2, 3])('without onFault, %i liars cannot make `receive` throw by reporting a restart', (f) => {
  const options = { ...BASE, committee: new Committee(3 * f + 1, f) };
  const { limits, digest } = settingsOf(options);
  const codec = new PacketCodec({ committee: options.committee, limits, epoch: 1 }, digest);
  const messages = [{ kind: 'status', bases: options.committee.ids.map(() => 99), resync: false }];
  const [packet] = codec.encode({ tick: RESTARTED, echoedTick: RESTARTED, messages });
  const member = new MemberDriver(options);
  for (let count = 0; count < 3 * f; count += 1) member.receive(1 + (count % f), packet);
  expect(member.broadcast('still here')).toBe(1);
  expect(() => member.receive(f + 1, packet)).toThrow(expect.objectContaining({ code: 'ERR_STATE_LOST' }));
});

test('invalid arguments are refused', () => {
  const { member } = lonely({ payloadBytes: 4 });
  expect(() => member.broadcast('hello')).toThrow(UsageError);
  expect(() => member.broadcast({})).toThrow('must be a Uint8Array or a string');
  expect(() => member.receive(7, new Uint8Array(0))).toThrow(RangeError);
  expect(member.broadcast('')).toBe(1);
});
