import type { Sha256 } from '../crypto/index.ts';

/**
 * SHA-256 as a string of 32 characters, one for each byte. Every message takes three hashes, and making and collecting an array
 * for each costs as much as computing it.
 */
export type TextHash = (bytes: Uint8Array) => string;

/** For platforms that have nothing faster. */
export function textHashWith(sha256: Sha256): TextHash {
  return (bytes) => textOfHash(sha256(bytes));
}

export function textOfHash(hash: Uint8Array): string {
  return Reflect.apply(String.fromCharCode, undefined, hash) as string;
}

/** Writes the bytes of a hash into `bytes`, and returns that. */
export function writeHash(hash: string, bytes: Uint8Array, at = 0): Uint8Array {
  for (let i = 0; i < hash.length; i += 1) bytes[at + i] = hash.charCodeAt(i);
  return bytes;
}
