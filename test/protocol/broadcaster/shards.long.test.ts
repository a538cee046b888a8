// Long messages in shards: beside loss, liars, and members that lag.
import { expect, test } from 'vitest';
import { HASHING } from '../../../src/host/platform/node-crypto.ts';
import { runs } from '../../kit/runs.ts';
import { Network, numbered } from './network.ts';
import { statusOf } from './wire.ts';

const BYTES = 70_000;
const long = (text) => text.padEnd(BYTES);
const networkOf = (options) =>
  new Network({ n: 7, f: 2, payloadBytes: BYTES, packetBytesMax: BYTES + 1_024, ...options });
const allHave = (network, sender, count) => () =>
  network.correct.every((id) => network.delivered[id][sender].length === count);

/** The bytes that member 0 sends until all have its message, in lengths of that message. */
function copiesOf(network) {
  let sent = 0;
  network.onSend = (from, _, bytes) => (sent += from === 0 ? bytes.length : 0);
  const seq = network.member(0).broadcast(long('m'));
  network.until(() =>
    network.correct.every((id) => network.cutOff.has(id) || network.delivered[id][0].length === seq),
  );
  return Math.round(sent / BYTES);
}

test('from seven members on, a sender uploads its first long message about twice', () => {
  const sizes = [
    [6, 1],
    [7, 2],
    [16, 5],
  ];
  expect(sizes.map(([n, f]) => copiesOf(networkOf({ n, f })))).toEqual([5, 2, 3]);
});

test.each([
  { n: 21, bytes: 65_535, isWhole: true },
  { n: 22, bytes: 12_483, isWhole: true },
  { n: 22, bytes: 12_484, isWhole: false },
  { n: 64, bytes: 4_162, isWhole: false },
])('with the default settings among $n, $bytes bytes go whole: $isWhole', ({ n, bytes, isWhole }) => {
  const network = new Network({ n, f: Math.floor((n - 1) / 3) });
  const kinds = new Set();
  // Member 1 misses the first copy.
  network.cutOff.add(1);
  network.alter = (from, _, messages) => {
    if (from === 0) for (const { body } of messages) kinds.add(body?.kind);
  };
  network.member(0).broadcast('m'.padEnd(bytes));
  network.pass(3);
  network.cutOff.clear();
  network.until(allHave(network, 0, 1));
  expect([kinds.has('initial'), kinds.has('shard'), network.faults]).toEqual([isWhole, !isWhole, []]);
});

test('shards need no word from the f members that never start', () => {
  const network = networkOf({ n: 16, f: 5 });
  network.cutOff = new Set([11, 12, 13, 14, 15]);
  expect(copiesOf(network)).toBe(3);
});

test.each([7, 16, 22])('each of %i members hashes under 3.2 copies of a long message', (n) => {
  let hashed = 0;
  const sha256 = (...parts) => {
    for (const { length } of parts) hashed += length;
    return HASHING.sha256(...parts);
  };
  copiesOf(networkOf({ n, f: (n - 1) / 3, hashing: { ...HASHING, sha256 } }));
  expect(hashed / n / BYTES).toBeLessThan(3.2);
});

test('a decoded message has a buffer of its own length', () => {
  const network = networkOf();
  const payloads = [];
  network.onDeliver = ({ payload }) => payloads.push(payload);
  copiesOf(network);
  expect(new Set(payloads.map(({ buffer }) => buffer.byteLength))).toEqual(new Set([BYTES]));
});

test.each([2, 3].flatMap((f) => [1, 2, 3].map((more) => ({ n: 3 * f + more, f }))))(
  'all deliver the same despite loss, a lying sender and helpers that spoil shards (n = $n, f = $f)',
  ({ n, f }) => {
    for (let seed = 1; seed <= Math.max(1, runs(4)); seed += 1) {
      const liars = Array.from({ length: f }, (_, at) => n - 1 - at);
      const network = networkOf({ n, f, liars, seed, delayTicks: 3 });
      let shards = 0;
      network.alter = (from, _, messages) =>
        messages.map((message) => {
          const { body, sender } = message;
          shards += Number(body?.kind === 'shard');
          const field = { shard: 'shard', payload: 'payload' }[body?.kind];
          if (!liars.includes(from) || sender === from || field === undefined) return message;
          return { ...message, body: { ...body, [field]: body[field].with(0, body[field][0] ^ 1) } };
        });
      network.pass(45);
      network.lostPercent = 20;
      for (let seq = 1; seq <= 3; seq += 1) {
        network.member(0).broadcast(seq === 2 ? 'm2' : long(`m${seq}`));
        for (const face of [0, 1]) network.member(n - 1, face).broadcast(long(`story ${face}`));
      }
      network.pass(network.prng.below(30));
      if (seed % 2 === 1) network.cutOff = new Set(liars);
      network.pass(300);

      const [first, ...others] = network.correct.map((id) => network.delivered[id]);
      expect(first[0], `seed ${seed}`).toEqual(numbered(1, 3, (seq) => `m${seq}`));
      for (const other of others) expect(other, `seed ${seed}`).toEqual(first);
      expect(network.faults.filter(({ accused }) => !liars.includes(accused))).toEqual([]);
      expect(shards).toBeGreaterThan(n);
    }
  },
);

test('a member that was cut off catches up on messages that went in shards', () => {
  const network = networkOf();
  network.pass(45);
  network.cutOff.add(6);
  for (let seq = 1; seq <= 30; seq += 1) network.member(0).broadcast(long(`m${seq}`));
  network.until(() => network.delivered[1][0].length === 30);
  network.cutOff.clear();
  network.until(allHave(network, 0, 30), 100);
  expect([network.delivered[6][0], network.faults]).toEqual([numbered(1, 30, (seq) => `m${seq}`), []]);
});

/** Member 6 sends the shards of these messages to the `holders`, and member 5 echoes. With `isBad` they do not decode. */
function disperse(network, instances, isBad, holders = [0, 1, 2, 3, 4], text = long) {
  for (const instance of instances) {
    const word = network.wire.wordOf(6, instance, Buffer.from(text(`m${instance}`)), isBad);
    const send = (from, to, body) => network.tell(from, to, [{ sender: 6, instance, body }]);
    for (const to of holders) send(6, to, word.shardOf(to));
    for (const to of [0, 1, 2, 3, 4]) send(5, to, { kind: 'echo', digest: word.digest });
  }
}

test('shards that do not decode are an empty message for all, also for a member that catches up', () => {
  const network = networkOf({ liars: [6] });
  network.pass(45);
  network.cutOff = new Set([5, 6]);
  const instances = Array.from({ length: 12 }, (_, at) => at + 1);
  disperse(network, instances, true);
  network.until(() => network.delivered[0][6].length === 12);
  network.cutOff.delete(5);
  network.until(allHave(network, 6, 12), 200);
  for (const id of network.correct) expect(network.delivered[id][6]).toEqual(numbered(1, 12, () => ''));
  expect(new Set(network.faults.map(({ accused, code }) => `${accused} ${code}`))).toEqual(
    new Set(['6 inconsistent-shards']),
  );
});

test('members that reach only one of them while a liar sends bad shards catch up, although liars call those gone', () => {
  const network = networkOf();
  network.cutOff = new Set([5, 6]);
  network.alter = (from, to, messages) => {
    // The liars keep the members answering.
    for (const { body, ...about } of to >= 5 ? messages : [])
      if (body.kind === 'ping') network.tell(to, from, [{ ...about, body: { kind: 'pong' } }]);
    return from === 0 || to === 0 ? undefined : [];
  };
  for (let instance = 1; instance <= 260; instance += 1) {
    disperse(network, [instance], true, [0, 1, 2], String);
    const body = {
      kind: 'ready',
      digest: network.wire.wordOf(6, instance, Buffer.from(`m${instance}`), true).digest,
    };
    for (const liar of [5, 6])
      for (const to of [0, 1, 2, 3, 4]) network.tell(liar, to, [{ sender: 6, instance, body }]);
    network.pass(1);
  }
  for (const liar of [5, 6]) network.tell(liar, 2, [statusOf(6, 1, 20)]);
  network.pass(120);
  const counts = () => [0, 1, 2, 3, 4].map((id) => network.delivered[id][6].length);
  expect(counts()).toEqual([260, 0, 0, 0, 0]);
  network.alter = undefined;
  network.until(() => counts().every((count) => count === 260), 400);
  expect(network.gaps.flat()).toEqual([]);
});

test('a liar whose bad shards too few acknowledge is no longer echoed, until they have', () => {
  const network = networkOf({ keepBytes: 8 * BYTES });
  network.cutOff = new Set([5, 6]);
  network.alter = (from, _, messages) =>
    from === 4 ? messages.filter(({ body }) => body.kind !== 'status') : undefined;
  const lie = (instance) => {
    disperse(network, [instance], true);
    network.pass(4);
  };
  for (let instance = 1; instance <= 10; instance += 1) lie(instance);
  // A flight is two messages, or six shards.
  expect(network.delivered[0][6]).toHaveLength(6);
  network.alter = undefined;
  network.pass(30);
  lie(7);
  expect(network.delivered[0][6]).toHaveLength(7);
});

test('a member that catches up on bad shards beyond two windows accuses nobody but their sender', () => {
  const network = networkOf({ n: 40, f: 13 });
  const others = network.correct.slice(0, 26);
  const count = 2 * network.wire.settings.window + 8;
  network.cutOff = new Set(network.correct.slice(26));
  for (let instance = 1; instance <= count; instance += 1) {
    const [about, payload] = [{ sender: 39, instance }, Uint8Array.of(1)];
    const word = (instance === 1 || instance > count - 4) && network.wire.wordOf(39, instance, payload, true);
    const digest = word ? word.digest : network.wire.digestOf(39, instance, payload);
    for (const to of others) {
      network.tell(39, to, [{ ...about, body: word ? word.shardOf(to) : { kind: 'initial', payload } }]);
      network.tell(38, to, [{ ...about, body: { kind: 'ready', digest } }]);
    }
    if (instance % 50 === 0) network.pass(6);
  }
  network.until(() => others.every((id) => network.delivered[id][39].length === count), 100);
  network.cutOff.delete(26);
  network.until(() => network.delivered[26][39].length === count, 200);
  network.cutOff = new Set(others);
  network.pass(85);
  expect(network.faults.filter(({ accused }) => accused !== 39)).toEqual([]);
});
