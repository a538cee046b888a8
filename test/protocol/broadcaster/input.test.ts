import { expect, onTestFinished, test } from 'vitest';
import { MemberDriver } from '../../../src/protocol/broadcaster/member-driver.ts';
import { Committee, createBroadcaster, Prng, portableSha256, UsageError } from '../../../src/protocols.ts';
import { runs } from '../../kit/runs.ts';
import { BASE, statusOf, wireOf } from './wire.ts';

const { committee } = BASE;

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

/** What member 1 sends when it broadcasts. */
function packetOf(options = {}) {
  const { member, sent } = lonely({ ...options, self: 1 });
  member.broadcast('hello');
  return sent[0].bytes;
}

test('anything but a valid packet is a fault of the peer', () => {
  const bytes = packetOf();
  const flipped = Array.from(bytes, (byte, at) => bytes.with(at, byte ^ 4));
  const truncated = Array.from(bytes, (_, at) => bytes.subarray(0, at));
  const invalid = [...flipped, ...truncated, 'text', 1e9, null, undefined, {}, new Uint8Array(10_000_000)];
  const { member, sent, faults } = lonely();
  member.receive(1, bytes.buffer);
  expect(sent).toHaveLength(3);
  for (const input of invalid) member.receive(1, input);
  expect(faults).toEqual(invalid.map(() => ({ accused: 1, code: 'malformed-message' })));
  expect(sent).toHaveLength(3);
});

test.each([{ payloadBytes: 100 }, { keepBytes: 2 ** 25 }])(
  'the packets of a member with %o are refused',
  (options) => {
    const { member, faults } = lonely();
    member.receive(1, packetOf(options));
    expect(faults).toEqual([{ accused: 1, code: 'malformed-message' }]);
  },
);

test.each([
  ['a sender that does not exist', { sender: 4, instance: 1, body: { kind: 'gone', count: 1 } }],
  ['instance 0', { sender: 0, instance: 0, body: { kind: 'gone', count: 1 } }],
  ['an empty span', { sender: 0, instance: 1, body: { kind: 'fetch', count: 0, wantsBytes: true } }],
  [
    'too long a payload',
    { sender: 1, instance: 1, body: { kind: 'initial', payload: new Uint8Array(65_537) } },
  ],
  [
    'too long a piece',
    { sender: 0, instance: 1, body: { kind: 'piece', count: 1, bytes: new Uint8Array(67_000) } },
  ],
])('a packet with a right checksum and %s is refused', (_, message) => {
  const { member, faults } = lonely();
  member.receive(1, wireOf().encode({ messages: [message] })[0]);
  expect(faults).toEqual([{ accused: 1, code: 'malformed-message' }]);
});

test.each([
  { committee, payloadBytes: 200 },
  { committee: new Committee(7, 2), payloadBytes: 70_000 },
])(
  'well-formed packets of a liar among $committee.n cause no exception, no delivery and no accusation of others',
  (options) => {
    const wire = wireOf(options);
    const prng = new Prng(1);
    const number = () => 1 + prng.pick([prng.below(3), prng.below(200), 2 ** 39]);
    const arbitrary = () => {
      const about = { sender: prng.below(4), instance: number() };
      const [digest, payload] = [portableSha256(prng.bytes(1)), prng.bytes(1 + prng.below(200))];
      const body = prng.pick([
        { kind: prng.pick(['echo', 'ready', 'done', 'pull']), digest },
        { kind: prng.pick(['initial', 'payload']), payload },
        { kind: 'status', horizon: number(), yours: number(), asks: true },
        {
          kind: prng.pick(['fetch', 'piece', 'hash', 'gone']),
          count: 5,
          wantsBytes: true,
          bytes: payload,
          hash: digest,
        },
        wire.wordOf(about.sender, about.instance, payload).shardOf(prng.pick([0, 3])),
      ]);
      return { ...about, body };
    };
    const { member, faults } = lonely({
      ...options,
      onDeliver: () => expect.unreachable(),
      onGap: () => expect.unreachable(),
    });
    member.broadcast('hello');
    for (let run = 0; run < runs(20_000); run += 1) {
      const header = { tick: number(), echoedTick: number() };
      for (const packet of wire.encode({ ...header, messages: [arbitrary()] })) member.receive(3, packet);
      if (run % 5 === 0) member.tick();
    }
    expect(new Set(faults.map(({ accused }) => accused))).toEqual(new Set([3]));
  },
);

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
  [{ name: undefined }, 'name is required'],
  [{ name: '' }, 'name is required'],
  [{ onLinkError: 'log' }, 'onLinkError must be a function'],
  [{ keepBytes: 524_287 }, 'keepBytes must be an integer of at least 524288'],
  [{ keepBytes: Number.POSITIVE_INFINITY }, 'keepBytes must be an integer'],
  [{ onDelivery() {} }, 'unknown option "onDelivery"'],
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
  const [packet] = wireOf(options).encode({
    messages: [statusOf(0, 99), statusOf(1, 1, 1, 99)],
  });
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
