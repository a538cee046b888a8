// The client's cryptography. It uses the platform's Ed25519, which is many times faster than the portable code: WebCrypto
// in browsers, and in Node the synchronous functions, which cost a third less than its WebCrypto. The portable code takes
// over where the platform has no Ed25519, as on pages without HTTPS.
import { NATIVE_CURVES } from '#runtime-crypto';
import { fromHex, toHex } from '../base/bytes.ts';
import type { Sign } from '../base/crypto/digest.ts';
import { isWeakKey, isWeakSignature, portableCrypto } from '../base/crypto/ed25519.ts';

type Verifier = (message: Uint8Array, signature: Uint8Array) => boolean | Promise<boolean>;
type Signer = (message: Uint8Array) => Uint8Array | Promise<Uint8Array>;
export type SigningKey = Parameters<typeof crypto.subtle.sign>[1];

// RFC 8410: the bytes before a public key in SubjectPublicKeyInfo, and before a seed in PKCS#8.
const SPKI_PREFIX = '302a300506032b6570032100';
const PKCS8_PREFIX = '302e020100300506032b657004220420';
const KEYS_MAX = 256;
const verifiers = new Map<string, Promise<Verifier>>();

/** Weak keys and signatures, on which implementations differ, are rejected before the platform is asked. */
export async function verifySignature(
  publicKey: Uint8Array,
  message: Uint8Array,
  signature: Uint8Array,
): Promise<boolean> {
  if (isWeakSignature(signature) || isWeakKey(publicKey)) return false;
  try {
    const name = toHex(publicKey);
    const verifier = verifiers.get(name) ?? importVerifier(derOf(SPKI_PREFIX + name));
    if (verifiers.size >= KEYS_MAX) verifiers.clear();
    verifiers.set(name, verifier);
    return await (await verifier)(message, signature);
  } catch {
    return portableCrypto.verify(publicKey, message, signature);
  }
}

/** Returns a function that signs with the key of this seed. Its calls resolve in their order. */
export function signerOf(seed: Uint8Array, portable: Sign): Signer {
  let signer: Promise<Signer> | undefined;
  return inOrder((message) => {
    signer ??= importSigner(seed);
    return signer.then((sign) => sign(message)).catch(() => portable(message));
  });
}

/** Makes the calls of `sign` resolve in their order, so that concurrent commands are sent in the order of their submission. */
export function inOrder(sign: (message: Uint8Array) => Promise<Uint8Array>): Signer {
  let last: Promise<Uint8Array> | undefined;
  return (message) => {
    const signature = sign(message);
    last = Promise.allSettled([last, signature]).then(() => signature);
    return last;
  };
}

/** Makes a key of WebCrypto that scripts can use and store, but not read. Rejects if the platform has no Ed25519. */
export async function importSeed(seed: Uint8Array): Promise<SigningKey> {
  return crypto.subtle.importKey('pkcs8', derOf(PKCS8_PREFIX + toHex(seed)), 'Ed25519', false, ['sign']);
}

export async function signWithKey(key: SigningKey, message: Uint8Array): Promise<Uint8Array> {
  return new Uint8Array(await crypto.subtle.sign('Ed25519', key, message.slice()));
}

/** Node's X25519. Undefined elsewhere, and for keys that it refuses or should refuse: the portable code decides on those. */
export function nativeX25519(secret: Uint8Array, publicKey: Uint8Array): Uint8Array | undefined {
  if (NATIVE_CURVES === undefined) return undefined;
  try {
    const shared = NATIVE_CURVES.x25519(secret, publicKey);
    return shared.reduce((bits, byte) => bits | byte, 0) === 0 ? undefined : new Uint8Array(shared);
  } catch {
    return undefined;
  }
}

async function importVerifier(der: Uint8Array<ArrayBuffer>): Promise<Verifier> {
  if (NATIVE_CURVES !== undefined) return NATIVE_CURVES.verifier(der);
  const key = await crypto.subtle.importKey('spki', der, 'Ed25519', false, ['verify']);
  return (message, signature) => crypto.subtle.verify('Ed25519', key, signature.slice(), message.slice());
}

async function importSigner(seed: Uint8Array): Promise<Signer> {
  if (NATIVE_CURVES !== undefined) return NATIVE_CURVES.signer(derOf(PKCS8_PREFIX + toHex(seed)));
  const key = await importSeed(seed);
  return (message) => signWithKey(key, message);
}

function derOf(hex: string): Uint8Array<ArrayBuffer> {
  return fromHex(hex) as Uint8Array<ArrayBuffer>;
}
