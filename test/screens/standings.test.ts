// The standings, which games and tables hand on.
import { expect, test } from 'vitest';
import {
  addGame,
  carriedOf,
  dataOf,
  handoverOf,
  ROWS_MAX,
  readStandings,
  readWins,
  standingsBefore,
} from '../../src/screens/table/standings.ts';

const row = (name: unknown, wins: unknown = 1) => ({ name, wins });
const gameOf = (names: string[], count = names.length) => ({
  seats: names.map((name) => ({ member: `id-${name}`, name })),
  players: names.slice(0, count).map((name) => `id-${name}`),
});

test('version 1 has these texts', () => {
  const data = '{"standings":1,"version":"dice 5","rows":[{"name":"Zoë","wins":1}]}';
  expect(dataOf('dice 5', [row('Zoë'), row('Ben', 0)])).toBe(data);
  const scores = new Map([
    ['id-B', 0],
    ['id-C', -2.5],
  ]);
  const game = gameOf(['A', 'B', 'C', 'D'], 3);
  const result = addGame(readStandings('dice 5', data), game, { winners: ['id-B', 'id-C'], scores });
  expect(JSON.stringify(result)).toBe(
    '{"standings":1,"version":"dice 5","rows":[{"name":"B","wins":1,"last":{"hasWon":true,"score":0}},' +
      '{"name":"C","wins":1,"last":{"hasWon":true,"score":-2.5}},{"name":"Zoë","wins":1},' +
      '{"name":"A","wins":0,"last":{"hasWon":false}},{"name":"D","wins":0}],"hasWinners":true}',
  );
  expect(JSON.stringify(addGame(result, gameOf(['B']), {}))).toBe(
    '{"standings":1,"version":"dice 5","rows":[{"name":"B","wins":1,"last":{"hasWon":false}},' +
      '{"name":"C","wins":1},{"name":"Zoë","wins":1}]}',
  );
});

test('the longest names, version and scores, and the most wins, fit a result and can be read again', () => {
  const names = Array.from({ length: 12 + ROWS_MAX }, (_, at) =>
    String.fromCodePoint(0x1f600 + at).repeat(32),
  );
  const [version] = names;
  const rows = names.slice(-ROWS_MAX).map((name) => row(name, 9_999));
  const game = gameOf(names.slice(6, 18));
  const scores = new Map(game.players.map((player) => [player, -0.0000012345678901234567]));
  const result = addGame(readStandings(version, dataOf(version, rows)), game, { winners: [], scores });
  const text = JSON.stringify(result);
  expect(Buffer.byteLength(text)).toBeLessThanOrEqual(4_096);
  expect(readStandings(version, '', JSON.parse(text))).toEqual(result);
  expect(result.rows.filter(({ last }) => last)).toHaveLength(12);
});

test.each([
  ['the text of 0.9.0', 'dice 3'],
  ['the standings of 0.11.0', '{"rules":"r","rows":[]}'],
  ['a later format', '{"standings":4,"version":"r","rows":[]}'],
  ['other rules', dataOf('other')],
  ['a name that is too long as JSON', [row('"'.repeat(65))]],
  ['a name that ends its isolation', [row('Ben\u2069 has cheated')]],
  ['a name with a line separator', [row('none.\u2028Tap Yes')]],
  ['a name twice', [row('Ben'), row('Ben')]],
  ['negative wins', [row('Ben', -1)]],
  ['too many rows', Array.from({ length: ROWS_MAX + 1 }, (_, at) => row(`${at}`))],
])('a table cannot begin with %s', (_, given) => {
  const data =
    typeof given === 'string' ? given : JSON.stringify({ standings: 1, version: 'r', rows: given });
  expect(readStandings('r', data)).toBeUndefined();
});

test('a result of null does not pass for the start of a table', () => {
  expect(readStandings('r', dataOf('r', [row('Ben')]), null)).toBeUndefined();
});

test('a new table takes over only wins, and claims no game', () => {
  const rows = [{ ...row('Ben'), last: { hasWon: true } }, row('Anna', 0)];
  const data = JSON.stringify({ standings: 1, version: 'r', rows, hasWinners: true });
  expect(readStandings('r', data)).toEqual({ standings: 1, version: 'r', rows: [row('Ben')] });
});

test('wins can be taken over from other rules, and from a page of 0.11.0', () => {
  const rows = [{ ...row('Ben', 2), last: { hasWon: true, score: 31, shown: [1, 2, 3] } }];
  expect(readWins('', { rules: 'thirty-one 3', rows })).toEqual([row('Ben', 2)]);
  expect(readWins(dataOf('other', rows))).toEqual([row('Ben', 2)]);
  expect(readWins('garbage')).toEqual([]);
});

const valuesOf = (values) => new Map(Object.entries(values).map(([name, value]) => [`id-${name}`, value]));
const START = readStandings('r', dataOf('r'));
const CHIPS = addGame(START, gameOf(['A', 'B']), {
  winners: ['id-B'],
  carry: { table: 5, members: valuesOf({ A: 95, B: [105] }) },
});

test('version 2 has these texts', () => {
  expect(JSON.stringify(CHIPS)).toBe(
    '{"standings":2,"version":"r","rows":[{"name":"B","wins":1,"last":{"hasWon":true},"carry":[105]},' +
      '{"name":"A","wins":0,"last":{"hasWon":false},"carry":95}],"hasWinners":true,"carry":{"table":5,"hasMembers":true}}',
  );
  expect(JSON.stringify(addGame(CHIPS, gameOf(['C']), { carry: {} }))).toBe(
    '{"standings":2,"version":"r","rows":[{"name":"B","wins":1},{"name":"C","wins":0,"last":{"hasWon":false}}],"carry":{}}',
  );
});

test('a former player is not in the carry, and returns with its value', () => {
  const without = gameOf(['B', 'C']);
  expect(carriedOf(CHIPS, without.seats)).toEqual({ table: 5, members: valuesOf({ B: [105] }) });
  const next = addGame(CHIPS, without, { carry: { members: valuesOf({ B: 1, C: 2 }) } });
  expect(carriedOf(next, gameOf(['A', 'C']).seats)).toStrictEqual({ members: valuesOf({ A: 95, C: 2 }) });
});

test('a former player whose value has no room keeps its wins', () => {
  const next = addGame(CHIPS, gameOf(['C']), { carry: { table: 'x'.repeat(1_020), members: new Map() } });
  expect(next.rows).toEqual([
    row('B'),
    { ...row('C', 0), last: { hasWon: false } },
    { ...row('A', 0), carry: 95 },
  ]);
});

test('the largest carry fits beside the longest names and scores, and former players make room', () => {
  const names = Array.from({ length: 12 + ROWS_MAX }, (_, at) =>
    String.fromCodePoint(0x1f600 + at).repeat(32),
  );
  const [version] = names;
  const rows = names.slice(-ROWS_MAX).map((name) => row(name, 9_999));
  const game = gameOf(names.slice(12, 24));
  const scores = new Map(game.players.map((player) => [player, -0.0000012345678901234567]));
  const carry = { table: 'x'.repeat(1_010), members: new Map(game.players.map((player) => [player, 1])) };
  const text = JSON.stringify(
    addGame(readStandings(version, dataOf(version, rows)), game, { winners: [], scores, carry }),
  );
  expect(Buffer.byteLength(text)).toBeLessThanOrEqual(4_096);
  const read = readStandings(version, '', JSON.parse(text));
  expect(carriedOf(read, game.seats)).toEqual(carry);
  expect(read.rows).toHaveLength(13);
});

test('version 3 has this text, hands the carry to a first game, and is no result', () => {
  const data = handoverOf(CHIPS);
  expect(data).toBe(
    '{"standings":3,"version":"r","rows":[{"name":"B","wins":1,"carry":[105]},{"name":"A","wins":0,"carry":95}],' +
      '"carry":{"table":5,"hasMembers":true}}',
  );
  const { seats } = gameOf(['A', 'B']);
  const before = standingsBefore('r', { number: 1, data }, undefined);
  expect(carriedOf(before, seats)).toEqual(carriedOf(CHIPS, seats));
  expect(handoverOf(before)).toBe(data);
  expect(readStandings('r', '', JSON.parse(data))).toBeUndefined();
  expect(handoverOf(START)).toBe(dataOf('r'));
});

test('no first game gets a carry from data of version 2, or from an invented result', () => {
  const wins = { standings: 1, version: 'r', rows: [row('B')] };
  expect(standingsBefore('r', { number: 1, data: JSON.stringify(CHIPS) }, undefined)).toEqual(wins);
  expect(standingsBefore('r', { number: 2, data: JSON.stringify(CHIPS) }, undefined)).toEqual(wins);
  expect(standingsBefore('r', { number: 1, data: dataOf('r') }, CHIPS)).toEqual(wins);
  expect(standingsBefore('r', { number: 2, data: dataOf('r') }, CHIPS)).toEqual(CHIPS);
  expect(dataOf('r', CHIPS.rows)).toBe(JSON.stringify(wins));
});

test.each([
  ['a carry in version 1', { standings: 1 }],
  ['values without `members`', { carry: {} }],
  ['too much to carry', { carry: { table: 'x'.repeat(1_016), hasMembers: true } }],
  ['a number that JSON cannot write', { carry: { table: JSON.parse('[1e999]'), hasMembers: true } }],
])('a result with %s is refused', (_, fields) => {
  expect(readStandings('r', '', { ...CHIPS, ...fields })).toBeUndefined();
});
