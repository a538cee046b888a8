import { assert } from './assert.ts';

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

/** A new array holding `parts` one after another. */
export function concatBytes(...parts: readonly Uint8Array[]): Uint8Array {
  let length = 0;
  for (const part of parts) length += part.length;
  const whole = new Uint8Array(length);
  let at = 0;
  for (const part of parts) {
    whole.set(part, at);
    at += part.length;
  }
  return whole;
}

/** Encodes an integer from 0 to 2^53 - 1 in eight bytes, big-endian. */
export function u64Bytes(value: number): Uint8Array {
  assert(Number.isSafeInteger(value) && value >= 0, 'the value does not fit in an unsigned 64-bit integer');
  const bytes = new Uint8Array(8);
  // A byte array stores only the low eight bits.
  for (let at = 7, rest = value; rest > 0; at -= 1, rest = Math.floor(rest / 256)) bytes[at] = rest;
  return bytes;
}

const HEX = Array.from({ length: 256 }, (_, byte) => byte.toString(16).padStart(2, '0'));

/** Lower-case hexadecimal, two digits a byte. */
export function toHex(bytes: Uint8Array): string {
  let text = '';
  for (let i = 0; i < bytes.length; i += 1) text += HEX[bytes[i] as number];
  return text;
}

/** The bytes of a hexadecimal text of even length; undefined if it is not one. */
export function fromHex(text: string): Uint8Array | undefined {
  if (text.length % 2 !== 0 || !/^[0-9a-fA-F]*$/.test(text)) return undefined;
  const bytes = new Uint8Array(text.length / 2);
  for (let i = 0; i < bytes.length; i += 1) bytes[i] = 16 * digitAt(text, 2 * i) + digitAt(text, 2 * i + 1);
  return bytes;
}

/** The value of a hexadecimal digit. The codes of "a" and "A" end in the bits of 1, and have bit 6 set. */
function digitAt(text: string, at: number): number {
  const code = text.charCodeAt(at);
  return (code & 15) + 9 * (code >> 6);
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
