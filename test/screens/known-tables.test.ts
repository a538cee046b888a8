// Which tables a device takes for earlier ones.
import { expect, test } from 'vitest';
import {
  afterChoosing,
  afterCounting,
  currentOf,
  itemWith,
  parseTables,
} from '../../src/screens/page/known-tables.ts';

const table = (invitation: string, carry: string, ...people: string[]) => ({ carry, invitation, people });
const current = (tables) => currentOf(tables).map(({ invitation }) => invitation);

test('a player who leaves the later table does not bring the earlier one back', () => {
  const tables = [table('later', '2', 'ben', 'cleo'), table('earlier', '1', 'ben')];
  const without = table('later', '3', 'cleo');
  expect(current(afterCounting(tables, without))).toEqual(['later']);
  expect(current(afterChoosing(tables, without, []))).toEqual(['later']);
});

test('a table stays an earlier one when its successor becomes one too', () => {
  const tables = [
    table('third', '3', 'cleo'),
    table('second', '2', 'ben', 'cleo'),
    table('first', '1', 'ben'),
  ];
  expect(current(tables)).toEqual(['third']);
});

test('a stored table that was never noted comes after the others', () => {
  const tables = [table('noted', '1', 'ben')];
  expect(current(afterCounting(tables, table('stored', '2', 'ben')))).toEqual(['noted']);
  expect(current(afterCounting(tables, table('stored', '2', 'cleo')))).toEqual(['noted', 'stored']);
});

test('a table stays an earlier one when it is forgotten together with its successor', () => {
  const first = table('first', '1', 'ben');
  let tables = [table('second', '2', 'ben'), first];
  for (let count = 0; count < 32; count += 1)
    tables = parseTables(itemWith(afterChoosing(tables, table(`${count}`, '3', 'cleo'), [])));
  expect(tables).toHaveLength(32);
  expect(current(afterCounting(tables, first))).not.toContain('first');
  expect(itemWith(afterCounting(tables, first))).toBe(itemWith(tables));
});

test('a damaged item reads as another carry with anybody', () => {
  expect(current(afterCounting(parseTables('damaged'), table('here', '1', 'ben')))).not.toContain('here');
});
