import { expect } from 'vitest';
import { findSeed } from '../kit/search.mjs';

/** Seeds to try after the first. The plans of these tests aim at their paths, so most seeds reach them. */
const BUDGET = 5;

interface Run {
  readonly violations: readonly unknown[];
  readonly seen: Readonly<Record<string, number>>;
}

/**
 * Returns a run that reaches all `paths`. A change of the code changes every schedule, so if the seed `hint` no longer reaches them,
 * others are tried. No run may have a violation.
 */
export async function runReaching<Result extends Run>(
  paths: readonly string[],
  run: (seed: number) => Promise<Result>,
  hint = 1,
): Promise<Result> {
  let result: Result;
  const missing = () => paths.filter((path) => !(path in result.seen));
  await findSeed({ hint, budget: BUDGET }, async (seed) => {
    result = await run(seed);
    expect(result.violations, `seed ${seed}`).toEqual([]);
    return missing().length === 0;
  });
  expect(missing(), 'paths that the last seed did not reach').toEqual([]);
  return result;
}
