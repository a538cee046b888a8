/** All hashes of the protocol: to bytes, to scalars, and to points. */

import { expand_message_xmd } from '@noble/curves/abstract/hash-to-curve.js';
import { bytesToNumberLE } from '@noble/curves/utils.js';
import { sha512 } from '@noble/hashes/sha2.js';
import { utf8ToBytes } from '@noble/hashes/utils.js';
import { Fn, Point } from './curve.ts';
import { sodium } from './sodium.ts';

/** The version of the protocol. It is in every topic, piece and proof. */
export const VERSION = 'secrets/1';

const CHALLENGE_BYTES = 16;

/** A number is hashed as its decimal text. */
export type Part = Uint8Array | string | number;

/** SHA-512 of the parts, each after its length and a colon. */
export function hash(...parts: readonly Part[]): Uint8Array {
  const state = sha512.create();
  for (const part of parts) {
    const bytes = typeof part === 'object' ? part : utf8ToBytes(`${part}`);
    state.update(utf8ToBytes(`${bytes.length}:`)).update(bytes);
  }
  return state.digest();
}

/** A challenge of 128 bits, by the method of Fiat and Shamir. */
export function challenge(...parts: readonly Part[]): bigint {
  return bytesToNumberLE(hash(...parts).subarray(0, CHALLENGE_BYTES));
}

/** Reduces 64 uniform bytes, which leaves no usable bias. */
export const scalarOf = (bytes: Uint8Array): bigint => Fn.create(bytesToNumberLE(bytes));

/** Hashes a name to the curve [RFC 9380], so that nobody knows a relation between G and such points. */
export function pointNamed(name: string): Point {
  const uniform = expand_message_xmd(utf8ToBytes(name), `quorumcast/${VERSION}`, 64, sha512);
  return new Point(sodium().crypto_core_ristretto255_from_hash(uniform));
}
