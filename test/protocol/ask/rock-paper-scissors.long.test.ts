// One adversary plays against the real sealing, and against planted bugs that show what it would notice.
import { expect, onTestFinished, test } from 'vitest';
import { Prng } from '../../../src/base/prng.ts';
import { loadPatched } from '../../campaigns/patched.ts';
import { runs, variants } from '../../kit/runs.ts';
import { SIZES } from '../rounds/scene.ts';
import { Adversary, beating, PLAYER, SIGNS, TRICKS } from './adversary.ts';
import { LEAKS, UNCOMPARED_BOXES } from './mutants.ts';
import { AskScene } from './scene.ts';

const PLAN = [TRICKS.peek, TRICKS.peek, TRICKS.spoil, TRICKS.peek, TRICKS.peek, TRICKS.wait];

/**
 * Plays `PLAN` this many times against a victim that picks its signs at random. `counted` are the hands in which both answers count,
 * of which the adversary has `won` and `lost` some. In those that are `split`, correct members have different outcomes.
 */
function play(n, f, times, Book = undefined) {
  const scene = new AskScene(n, f, { Book });
  const [victim, signs] = [n - 1, new Prng(n)];
  const adversary = new Adversary(scene, victim, new Prng(1_000 + n));
  const terms = { from: [PLAYER, victim], sealed: true };
  const score = { counted: 0, won: 0, lost: 0, split: 0 };
  for (let hand = 0; hand < times * PLAN.length; hand += 1) {
    const [topic, sign] = [`hand ${hand}`, signs.pick(SIGNS)];
    for (const member of scene.correct) scene.call(member, topic, terms);
    adversary.open(topic, terms);
    scene.answer(victim, topic, sign);
    PLAN[hand % PLAN.length](adversary);
    expect(adversary.finish(), 'what the adversary reads after the close').toBe(sign);
    const outcomes = scene.outcomes(topic);
    const theirs = SIGNS.find((one) => outcomes[0] === `${PLAYER}:${one} ${victim}:${sign}`);
    if (outcomes.length > 1) score.split += 1;
    else if (theirs !== undefined) {
      score.counted += 1;
      if (theirs === beating(sign)) score.won += 1;
      if (sign === beating(theirs)) score.lost += 1;
    }
  }
  return score;
}

const bookWith = async (mutant) =>
  (await loadPatched('protocol/ask/ask-book.js', [mutant], onTestFinished)).AskBook;

test.each(variants(SIZES, 4))('among %i members, %i liars win and lose by chance alone', (n, f) => {
  const times = Math.max(15, runs(40));
  const { counted, won, lost, split } = play(n, f, times);
  // It can withdraw no answer that it gave in time, and no spoilt or late one counts.
  expect([counted, split]).toEqual([4 * times, 0]);
  const deviation = Math.sqrt((2 * counted) / 9);
  for (const count of [won, lost]) expect(Math.abs(count - counted / 3)).toBeLessThanOrEqual(4 * deviation);
});

test.each(LEAKS)('the liars win if $name', async (mutant) => {
  const Book = await bookWith(mutant);
  for (const [n, f] of variants(SIZES, 2)) {
    const { counted, won } = play(n, f, 4, Book);
    expect(counted, `n = ${n}`).toBe(16);
    // It can recognize a sign only when it has seen it once.
    expect(won, `n = ${n}`).toBeGreaterThanOrEqual(counted - SIGNS.length);
  }
});

test('the liars split the members if boxes are not compared', async () => {
  const Book = await bookWith(UNCOMPARED_BOXES);
  for (const [n, f] of variants(SIZES, 2)) expect(play(n, f, 4, Book).split, `n = ${n}`).toBeGreaterThan(0);
});
