// @vitest-environment jsdom
import { expect, test } from 'vitest';
import { assertSame, seededRandom } from '../../../src/group.ts';
import { ALONE, bid, failureOf, resultOf } from './rules.ts';

test('rules and their warnings work under jsdom', async () => {
  expect(globalThis.navigator.userAgent).toContain('jsdom');
  async function rules(group, player) {
    const { answers } = await bid(group, 'a', 1, { sealed: true });
    const die = seededRandom(await group.random('a')).integer(1, 6);
    await group.gather('a', new TextEncoder().encode('text'));
    await assertSame(group, 'a', answers);
    void group.ordered().next();
    const beforeMs = player.now();
    await crypto.subtle.digest('SHA-256', new Uint8Array(1_000_000));
    return [answers.size, die, player.now() - beforeMs];
  }
  expect(await resultOf(rules, { absent: ['dan'], random: () => 6 })).toEqual([3, 6, 0]);
  expect((await failureOf((group) => bid(group, 'a', new Set([1])), ALONE)).code).toBe('answer-invalid');
});
