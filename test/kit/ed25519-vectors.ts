// Keys and signatures on which Ed25519 libraries differ. They are of the kinds in "Taming the many EdDSAs" (Chalkias, Garillot and
// Nikolaenko, 2020).
import { createHash } from 'node:crypto';
import { ED25519_TORSION_SUBGROUP, ed25519 } from '@noble/curves/ed25519.js';
import { bytesToNumberLE, hexToBytes, numberToBytesLE } from '@noble/curves/utils.js';

export const { Point } = ed25519;
export const L = Point.Fn.ORDER;
const P = Point.Fp.ORDER;
export const SEED = new Uint8Array(32).fill(7);
export const { scalar: SECRET, point: KEY } = ed25519.utils.getExtendedPublicKey(SEED);
export const TORSION = ED25519_TORSION_SUBGROUP.map((hex) => Point.fromHex(hex));
export const MESSAGE = Buffer.from('pay 10');
export const NONCE = 12_345n;
export const NONCE_POINT = Point.BASE.multiply(NONCE);
/** The encodings of small-order points whose y is not reduced, or whose x is a negative zero. */
const NOT_CANONICAL = [P, P + 1n, ...[P, P + 1n, 1n, P - 1n].map((y) => y | (1n << 255n))].map((y) =>
  numberToBytesLE(y, 32),
);
export const SMALL = [...ED25519_TORSION_SUBGROUP.map((hex) => hexToBytes(hex)), ...NOT_CANONICAL];

function challenge(r, key, message) {
  return bytesToNumberLE(createHash('sha512').update(r).update(key).update(message).digest()) % L;
}

/** Signs with any R, whose part of prime order is `nonce` times the base point. */
export function signed(r, nonce, key = KEY.toBytes(), message = MESSAGE, secret = SECRET) {
  return Buffer.concat([r, numberToBytesLE((nonce + challenge(r, key, message) * secret) % L, 32)]);
}

/** Finds a message for which the torsion of a key drops out of the equation, so that a plain verifier accepts. */
export function cancelling(r, key) {
  for (let count = 0; ; count += 1) {
    const message = Buffer.from(`message ${count}`);
    if (challenge(r, key, message) % 8n === 0n) return message;
  }
}

/** Returns keys, messages and signatures as plain arrays, each with the verdict that follows from its construction. */
export function vectors() {
  const [key, r] = [KEY.toBytes(), NONCE_POINT.toBytes()];
  const good = signed(r, NONCE);
  const withS = (s) => Buffer.concat([r, numberToBytesLE(s, 32)]);
  const withKey = (other, secret) => [
    other,
    cancelling(r, other),
    signed(r, NONCE, other, cancelling(r, other), secret),
  ];
  const torsion = TORSION.filter((point) => !point.is0());
  const unreduced = Array.from({ length: 17 }, (_, at) => numberToBytesLE(P + 2n + BigInt(at), 32));
  const random = Array.from({ length: 16 }, (_, at) => createHash('sha256').update(`key ${at}`).digest());
  const valid = {
    'any nonce': [[key, MESSAGE, good], withKey(KEY.negate().toBytes(), L - SECRET)],
    'any length': [0, 1, 111, 112, 3_000].map((length) => {
      const message = Buffer.alloc(length, length);
      return [key, message, ed25519.sign(message, SEED)];
    }),
  };
  const invalid = {
    'another message': [[key, Buffer.from('pay 20'), good]],
    'small key': SMALL.map((point) => withKey(point, 0n)),
    'mixed key': torsion.map((point) => withKey(KEY.add(point).toBytes(), SECRET)),
    'foreign key': [...unreduced, ...random].map((other) => withKey(other, SECRET)),
    'small R': SMALL.map((point) => [key, MESSAGE, signed(point, 0n)]),
    'mixed R': torsion.map((point) => [key, MESSAGE, signed(NONCE_POINT.add(point).toBytes(), NONCE)]),
    'unreduced R': unreduced.map((point) => [key, MESSAGE, signed(point, 0n)]),
    'unreduced S': [1n, 2n, 8n, 14n].map((times) => [
      key,
      MESSAGE,
      withS(bytesToNumberLE(good.subarray(32)) + times * L),
    ]),
    'wrong length': [
      [key, MESSAGE, good.subarray(1)],
      [key, MESSAGE, Buffer.concat([good, Buffer.of(0)])],
      [key.subarray(1), MESSAGE, good],
      [Buffer.concat([key, Buffer.of(0)]), MESSAGE, good],
      [Buffer.alloc(0), MESSAGE, Buffer.alloc(0)],
    ],
  };
  return [valid, invalid].flatMap((kinds) =>
    Object.entries(kinds).flatMap(([kind, cases]) =>
      cases.map((parts, at) => ({
        name: `${kind} ${at}`,
        parts: parts.map((part) => [...part]),
        isValid: kinds === valid,
      })),
    ),
  );
}
