import { expect, test } from 'vitest';
import { denial, SAYS, verdictOf } from '../../../../src/clusters/member/sync/topic-verdict.ts';

const { holds, fresh, unsure } = SAYS;
const [read, unread, listed] = [denial(0, false), denial(1, false), denial(1, true)];
const ONE_OF_FOUR = { witnesses: ['a', 'b', 'c'], leavers: ['x'], fBefore: 1, fAfter: 1 };

test.each([
  ['two hold it', { a: holds, b: holds }, 'used'],
  ['one holds it, and may lie', { a: holds, b: read }, undefined],
  ['one is complete, and may lie', { a: fresh }, undefined],
  ['two are complete', { a: fresh, b: fresh }, 'fresh'],
  ['two have read the leaver, whatever the third says', { a: holds, b: read, c: read }, 'fresh'],
  ['only one has read the leaver, and may lie', { a: read, b: unread }, undefined],
  ['the leaver and the silent one may hold it', { a: read, b: listed }, undefined],
  ['one holds it, and the leaver may have', { a: holds, b: read, c: unread }, 'used'],
  ['only the leaver has listed it, and may lie', { a: listed, b: listed, c: listed }, 'fresh'],
  ['one was not complete', { a: read, b: unsure }, undefined],
  ['all have answered, and none knows it', { a: unsure, b: unsure, c: unread }, 'fresh'],
])('a newcomer judges a topic if %s', (_, said, verdict) => {
  expect(verdictOf(ONE_OF_FOUR, new Map(Object.entries(said)), 'newcomer')).toBe(verdict);
});

test.each([0, 1])('a topic that only leavers hold is used, with an f of %i', (fBefore) => {
  const succession = { witnesses: ['a'], leavers: ['x', 'y', 'z'], fBefore, fAfter: 0 };
  expect(verdictOf(succession, new Map([['a', denial(3, true)]]), 'a')).toBe('used');
});

test('a witness that is being removed is not waited for', () => {
  const said = new Map(Object.entries({ a: unread, b: unread }));
  expect([[], ['c']].map((excused) => verdictOf(ONE_OF_FOUR, said, 'a', excused))).toEqual([
    undefined,
    'fresh',
  ]);
});
