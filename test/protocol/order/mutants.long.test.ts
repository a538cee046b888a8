import { expect, onTestFinished, test } from 'vitest';
import { copyMutant, type SimulatorModule } from '../../../src/cli/sim/mutant.ts';
import { type OrderOptions, TotalOrder } from '../../../src/protocol/order/total-order.ts';
import { findSeed } from '../../kit/search.mjs';
import { loadCode } from '../../proofs/code.ts';
import { playOrder } from './ideal-streams.ts';
import { ORDER_MUTANTS } from './mutants.ts';
import { PLOTS } from './plots.ts';

type Make = (options: OrderOptions) => TotalOrder;

const BUDGET = 20_000;

const correct: Make = (options) => new TotalOrder(options);

test.each(ORDER_MUTANTS.filter(({ killedBy }) => !('equivalent' in killedBy)))(
  '$name is found: $wrong',
  async (mutant) => {
    const kill = mutant.killedBy;
    const built = await loadCode(mutant);
    const withBug: Make = (options) => new built.TotalOrder(options);
    if ('seed' in kill) {
      const seed = await findSeed({ hint: kill.seed, budget: BUDGET }, (seed) => fails(seed, withBug));
      expect(seed, 'a seed that shows the bug').toBeDefined();
      expect(fails(seed ?? kill.seed, correct), 'without the bug').toBe(false);
    } else if ('plot' in kill) {
      expect(PLOTS[kill.plot](withBug), 'with the bug').toBe(false);
      expect(PLOTS[kill.plot](correct), 'without it').toBe(true);
    } else {
      const copy = copyMutant(mutant);
      onTestFinished(copy.remove);
      const { explore }: SimulatorModule = await import(copy.url);
      const { explored: n, expects: orderExpects = false } = kill;
      expect(explore({ n, orderRounds: 2, orderExpects }).violations).not.toEqual([]);
    }
  },
);

function fails(seed: number, make: Make): boolean {
  try {
    return playOrder(seed, { make }).wrong !== undefined;
  } catch {
    return true;
  }
}
