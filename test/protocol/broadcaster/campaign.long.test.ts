// Random committees, networks, limits and liars. `SEEDS=17,18` runs those alone.
import { expect, test } from 'vitest';
import { FULL_SIZE, seeds } from '../../kit/runs.ts';
import { runCampaign } from './campaign/run.ts';

const SEEDS = process.env['SEEDS']?.split(',').map(Number) ?? seeds(60);
const results = [];

test.each(SEEDS)(
  'all four properties hold, no gap is early, no report false, and memory bounded (seed %i)',
  (seed) => {
    const { plan, violations, ...result } = runCampaign(seed);
    results.push(result);
    expect(violations, JSON.stringify(plan)).toEqual([]);
  },
);

test('the runs had gaps, full queues, and delivered messages of liars', {
  skip: !FULL_SIZE || SEEDS.length < 60,
}, () => {
  for (const name of ['gaps', 'overflows', 'lies'])
    expect(results.filter((result) => result[name] > 0).length, name).toBeGreaterThan(3);
});
