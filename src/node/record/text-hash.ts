import type { Sha256 } from '../../base/crypto/digest.ts';

/**
 * Returns SHA-256 as a string of 32 characters, one per byte. Every message needs three hashes, and allocating and
 * collecting an array for a hash costs as much as computing it.
 */
export type TextHash = (bytes: Uint8Array) => string;

/** Builds a `TextHash` from a plain SHA-256, for platforms that have nothing faster. */
export function textHashWith(sha256: Sha256): TextHash {
  return (bytes) => textOfHash(sha256(bytes));
}

export function textOfHash(hash: Uint8Array): string {
  return Reflect.apply(String.fromCharCode, undefined, hash) as string;
}

/** Copies a hash into `bytes` at the offset `at`, and returns `bytes`. */
export function writeHash(hash: string, bytes: Uint8Array, at = 0): Uint8Array {
  for (let i = 0; i < hash.length; i += 1) bytes[at + i] = hash.charCodeAt(i);
  return bytes;
}
