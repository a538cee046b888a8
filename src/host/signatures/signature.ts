// Ed25519 in Node: with libsodium if that is installed, and otherwise with `node:crypto`. Both give the same signatures
// and the same verdicts.
import { createPrivateKey, createPublicKey, type KeyObject, sign, verify } from 'node:crypto';
import { isSharedArrayBuffer } from 'node:util/types';
import { assert } from '../../base/assert.ts';
import { toByteString } from '../../base/bytes.ts';
import { SIGNATURE_BYTES } from '../../base/crypto/digest.ts';
import { isWeakSignature, KEY_BYTES, type KeyPair, type ProofCrypto } from '../../base/crypto/ed25519.ts';
import { isBytes } from '../../base/realm.ts';
import { nativeSha256 } from '../platform/sha256.ts';
import { hasPrimeOrder } from './prime-order.ts';
import { findSodium } from './sodium.ts';

// RFC 8410: the bytes before the 32-byte seed in PKCS#8.
const PKCS8_PREFIX = Buffer.from('302e020100300506032b657004220420', 'hex');
const KEYS_MAX = 16_384;

/** Whether a key has prime order, according to libsodium. */
const isStrongKey = cachedByKey((key) => findSodium().library?.crypto_core_ed25519_is_valid_point(key));

/** Returns a public key in the form that `node:crypto` needs; undefined if the key is weak. */
export const importedKey = cachedByKey((key): KeyObject | undefined => {
  const jwk = { kty: 'OKP', crv: 'Ed25519', x: Buffer.from(key).toString('base64url') };
  return hasPrimeOrder(key) ? createPublicKey({ key: jwk, format: 'jwk' }) : undefined;
});

/**
 * Decides whether `signature` is a signature of `message` by this raw public key. Libraries and their versions disagree
 * about weak keys and weak signatures, so those are rejected first.
 */
export function verifyBytes(publicKey: Uint8Array, message: Uint8Array, signature: Uint8Array): boolean {
  if (isWeakSignature(signature)) return false;
  const { library } = findSodium();
  if (library !== undefined && isPlain(publicKey) && isPlain(message) && isPlain(signature))
    return (
      isStrongKey(publicKey) === true && library.crypto_sign_verify_detached(signature, message, publicKey)
    );
  const key = importedKey(publicKey);
  return key !== undefined && verify(null, message, key, signature);
}

/** The secret key of a 32-byte seed. */
export function secretKeyOf(seed: Uint8Array): KeyObject {
  assert(seed.length === KEY_BYTES, 'an Ed25519 seed must have 32 bytes');
  return createPrivateKey({ key: Buffer.concat([PKCS8_PREFIX, seed]), format: 'der', type: 'pkcs8' });
}

/** Derives the key of a 32-byte seed. */
export function keyPairOf(seed: Uint8Array): KeyPair {
  const { library } = findSodium();
  if (library === undefined) {
    const secretKey = secretKeyOf(seed);
    const { x = '' } = secretKey.export({ format: 'jwk' });
    return {
      publicKey: new Uint8Array(Buffer.from(x, 'base64url')),
      sign: (message) => new Uint8Array(sign(null, message, secretKey)),
    };
  }
  const [publicKey, secretKey] = [new Uint8Array(KEY_BYTES), new Uint8Array(2 * KEY_BYTES)];
  library.crypto_sign_seed_keypair(publicKey, secretKey, seed);
  return {
    publicKey,
    sign(message) {
      // The secret key of libsodium begins with the seed.
      if (!isPlain(message))
        return new Uint8Array(sign(null, message, secretKeyOf(secretKey.subarray(0, KEY_BYTES))));
      const signature = new Uint8Array(SIGNATURE_BYTES);
      library.crypto_sign_detached(signature, message, secretKey);
      return signature;
    },
  };
}

/**
 * Whether `sodium-native` can read this value. It rejects every signature in shared memory, and signs other bytes than
 * those of a `DataView`, so such values go to `node:crypto`.
 */
function isPlain(value: unknown): boolean {
  return isBytes(value) && !isSharedArrayBuffer(value.buffer);
}

/** The cryptographic functions that proofs need. */
export const nativeCrypto: ProofCrypto = { sha256: nativeSha256, verify: verifyBytes, keyPair: keyPairOf };

/**
 * Caches a function of public keys, because checking a key takes about as long as verifying a signature. Bytes of the
 * wrong length give undefined.
 */
function cachedByKey<Value>(compute: (key: Uint8Array) => Value): (key: Uint8Array) => Value | undefined {
  const cache = new Map<string, Value>();
  return (key) => {
    if (key.length !== KEY_BYTES) return undefined;
    const name = toByteString(key);
    if (!cache.has(name)) {
      if (cache.size >= KEYS_MAX) cache.clear();
      cache.set(name, compute(key));
    }
    return cache.get(name);
  };
}
