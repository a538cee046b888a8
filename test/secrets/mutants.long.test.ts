import { expect, test } from 'vitest';
import { variants } from '../kit/runs.ts';
import { playLie, playTour } from './campaign.ts';
import { codeWith } from './code.ts';
import { SECRET_MUTANTS } from './mutants.ts';

const CASES = [2, 4, 7].flatMap((n) => SECRET_MUTANTS.map((mutant) => ({ ...mutant, n })));

test.each(variants(CASES, 4))('among $n, the campaign fails with $name', async ({ n, ...mutant }) => {
  const code = await codeWith(mutant);
  // The lie must be what kills it.
  if (n === 2) expect((await playTour(code, { n })).ending).toBe('finished');
  await expect(playLie(code, mutant.lie, n)).rejects.toMatchObject({ name: 'AssertionError' });
});
