/** The public function `seededRandom`. Its results are a format: see `docs/reference/formats/rounds.md`. */

import { concatBytes, copyBytes } from '../../base/bytes.ts';
import { ByteWriter } from '../../base/codec/byte-writer.ts';
import { portableSha256 } from '../../base/crypto/digest.ts';
import { QuorumcastError } from '../../base/quorumcast-error.ts';
import { isBytes } from '../../base/realm.ts';
import { encodeUtf8 } from '../../base/utf8.ts';

const LABEL = 'quorumcast/seeded-random/1';
const SEED_BYTES = 32;
/** How many values a word has. */
const WORD_VALUES = 0x1_0000_0000;

/**
 * Turns the 32 bytes of `group.random` into any number of unbiased integers and shuffles. The same bytes and the same sequence of
 * calls give the same results in every engine and release. Whoever knows the bytes knows all results, so draw anew for anything
 * that must not be known yet. Pass an unchanged draw, and hash anything else first: similar seeds begin with the same results.
 * @throws QuorumcastError ERR_USAGE, also from its functions
 * @example
 * ```ts
 * import { seededRandom } from 'quorumcast/group';
 *
 * const bytes = new Uint8Array(32).fill(7); // in rules: await group.random(topic)
 * const { integer, shuffled } = seededRandom(bytes);
 * console.log(integer(1, 6), integer(1, 6), shuffled(['anna', 'ben', 'cleo']));
 * ```
 */
export function seededRandom(bytes: Uint8Array): {
  /** The next integer from `min` to `max`, both included. The range has at most 2^32 values. */
  readonly integer: (min: number, max: number) => number;
  /** A new array of the items in a random order. All members must pass them in the same order. */
  readonly shuffled: <Item>(items: Iterable<Item>) => Item[];
} {
  if (!isBytes(bytes) || bytes.length !== SEED_BYTES)
    throw new QuorumcastError('ERR_USAGE', `seededRandom takes a Uint8Array of ${SEED_BYTES} bytes`, {
      hint: 'pass the result of `await group.random(topic)`',
    });
  const words = wordsOf(copyBytes(bytes));

  function integer(min: number, max: number): number {
    const size = sizeOf(min, max);
    // The words from here on would favour some results.
    const limit = WORD_VALUES / 2 - (WORD_VALUES % size);
    let word = words.next().value;
    while (word >= limit) word = words.next().value;
    // A word within the range is its own result, so a test can choose a result without knowing the range.
    return min + ((((word - (min % size)) % size) + size) % size);
  }

  /** Fisher–Yates, from the front. */
  function shuffled<Item>(items: Iterable<Item>): Item[] {
    if (typeof items?.[Symbol.iterator] !== 'function')
      throw new QuorumcastError('ERR_USAGE', 'shuffled takes an array or another iterable');
    const result = [...items];
    for (let at = 0; at < result.length - 1; at += 1) {
      const other = integer(at, result.length - 1);
      [result[at], result[other]] = [result[other] as Item, result[at] as Item];
    }
    return result;
  }

  return { integer, shuffled };
}

/** Signed words of 32 bits: those of the seed, and then those of its hashes with a counter. */
function* wordsOf(seed: Uint8Array): Generator<number, never> {
  const prefix = concatBytes(encodeUtf8(LABEL), seed);
  const writer = new ByteWriter();
  for (let counter = 0; ; counter += 1) {
    const block = counter === 0 ? seed : portableSha256(writer.raw(prefix).u64(counter).take());
    const view = new DataView(block.buffer, block.byteOffset, block.length);
    for (let at = 0; at < block.length; at += 4) yield view.getInt32(at);
  }
}

function sizeOf(min: number, max: number): number {
  if (Number.isSafeInteger(min) && Number.isSafeInteger(max) && min <= max && max - min < WORD_VALUES)
    return max - min + 1;
  throw new QuorumcastError('ERR_USAGE', `integer(${String(min)}, ${String(max)}) has no valid range`, {
    hint: 'pass the lowest and the highest result as whole numbers, less than 2^32 apart: a die is `integer(1, 6)`',
  });
}
