import { expect, test } from 'vitest';
import { FULL_SIZE } from '../../kit/runs.ts';
import { Network } from './network.ts';
import { statusOf } from './wire.ts';

const isKind = (message, ...kinds) => kinds.includes(message.body?.kind);
const changed = (messages, kind, bodyOf) =>
  messages.map((message) => (isKind(message, kind) ? { ...message, body: bodyOf(message.body) } : message));
const LIES = {
  'ignore requests': (messages) => messages.filter((message) => !isKind(message, 'payload', 'piece', 'hash')),
  'send hashes only': (messages) =>
    messages.filter((message) => !isKind(message, 'payload', 'piece', 'initial')),
  'call all gone': (messages) => changed(messages, 'piece', ({ count }) => ({ kind: 'gone', count })),
  'send wrong pieces': (messages) =>
    changed(messages, 'piece', (body) => ({ ...body, bytes: Uint8Array.of(1) })),
};

/** p0 broadcasts faster than its window allows. Returns by how many messages the last member then lags. */
function lagAfter(network, ticks) {
  for (let tick = 0; tick < ticks; tick += 1) {
    for (let count = 0; count < 25; count += 1) network.member(0).broadcast('m');
    network.pass(1);
  }
  return network.delivered.at(-2)[0].length - network.delivered.at(-1)[0].length;
}

const CASES = [
  ...Object.keys(LIES).map((lie) => ({ n: 4, f: 1, lie })),
  { n: 7, f: 2, lie: 'send hashes only' },
  { n: 10, f: 3, lie: 'call all gone' },
];

test.each(FULL_SIZE ? CASES : CASES.slice(0, 4))(
  'a member on lossy links gains on a busy sender, although f peers $lie (n = $n)',
  ({ n, f, lie }) => {
    const network = new Network({ n, f });
    network.cutOff.add(n - 1);
    const before = lagAfter(network, 40);
    network.cutOff.clear();
    network.alter = (from, to, messages) => {
      if (from !== n - 1 && to !== n - 1) return undefined;
      if (network.prng.chance(5, 100)) return [];
      return from < f ? LIES[lie](messages) : messages;
    };
    expect(before).toBeGreaterThan(700);
    expect(lagAfter(network, 50)).toBeLessThan(before / 2);
    expect(network.gaps[n - 1]).toEqual([]);
    expect(network.faults.filter(({ accused }) => accused >= f)).toEqual([]);
  },
);

test('false hashes of f peers are not delivered, and do not stop a member that catches up', () => {
  const network = new Network();
  network.cutOff.add(3);
  lagAfter(network, 12);
  network.until(() => network.delivered[1][0].length === 300);
  network.cutOff.clear();
  let lies = 0;
  network.alter = (from, _to, messages) =>
    messages.map((message) => {
      if (from !== 0 || !isKind(message, 'hash')) return message;
      lies += 1;
      return { ...message, body: { ...message.body, hash: message.body.hash.toReversed() } };
    });
  network.until(() => network.delivered[3][0].length === 300, 40);
  expect(lies).toBeGreaterThan(0);
  expect(network.delivered[3][0]).toEqual(network.delivered[1][0]);
});

test('a member catches up on 150,000 short messages in a few round trips', () => {
  const network = new Network();
  network.cutOff.add(3);
  for (let seq = 1; seq <= 150_000; seq += 1) {
    network.member(0).broadcast(String(seq).padEnd(32, '.'));
    if (seq % 300 === 0) network.pass(1);
  }
  network.until(() => network.delivered[1][0].length === 150_000);
  network.cutOff.clear();
  network.until(() => network.delivered[3][0].length === 150_000, 50);
  expect([network.delivered[3][0].at(-1), network.gaps[3]]).toEqual([network.delivered[1][0].at(-1), []]);
});

test('a member that liars lead to a span which only one correct peer has whole gets its beginning', () => {
  const network = new Network({ n: 7, f: 2 });
  const lie = (instance, holders, to) => {
    const word = { kind: 'initial', payload: Buffer.from('m') };
    const digest = network.wire.digestOf(6, instance, word.payload);
    for (const holder of holders) network.tell(6, holder, [{ sender: 6, instance, body: word }]);
    for (const kind of ['echo', 'ready'])
      for (const liar of [5, 6])
        for (const id of to) network.tell(liar, id, [{ sender: 6, instance, body: { kind, digest } }]);
  };
  const report = (to, base) => [5, 6].map((liar) => network.tell(liar, to, [statusOf(6, base)]));
  network.cutOff = new Set([4, 5, 6]);
  // Member 4 learns that messages are short.
  for (const instance of [1, 2, 3, 4, 5]) lie(instance, [0, 1, 2], [0, 1, 2, 3]);
  network.pass(10);
  network.cutOff.delete(4);
  network.until(() => network.delivered[4][6].length === 5);
  network.cutOff.add(4);
  lie(6, [0, 1, 2], [0, 1, 2, 3]);
  network.pass(10);
  for (const to of [0, 1, 2, 3]) report(to, 7);
  network.alter = (_, to, messages) =>
    messages.filter((each) => to === 0 || each.instance < 7 || isKind(each, 'status'));
  lie(7, [0, 1, 2], [0, 1, 2]);
  network.tell(3, 0, [
    {
      sender: 6,
      instance: 7,
      body: { kind: 'ready', digest: network.wire.digestOf(6, 7, Buffer.from('m')) },
    },
  ]);
  network.tell(2, 0, [
    {
      sender: 6,
      instance: 7,
      body: { kind: 'ready', digest: network.wire.digestOf(6, 7, Buffer.from('m')) },
    },
  ]);
  network.pass(10);
  expect([0, 1, 2, 3, 4].map((id) => network.delivered[id][6].length)).toEqual([7, 6, 6, 6, 5]);
  network.tell(0, 4, [statusOf(6, 8)]);
  report(4, 8);
  network.pass(5);
  network.cutOff.delete(4);
  network.until(() => network.delivered[4][6].length === 6, 100);
});

test('a message that is stuck is rarely repeated, and makes no other message go twice', () => {
  const network = new Network();
  network.alter = (from, to) => (from === 0 && to !== 1 ? [] : undefined);
  network.member(0).broadcast('last words');
  network.cutOff.add(0);
  network.pass(200);
  const counts = [0, 0];
  network.alter = (from, to, messages) => {
    if (from !== 1 || to !== 2) return;
    for (const message of messages)
      if (isKind(message, message.sender === 0 ? 'echo' : 'initial')) counts[message.sender] += 1;
  };
  for (let tick = 0; tick < 160; tick += 1) {
    network.member(1).broadcast('m');
    network.pass(1);
  }
  expect(counts[0]).toBeLessThanOrEqual(2);
  expect(counts[1]).toBe(160);
});

test.each([
  ['votes for instances behind one that never begins', 2, 1_000, false],
  ['shards of different words', 1, 30, true],
])('a liar that leaves %s costs the others little traffic', (_, first, last, inShards) => {
  const network = new Network({ n: 7, f: 2, payloadBytes: 70_000 });
  network.cutOff = new Set([5, 6]);
  for (let instance = first; instance <= last; instance += 1)
    for (const to of [0, 1, 2, 3, 4]) {
      const payload = new Uint8Array(inShards ? 70_000 : 1).fill(to);
      const body = inShards
        ? network.wire.wordOf(6, instance, payload).shardOf(to)
        : { kind: 'initial', payload };
      network.tell(6, to, [{ sender: 6, instance, body }]);
    }
  network.pass(100);
  const before = network.bytesSent;
  network.pass(200);
  // For each member and second. Most of it is STATUS.
  expect((network.bytesSent - before) / 7 / 5).toBeLessThan(8_000);
});
