// Ed25519 with the platform's WebCrypto, which is many times faster than the portable code and runs off the main thread.
// The portable code takes over where the platform has no Ed25519, as on pages without HTTPS.
import { concatBytes, fromHex, toHex } from '../base/bytes.ts';
import type { Sign } from '../base/crypto/digest.ts';
import { isWeakKey, isWeakSignature, portableCrypto } from '../base/crypto/ed25519.ts';

type PlatformKey = Awaited<ReturnType<typeof crypto.subtle.importKey>>;

// RFC 8410: the bytes before the 32-byte seed in PKCS#8.
const PKCS8_PREFIX = '302e020100300506032b657004220420';
const KEYS_MAX = 256;
const keys = new Map<string, Promise<PlatformKey>>();

/** Weak keys and signatures, on which implementations differ, are rejected before the platform is asked. */
export async function verifySignature(
  publicKey: Uint8Array,
  message: Uint8Array,
  signature: Uint8Array,
): Promise<boolean> {
  if (isWeakSignature(signature) || isWeakKey(publicKey)) return false;
  try {
    const name = toHex(publicKey);
    const key =
      keys.get(name) ?? crypto.subtle.importKey('raw', publicKey.slice(), 'Ed25519', false, ['verify']);
    if (keys.size >= KEYS_MAX) keys.clear();
    keys.set(name, key);
    return await crypto.subtle.verify('Ed25519', await key, signature.slice(), message.slice());
  } catch {
    return portableCrypto.verify(publicKey, message, signature);
  }
}

/**
 * Returns a function that signs with the key of this seed. Its calls resolve in their order, so that concurrent commands
 * are sent in the order of their submission.
 */
export function signerOf(seed: Uint8Array, portable: Sign): (message: Uint8Array) => Promise<Uint8Array> {
  let key: Promise<PlatformKey> | undefined;
  let last: Promise<unknown> = Promise.resolve();
  const sign = async (message: Uint8Array): Promise<Uint8Array> => {
    try {
      const der = (): Uint8Array<ArrayBuffer> =>
        concatBytes(fromHex(PKCS8_PREFIX) as Uint8Array, seed).slice();
      key ??= crypto.subtle.importKey('pkcs8', der(), 'Ed25519', false, ['sign']);
      return new Uint8Array(await crypto.subtle.sign('Ed25519', await key, message.slice()));
    } catch {
      return portable(message);
    }
  };
  return (message) => {
    const signature = sign(message);
    last = last.then(() => signature);
    return last as Promise<Uint8Array>;
  };
}
