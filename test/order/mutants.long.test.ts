import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { copyMutant, mutate, type SimulatorModule } from '../../src/cli/sim/mutant.ts';
import { type OrderOptions, TotalOrder } from '../../src/order/index.ts';
import { playOrder } from './ideal-streams.ts';
import { ORDER_MUTANTS, type OrderKill } from './mutants.ts';
import { PLOTS } from './plots.ts';

type Built = Pick<typeof import('../../src/order/index.ts'), 'TotalOrder'>;
type Make = (options: OrderOptions) => TotalOrder;

/** `HUNT=1` looks for the first seed that tells a mutant, and prints it. */
const HUNT_SEEDS = process.env['HUNT'] === undefined ? 0 : 3_000;

test('every mutant changes one place of the built order', () => {
  expect(new Set(ORDER_MUTANTS.map(({ name }) => name)).size).toBe(ORDER_MUTANTS.length);
  for (const mutant of ORDER_MUTANTS) {
    const text = readFileSync(new URL(`../../dist/${mutant.file}`, import.meta.url), 'utf8');
    expect(mutate(text, mutant), mutant.name).not.toBe(text);
  }
});

test.each(ORDER_MUTANTS.filter(({ killedBy }) => !('equivalent' in killedBy)))(
  '$name is found: $wrong',
  async (mutant) => {
    const copy = copyMutant(mutant);
    try {
      const built: Built = await import(new URL('../order/index.js', copy.url).href);
      const make: Make = (options) => new built.TotalOrder(options);
      if (HUNT_SEEDS > 0) console.log(mutant.name, firstSeed(make));
      expect(await isWrong(mutant.killedBy, make, copy.url), 'with the bug').toBe(true);
    } finally {
      copy.remove();
    }
    if (!('explored' in mutant.killedBy))
      expect(await isWrong(mutant.killedBy, (options) => new TotalOrder(options), ''), 'without it').toBe(
        false,
      );
  },
);

/** Whether what kills a mutant finds something wrong with this order. `url`: of the simulator that has it. */
async function isWrong(kill: OrderKill, make: Make, url: string): Promise<boolean> {
  if ('seed' in kill) return fails(kill.seed, make);
  if ('plot' in kill) return !PLOTS[kill.plot](make);
  if ('equivalent' in kill) return false;
  const { explore }: SimulatorModule = await import(url);
  const { explored: n, expects: orderExpects = false } = kill;
  return explore({ n, orderRounds: 2, orderExpects }).violations.length > 0;
}

function fails(seed: number, make: Make): boolean {
  try {
    return playOrder(seed, { make }).wrong !== undefined;
  } catch {
    return true;
  }
}

function firstSeed(make: Make): number | undefined {
  for (let seed = 1; seed <= HUNT_SEEDS; seed += 1) if (fails(seed, make)) return seed;
  return undefined;
}
