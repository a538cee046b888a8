// Long messages in shards: beside loss, liars, members that lag, and members that know no shards.
import { expect, test } from 'vitest';
import { encodeBatch } from '../../../src/base/codec/batch.ts';
import { ErasureCode } from '../../../src/base/crypto/erasure/code.ts';
import { codingOf } from '../../../src/protocol/broadcast/code-word.ts';
import { settingsOf } from '../../../src/protocol/broadcaster/settings.ts';
import { Committee } from '../../../src/protocols.ts';
import { runs } from '../../kit/runs.ts';
import { Network, numbered } from './network.ts';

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

test('messages go whole until every member has been heard, and in shards although one then falls silent', () => {
  const network = networkOf();
  network.cutOff.add(6);
  expect(copiesOf(network)).toBe(6);
  network.cutOff.clear();
  network.pass(100);
  network.cutOff.add(6);
  expect(copiesOf(network)).toBe(2);
});

test('liars that greet only the sender cannot make it send shards that others ignore', () => {
  const network = networkOf();
  network.alter = (from, to) => (from >= 5 && to !== 0 ? [] : undefined);
  network.member(0).broadcast(long('m'));
  network.until(() => [0, 1, 2, 3, 4].every((id) => network.delivered[id][0].length === 1), 40);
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
function disperse(network, instances, isBad, holders = [0, 1, 2, 3, 4]) {
  const committee = new Committee(7, 2);
  const { hasher } = settingsOf({
    committee,
    self: 6,
    payloadBytes: BYTES,
    send() {},
    onDeliver() {},
    onGap() {},
  });
  const code = new ErasureCode(committee.quorums.dataShards, 7);
  const encode = code.encode.bind(code);
  if (isBad) code.encode = (payload) => encode(payload).map((shard, at) => shard.with(20, at * at * at));
  for (const instance of instances) {
    const word = codingOf(hasher, code, 6, instance).encode(encodeBatch([Buffer.from(long(`m${instance}`))]));
    const send = (from, to, body) => {
      const messages = [{ kind: 'instance', sender: 6, instance, body }];
      const [packet] = network.codec.encode({ tick: 1, echoedTick: 1, isCurrent: true, messages });
      network.member(to).receive(from, packet);
    };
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

test('a member that alone has decoded a liar’s messages keeps them until the others have', () => {
  const network = networkOf({ liars: [6], retention: { bytes: 1, instances: 16_384, window: 2 } });
  network.pass(45);
  network.cutOff = new Set([5, 6]);
  // Only member 0 gets the others' shards, or any payload.
  network.alter = (_, to, messages) =>
    to === 0 ? undefined : messages.filter(({ body }) => !body?.shard && !body?.payload);
  for (let instance = 1; instance <= 6; instance += 1) {
    disperse(network, [instance], false, [0, 1, 2]);
    network.pass(10);
  }
  expect(network.correct.map((id) => network.delivered[id][6].length)).toEqual([6, 0, 0, 0, 0, 0]);
  network.alter = undefined;
  network.until(() => [0, 1, 2, 3, 4].every((id) => network.delivered[id][6].length === 6));
  expect(network.gaps.flat()).toEqual([]);
});

test('a liar whose messages too few acknowledge gets only two budgets of them delivered', () => {
  const network = networkOf({ liars: [6], retention: { bytes: 1, instances: 16_384, window: 2 } });
  network.pass(45);
  network.cutOff = new Set([5, 6]);
  network.alter = (from, to, messages) =>
    from === 4 && to === 0 ? messages.filter(({ kind }) => kind !== 'status') : undefined;
  for (let instance = 1; instance <= 40; instance += 1) {
    disperse(network, [instance], false);
    network.pass(4);
  }
  // Two are always retained.
  expect(network.delivered[0][6]).toHaveLength(2 + 32);
  network.alter = undefined;
  network.cutOff.delete(5);
  network.until(() => network.delivered[0][6].length === network.delivered[1][6].length);
});
