// The group ristretto255, its encoding, and the hashes of all proofs. The arithmetic is that of @noble/curves.
// In this folder points have capital letters, and scalars small ones. Nothing here has had an audit.
import { mulAddUnsafe } from '@noble/curves/abstract/curve.js';
import { ristretto255, ristretto255_hasher } from '@noble/curves/ed25519.js';
import { bytesToNumberLE } from '@noble/curves/utils.js';
import { sha512 } from '@noble/hashes/sha2.js';
import { bytesToHex, concatBytes, randomBytes, utf8ToBytes } from '@noble/hashes/utils.js';

export type Point = typeof ristretto255.Point.BASE;
export const { BASE: G, ZERO, Fn } = ristretto255.Point;

/** The version of the protocol. It is in every topic, proof and stored entry. */
export const VERSION = 'cards/1';
/** The length of a point, and of a scalar. */
export const WORD_BYTES = 32;

/** What every function `check…` throws for an invalid message. Any other error is this device's failure. */
export class Invalid extends Error {}

export function demand(isValid: boolean): void {
  if (!isValid) throw new Invalid();
}

export const range = (length: number): number[] => Array.from({ length }, (_, at) => at);

export function split(bytes: Uint8Array, size: number): Uint8Array[] {
  return range(Math.ceil(bytes.length / size)).map((at) => bytes.subarray(at * size, (at + 1) * size));
}

export function encode(...items: readonly (Point | bigint | Uint8Array)[]): Uint8Array {
  const parts = items.map((item) => {
    if (typeof item === 'bigint') return Fn.toBytes(Fn.create(item));
    return 'toBytes' in item ? item.toBytes() : item;
  });
  return concatBytes(...parts);
}

/** Each point and scalar has one encoding. noble refuses all others. */
function decodeWord<Value>(type: { fromBytes(word: Uint8Array): Value }, word: Uint8Array): Value {
  try {
    return type.fromBytes(word);
  } catch (cause) {
    throw new Invalid('not a canonical encoding', { cause });
  }
}

/** Keeps up to 1,024 points that take a square root to compute. Only for public points. */
function memoized(): (key: string, compute: () => Point) => Point {
  const known = new Map<string, Point>();
  return (key, compute) => {
    const point = known.get(key) ?? compute();
    if (known.size >= 1_024) known.clear();
    known.set(key, point);
    return point;
  };
}

const decoded = memoized();
const generators = memoized();

export function decodePoints(bytes: Uint8Array): Point[] {
  return split(bytes, WORD_BYTES).map((word) =>
    decoded(bytesToHex(word), () => decodeWord(ristretto255.Point, word)),
  );
}

export function decodeScalars(bytes: Uint8Array): bigint[] {
  return split(bytes, WORD_BYTES).map((word) => decodeWord(Fn, word));
}

/** Hashes a name to the curve, so that nobody knows a relation between G and such points. */
export function generator(name: string): Point {
  const options = { DST: `quorumcast/${VERSION}` };
  return generators(name, () => ristretto255_hasher.hashToCurve(utf8ToBytes(name), options));
}

export const sum = (points: readonly Point[]): Point => points.reduce((P, Q) => P.add(Q), ZERO);

/** k·P, by noble's method for secret scalars. */
export function times(k: bigint, P: Point): Point {
  const reduced = Fn.create(k);
  return reduced === 0n ? ZERO : P.multiply(reduced);
}

/** Σ kᵢ·Pᵢ. Its time depends on the scalars: never pass a key, a mask or a nonce. */
export function publicSum(scalars: readonly bigint[], points: Point[]): Point {
  const reduced = scalars.map((k) => Fn.create(k));
  return mulAddUnsafe(ristretto255.Point, points, reduced);
}

/** SHA-512 of the parts, each preceded by its length. */
export function hash(...parts: (Uint8Array | string | number)[]): Uint8Array {
  const state = sha512.create();
  for (const part of parts) {
    const bytes = typeof part === 'object' ? part : utf8ToBytes(`${part}`);
    state.update(utf8ToBytes(`${bytes.length}:`)).update(bytes);
  }
  return state.digest();
}

/** A challenge of 128 bits, by the method of Fiat and Shamir. */
export function challenge(...parts: Parameters<typeof hash>): bigint {
  return bytesToNumberLE(hash(...parts).subarray(0, 16));
}

/** Reduces 64 uniform bytes, which leaves no usable bias. */
export const scalarOf = (bytes: Uint8Array): bigint => Fn.create(bytesToNumberLE(bytes));

/** Masks and nonces are never derived, so no reload and no changed statement can repeat one. */
export const randomScalar = (): bigint => scalarOf(randomBytes(64));
