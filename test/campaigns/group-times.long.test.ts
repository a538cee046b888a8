// A sample of `npm run lab -- groups --only times`.
import { expect, onTestFinished, test } from 'vitest';
import { HONEST, TACTICS } from '../../src/campaigns/groups/tactics.ts';
import { runTimed } from '../../src/campaigns/groups/timed-run.ts';
import { FULL_SIZE, seeds, variants } from '../kit/runs.ts';
import { ACCUSING, TIMED_MUTANTS } from './group-mutants.ts';
import { loadPatched } from './patched.ts';

const SHORT = { seed: 1, moves: 9, draws: 3, longBytes: 100_000, pauseMs: 150 };
const CASES = [4, 7, 10].flatMap((n) => Object.keys(TACTICS).map((tactic) => ({ n, tactic })));

test.each(variants(CASES, 2))(
  'among $n, liars with the tactic $tactic cost little time',
  async (scenario) => {
    // Each liar that leads can delay three moves before it counts as slow, so that game must be longer.
    const moves = scenario.tactic === 'lead' ? 2 * scenario.n : SHORT.moves;
    const { violations, move, draw, question, afterLongMs } = await runTimed({
      ...SHORT,
      ...scenario,
      moves,
    });
    expect(violations).toEqual([]);
    expect(move.medianMs, 'the lies must have an effect').toBeGreaterThan(move.usualMs);
    expect([draw.medianMs, question.medianMs, afterLongMs]).toEqual(Array(3).fill(expect.any(Number)));
  },
);

test('so do liars that begin a round just before each move, and withhold its payloads and their votes', async () => {
  const tactic = { ...TACTICS.withhold, votes: 'withheld', lengths: 'true', victims: 'f', leadMs: 2 };
  const scenario = { seed: 38, n: 7, tactic, moves: 15, draws: 0, longBytes: 0, pauseMs: 400 };
  expect((await runTimed(scenario)).violations).toEqual([]);
});

test('so do leading liars that make correct leaders late too', async () => {
  const tactic = {
    ...HONEST,
    payloads: 'withheld',
    responses: 'trickled',
    statuses: 'ahead',
    marks: 'late',
    lateMs: 68,
    victims: 'f',
    rotation: 'each-move',
    senders: 'all',
    leadMs: 39,
    steeringMax: 10,
  };
  const scenario = { seed: 1, n: 10, tactic, moves: 18, draws: 0, longBytes: 0, pauseMs: 60, isLobby: false };
  expect((await runTimed(scenario)).violations).toEqual([]);
});

test.each(variants([7, 10]))(
  'so do liars that accuse the only player, and react to its moves, among %i',
  async (n) => {
    expect((await runTimed({ ...ACCUSING, n })).violations).toEqual([]);
  },
);

// CI runs the named tactics in the place of these.
test.each(seeds(9))('so do mixtures: seed %i', { skip: !FULL_SIZE }, async (seed) => {
  expect((await runTimed({ seed, n: 4 + (seed % 6) })).violations).toEqual([]);
});

test.each(variants(TIMED_MUTANTS))('the campaign finds out that $name', async (mutant) => {
  const patched = await loadPatched('campaigns/groups/timed-run.js', [mutant], onTestFinished);
  const { violations } = await patched.runTimed({ ...SHORT, n: 4, draws: 0, ...mutant.scenario });
  expect(violations[0]).toMatch(mutant.checker);
});
