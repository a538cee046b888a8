// The order-preserving encoding of state keys. The error messages in this file are frozen: rules can catch them, so
// rewording one could change outcomes.
import { fromByteString, toByteString } from '../../base/bytes.ts';
import { type ByteString, textOf, utf8Of } from './byte-string.ts';
import { StateInputError } from './errors.ts';

/** One part of a key. */
export type KeyPart = string | number | boolean;

/** A key. Keys sort part by part: false, true, numbers by size, strings by code point; a key comes before its extensions. */
export type Key = readonly KeyPart[];

/** Most bytes of an encoded key. */
export const KEY_BYTES_MAX = 512;

/** The first byte of a state machine's internal keys, which keeps them apart from the application's keys. */
export const MACHINE_SPACE = '\x00';
/** The first byte of the keys of the application. */
export const USER_SPACE = '\x01';

const FALSE = '\x10';
const TRUE = '\x11';
const NUMBER = '\x20';
const STRING = '\x30';
const END = '\x00';
/**
 * Inside a string, the bytes 0 and 1 are escaped as this byte followed by their value plus one, so that 0 only occurs
 * as the terminator.
 */
const ESCAPE = '\x01';

const float = new DataView(new ArrayBuffer(8));
const floatBytes = new Uint8Array(float.buffer);

/**
 * Encodes a key so that encodings sort in key order, and so that one encoding is a prefix of another exactly if its key
 * is a prefix of the other key.
 * @throws StateInputError
 */
export function encodeKey(key: Key, space: ByteString = USER_SPACE): ByteString {
  if (!Array.isArray(key)) throw invalid(`a key is an array, such as ['balance', name], not ${typeof key}`);
  const parts = [space];
  let { length } = space;
  for (let i = 0; i < key.length; i += 1) {
    const part = encodePart(key[i], i);
    length += part.length;
    if (length > KEY_BYTES_MAX) throw tooLong();
    parts.push(part);
  }
  // Unlike `+`, this makes one flat string, which is faster and smaller as the key of a `Map`.
  return parts.join('');
}

/**
 * Decodes a key that `encodeKey` has encoded. The first byte, which marks it as internal or the application's, is
 * skipped.
 */
export function decodeKey(bytes: ByteString): KeyPart[] {
  const key: KeyPart[] = [];
  for (let at = 1; at < bytes.length; ) {
    const tag = bytes[at];
    at += 1;
    if (tag === FALSE || tag === TRUE) key.push(tag === TRUE);
    else if (tag === NUMBER && at + 8 <= bytes.length) {
      floatBytes.set(fromByteString(bytes.slice(at, at + 8)));
      flip(float.getInt8(0) >= 0);
      key.push(float.getFloat64(0));
      at += 8;
    } else {
      const end = bytes.indexOf(END, at);
      if (tag !== STRING || end < 0) throw invalid('these bytes are not an encoded key');
      const escaped = bytes.slice(at, end);
      key.push(textOf(escaped.replaceAll(`${ESCAPE}\x01`, END).replaceAll(`${ESCAPE}\x02`, ESCAPE)));
      at = end + 1;
    }
  }
  return key;
}

function encodePart(part: unknown, position: number): ByteString {
  if (typeof part === 'string') {
    if (part.length > KEY_BYTES_MAX) throw tooLong();
    let bytes = utf8Of(part, () => {
      throw invalid(`part ${position} of the key contains half of a surrogate pair`);
    });
    if (bytes.includes(END) || bytes.includes(ESCAPE)) {
      bytes = bytes.replaceAll(ESCAPE, `${ESCAPE}\x02`).replaceAll(END, `${ESCAPE}\x01`);
    }
    return STRING + bytes + END;
  }
  if (typeof part === 'boolean') return part ? TRUE : FALSE;
  if (typeof part === 'number' && Number.isFinite(part)) {
    // Adding zero makes -0 the same key as 0.
    float.setFloat64(0, part + 0);
    flip(part < 0);
    return NUMBER + toByteString(floatBytes);
  }
  const found = typeof part === 'number' || part === null ? String(part) : typeof part;
  throw invalid(`part ${position} of the key must be a string, a finite number or a boolean, not ${found}`);
}

/** Makes IEEE 754 numbers sort as bytes, by inverting the sign bit and, for negative numbers, all other bits too. */
function flip(isNegative: boolean): void {
  float.setInt32(0, float.getInt32(0) ^ (isNegative ? -1 : 1 << 31));
  if (isNegative) float.setInt32(4, ~float.getInt32(4));
}

function invalid(message: string): StateInputError {
  return new StateInputError('invalid-key', message);
}

function tooLong(): StateInputError {
  return new StateInputError('key-too-long', `a key takes at most ${KEY_BYTES_MAX} bytes`);
}
