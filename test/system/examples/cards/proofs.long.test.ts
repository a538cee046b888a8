// The cryptography of examples/cards, without a group.
import { createHash } from 'node:crypto';
import { bytesToNumberLE, numberToBytesLE } from '@noble/curves/utils.js';
import { describe, expect, test } from 'vitest';
import {
  challenge,
  decodeScalars,
  encode,
  Fn,
  G,
  generator,
  hash,
  Invalid,
  publicSum,
  randomScalar,
  range,
  split,
  times,
  ZERO,
} from '../../../../examples/cards/lib/crypto/curve.ts';
import { decodeDeck, encodeDeck, faceUp, read } from '../../../../examples/cards/lib/crypto/deck.ts';
import { announceKey, checkKey } from '../../../../examples/cards/lib/crypto/keys.ts';
import { proveLogarithm } from '../../../../examples/cards/lib/crypto/logarithm.ts';
import { checkShares, giveShares, subtractShares } from '../../../../examples/cards/lib/crypto/shares.ts';
import { checkShuffle, permute, proveShuffle } from '../../../../examples/cards/lib/crypto/shuffle.ts';
import { castVote, checkVote } from '../../../../examples/cards/lib/crypto/vote.ts';
import { computeHere } from '../../../../examples/cards/lib/jobs.ts';

const [HERE, ELSEWHERE] = [hash('here'), hash('elsewhere')];
const x = randomScalar();
const K = times(x, G);
const deck = encodeDeck(permute(K, faceUp([0, 7, 255])).output);
const card = deck.subarray(0, 64);
const input = decodeDeck(deck);
const dot = (a, b) => a.reduce((total, _, i) => total + a[i] * b[i], 0n);

describe('a second prover, which takes any matrix for the permutation', () => {
  const THREE = range(3);
  const H = generator('chain');
  const Hs = THREE.map((i) => generator(`position ${i}`));

  /** The transposed inverse, by cofactors. With it the weighted sums of input and output agree for any matrix. */
  function dualOf(M) {
    const at = (i, j) => M[i % 3][j % 3];
    const cofactors = THREE.map((i) =>
      THREE.map((j) => at(i + 1, j + 1) * at(i + 2, j + 2) - at(i + 1, j + 2) * at(i + 2, j + 1)),
    );
    const scale = Fn.inv(Fn.create(dot(M[0], cofactors[0])));
    return cofactors.map((row) => row.map((entry) => entry * scale));
  }

  /** Proves a preimage of the published linear map. Returns the message, and the equations that its witness breaks. */
  function prove(M, { committed = M, addToA = 0n, addToB = 0n, chainsU = false } = {}) {
    const [masks, r, rHat] = THREE.map(() => THREE.map(randomScalar));
    const A = dualOf(M).map((row, i) => publicSum([...row, masks[i] + addToA], [...input.A, G]));
    const B = dualOf(M).map((row, i) => publicSum([...row, masks[i], addToB], [...input.B, K, G]));
    const C = THREE.map((j) => publicSum([r[j], ...committed.map((row) => row[j])], [G, ...Hs]));
    const head = encode(encodeDeck({ A, B }), ...C);
    const seed = hash('shuffle', HERE, encode(K), deck, head);
    const u = THREE.map((j) => challenge(seed, 'u', j));
    const uPrime = M.map((row) => dot(row, u));
    const factors = chainsU ? u : uPrime;
    const chain = [H];
    for (const i of THREE) chain.push(publicSum([rHat[i], factors[i]], [G, chain[i]]));

    const map = ([k1, k2, k3, k4, ...rest]) => [
      publicSum([k1], [G]),
      publicSum([k2], [G]),
      publicSum([k3, ...rest.slice(3)], [G, ...Hs]),
      publicSum([-k4, ...rest.slice(3)], [G, ...A]),
      publicSum([-k4, ...rest.slice(3)], [K, ...B]),
      ...THREE.map((i) => publicSum([rest[i], rest[3 + i]], [G, chain[i]])),
    ];
    const claims = [
      ['T1', publicSum([1n, 1n, 1n, -1n, -1n, -1n], [...C, ...Hs])],
      ['T2', publicSum([1n, -u[0] * u[1] * u[2]], [chain[3], H])],
      ['T3', publicSum(u, C)],
      ['T4A', publicSum(u, input.A)],
      ['T4B', publicSum(u, input.B)],
      ...chain.slice(1).map((link) => ['the chain', link]),
    ];
    const lastMask = dot(rHat, [factors[1] * factors[2], factors[2], 1n]);
    const witness = [r[0] + r[1] + r[2], lastMask, dot(r, u), dot(masks, uPrime), ...rHat, ...uPrime];
    const broken = map(witness).flatMap((point, i) => (point.equals(claims[i][1]) ? [] : claims[i][0]));
    const nonces = witness.map(randomScalar);
    const c = challenge(seed, 'c', encode(...chain.slice(1)), encode(...map(nonces)));
    const message = encode(head, ...chain.slice(1), c, ...witness.map((secret, i) => nonces[i] - c * secret));
    return { message, broken: [...new Set(broken)] };
  }

  const cycle = [
    [0n, 1n, 0n],
    [0n, 0n, 1n],
    [1n, 0n, 0n],
  ];
  const scaled = [
    [2n, 0n, 0n],
    [0n, Fn.inv(2n), 0n],
    [0n, 0n, 1n],
  ];
  const blended = [
    [2n, -1n, 0n],
    [-1n, 2n, 0n],
    [0n, 0n, 1n],
  ];

  test('is accepted with a permutation', () => {
    const { message, broken } = prove(cycle);
    expect(broken).toEqual([]);
    checkShuffle(HERE, K, deck, message);
  });

  test.each([
    ['T1', scaled, {}],
    ['T2', blended, {}],
    ['T3', scaled, { committed: cycle }],
    ['T4A', cycle, { addToA: 1n }],
    ['T4B', cycle, { addToB: 1n }],
    ['the chain', blended, { chainsU: true }],
  ])('is refused with a witness that breaks only %s', (equation, matrix, options) => {
    const { message, broken } = prove(matrix, options);
    expect(broken).toEqual([equation]);
    expect(() => checkShuffle(HERE, K, deck, message)).toThrow(Invalid);
  });
});

describe.each([
  { kind: 'key', points: 1, make: () => announceKey(HERE, x), check: checkKey },
  {
    kind: 'shuffle',
    points: 4,
    make: () => proveShuffle(HERE, K, card, permute(K, card)),
    check: (context, message) => checkShuffle(context, K, card, message),
  },
  {
    kind: 'share',
    points: 1,
    make: () => giveShares(HERE, x, card),
    check: (context, message) => checkShares(context, encode(K), card, message),
  },
  {
    kind: 'vote',
    points: 3,
    make: () => castVote(HERE, K, 1),
    check: (context, message) => checkVote(context, K, message),
  },
])('a $kind', ({ points, make, check }) => {
  const message = make();

  test('is valid only in its context, and with its length', () => {
    check(HERE, message);
    expect(() => check(ELSEWHERE, message)).toThrow(Invalid);
    for (const other of [encode(), message.subarray(0, -1), encode(message, 0n), message.map(() => 0)])
      expect(() => check(HERE, other)).toThrow(Invalid);
  });

  test('is refused with any word changed, or encoded in a second way', () => {
    const plus = (word, k) => numberToBytesLE(bytesToNumberLE(word) + k, 32);
    const words = split(message, 32);
    for (const [at, word] of words.entries())
      for (const other of at < points
        ? [ZERO, plus(word, 2n ** 255n)]
        : [plus(word, 1n), plus(word, Fn.ORDER)])
        expect(() => check(HERE, encode(...words.with(at, other)))).toThrow(Invalid);
  });
});

test('a key must not be the identity, nor cancel another', () => {
  expect(() => checkKey(HERE, announceKey(HERE, 0n))).toThrow(Invalid);
  const rogue = times(9n, G).subtract(K);
  const proof = proveLogarithm({ context: HERE, bases: [G], images: [rogue] }, 9n);
  expect(() => checkKey(HERE, encode(rogue, proof))).toThrow(Invalid);
});

test('a shuffle keeps the values, and its proof fits no other key or input', () => {
  const message = proveShuffle(HERE, K, deck, permute(K, deck));
  checkShuffle(HERE, K, deck, message);
  const output = message.subarray(0, deck.length);
  expect(new Set(read(subtractShares(output, [giveShares(HERE, x, output)]), 0n))).toEqual(
    new Set([0, 7, 255]),
  );
  expect(() => checkShuffle(HERE, K.double(), deck, message)).toThrow(Invalid);
  expect(() => checkShuffle(HERE, K, encode(...split(deck, 64).reverse()), message)).toThrow(Invalid);
});

test('three cards reach all six orders', () => {
  const orders = new Set();
  for (let tries = 0; orders.size < 6 && tries < 200; tries += 1) orders.add(`${permute(G, deck).from}`);
  expect(orders.size).toBe(6);
});

test('false shares are refused although their errors cancel, under equal weights or those of the true shares', () => {
  function sharesWith(errors) {
    const D = input.A.map((A, i) => publicSum([x, errors[i]], [A, G]));
    const context = hash('shares', HERE, encode(K), deck, encode(...D));
    const weights = [1n, challenge(context, 1), challenge(context, 2)];
    const proof = proveLogarithm(
      { context, bases: [G, publicSum(weights, input.A)], images: [K, publicSum(weights, D)] },
      x,
    );
    return { weights, check: () => checkShares(HERE, encode(K), deck, encode(...D, proof)) };
  }
  const { weights, check } = sharesWith([0n, 0n, 0n]);
  check();
  expect(sharesWith([1n, 0n, 0n]).check).toThrow(Invalid);
  expect(sharesWith([0n, 1n, -1n]).check).toThrow(Invalid);
  expect(sharesWith([-weights[1], 1n, 0n]).check).toThrow(Invalid);
});

test('two proofs of one shuffle share no nonce, which would show the permutation', () => {
  const witness = permute(K, deck);
  const nonces = [HERE, ELSEWHERE].flatMap((context) => {
    const message = proveShuffle(context, K, deck, witness);
    const seed = hash('shuffle', context, encode(K), deck, message.subarray(0, 9 * 32));
    const [c, ...responses] = decodeScalars(message.subarray(12 * 32));
    return responses.slice(-3).map((s, i) => Fn.create(s + c * challenge(seed, 'u', witness.from[i])));
  });
  expect(new Set(nonces).size).toBe(6);
});

test('equal votes share no mask, under one key or under related keys', () => {
  const masks = [K, K, K.add(G)].map((key) => `${castVote(HERE, key, 1).subarray(0, 32)}`);
  expect(new Set(masks).size).toBe(3);
});

test('a check is false for an invalid message, and fails for any other cause', async () => {
  expect(await computeHere('checkKey', HERE, new Uint8Array(96).fill(255))).toBe(false);
  await expect(computeHere('checkKey', null, announceKey(HERE, x))).rejects.toThrow(TypeError);
});

test('hashed parts carry their lengths', () => {
  expect(Buffer.from(hash('ab', 7, Uint8Array.of(33)))).toEqual(
    createHash('sha512').update('2:ab1:71:!').digest(),
  );
});
