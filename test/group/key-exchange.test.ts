// Native X25519 may be missing or refuse keys, and must give the results of the portable code all the same.
import { expect, test } from 'vitest';
import { fromHex, toHex } from '../../src/base/bytes.ts';
import { Prng } from '../../src/base/prng.ts';
import { compute, portableExchange } from '../../src/group/books/key-exchange.ts';
import { exchangeKeyOf, portableSharedSecret, sharedSecret } from '../../src/group/links/noise.ts';
import { nodeExchange } from '../../src/group/platforms/node-ciphers.ts';
import { webExchange } from '../../src/group/platforms/x25519.ts';
import { nativeX25519 } from '../../src/keys/platform-crypto.ts';

const secret = new Uint8Array(32).fill(7);
const low = (byte) => fromHex(byte.padEnd(64, '0'));
// The base point, a point of the twist, and three points of small order.
const keys = [low('09'), low('02'), low('00'), low('01'), fromHex(`ec${'ff'.repeat(30)}7f`)];
const expected = keys.map((key) => toHex(portableExchange(secret, key)));

async function resultsWith(exchange) {
  function* computation() {
    return yield [{ secret, keys }];
  }
  const [results] = await compute(computation(), { exchange, clock: { soon: setImmediate } });
  return results.map(toHex);
}

const refuse = () => {
  throw new Error('refused');
};

test('a key of small order gives zeros, and no other does', () => {
  expect(expected.map((result) => result === '00'.repeat(32))).toEqual([false, false, true, true, true]);
});

test.each([
  ["Node's X25519", nodeExchange],
  ['WebCrypto', webExchange],
])('%s gives the portable results, and computes those of ordinary keys itself', async (_, exchange) => {
  expect(await resultsWith(exchange)).toEqual(expected);
  expect(toHex(await (await exchange(secret))(keys[0]))).toBe(expected[0]);
});

test.each([
  ['is missing', refuse],
  ['refuses every public key', async () => refuse],
  ['gives too few bytes', async () => () => new Uint8Array(31)],
])('the portable code decides where native X25519 %s', async (_, exchange) => {
  expect(await resultsWith(exchange)).toEqual(expected);
});

test('handshakes in Node get the portable results, also for small orders, unreduced points and wrong lengths', () => {
  const prng = new Prng(1);
  const small = [
    'e0eb7a7c3b41b8ae1656e3faf19fc46ada098deb9c32b1fd866205165f49b800',
    '5f9c95bca3508c24b1d0b1559c83ef5b04445cc4581c8e86d8224eddd09f1157',
    `ed${'ff'.repeat(30)}7f`,
    `ee${'ff'.repeat(30)}7f`,
  ].map(fromHex);
  const points = [...keys, ...small, fromHex(`${'ff'.repeat(31)}7f`), prng.bytes(32), prng.bytes(33)];
  for (const key of [...points, ...points.map((point) => point.with(31, point[31] ^ 0x80)), prng.bytes(31)]) {
    const own = prng.bytes(32);
    const portable = portableSharedSecret(own, key);
    expect([nativeX25519(own, key), sharedSecret({ secret: own }, key)]).toEqual([portable, portable]);
  }
  expect(small.flatMap((key) => sharedSecret({ secret }, key) ?? [])).toEqual([]);
  expect(toHex(exchangeKeyOf(secret).publicKey)).toBe(expected[0]);
});

test('a native result is used as it is', async () => {
  expect(await resultsWith(async () => () => secret)).toEqual(keys.map(() => toHex(secret)));
});
