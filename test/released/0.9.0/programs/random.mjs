// The integers and shuffles of `seededRandom`, in Node and in a page.
import { hashOf, patterned } from '../data/views.mjs';
import { ends, say } from './kit.mjs';
import { NODE, PAGE } from './members.mjs';

/** Most ranges must skip all words of the last seed. */
const SEEDS = { zeros: new Uint8Array(32), rising: patterned(32, 112), highest: Uint8Array.from({ length: 32 }, (_, i) => (i % 4 ? 0xff : 0x7f)) };
const RANGES = [[1, 6], [5, 5], [-10, 10], [0, 2 ** 31], [0, 2 ** 32 - 1], [2 ** 53 - 100, 2 ** 53 - 1], [1 - 2 ** 53, 6 - 2 ** 53]];

for (const [where, { seededRandom }] of Object.entries({ Node: NODE, page: PAGE })) {
  for (const [name, seed] of Object.entries(SEEDS)) {
    const { integer, shuffled } = seededRandom(seed);
    const integers = () => RANGES.map(([min, max]) => integer(min, max));
    say(`${where}, ${name}, integers`, integers());
    say(`${where}, ${name}, shuffles`, [[], ['x'], Object.freeze([...'abcdefghij']), new Set([1, 2, 3, 4])].map((items) => shuffled(items).join('')));
    say(`${where}, ${name}, many more`, hashOf(Array.from({ length: 400 }, integers)));
  }
  await ends(`${where}, 31 bytes`, () => seededRandom(new Uint8Array(31)));
  await ends(`${where}, an empty range`, () => seededRandom(SEEDS.zeros).integer(2, 1));
  await ends(`${where}, a fraction`, () => seededRandom(SEEDS.zeros).integer(0.5, 1));
  await ends(`${where}, no items`, () => seededRandom(SEEDS.zeros).shuffled(3));
}
process.exit();
