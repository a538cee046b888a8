import { describe, expect, test } from 'vitest';
import { agreedAnswers, agreedItems } from '../../src/base/committee/agreed-answers.ts';
import { quorums } from '../../src/base/committee/quorum.ts';

describe.each([7, 8, 9])('among %i members, of which two may lie', (n) => {
  const committee = { quorums: quorums(n, 2) };

  test('three equal answers are agreed, and two are not', () => {
    expect(agreedAnswers(committee, [5, 0, 5, 0, 1])).toEqual([]);
    expect(agreedAnswers(committee, [5, 0, 5, 0, 0])).toEqual([0]);
    expect(agreedAnswers(committee, [5, 0, 0, 0, 5, 5])).toEqual([5, 0]);
  });

  test('answers are compared by their keys, and the first of them is returned', () => {
    expect(agreedAnswers(committee, ['b', 'A', 'a', 'a'], (text) => text.toLowerCase())).toEqual(['A']);
  });

  test('a member that repeats an item of its list counts once', () => {
    expect(agreedItems(committee, [['x', 'x', 'y'], ['x', 'y'], ['y']])).toEqual(['y']);
  });
});
