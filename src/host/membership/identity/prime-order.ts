// Decides what `isWeakKey` decides, in a twentieth of its time. Keys of clients are free to make, so each command can bring a new one.
import { createPrivateKey, createPublicKey, diffieHellman } from 'node:crypto';
import { isWeakKey, montgomeryOf } from '../../../base/crypto/ed25519.ts';

// RFC 8410: the bytes before an X25519 scalar in PKCS#8.
const PKCS8_PREFIX = '302e020100300506032b656e04220420';
/** 5L − 1 in little-endian, where L is the prime order. X25519 takes it as it is: a multiple of 8 between 2^254 and 2^255. */
const SCALAR = 'a023cdd083ef5bb82f10d62e59e15a6800000000000000000000000000000050';

const privateKey = createPrivateKey({
  key: Buffer.from(PKCS8_PREFIX + SCALAR, 'hex'),
  format: 'der',
  type: 'pkcs8',
});

/**
 * Whether these bytes are the canonical encoding of a point of prime order. The scalar removes a part of small order, and negates
 * the rest, which has the same u. So u stays exactly if there was no such part. No point of the twist has an order that divides 5L − 2 or 5L.
 */
export function hasPrimeOrder(publicKey: Uint8Array): boolean {
  const u = montgomeryOf(publicKey);
  if (u === undefined) return false;
  const key = { kty: 'OKP', crv: 'X25519', x: Buffer.from(u).toString('base64url') };
  try {
    return diffieHellman({ privateKey, publicKey: createPublicKey({ key, format: 'jwk' }) }).equals(u);
  } catch {
    // X25519 fails for the few points of small order. No other failure may pass for a verdict.
    return !isWeakKey(publicKey);
  }
}
