/** Where the faults of a run begin, and of which kind they are, with the option `spread`. */

import type { Prng } from '../../base/prng.ts';

/** A longer timeout stands for none: waiting it out would take minutes of real time. */
export const PATIENCE_MS = 24 * 3_600_000;

export interface Spread {
  /** How many steps pass before the first fault. */
  readonly calmSteps: number;
  /** Whether nobody misses a turn or leaves, and liars give only answers that the schema accepts, so that the game goes on. */
  readonly isMild: boolean;
}

/**
 * Any three seeds in a row make a mild run, one with late faults, and one with faults from the start. Other runs have no
 * influence, so a seed can be repeated alone.
 */
export function spreadOf(seed: number, undisturbedSteps: number, prng: Prng): Spread {
  const kind = (['early', 'mild', 'late'] as const).at(seed % 3);
  return {
    calmSteps: kind === 'early' ? 0 : prng.below(Math.max(1, undisturbedSteps)),
    isMild: kind === 'mild',
  };
}
