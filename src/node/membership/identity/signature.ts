import { createPublicKey, type KeyObject, verify } from 'node:crypto';
import { ED25519_TORSION_SUBGROUP, ed25519 } from '@noble/curves/ed25519.js';
import { bytesToNumberLE, hexToBytes } from '@noble/curves/utils.js';

/** Length of a raw Ed25519 public key, and of the seed of a secret key (RFC 8032). */
export const KEY_BYTES = 32;
/** Bytes of an Ed25519 signature. */
export const SIGNATURE_BYTES = 64;

const { Point } = ed25519;
/** An encoded point is its y coordinate in 255 bits, and the sign of x in the last one. */
const Y_MASK = (1n << 255n) - 1n;
const SMALL_ORDER_YS = ED25519_TORSION_SUBGROUP.map((hex) => bytesToNumberLE(hexToBytes(hex)) & Y_MASK);

/** The check of a key takes milliseconds, so its result is kept: undefined for a weak key. */
const checkedKeys = new Map<string, KeyObject | undefined>();
const CHECKED_KEYS_MAX = 4_096;

/**
 * Decides whether `signature` is a signature of `message` by this raw public key. All signatures of members are checked here.
 * Versions of Node disagree about weak keys and weak signatures, so those are refused before Node is asked.
 */
export function verifyBytes(publicKey: Uint8Array, message: Uint8Array, signature: Uint8Array): boolean {
  if (isWeakSignature(signature)) return false;
  const key = checkedKey(publicKey);
  return key !== undefined && verify(null, message, key, signature);
}

/**
 * Whether these bytes are anything but the canonical encoding of a point of prime order, which every generated key is. Anybody
 * can sign for a key of small order, and a key of mixed order makes the result depend on how a verifier reduces its scalars.
 */
export function isWeakKey(publicKey: Uint8Array): boolean {
  return checkedKey(publicKey) === undefined;
}

/**
 * Whether R has small order, or R or S is not encoded canonically. No signer that follows RFC 8032 makes such a signature. An R of
 * mixed order needs no check: with a key of prime order it cannot satisfy the equation without cofactor, which Node checks.
 */
export function isWeakSignature(signature: Uint8Array): boolean {
  if (signature.length !== SIGNATURE_BYTES) return true;
  const y = bytesToNumberLE(signature.subarray(0, KEY_BYTES)) & Y_MASK;
  const s = bytesToNumberLE(signature.subarray(KEY_BYTES));
  return y >= Point.Fp.ORDER || SMALL_ORDER_YS.includes(y) || s >= Point.Fn.ORDER;
}

function checkedKey(publicKey: Uint8Array): KeyObject | undefined {
  const x = Buffer.from(publicKey).toString('base64url');
  if (!checkedKeys.has(x)) {
    if (checkedKeys.size >= CHECKED_KEYS_MAX) checkedKeys.clear();
    const key = { kty: 'OKP', crv: 'Ed25519', x };
    checkedKeys.set(x, hasPrimeOrder(publicKey) ? createPublicKey({ key, format: 'jwk' }) : undefined);
  }
  return checkedKeys.get(x);
}

function hasPrimeOrder(publicKey: Uint8Array): boolean {
  try {
    const point = Point.fromBytes(publicKey);
    return !point.isSmallOrder() && point.isTorsionFree();
  } catch {
    // The bytes are no point, or not its canonical encoding.
    return false;
  }
}
