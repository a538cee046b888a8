import { Buffer } from 'node:buffer';
import {
  createCipheriv,
  createDecipheriv,
  createPrivateKey,
  createPublicKey,
  diffieHellman,
  getCiphers,
} from 'node:crypto';
import { findSodium, type Sodium } from '../../host/signatures/sodium.ts';
import { type Cipher, nonceOf, portableCipher, TAG_BYTES } from '../links/cipher.ts';
import { type NativeExchange, pkcs8Of } from './x25519.ts';

const ALGORITHM = 'chacha20-poly1305';
const TAGGED = { authTagLength: TAG_BYTES };

/** The cipher of Node itself. */
export const nativeCipher: Cipher = {
  seal(key, counter, associated, text) {
    const plaintextLength = text.length - TAG_BYTES;
    const cipher = createCipheriv(ALGORITHM, key, nonceOf(counter), TAGGED).setAAD(associated, {
      plaintextLength,
    });
    text.set(cipher.update(text.subarray(0, plaintextLength)));
    cipher.final();
    text.set(cipher.getAuthTag(), plaintextLength);
  },
  open(key, counter, associated, sealed) {
    const plaintextLength = sealed.length - TAG_BYTES;
    try {
      const decipher = createDecipheriv(ALGORITHM, key, nonceOf(counter), TAGGED);
      decipher.setAAD(associated, { plaintextLength }).setAuthTag(sealed.subarray(plaintextLength));
      const { buffer, byteOffset } = decipher.update(sealed.subarray(0, plaintextLength));
      decipher.final();
      return new Uint8Array(buffer, byteOffset, plaintextLength);
    } catch {
      return undefined;
    }
  },
};

/** For the short packets that carry votes, this takes a fifth of the time of Node's cipher, which builds objects for each. */
function sodiumCipher(sodium: Sodium): Cipher {
  // An array that native code reads needs memory outside V8's heap, which costs more than encrypting a short packet.
  const nonce = new Uint8Array(12);
  let lent = new Uint8Array(0);
  const lend = (length: number): Uint8Array => {
    if (length > lent.length) lent = new Uint8Array(2 * length);
    return lent.subarray(0, length);
  };
  return {
    seal(key, counter, associated, text) {
      const plain = text.subarray(0, -TAG_BYTES);
      nonceOf(counter, nonce);
      sodium.crypto_aead_chacha20poly1305_ietf_encrypt(text, plain, associated, null, nonce, key);
    },
    open(key, counter, associated, sealed, mayLend) {
      const length = sealed.length - TAG_BYTES;
      if (length < 0) return undefined;
      const plain = mayLend ? lend(length) : new Uint8Array(length);
      nonceOf(counter, nonce);
      try {
        sodium.crypto_aead_chacha20poly1305_ietf_decrypt(plain, null, sealed, associated, nonce, key);
        return plain;
      } catch {
        return undefined;
      }
    },
  };
}

/** libsodium is optional, and runtimes that are built on BoringSSL lack the cipher. */
export function fastestCipher(): Cipher {
  const { library } = findSodium();
  if (library !== undefined) return sodiumCipher(library);
  return getCiphers().includes(ALGORITHM) ? nativeCipher : portableCipher;
}

/** Computes on this thread, unlike WebCrypto, so that runs in virtual time stay deterministic. */
export const nodeExchange: NativeExchange = async (secret) => {
  const privateKey = createPrivateKey({ key: Buffer.from(pkcs8Of(secret)), format: 'der', type: 'pkcs8' });
  return (key) => {
    const jwk = { kty: 'OKP', crv: 'X25519', x: Buffer.from(key).toString('base64url') };
    return diffieHellman({ privateKey, publicKey: createPublicKey({ key: jwk, format: 'jwk' }) });
  };
};
