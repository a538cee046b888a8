// A public key check that is equivalent to `isWeakKey` and about 20 times faster. Speed matters because client keys
// cost nothing to generate, so every command can bring a new one.
import { createPrivateKey, createPublicKey, diffieHellman } from 'node:crypto';
import { isWeakKey, montgomeryOf } from '../../base/crypto/ed25519.ts';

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
 * Whether these bytes are the canonical encoding of a point of prime order.
 *
 * Multiplying by `SCALAR` removes the point's small-order component and negates the rest, and negation preserves the
 * Montgomery coordinate u. So u is unchanged exactly if there was no small-order component. No point of the twist has
 * an order that divides 5L − 2 or 5L.
 */
export function hasPrimeOrder(publicKey: Uint8Array): boolean {
  const u = montgomeryOf(publicKey);
  if (u === undefined) return false;
  const key = { kty: 'OKP', crv: 'X25519', x: Buffer.from(u).toString('base64url') };
  try {
    return diffieHellman({ privateKey, publicKey: createPublicKey({ key, format: 'jwk' }) }).equals(u);
  } catch {
    // X25519 throws for the few points of small order. Use the slow check, so that an unrelated failure cannot be
    // mistaken for a weak key.
    return !isWeakKey(publicKey);
  }
}
