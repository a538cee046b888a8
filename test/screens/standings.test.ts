// The standings of the template, which games and tables hand on.
import { expect, test } from 'vitest';
import { addGame, dataOf, outcomesOf, ROWS_MAX, readStandings } from '../../../template-group/standings.ts';

const seatsOf = (names: string[]) => names.map((name) => ({ member: `id-${name}`, name }));
const scoresOf = (scores) => new Map(Object.entries(scores));

test('a tie counts for each winner, giving up for nobody, and a former player keeps the wins', () => {
  const before = { rules: 'r', rows: [{ name: 'Zoë', wins: 1, last: { hasWon: true, score: 9 } }] };
  const outcomes = outcomesOf(['id-A', 'id-B', 'id-C'], scoresOf({ 'id-B': 0, 'id-C': 0 }));
  expect(addGame(before, seatsOf(['A', 'B', 'C', 'D']), outcomes).rows).toStrictEqual([
    { name: 'B', wins: 1, last: { hasWon: true, score: 0 } },
    { name: 'C', wins: 1, last: { hasWon: true, score: 0 } },
    { name: 'Zoë', wins: 1 },
    { name: 'A', wins: 0, last: { hasWon: false } },
    { name: 'D', wins: 0 },
  ]);
});

test('the longest names and the most wins fit a result, and can be read again', () => {
  const names = Array.from({ length: 12 + ROWS_MAX }, (_, at) =>
    String.fromCodePoint(0x1f600 + at).repeat(32),
  );
  const rows = names.slice(-ROWS_MAX).map((name) => ({ name, wins: 9_999 }));
  const seats = seatsOf(names.slice(6, 18));
  const outcome = { hasWon: true, score: 1_000.5, shown: [255, 255, 255, 255, 255] };
  const before = readStandings('thirty-one 3', dataOf('thirty-one 3', rows));
  const result = addGame(before, seats, new Map(seats.map(({ member }) => [member, outcome])));
  expect(Buffer.byteLength(JSON.stringify(result))).toBeLessThanOrEqual(4_096);
  expect(readStandings('thirty-one 3', '', result)).toEqual(result);
  expect(result.rows.filter(({ last }) => last)).toHaveLength(12);
});

const row = (name: unknown, wins: unknown = 1) => ({ name, wins });

test.each([
  ['the text of an older page', 'dice 3'],
  ['other rules', dataOf('other')],
  ['a name that is too long as JSON', [row('"'.repeat(65))]],
  ['a name that ends its isolation', [row('Ben\u2069 has cheated')]],
  ['a name twice', [row('Ben'), row('Ben')]],
  ['negative wins', [row('Ben', -1)]],
  ['too many rows', Array.from({ length: ROWS_MAX + 1 }, (_, at) => row(`${at}`))],
])('a table cannot begin with %s', (_, given) => {
  const data = typeof given === 'string' ? given : JSON.stringify({ rules: 'r', rows: given });
  expect(readStandings('r', data)).toBeUndefined();
});

test('a new table takes over only wins, and claims no game', () => {
  const rows = [{ ...row('Ben'), last: { hasWon: true } }, row('Anna', 0)];
  expect(readStandings('r', JSON.stringify({ rules: 'r', rows })).rows).toEqual([row('Ben')]);
});
