// A secret move that has counted before it was ordered, and a power loss before its question closes.

import { expect, test } from 'vitest';
import { Prng } from '../../src/base/prng.ts';
import { withInner } from '../../src/lab/rehearse/copies.ts';
import { withSecrets } from '../../src/secrets.ts';
import { variants } from '../kit/runs.ts';
import { tableOf } from '../screens/game/early/table.ts';
import { withoutPauses } from './kit.ts';

const CHOICES = ['a', 'b', 'c'];
const TIMEOUT_MS = 20_000;

/** Everybody votes while the order stands still. `lives` has, for each run of the rules, what it saw of the vote and what was opened. */
async function votedEarly(n) {
  const prng = new Prng(n);
  const rehearsed = withoutPauses(() => prng.bytes(32));
  const lives = [];
  const play = withSecrets(async ({ name }, { players }, secrets) => {
    const options = { choices: CHOICES, otherwise: null, timeoutMs: TIMEOUT_MS };
    const { moves, missed } = await secrets.askSecretly('vote', players, options);
    const life = { name, missed, own: moves.get(name).peek() };
    lives.push(life);
    life.opened = await secrets.reveal(moves.values());
    return {};
  });
  const table = await tableOf(n, (game, group) => play(withInner(group, { rehearsal: rehearsed }), game), {
    payloadBytes: 3_000,
  });
  const { world, pages } = table;
  expect(await world.until(() => pages.every(({ board }) => board?.move?.dueAt), 60_000)).toBe(true);
  table.stall();
  const votes = pages.map((_, id) => CHOICES[id % CHOICES.length]);
  for (const [id, { board }] of pages.entries()) void board.move.answer(votes[id]);
  expect(await world.until(() => lives.length === n, 5_000), 'the votes count without the order').toBe(true);
  return { table, votes, lives };
}

test.each(variants([4, 7, 5, 6, 10]))(
  'early secret votes among %i stay the same if all lose their power, and return after the time limit',
  async (n) => {
    const { table, votes, lives } = await votedEarly(n);
    const { world, pages } = table;
    const early = lives.splice(0);
    expect(early.filter(({ opened }) => opened !== undefined)).toEqual([]);

    for (const page of pages) page.kill();
    await world.pass(2 * TIMEOUT_MS);
    for (const id of pages.keys()) await table.restart(id);
    await world.pass(2 * TIMEOUT_MS);
    expect(pages.flatMap(({ sent }) => sent)).not.toContain('late');
    await table.resume();

    expect(await world.until(() => pages.every(({ isOver }) => isOver), 60_000)).toBe(true);
    for (const [id, name] of world.names.entries()) {
      const seen = { name, missed: [], own: votes[id] };
      expect(early).toContainEqual(seen);
      expect(lives).toContainEqual({ ...seen, opened: votes });
    }
  },
);
