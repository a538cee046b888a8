// Questions with `random` in a rehearsal.
import { expect, test } from 'vitest';
import { ask, seededRandom } from '../../../src/group.ts';
import { DUEL, failureOf, resultOf } from './rules.ts';

const MOVE = { timeoutMs: 1_000, onChange: ({ answer }) => answer?.('roll') };

test('a test chooses the die of a question by its topic, apart from a plain draw, and once for all reloads', async () => {
  const topics = [];
  async function rules(group, player) {
    const { random } = await ask(group, 'move', { ...MOVE, random: true });
    if (player.reloads === 0) await player.reload();
    return [random, await group.random('move')].map((bytes) => seededRandom(bytes).integer(1, 1_000));
  }
  expect(await resultOf(rules, { ...DUEL, random: (topic) => topics.push(topic) })).toEqual([1, 2]);
  expect(topics).toEqual(['move', 'move']);
});

test('a failure shows who has passed the option', async () => {
  const rules = async (group) => void (await ask(group, 'move', { ...MOVE, random: group.name === 'anna' }));
  expect((await failureOf(rules, DUEL)).message).toContain('(from: [anna, ben], random)');
});
