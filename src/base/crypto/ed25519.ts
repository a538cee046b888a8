import { edwards } from '@noble/curves/abstract/edwards.js';
import { ED25519_TORSION_SUBGROUP } from '@noble/curves/ed25519.js';
import { abytes, bytesToNumberLE, hexToBytes, numberToBytesLE } from '@noble/curves/utils.js';
import { sha512 } from '@noble/hashes/sha2.js';
import { concatBytes, copyBytes, toHex } from '../bytes.ts';
import { portableSha256, type Sha256, SIGNATURE_BYTES, type Sign } from './digest.ts';

/** Length of a raw Ed25519 public key, and of the seed of a secret key (RFC 8032). */
export const KEY_BYTES = 32;

/** Decides whether `signature` is a signature of `message` by this raw Ed25519 key. */
export type VerifyBytes = (publicKey: Uint8Array, message: Uint8Array, signature: Uint8Array) => boolean;

/** An Ed25519 key that can sign. */
export interface KeyPair {
  readonly publicKey: Uint8Array;
  readonly sign: Sign;
}

/** The cryptography that proofs need. All implementations give the same results, and differ in speed alone. */
export interface ProofCrypto {
  readonly sha256: Sha256;
  readonly verify: VerifyBytes;
  /** Derives the key of a seed of 32 bytes. */
  keyPair(seed: Uint8Array): KeyPair;
}

const FIELD_ORDER = 2n ** 255n - 19n;
/**
 * The curve of RFC 8032, §5.1. The library's `ed25519` is not used, because it would add a verifier with other verdicts,
 * and further unused code, to every page.
 */
const Point = edwards({
  p: FIELD_ORDER,
  n: 2n ** 252n + 0x14def9dea2f79cd65812631a5cf5d3edn,
  h: 8n,
  a: FIELD_ORDER - 1n,
  d: 0x52036cee2b6ffe738cc740797779e89800700a4d4141d8ab75eb4dca135978a3n,
  Gx: 0x216936d3cd6e53fec0a4e231fdd6dc5c692cc7609525a7b2c9562d608f25d51an,
  Gy: 0x6666666666666666666666666666666666666666666666666666666666666658n,
});
type CurvePoint = typeof Point.BASE;

/** An encoded point is its y coordinate in 255 bits, and the sign of x in the last one. */
const Y_MASK = (1n << 255n) - 1n;
const SMALL_ORDER_YS = ED25519_TORSION_SUBGROUP.map((hex) => bytesToNumberLE(hexToBytes(hex)) & Y_MASK);
/** The highest byte of each y that has small order or is not reduced, and that of the prime order. */
const WEAK_TOPS = [...SMALL_ORDER_YS, Y_MASK].map((y) => Number(y >> 248n));
const TOP_OF_ORDER = 0x10;

/** The check of a key takes milliseconds, so its result is kept: undefined for a weak key. */
const checkedKeys = new Map<string, CurvePoint | undefined>();
const CHECKED_KEYS_MAX = 4_096;

/**
 * Whether these bytes are anything but the canonical encoding of a point of prime order, which every generated key is. Anybody
 * can sign for a key of small order, and a key of mixed order makes the result depend on how a verifier reduces its scalars.
 */
export function isWeakKey(publicKey: Uint8Array): boolean {
  return checkedKey(publicKey) === undefined;
}

/** Returns u = (1 + y) / (1 − y), which stands for this key in X25519; undefined if y is 1 or not encoded canonically. */
export function montgomeryOf(publicKey: Uint8Array): Uint8Array | undefined {
  const { Fp } = Point;
  const y = publicKey.length === KEY_BYTES ? bytesToNumberLE(publicKey) & Y_MASK : Fp.ORDER;
  if (y >= Fp.ORDER || y === 1n) return undefined;
  return numberToBytesLE(Fp.div(Fp.add(1n, y), Fp.sub(1n, y)), KEY_BYTES);
}

/**
 * Whether R has small order, or R or S is not encoded canonically. No signer that follows RFC 8032 makes such a signature. An R of
 * mixed order needs no check: with a key of prime order it cannot satisfy the equation without cofactor, which all verifiers here check.
 */
export function isWeakSignature(signature: Uint8Array): boolean {
  if (signature.length !== SIGNATURE_BYTES) return true;
  // The highest bytes clear most signatures, without the cost of big integers.
  const [topOfY, topOfS] = [(signature[KEY_BYTES - 1] as number) & 0x7f, signature.at(-1) as number];
  if (!WEAK_TOPS.includes(topOfY) && topOfS < TOP_OF_ORDER) return false;
  const y = bytesToNumberLE(signature.subarray(0, KEY_BYTES)) & Y_MASK;
  const s = bytesToNumberLE(signature.subarray(KEY_BYTES));
  return y >= Point.Fp.ORDER || SMALL_ORDER_YS.includes(y) || s >= Point.Fn.ORDER;
}

/**
 * Checks R = [S]B - [k]A, as Node and Go do. The library's own `verify` multiplies by the cofactor, and so accepts signatures
 * that those refuse.
 */
const portableVerify: VerifyBytes = (publicKey, message, signature) => {
  const key = isWeakSignature(signature) ? undefined : checkedKey(publicKey);
  if (key === undefined) return false;
  const r = signature.subarray(0, KEY_BYTES);
  const s = bytesToNumberLE(signature.subarray(KEY_BYTES));
  const k = hashToScalar(r, publicKey, message);
  return toHex(Point.BASE.multiplyUnsafe(s).subtract(key.multiplyUnsafe(k)).toBytes()) === toHex(r);
};

/** RFC 8032, §5.1.5 and §5.1.6. `multiply` is the library's multiplication for secret scalars. */
function portableKeyPair(seed: Uint8Array): KeyPair {
  const { BASE, Fn } = Point;
  const expanded = sha512(abytes(seed, KEY_BYTES));
  const clamped = (bytesToNumberLE(expanded.subarray(0, KEY_BYTES)) & (Y_MASK - 7n)) | (1n << 254n);
  const secret = Fn.create(clamped);
  const encoded = BASE.multiply(secret).toBytes();
  const sign: Sign = (given) => {
    // Both hashes must see the same message and key. One nonce under two challenges would reveal the secret.
    const message = copyBytes(abytes(given));
    const nonce = hashToScalar(expanded.subarray(KEY_BYTES), message);
    const r = BASE.multiply(nonce).toBytes();
    const s = Fn.create(nonce + hashToScalar(r, encoded, message) * secret);
    return concatBytes(r, numberToBytesLE(s, KEY_BYTES));
  };
  return { publicKey: copyBytes(encoded), sign };
}

function hashToScalar(...parts: readonly Uint8Array[]): bigint {
  return Point.Fn.create(bytesToNumberLE(sha512(concatBytes(...parts))));
}

/** Plain JavaScript, for browsers and tests. A signature takes about ten times as long as with Node's own functions. */
export const portableCrypto: ProofCrypto = {
  sha256: portableSha256,
  verify: portableVerify,
  keyPair: portableKeyPair,
};

function checkedKey(publicKey: Uint8Array): CurvePoint | undefined {
  const hex = toHex(publicKey);
  if (!checkedKeys.has(hex)) {
    if (checkedKeys.size >= CHECKED_KEYS_MAX) checkedKeys.clear();
    checkedKeys.set(hex, pointOfPrimeOrder(publicKey));
  }
  return checkedKeys.get(hex);
}

function pointOfPrimeOrder(publicKey: Uint8Array): CurvePoint | undefined {
  try {
    const point = Point.fromBytes(publicKey);
    return !point.isSmallOrder() && point.isTorsionFree() ? point : undefined;
  } catch {
    // The bytes are not the canonical encoding of a curve point.
    return undefined;
  }
}
