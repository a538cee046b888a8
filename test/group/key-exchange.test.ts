// Native X25519 may be missing or refuse keys, and must give the results of the portable code all the same.
import { expect, test } from 'vitest';
import { fromHex, toHex } from '../../src/base/bytes.ts';
import { compute, portableExchange } from '../../src/group/books/key-exchange.ts';
import { nodeExchange } from '../../src/group/platforms/node-ciphers.ts';
import { webExchange } from '../../src/group/platforms/x25519.ts';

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

test('a native result is used as it is', async () => {
  expect(await resultsWith(async () => () => secret)).toEqual(keys.map(() => toHex(secret)));
});
