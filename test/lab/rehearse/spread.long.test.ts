import * as v from 'valibot';
import { expect, test } from 'vitest';
import { rehearse } from '../../../src/rehearse.ts';
import { bid, DUEL, failureOf, LONGEST_TIMEOUT_MS } from './rules.ts';

const SPREAD = { ...DUEL, spread: true };

/** A duel that a missed or illegal move ends. Resolves to the number of moves made. */
async function duel(group, moves, schema) {
  for (let move = 0; move < moves; move += 1) {
    const player = group.members[move % 2];
    const { answers } = await bid(group, `move ${move}`, 'e4', { from: [player], schema, timeoutMs: 2_000 });
    if (answers.get(player) !== 'e4') return move;
  }
  return moves;
}

/** Its schema lets a negative bid pass. */
async function auction(group, more = {}) {
  const schema = v.object({ coins: v.number() });
  const { answers } = await bid(group, 'bid', { coins: 5 }, { schema, sealed: true, ...more });
  for (const { coins } of answers.values()) expect(coins).not.toBeLessThan(0);
}

test.each([
  ['the schema', v.literal('e4')],
  ['the rules', v.string()],
])('runs end in every part of a game whose moves are checked by %s', async (_, schema) => {
  const { reach, result } = await rehearse((group) => duel(group, 30, schema), { ...SPREAD, seeds: 24 });
  const lengths = reach.runs.map((run) => run.result);
  expect(lengths.filter((moves) => moves > 10).length).toBeGreaterThanOrEqual(24 / 3);
  expect(new Set(lengths.map((moves) => Math.floor(moves / 10)))).toEqual(new Set([0, 1, 2, 3]));
  expect(reach).toEqual({
    undisturbedSteps: 30,
    runs: lengths.map((moves, at) => ({ seed: 1 + at, steps: Math.min(30, moves + 1), result: moves })),
  });
  expect(result).toBe(lengths[0]);
});

test('a seed plays the same run alone, also if draws decide the length of the game', async () => {
  const rules = async (group) => duel(group, (await group.random('length'))[0] % 16, v.string());
  const { reach } = await rehearse(rules, { ...SPREAD, seed: -1, seeds: 4 });
  for (const run of reach.runs) {
    const alone = await rehearse(rules, { ...SPREAD, seed: run.seed, seeds: 1 });
    expect(alone.reach).toEqual({ ...reach, runs: [run] });
  }
});

test.each([0, 1_000, 4_500])('the liar finds a gap in a schema if players think for %i ms', async (ms) => {
  const rules = (group, player) =>
    auction(group, { onChange: ({ answer }) => answer && player.after(ms).then(() => answer({ coins: 5 })) });
  expect((await failureOf(rules, { ...SPREAD, seeds: 100 })).message).toContain('with { coins: -');
});

test('the liar finds a gap in the last schema of a game', async () => {
  const rules = async (group) => (await duel(group, 12, v.literal('e4'))) === 12 && auction(group);
  expect((await failureOf(rules, { ...SPREAD, seeds: 100 })).message).toContain('with { coins: -');
});

test('the liar also answers a question that no player of the test answers', async () => {
  const rules = async (group) =>
    expect((await bid(group, 'resign', true, { onChange() {} })).answers.size).toBe(0);
  expect((await failureOf(rules, { ...SPREAD, seeds: 100 })).message).toMatch(
    /liar \w+ answers ask "resign"/,
  );
});

test('no seed waits for the longest timeout', async () => {
  const rules = async (group) => void (await bid(group, 'move', 1, { timeoutMs: LONGEST_TIMEOUT_MS }));
  expect((await rehearse(rules, { ...SPREAD, seeds: 20 })).reach.runs).toHaveLength(20);
});

test('a liar that leaves a group of four does not fail a game with the longest timeout', async () => {
  async function rules(group) {
    for (const move of '1234') await bid(group, move, 1, { timeoutMs: LONGEST_TIMEOUT_MS });
  }
  expect((await rehearse(rules, { spread: true, seeds: 24, withinMs: 60_000 })).reach.runs).toHaveLength(24);
});

test('rules without any step pass', async () => {
  expect((await rehearse(() => 1, { ...SPREAD, seeds: 3 })).reach.undisturbedSteps).toBe(0);
});
