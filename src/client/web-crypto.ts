import { toHex } from '../base/bytes.ts';
import { isWeakKey, isWeakSignature, portableCrypto } from '../base/crypto/ed25519.ts';

type PlatformKey = Awaited<ReturnType<typeof crypto.subtle.importKey>>;

const KEYS_MAX = 256;
const keys = new Map<string, Promise<PlatformKey>>();

/**
 * Verifies an Ed25519 signature with the platform's WebCrypto, which is many times faster than the portable code, and
 * with the portable code where the platform has no Ed25519. Weak keys and signatures, on which implementations differ,
 * are rejected first.
 */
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
