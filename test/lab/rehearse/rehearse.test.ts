import { expect, test } from 'vitest';
import { seededRandom } from '../../../src/group.ts';
import { firstDifference, snapshotOf } from '../../../src/lab/rehearse/snapshot.ts';
import { rehearse } from '../../../src/rehearse.ts';
import { ALONE, bid, DUEL, failureOf, poll, resultOf } from './rules.ts';

test('a question to an absent member ends after its time-out, in virtual time', async () => {
  const { result, elapsedMs, warnings } = await rehearse(poll(), { absent: ['dan'] });
  expect([result, Math.floor(elapsedMs / 5_000), warnings]).toEqual(['anna,ben,cleo', 12, []]);
});

test.each([
  [['anna', 'ben'], {}, 1],
  [['anna', 'ben', 'cleo'], {}, 2],
  [['anna', 'ben'], { f: 0 }, 0],
])('a rehearsal of %j with %j withstands %i liars', async (members, group, liars) => {
  expect(await resultOf(async ({ status }) => status().tolerates.liars, { members, group })).toBe(liars);
});

test('`seeds` spreads the faults, unless `spread` is false', async () => {
  const reachOf = async (more) =>
    (await rehearse((group) => bid(group, 'a', 1), { ...ALONE, ...more })).reach;
  expect((await reachOf({ seeds: 2 })).runs).toHaveLength(2);
  expect(await reachOf({ seeds: 2, spread: false })).toBeUndefined();
});

test('a test chooses dice and cards, once for all members and reloads', async () => {
  const choices = [6, [1, 5], 2, new Uint8Array(32).fill(9)];
  async function rules(group) {
    const draw = async (topic) => seededRandom(await group.random(topic));
    const [one, two, deck] = [await draw('a'), await draw('b'), await draw('c')];
    const bytes = await group.random('d');
    return [one.integer(1, 6), two.integer(1, 6), two.integer(1, 6), deck.shuffled('JQKA')[0], bytes[31]++];
  }
  expect(await resultOf(rules, { ...DUEL, random: () => choices.shift() })).toEqual([6, 1, 5, 'K', 9]);
});

test('a failure has the first step at which members parted, what each saw, the place of the call and the seed', async () => {
  async function rules(group) {
    await bid(group, 'first', 1);
    await bid(group, `turn of ${group.name}`, 2);
  }
  const { message, seed, cause } = await failureOf(rules, { ...DUEL, seed: 7 });
  expect(message).toContain(`parted at step 2, ask "turn of anna":
  anna: ask "turn of anna" (from: [anna, ben]) has no result
  ben: did not call it, and called ask "turn of ben"`);
  expect(message).toContain(`1. ask "first" (from: [anna, ben]) gave Map(2) { 'anna' => 1, 'ben' => 1 }`);
  expect(message).toContain('{ seed: 7 }');
  expect([seed, cause.stack]).toEqual([7, expect.stringContaining('rehearse.test.ts')]);
});

test.each([
  [null, 'as one object'],
  [{ seads: 3 }, 'no option "seads"'],
  [{ members: 4 }, 'array of names'],
  [{ members: [] }, 'at least one member'],
  [{ members: ['a', 'a'] }, "'a' twice"],
  [{ members: ['Anna'] }, 'lower-case'],
  [{ absent: ['dann'] }, 'did you mean'],
  [{ liars: ['dan'] }, 'plain object'],
  [{ liars: { dan: true } }, 'must be a function'],
  [{ liars: { xaver() {} } }, "cannot have 'xaver'"],
  [{ liars: { dan() {} }, absent: ['dan'] }, 'both absent and a liar'],
  [{ seed: 0.5 }, 'integer'],
  [{ seeds: 3, spread: 'yes' }, 'true or false'],
  [{ spread: true }, 'needs `seeds`'],
  [{ seeds: 0 }, 'positive integer'],
  [{ withinMs: Number.POSITIVE_INFINITY }, 'positive integer'],
  [{ allow: ['stuck'] }, 'topic-repeated'],
  [{ random: 6 }, 'must be a function'],
  [{ ...ALONE, random: () => 0.5 }, 'must return an integer'],
  [{ ...ALONE, random: () => new Uint8Array(1) }, '32 bytes'],
  [{ group: { storage: 'indexeddb' } }, 'rehearse provides'],
  [{ group: { moreTransports: [] } }, 'rehearse provides'],
  [{ group: { unanimos: true } }, 'no option "unanimos"'],
  [{ group: { f: 2 } }, '`f` must be'],
])('refuses the options %j', async (options, text) => {
  const { code, message } = await failureOf((group) => group.random('a'), options);
  expect([code, message]).toEqual([
    expect.stringMatching(/^ERR_(USAGE|CONFIG)$/),
    expect.stringContaining(text),
  ]);
});

test('values are compared in full, and the first difference is named', () => {
  const pathOf = (...values) => firstDifference(values.map(snapshotOf));
  const mapOf = (object) => new Map(Object.entries(object));
  const cycle = [];
  cycle.push(cycle);
  expect(pathOf({ a: 0, b: cycle }, { b: cycle, a: -0 })).toBeUndefined();
  expect(pathOf({ a: mapOf({ x: [1, 2] }) }, { a: mapOf({ x: [1, '2'] }) })).toBe(".a.get('x')[1]");
  expect(pathOf(mapOf({ x: 1, y: 1 }), mapOf({ y: 1, x: 1 }))).toBe('');
  expect(pathOf({ a: 1 }, { a: 1, b: undefined })).toBe('.b');
  expect(pathOf([new Date(1)], [new Date(2)])).toBe('[0]');
  expect(pathOf('x'.repeat(20_000), 'x'.repeat(19_999).concat('y'))).toBe('');
});

test('an assignment to a negative or far index of an array is a difference', () => {
  const boardWith = (index, mark) => snapshotOf(Object.assign(['x'], { [index]: mark }));
  for (const index of [-1, 0.5, 4e9]) {
    expect(firstDifference([boardWith(index, 'x'), boardWith(index, 'o')])).toBe(`[${index}]`);
    expect(firstDifference([boardWith(index, 'x'), boardWith(index, 'x')])).toBeUndefined();
  }
  expect(firstDifference([snapshotOf(new Array(1)), snapshotOf([undefined])])).toBeUndefined();
});

test('a failure says that members have asked with different options', async () => {
  const { message } = await failureOf((group) => bid(group, 'a', 1, { from: [group.name] }), DUEL);
  expect(message).toContain('Their arguments differ');
});
