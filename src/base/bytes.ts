import { hexToBytes } from '@noble/hashes/utils.js';
import { assert } from './assert.ts';

export { bytesToHex as toHex, concatBytes } from '@noble/hashes/utils.js';

/** Whether two byte strings are equal. Not constant-time: compares public values only. */
export function bytesEqual(a: Uint8Array, b: Uint8Array): boolean {
  if (a === b) return true;
  const length = a.length;
  if (length !== b.length) return false;
  for (let i = 0; i < length; i += 1) if (a[i] !== b[i]) return false;
  return true;
}

/** Whether `whole` contains `part` at `at`. */
export function bytesEqualAt(part: Uint8Array, whole: Uint8Array, at: number): boolean {
  for (let i = 0; i < part.length; i += 1) if (part[i] !== whole[at + i]) return false;
  return true;
}

/** Encodes an integer from 0 to 2^53 - 1 in eight bytes, big-endian. */
export function u64Bytes(value: number): Uint8Array {
  assert(Number.isSafeInteger(value) && value >= 0, 'the value does not fit in an unsigned 64-bit integer');
  const bytes = new Uint8Array(8);
  // A byte array stores only the low eight bits.
  for (let at = 7, rest = value; rest > 0; at -= 1, rest = Math.floor(rest / 256)) bytes[at] = rest;
  return bytes;
}

/** The bytes of a hexadecimal text of even length; undefined if it is not one. */
export function fromHex(text: string): Uint8Array | undefined {
  try {
    return hexToBytes(text);
  } catch {
    return undefined;
  }
}

/** Code units for one call of `String.fromCharCode`, which takes a limited number of arguments. */
const CHUNK_BYTES = 8_192;

/** Copies an array into a byte string, which has one code unit for each byte. */
export function toByteString(bytes: Uint8Array): string {
  if (bytes.length <= CHUNK_BYTES) return Reflect.apply(String.fromCharCode, undefined, bytes);
  let text = '';
  for (let at = 0; at < bytes.length; at += CHUNK_BYTES) {
    text += Reflect.apply(String.fromCharCode, undefined, bytes.subarray(at, at + CHUNK_BYTES));
  }
  return text;
}

/** Copies a byte string into a new array. */
export function fromByteString(text: string): Uint8Array {
  const bytes = new Uint8Array(text.length);
  for (let i = 0; i < bytes.length; i += 1) bytes[i] = text.charCodeAt(i);
  return bytes;
}

/** Always a copy. `slice` of Node's `Buffer`, which is a `Uint8Array`, is a view. */
export function copyBytes(bytes: Uint8Array): Uint8Array {
  return new Uint8Array(bytes);
}

/** `retained` keeps a buffer alive only if it has at most this many bytes for every sixteen bytes of data. */
export const RETAINED_PER_SIXTEEN = 17;

/**
 * Returns `bytes` for storage: the same array if it fills nearly all of its buffer, otherwise a copy, so that a short payload
 * does not keep a whole frame in memory.
 */
export function retained(bytes: Uint8Array): Uint8Array {
  const fills = bytes.byteLength * RETAINED_PER_SIXTEEN >= bytes.buffer.byteLength * 16;
  return fills ? bytes : copyBytes(bytes);
}
