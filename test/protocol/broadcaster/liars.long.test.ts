// Liars that aim at what the second version of packets has added: its offer, the wide window, and shards.
import { expect, test } from 'vitest';
import { encodeBatch } from '../../../src/base/codec/batch.ts';
import { ErasureCode } from '../../../src/base/crypto/erasure/code.ts';
import { HASHING } from '../../../src/host/platform/node-crypto.ts';
import { codingOf } from '../../../src/protocol/broadcast/code-word.ts';
import { settingsOf } from '../../../src/protocol/broadcaster/settings.ts';
import { Committee } from '../../../src/protocols.ts';
import { runs } from '../../kit/runs.ts';
import { Network } from './network.ts';

const LONG = 70_000;
const SEVEN = { n: 7, f: 2, payloadBytes: LONG };
const NOBODY = { self: 0, send() {}, onDeliver() {}, onGap() {} };

/** Members that have met. */
function met(options) {
  const network = new Network(options);
  network.pass(45);
  return network;
}

function settingsFor({ n = 4, f = 1, payloadBytes = undefined } = {}) {
  return settingsOf({ ...NOBODY, committee: new Committee(n, f), payloadBytes }, HASHING);
}

/** Hands a member these messages, in packets that echo its present tick. */
function tell(network, from, to, messages, fields = {}) {
  const packet = {
    tick: 1,
    echoedTick: network.tick,
    isCurrent: true,
    takesShards: true,
    messages,
    ...fields,
  };
  for (const bytes of network.codec.encode(packet)) network.member(to).receive(from, bytes);
}

const statusOf = (bases) => ({ kind: 'status', bases, resync: false });

/** Member 0 sends these messages, and member 1 delivers them. */
function spread(network, count, bytes = 8) {
  const last = network.delivered[1][0].length + count;
  for (let sent = 0; sent < count; sent += 1) network.member(0).broadcast(' '.repeat(bytes));
  network.until(() => network.delivered[1][0].length === last);
}

/** What member 6 sends as shards of a message. With `isBad` they do not decode. */
function wordOf(instance, text, isBad) {
  const { hasher, committee } = settingsFor(SEVEN);
  const code = new ErasureCode(committee.quorums.dataShards, 7, HASHING.product);
  const encode = code.encode.bind(code);
  if (isBad) code.encode = (payload) => encode(payload).map((shard, at) => shard.with(0, at ** 3));
  return codingOf(hasher, code, 6, instance).encode(encodeBatch([Buffer.from(text)]));
}

test('a liar that makes and withdraws the offer in turn is not sent the wide window again', () => {
  const network = met();
  network.cutOff.add(3);
  spread(network, 1_000);
  const packet = { tick: 1, echoedTick: 1, isCurrent: false, messages: [statusOf([1, 1, 1, 1])] };
  const [offer] = network.codec.encode(packet);
  const plain = offer.with(2, 0);
  plain.set(HASHING.sha256(settingsFor().digest, plain.subarray(0, -4)).subarray(0, 4), plain.length - 4);
  expect([offer, plain].map((bytes) => network.codec.decode(bytes).isCurrent)).toEqual([true, false]);

  const before = network.bytesSent;
  for (let turn = 0; turn < 20; turn += 1) network.member(0).receive(3, turn % 2 === 0 ? plain : offer);
  expect(network.bytesSent - before).toBe(0);
});

test('a liar that answers requests with shards delays a member that catches up about as much as a silent one', () => {
  const shard = {
    digest: new Uint8Array(32),
    length: 2,
    proof: new Uint8Array(64),
    shard: new Uint8Array(1),
  };
  const ticksBeside = (answersOf) => {
    const network = met();
    network.cutOff.add(3);
    spread(network, 1_500, 1_100);
    network.cutOff.clear();
    network.alter = (from, _, messages) =>
      from === 2
        ? messages.flatMap((one) => (one.body?.kind === 'payload' ? answersOf(one) : one))
        : undefined;
    const start = network.tick;
    network.until(() => network.delivered[3][0].length === 1_500);
    return network.tick - start;
  };
  const withShards = ticksBeside((answer) => ({ ...answer, body: { kind: 'shard', ...shard } }));
  expect(withShards).toBeLessThan(1.25 * ticksBeside(() => []));
});

test.each(['delivered', 'in flight'])(
  'a liar that asks for repetitions of messages that are %s makes their sender encode no more than it may be sent',
  (state) => {
    let hashed = 0;
    const sha256 = (...parts) => {
      for (const { length } of parts) hashed += length;
      return HASHING.sha256(...parts);
    };
    const network = met({ ...SEVEN, payloadBytes: 2 ** 20, hashing: { ...HASHING, sha256 } });
    network.cutOff.add(6);
    for (let sent = 0; sent < 100; sent += 1) network.member(1).broadcast('m');
    network.pass(20);
    if (state === 'in flight') network.cutOff.add(0);
    for (let sent = 0; sent < 50; sent += 1) network.member(0).broadcast(' '.repeat(LONG));
    network.pass(20);
    hashed = 0;
    // It keeps the rounds going with another stream. Five seconds allow 12.5 MiB, and an encoding hashes 10/3 of its payload.
    for (let round = 1; round <= 20; round += 1) {
      tell(network, 6, 0, [statusOf([state === 'delivered' ? 1 : 51, round, 1, 1, 1, 1, 1])]);
      network.pass(10);
    }
    expect(hashed > 0).toBe(state === 'delivered');
    expect(hashed).toBeLessThan((10 / 3) * (12.5 * 2 ** 20 + 50 * LONG));
  },
);

test('a liar cannot leave one member a wide window behind, and another between what the first two retain', () => {
  const network = met({ retention: { bytes: 2 ** 24, instances: 4_096, window: 64 } });
  network.cutOff.add(2);
  spread(network, 4_050);
  // The liar now votes only at the sender.
  network.alter = (from, to) => (from === 3 && to === 1 ? [] : undefined);
  for (let sent = 0; sent < 500; sent += 1) network.member(0).broadcast('m');
  network.pass(60);
  network.alter = undefined;
  network.cutOff = new Set([3]);
  const lastOf = (id) => network.delivered[id][0].at(-1);
  network.until(() => [0, 1, 2].every((id) => lastOf(id) === '4550 m'), 400);
});

test('liars cannot make one holder alone drop its shard, which a member that lags would wait for', () => {
  const network = met({ ...SEVEN, retention: { bytes: 1, instances: 16_384, window: 2 } });
  network.cutOff = new Set([4, 5, 6]);
  for (let instance = 1; instance <= 6; instance += 1) {
    const word = wordOf(instance, 'm'.repeat(100), true);
    const about = { kind: 'instance', sender: 6, instance };
    const votes = ['echo', 'ready'].map((kind) => ({ ...about, body: { kind, digest: word.digest } }));
    for (const to of [0, 1, 2]) tell(network, 6, to, [{ ...about, body: word.shardOf(to) }]);
    for (const liar of [5, 6]) for (const to of [0, 1, 2, 3]) tell(network, liar, to, votes);
    network.until(() => [0, 1, 2, 3].every((id) => network.delivered[id][6].length === instance));
  }
  for (const liar of [5, 6]) tell(network, liar, 0, [statusOf([1, 1, 1, 1, 1, 1, 7])]);
  network.pass(10);
  network.cutOff.delete(4);
  network.until(() => network.delivered[4][6].at(-1) === '6 ', 400);
});

test('whatever two liars make of true messages, ticks and flags, the others deliver the same and accuse only them', () => {
  for (let seed = 1; seed <= Math.max(1, runs(8)); seed += 1) {
    const network = new Network({ ...SEVEN, seed, lostPercent: 5, delayTicks: 2 });
    const { prng } = network;
    const pick = (list) => list[prng.below(list.length)];
    const correct = [0, 1, 2, 3, 4];
    const seen = [];
    let longest = 0;
    network.cutOff = new Set([5, 6]);
    network.onSend = (from, to, bytes) => {
      if (from < 5) longest = Math.max(longest, bytes.length);
      if (from < 5 && to >= 5) seen.push(...network.codec.decode(bytes).messages);
    };
    const lie = (from, to, messages) => {
      const [tick, echoedTick] = [0, 1].map(() => pick([0, network.tick, 2 ** 32, Number.MAX_SAFE_INTEGER]));
      tell(network, from, to, messages, { tick, echoedTick, takesShards: prng.chance(1, 2) });
    };
    const bent = (message) => {
      if (message.kind === 'status') return statusOf(message.bases.map((base) => pick([1, base, 2 ** 40])));
      const { body, instance } = message;
      const asked = 'digest' in body ? { kind: pick(['pull', 'echo', 'done']), digest: body.digest } : body;
      return { ...message, instance: instance + pick([0, 0, 0, 1, 2_000]), body: pick([body, asked]) };
    };
    for (let instance = 1; instance <= 8; instance += 1) {
      network.member(pick([0, 1])).broadcast(`m${instance}`.padEnd(pick([8, LONG])));
      network.pass(5);
      const words = ['a', 'b'].map((text) => wordOf(instance, text.repeat(300), prng.chance(1, 3)));
      const about = { kind: 'instance', sender: 6, instance };
      for (const to of correct) {
        const word = words[Number(prng.chance(1, 8))];
        const { digest } = words[0];
        lie(6, to, [{ ...about, body: word.shardOf(to) }]);
        for (const liar of [5, 6]) {
          const bodies = [word.shardOf(5), { kind: 'echo', digest }, { kind: 'ready', digest }];
          const votes = bodies.filter(() => prng.chance(3, 4)).map((body) => ({ ...about, body }));
          lie(liar, to, [statusOf([1, 1, 1, 1, 1, 1, 1]), ...votes]);
          for (let count = 0; count < 4; count += 1) lie(liar, to, [bent(pick(seen))]);
        }
      }
    }
    network.pass(300);

    const [first, ...others] = correct.map((id) => network.delivered[id]);
    expect(first[0].length + first[1].length, `seed ${seed}`).toBe(8);
    for (const other of others) expect(other, `seed ${seed}`).toEqual(first);
    expect([network.faults.filter(({ accused }) => accused < 5), network.gaps.flat()]).toEqual([[], []]);
    expect(longest).toBeLessThanOrEqual(LONG + 1_024);
  }
});
