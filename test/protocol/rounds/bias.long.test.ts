// An adversary that plays f members, reads every message before it is ordered, and controls the order. It wants the first bit of
// the result to be 0.
import { describe, expect, onTestFinished, test } from 'vitest';
import { Prng } from '../../../src/base/prng.ts';
import { loadPatched } from '../../campaigns/patched.ts';
import { runs, variants } from '../../kit/runs.ts';
import { DrawLiars } from './liar.ts';
import { DRAW_MUTANTS } from './mutants.ts';
import { Scene, SIZES } from './scene.ts';

const isWanted = (result) => result[0] < 0x80;

/**
 * The adversary has as few correct dealers chosen as the code demands, and waits for whatever that makes the correct members say.
 * Then it tries polynomials for the last liar until it expects the wanted bit. Once the true points are out, the liars reveal
 * theirs only if they like the result. Returns whether the adversary has its bit.
 */
function attack(n, f, seed, { Book = undefined, dealers = f + 1 } = {}) {
  const prng = new Prng(seed);
  const scene = new Scene(n, f, { Book });
  const liars = new DrawLiars(scene, `roll ${seed}`, prng);
  const { correct } = scene;
  const listen = () => {
    for (const member of [...correct, ...correct]) {
      scene.deliver(member);
      scene.read(member);
    }
  };
  for (const member of correct) scene.call(member, liars.name);
  for (const member of correct) scene.place(member);
  listen();
  // With these confirmations every correct dealer lacks just one, so the first liar picks among them.
  for (const member of correct.slice(1)) scene.place(member);

  const secrets = [];
  const deal = (liar, points) => {
    liars.say(liar, liars.dealOf(liar, points));
    scene.place(liar);
    secrets.push([liar, liars.secretOf(points)]);
  };
  const pick = (dealer) => {
    liars.say(0, { type: 'confirm', deals: [[dealer, 1]] });
    scene.place(0);
    listen();
  };
  for (const liar of scene.liars.slice(0, -1)) deal(liar, liars.polynomial());
  const last = f - 1;
  const victims = dealers > f ? [prng.pick(correct)] : [];
  // A confirmation counts only after its sender's deal, so a single liar must commit itself before it can pick.
  if (f > 1) for (const victim of victims) pick(victim);
  const expected = (points) =>
    liars.resultOf([
      ...victims.map((one) => [one, liars.guess(one)]),
      ...secrets,
      [last, liars.secretOf(points)],
    ]);
  let points = liars.polynomial();
  while (!isWanted(expected(points))) points = liars.polynomial();
  deal(last, points);
  if (f === 1) for (const victim of victims) pick(victim);
  for (const liar of scene.liars) {
    pick(liar);
    // The correct members confirm the late deals once their earlier confirmations are ordered.
    for (const member of correct.slice(1)) scene.place(member);
    listen();
  }

  const truth = liars.resultOf([...victims.map((one) => [one, liars.guess(one)]), ...secrets]);
  if (isWanted(truth)) liars.reveal([...victims, ...scene.liars]);
  scene.settle();
  // The adversary has steered the choice as it meant to, and all correct members have the result that it now knows.
  expect(scene.outcomes(liars.name)).toEqual([Buffer.from(truth).toString('hex')]);
  return isWanted(truth);
}

function successes(count, n, f, options = {}) {
  return Array.from({ length: count }, (_, seed) => attack(n, f, 1_000 * n + seed, options)).filter(Boolean)
    .length;
}

test.each(variants(SIZES, 4))('among %i members, %i liars get their bit by chance alone', (n, f) => {
  const count = Math.max(64, runs(400));
  // Four standard deviations.
  expect(Math.abs(successes(count, n, f) - count / 2)).toBeLessThanOrEqual(2 * Math.sqrt(count));
});

describe.each(DRAW_MUTANTS)('with the planted bug "$name"', (mutant) => {
  test('the liars always get their bit', async () => {
    const { RoundBook } = await loadPatched('protocol/rounds/round-book.js', [mutant], onTestFinished);
    for (const [n, f] of variants(
      SIZES.filter(([, f]) => f >= mutant.liarsMin),
      2,
    ))
      expect(successes(16, n, f, { Book: RoundBook, dealers: f + mutant.correctDealers }), `n = ${n}`).toBe(
        16,
      );
  });
});
