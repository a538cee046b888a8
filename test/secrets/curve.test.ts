// libsodium against @noble/curves, with which 0.13.0 computes. Members of the two would part over any word that only one accepts.
import { ristretto255, ristretto255_hasher } from '@noble/curves/ed25519.js';
import { numberToBytesLE } from '@noble/curves/utils.js';
import { beforeAll, expect, test } from 'vitest';
import { Prng } from '../../src/base/prng.ts';
import { Fn, G, Point, publicSum, times, ZERO } from '../../src/secrets/crypto/curve.ts';
import { pointNamed } from '../../src/secrets/crypto/hash.ts';
import { load } from '../../src/secrets/crypto/sodium.ts';
import { runs } from '../kit/runs.ts';

const Oracle = ristretto255.Point;
const [P, L] = [2n ** 255n - 19n, Oracle.Fn.ORDER];
const hex = (bytes) => Buffer.from(bytes).toString('hex');
const wordOf = (number) => numberToBytesLE(BigInt.asUintN(256, number), 32);
const numberOf = (word) => BigInt(`0x${hex(word.toReversed())}`);
const oracleTimes = (k, point) => point.multiplyUnsafe(Oracle.Fn.create(k));

beforeAll(load);

function accepts(type, word) {
  try {
    type.fromBytes(word);
    return true;
  } catch {
    return false;
  }
}

/** The words around each boundary, and each valid one with every change that keeps its value or its sign's square. */
function edgeWords() {
  const around = [0n, L, 2n * L, P, 2n ** 255n, 2n * P].flatMap((edge) =>
    Array.from({ length: 81 }, (_, at) => edge + BigInt(at - 40)),
  );
  const valid = Array.from({ length: 16 }, (_, k) => numberOf(oracleTimes(BigInt(k), Oracle.BASE).toBytes()));
  const twins = valid.flatMap((s) => [s, P - s, s + P, s + 2n ** 255n, 2n * P - s]);
  const lengths = [0, 31, 33, 64].map((length) => new Uint8Array(length));
  return [...[...around, ...twins].map(wordOf), ...lengths];
}

test.each([
  ['points', Point, Oracle],
  ['scalars', Fn, Oracle.Fn],
])('both refuse the same words as %s', (_, own, oracle) => {
  const prng = new Prng(1);
  // A mask makes most random words canonical.
  const random = Array.from({ length: runs(2_000) }, () =>
    wordOf(numberOf(prng.bytes(32)) & prng.pick([-1n, 2n ** 255n - 2n, 2n ** 253n - 1n])),
  );
  const words = [...edgeWords(), ...random];
  expect(words.filter((word) => accepts(own, word) !== accepts(oracle, word)).map(hex)).toEqual([]);
  expect(new Set(words.map((word) => accepts(own, word))).size).toBe(2);
});

test('both compute the same, also with zero and with scalars beyond the order', () => {
  const prng = new Prng(2);
  const scalars = [0n, 1n, 2n, -1n, L - 1n, L, L + 1n, 2n ** 255n, numberOf(prng.bytes(32))];
  const points = [Oracle.ZERO, Oracle.BASE, oracleTimes(numberOf(prng.bytes(32)), Oracle.BASE)];
  const pairs = [
    [ZERO, Oracle.ZERO],
    [G, Oracle.BASE],
    ...points.map((Q) => [Point.fromBytes(Q.toBytes()), Q]),
  ];
  for (const [own, Q] of pairs) {
    for (const k of scalars) {
      const product = oracleTimes(k, Q);
      const results = [
        times(k, own),
        publicSum([k, 1n], [own, G]),
        own.subtract(times(k, own)),
        own.negate().add(own),
      ];
      const expected = [product, product.add(Oracle.BASE), Q.subtract(product), Oracle.ZERO];
      expect(results.map(({ word }) => hex(word))).toEqual(expected.map((R) => R.toHex()));
    }
  }
});

test.each(['', 'chain', 'größe 😀'])('both hash the name "%s" to the same point', (name) => {
  const expected = ristretto255_hasher.hashToCurve(Buffer.from(name), { DST: 'quorumcast/secrets/1' });
  expect(hex(pointNamed(name).word)).toBe(expected.toHex());
});
