// `#runtime-crypto` where the condition `node` holds: in Node, Deno and Bun. Elsewhere it is `keys/portable-crypto.ts`.
import { createPrivateKey, createPublicKey, diffieHellman, sign, verify } from 'node:crypto';
import type { Sign } from '../../base/crypto/digest.ts';
import type { Hashing } from '../../protocol/broadcaster/hashing.ts';
import { crc32 } from './crc32.ts';
import { nativeProduct } from './galois.ts';
import { nativeSha256 } from './sha256.ts';

export const HASHING: Hashing = {
  sha256: nativeSha256,
  crc32,
  product: (...factors) => nativeProduct()(...factors),
};

/** Ed25519 and X25519, synchronous. Each throws for a key that the runtime refuses. */
interface NativeCurves {
  verifier(spki: Uint8Array): (message: Uint8Array, signature: Uint8Array) => boolean;
  signer(pkcs8: Uint8Array): Sign;
  x25519(secret: Uint8Array, publicKey: Uint8Array): Uint8Array;
}

/** Undefined in the portable module. */
export const NATIVE_CURVES: NativeCurves | undefined = {
  verifier(spki) {
    const key = createPublicKey({ key: spki as Buffer, format: 'der', type: 'spki' });
    return (message, signature) => verify(null, message, key, signature);
  },
  signer(pkcs8) {
    const key = createPrivateKey({ key: pkcs8 as Buffer, format: 'der', type: 'pkcs8' });
    return (message) => sign(null, message, key);
  },
  x25519(secret, publicKey) {
    const textOf = (bytes: Uint8Array): string => Buffer.from(bytes).toString('base64url');
    // Reading PKCS#8 takes many times as long as the exchange. Of a private JWK, Node reads only `d`.
    const curve = { kty: 'OKP', crv: 'X25519' };
    return diffieHellman({
      privateKey: createPrivateKey({ key: { ...curve, d: textOf(secret), x: '' }, format: 'jwk' }),
      publicKey: createPublicKey({ key: { ...curve, x: textOf(publicKey) }, format: 'jwk' }),
    });
  },
};
