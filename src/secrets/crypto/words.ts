/** Points and scalars as bytes. Each is one *word*, and has exactly one encoding. */

import { concatBytes } from '@noble/hashes/utils.js';
import { Fn, Point } from './curve.ts';
import { type Pause, sliced, split } from './lists.ts';

export const WORD_BYTES = 32;

/** What every check throws for an invalid message. Any other error is a failure of this device. */
export class Invalid extends Error {}

export function demand(isValid: boolean): asserts isValid {
  if (!isValid) throw new Invalid('invalid message');
}

const wordOf = (item: Point | bigint): Uint8Array =>
  typeof item === 'bigint' ? Fn.toBytes(Fn.create(item)) : item.word;

export const encode = (...items: readonly (Point | bigint)[]): Uint8Array =>
  concatBytes(...items.map(wordOf));

function decodeWord<Value>(type: { fromBytes(word: Uint8Array): Value }, word: Uint8Array): Value {
  try {
    return type.fromBytes(word);
  } catch (cause) {
    throw new Invalid('invalid encoding', { cause });
  }
}

/** The point in the word with this number. @throws Invalid */
export function pointAt(bytes: Uint8Array, number: number): Point {
  return decodeWord(Point, bytes.slice(number * WORD_BYTES, (number + 1) * WORD_BYTES));
}

/** @throws Invalid */
export function decodePoints(pause: Pause, bytes: Uint8Array): Promise<Point[]> {
  return sliced(pause, split(bytes, WORD_BYTES), (word) => pointAt(word, 0));
}

/** @throws Invalid */
export function decodeScalars(bytes: Uint8Array): bigint[] {
  return split(bytes, WORD_BYTES).map((word) => decodeWord(Fn, word));
}

/** The words from `start` to before `end`, or to the last. */
export function wordsOf(bytes: Uint8Array, start: number, end?: number): Uint8Array {
  return bytes.subarray(start * WORD_BYTES, end === undefined ? undefined : end * WORD_BYTES);
}
