import { fromByteString, toByteString } from '../../base/bytes.ts';
import type { Sha256 } from '../../base/crypto/digest.ts';
import { decodeUtf8, encodeUtf8, loneSurrogateIn } from '../../base/utf8.ts';

/**
 * Bytes as a string whose code units are all below 256 (latin1). Unlike arrays, such strings are keys of a `Map`, compare
 * with `<`, and need no memory outside the heap.
 */
export type ByteString = string;

/** SHA-256 of a byte string, as one of 32 bytes. */
export type HashBytes = (bytes: ByteString) => ByteString;

const SHORT_TEXT_MAX = 16;
const NOT_ASCII = /[\u0080-\uffff]/;

/** Returns the UTF-8 of a text. `onLone` throws for half a surrogate pair, which UTF-8 cannot hold. */
export function utf8Of(text: string, onLone: () => never = illFormed): ByteString {
  if (!NOT_ASCII.test(text)) return text;
  return shortUtf8Of(text) ?? (loneSurrogateIn(text) < 0 ? toByteString(encodeUtf8(text)) : onLone());
}

/**
 * A fast path for each short key part, for which `TextEncoder` takes several times as long as the part's fuel pays for. Returns
 * undefined for a long text, or one with a lone surrogate.
 */
function shortUtf8Of(text: string): ByteString | undefined {
  if (text.length > SHORT_TEXT_MAX) return undefined;
  let bytes = '';
  for (let i = 0; i < text.length; i += 1) {
    const point = text.codePointAt(i) as number;
    const last = 0x80 | (point & 0x3f);
    const middle = 0x80 | ((point >> 6) & 0x3f);
    if (point < 0x80) bytes += text[i];
    else if (point < 0x800) bytes += String.fromCharCode(0xc0 | (point >> 6), last);
    else if (point >= 0xd800 && point <= 0xdfff) return undefined;
    else if (point < 0x10000) bytes += String.fromCharCode(0xe0 | (point >> 12), middle, last);
    else {
      bytes += String.fromCharCode(0xf0 | (point >> 18), 0x80 | ((point >> 12) & 0x3f), middle, last);
      i += 1;
    }
  }
  return bytes;
}

/** Returns the text that this UTF-8 stands for. */
export function textOf(bytes: ByteString): string {
  return NOT_ASCII.test(bytes) ? decodeUtf8(fromByteString(bytes)) : bytes;
}

/** Adapts a hash of arrays to byte strings. */
export function hashBytesWith(sha256: Sha256): HashBytes {
  return (bytes) => toByteString(sha256(fromByteString(bytes)));
}

/** Writes two bytes, big-endian. */
export function u16(value: number): ByteString {
  return String.fromCharCode(value >>> 8, value & 255);
}

/** Writes four bytes, big-endian. */
export function u32(value: number): ByteString {
  return String.fromCharCode(value >>> 24, (value >>> 16) & 255, (value >>> 8) & 255, value & 255);
}

/** Reads two bytes, big-endian. Bytes beyond the end count as zero. */
export function u16At(bytes: ByteString, at: number): number {
  return (bytes.charCodeAt(at) << 8) | bytes.charCodeAt(at + 1);
}

/** Reads four bytes, big-endian. Bytes beyond the end count as zero. */
export function u32At(bytes: ByteString, at: number): number {
  return u16At(bytes, at) * 0x1_0000 + u16At(bytes, at + 2);
}

function illFormed(): never {
  throw new RangeError('stored text must not contain half of a surrogate pair');
}
