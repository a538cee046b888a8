import { createHash } from 'node:crypto';
import { expect, test } from 'vitest';
import { assertSame, seededRandom } from '../../src/group.ts';
import { computeVectors, VECTORS } from './rule-vectors.mjs';

const seedOf = (text) => createHash('sha256').update(`${text}`).digest();
const USAGE = expect.objectContaining({ code: 'ERR_USAGE' });

function withWords(...words) {
  const seed = seedOf('rest');
  for (const [at, word] of words.entries()) seed.writeInt32BE(word, 4 * at);
  return seededRandom(seed);
}

test('integers, shuffles and the hashes of states have their fixed vectors', async () => {
  expect(await computeVectors({ seededRandom, assertSame })).toEqual(VECTORS);
});

test('a word within the range is its own result', () => {
  const { integer, shuffled } = withWords(6, 1, -2, 1_000, 2);
  expect([integer(1, 6), integer(1, 20), integer(-5, 5), integer(990, 1_010)]).toEqual([6, 1, -2, 1_000]);
  expect(shuffled('abcd')[0]).toBe('c');
});

test('a die skips exactly the four words that would bias it', () => {
  expect(withWords(2 ** 31 - 1, 2 ** 31 - 4, 5).integer(1, 6)).toBe(5);
  expect(withWords(2 ** 31 - 5, 5).integer(1, 6)).toBe(3);
  expect(withWords(-(2 ** 31), 5).integer(1, 6)).toBe(4);
});

const stream = seededRandom(seedOf('stream'));

// The limits are those of Pearson's test at 0.1 %.
test.each([
  ['the first shuffles of many seeds', 24, 49.7, (at) => seededRandom(seedOf(at)).shuffled('abcd').join()],
  ['many dice of one seed', 6, 20.5, () => stream.integer(1, 6)],
  ['the thirds of a wide range', 3, 13.8, () => Math.floor(stream.integer(0, 3 * 2 ** 30 - 1) / 2 ** 30)],
])('%s are uniform', (_, outcomes, limit, draw) => {
  const counts = new Map();
  for (let at = 0; at < 200 * outcomes; at += 1) {
    const outcome = draw(at);
    counts.set(outcome, (counts.get(outcome) ?? 0) + 1);
  }
  expect(counts.size).toBe(outcomes);
  expect([...counts.values()].reduce((sum, count) => sum + (count - 200) ** 2 / 200, 0)).toBeLessThan(limit);
});

test('it copies its seed and its items', () => {
  const seed = Buffer.concat([Buffer.of(9), seedOf('')]).subarray(1);
  const { integer, shuffled } = seededRandom(seed);
  seed.fill(0);
  expect([shuffled([]), shuffled(new Set(['one']))]).toEqual([[], ['one']]);
  expect(VECTORS.dice.map(() => integer(1, 6))).toEqual(VECTORS.dice);
  expect(shuffled(Object.freeze([...'ABCDEFGHIJKLM'])).join('')).toBe(VECTORS.deck);
});

test('invalid arguments are refused, and use up no word', () => {
  for (const bytes of [undefined, Promise.resolve(seedOf('')), new Uint8Array(31), 'x'.repeat(32)])
    expect(() => seededRandom(bytes)).toThrow(USAGE);
  const { integer, shuffled } = withWords(4);
  for (const range of [[6], [0, -1], [0, 1.5], ['1', '6'], [1n, 6n], [0, 2 ** 32], [2 ** 53, 2 ** 53]])
    expect(() => integer(...range)).toThrow(USAGE);
  for (const items of [undefined, 52, {}]) expect(() => shuffled(items)).toThrow(USAGE);
  expect(integer(1, 6)).toBe(4);
});
