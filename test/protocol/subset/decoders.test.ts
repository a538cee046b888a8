import { expect, test } from 'vitest';
import * as api from '../../../src/protocols.ts';
import { runs } from '../../kit/runs.ts';

const sha256 = api.portableSha256;
const scope = { cluster: sha256(), epoch: 1, instance: Uint8Array.of(1) };
const hasher = new api.PayloadHasher(sha256, scope.cluster);
const PAYLOAD_BYTES_MAX = 2_000;

function kindsOf(committee, prng) {
  const toss = () => prng.below(2);
  const names = [[1], ...committee.ids.map((id) => [1, 0, id])].map((name) => Uint8Array.from(name));
  const ids = names.flatMap((instance) =>
    Array.from({ length: 20 }, (_, at) => ({ ...scope, instance, round: at + 1 })),
  );
  const dealt = api.dealCoins({ committee, sha256, ids, random: (bytes) => prng.bytes(bytes) });
  const coinOf = (self) => new api.DealtCoin({ committee, self, sha256, shares: dealt[self] });
  const bounds = { committee, payloadBytesMax: PAYLOAD_BYTES_MAX };
  const digestOf = (proposer, payload) => hasher.digest(proposer, 1, payload);
  const shared = { ...bounds, form: 'early', valid: () => true, digestOf, toss, scope };
  const local = [(self) => api.localSubset({ ...shared, self }), api.encodeBracha87, api.decodeBracha87];
  const common = [
    (self) => api.brachaSubset({ ...shared, self, coin: coinOf(self) }),
    api.encodeAgreement,
    api.decodeAgreement,
  ];
  const subset = (Protocol, decode, [optionsOf, encodeInner, decodeInner]) => ({
    create: (self) => new Protocol(optionsOf(self)),
    encode: (message) => api.encodeSubset(message, encodeInner),
    decode: (bytes) => decode(bytes, bounds, decodeInner),
    input: () => prng.bytes(prng.pick([0, 3, PAYLOAD_BYTES_MAX])),
  });
  return {
    Bracha87: {
      create: (self) => new api.Bracha87({ committee, self, toss }),
      encode: api.encodeBracha87,
      decode: (bytes) => api.decodeBracha87(bytes, committee),
      input: toss,
    },
    BinaryAgreement: {
      create: (self) => new api.BinaryAgreement({ committee, self, scope, coin: coinOf(self) }),
      encode: api.encodeAgreement,
      decode: api.decodeAgreement,
      input: toss,
    },
    CommonSubset: subset(api.CommonSubset, api.decodeSubset, local),
    MultiValuedAgreement: subset(api.MultiValuedAgreement, api.decodeSubset, common),
    ValueAgreement: subset(api.ValueAgreement, api.decodeValue, local),
  };
}

function damaged(bytes, prng) {
  const at = prng.below(Math.min(bytes.length, 12));
  return prng.pick([
    bytes,
    bytes.subarray(0, at),
    bytes.with(at, prng.below(10)),
    bytes.with(at, 255),
    prng.bytes(at),
  ]);
}

/** The last f members send a damaged copy of each message that they see. Returns the outputs of the others. */
function play({ create, encode, decode, input }, { n, f, ids }, prng) {
  const members = ids.slice(0, n - f).map(create);
  const [queue, outputs] = [[], []];
  const carryOut = (from, effects = []) => {
    for (const { kind, to, message, output, accused } of effects) {
      if (kind === 'output') outputs.push(output.value ?? output);
      if (kind === 'fault') expect(accused).toBeGreaterThanOrEqual(n - f);
      for (const receiver of kind === 'broadcast' ? ids : kind === 'send' ? [to] : []) {
        const bytes = encode(message);
        if (receiver < n - f) queue.push([from, receiver, bytes]);
        else if (kind === 'broadcast') queue.push([receiver, prng.below(n - f), damaged(bytes, prng)]);
      }
    }
  };
  for (const [self, member] of members.entries()) carryOut(self, member.propose(input()));
  for (let round = 0; queue.length > 0 && round < 1_000; round += 1) {
    for (const [from, to, bytes] of queue.splice(0)) {
      const decoded = decode(bytes);
      if (decoded.ok) carryOut(to, members[to].handle(from, decoded.value));
      else if (from < n - f) expect.unreachable(`a correct message is ${decoded.error}`);
    }
    for (const [self, member] of members.entries()) carryOut(self, member.retry?.());
  }
  return outputs;
}

test.each([1, 2])('agreements decide through the exported codecs, whatever bytes %i liars send', (f) => {
  const [committee, prng] = [new api.Committee(3 * f + 1, f), new api.Prng(f)];
  for (const [name, kind] of Object.entries(kindsOf(committee, prng)))
    for (let run = 0; run < Math.max(1, runs(f === 1 ? 40 : 3)); run += 1) {
      const outputs = play(kind, committee, prng);
      expect(outputs, name).toEqual(Array.from({ length: 2 * f + 1 }, () => outputs[0]));
    }
});

test('a value beyond the limit, and a message of the other protocol, are refused', () => {
  const bounds = { committee: new api.Committee(4, 1), payloadBytesMax: 4 };
  const isOk = (decode, message) => decode(api.encodeSubset(message), bounds, api.decodeBracha87).ok;
  const decided = (bytes) => ({ kind: 'decided', value: new Uint8Array(bytes) });
  expect([decided(4), decided(5), { kind: 'done' }].map((each) => isOk(api.decodeValue, each))).toEqual([
    true,
    false,
    false,
  ]);
  expect([decided(4), { kind: 'done' }].map((each) => isOk(api.decodeSubset, each))).toEqual([false, true]);
});
