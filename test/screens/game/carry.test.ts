// What `runGame` hands from one game to the next.
import { expect, test } from 'vitest';
import { rehearse } from '../../../src/rehearse.ts';
import { runGame } from '../../../src/screens/game/run-game.ts';
import { TWO } from './kit.ts';

const mapOf = (values) => new Map(Object.entries(values));
const CHIPS = { table: { blind: 5 }, members: mapOf({ anna: 90, ben: 110 }) };

/** The result of one game, or its error. */
async function resultOf(about, play) {
  const rules = (group) =>
    runGame(
      group,
      { number: 2, players: group.members, ...about },
      async (_, game) => play(game),
      () => {},
    ).catch(({ code, message }) => `${code}: ${message}`);
  return (await rehearse(rules, TWO)).result;
}

test('the rules get what a table would have stored', async () => {
  const seen = [];
  const carried = { table: [-0, { a: undefined }], members: mapOf({ ben: null, anna: 0 }) };
  for (const about of [{}, { carried }]) await resultOf(about, (game) => seen.push(game.carried) && {});
  expect(seen[0]).toBeUndefined();
  expect(seen.at(-1).table).toStrictEqual([0, {}]);
  expect([...seen.at(-1).members]).toEqual([
    ['anna', 0],
    ['ben', null],
  ]);
});

test('a game without `carry` hands on what it got, even if its rules have changed that', async () => {
  function play({ carried }) {
    carried.table.blind = 50;
    carried.members.clear();
    return {};
  }
  expect(await resultOf({ carried: structuredClone(CHIPS) }, play)).toStrictEqual({ carry: CHIPS });
});

test.each([
  [
    'whoever sits out keeps its value',
    ['anna'],
    { members: mapOf({ anna: 1 }) },
    { members: mapOf({ anna: 1, ben: 110 }) },
  ],
  ['the rules can change that value', ['anna'], { members: mapOf({ anna: 1, ben: 2 }) }, undefined],
  [
    'a player whom the rules have dropped does not begin anew',
    ['anna', 'ben'],
    { members: mapOf({ anna: 1 }) },
    { members: mapOf({ anna: 1, ben: 110 }) },
  ],
  ['without `members` all values go', ['anna'], { table: null }, undefined],
  ['an empty carry begins anew', ['anna'], {}, undefined],
])('%s', async (_, players, carry, expected) => {
  expect(await resultOf({ carried: CHIPS, players }, () => ({ carry }))).toStrictEqual({
    carry: expected ?? carry,
  });
});

const cycle = {};
cycle.self = cycle;

test.each([
  [null, 'must be a plain object, not null'],
  [mapOf({ anna: 1 }), 'must be a plain object, not a value of the type Map'],
  [{ chips: 1 }, 'the unknown field "chips"'],
  [{ members: { anna: 1 } }, '.members` must be a Map'],
  [{ members: mapOf({ Anna: 1 }) }, '"Anna", which is no member'],
  [{ members: mapOf({ anna: Number.NaN }) }, '.members.get("anna") is NaN'],
  [{ table: { teams: new Set() } }, '.table["teams"] is an instance of Set'],
  [{ table: [undefined] }, '.table[0] is undefined'],
  [{ table: 1n }, '.table is a bigint'],
  [{ table: cycle }, '.table["self"] is a cycle'],
])('%o is refused on the way out and in', async (carry, text) => {
  const failures = [await resultOf({}, () => ({ carry })), await resultOf({ carried: carry }, () => ({}))];
  for (const failure of failures) expect(failure).toMatch(/^ERR_USAGE: /);
  for (const failure of failures) expect(failure).toContain(text);
});

test('`carry` in place of `carried` is refused', async () => {
  expect(await resultOf({ carry: CHIPS }, () => ({}))).toMatch(/^ERR_USAGE: .* as `carried`/);
});

test('all values have up to 1,024 bytes, with those of members that sit out', async () => {
  const about = { players: ['anna'], carried: { members: mapOf({ ben: 110 }) } };
  const carrying = (anna) =>
    resultOf(about, () => ({ carry: { table: 'é'.repeat(509), members: mapOf({ anna }) } }));
  expect((await carrying(9)).carry.members).toEqual(mapOf({ anna: 9, ben: 110 }));
  expect(await carrying(10)).toBe(
    'ERR_PAYLOAD_TOO_LARGE: the values of `carry` have 1025 bytes of JSON, and the limit is 1024',
  );
});
