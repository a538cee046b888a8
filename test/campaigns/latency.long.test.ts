import { describe, expect, test } from 'vitest';
import { measureLatency } from '../../src/campaigns/latency.ts';
import { runNodes } from '../../src/clusters/lab/virtual/run.ts';
import { nodesScenario } from '../../src/clusters/lab/virtual/scenario.ts';
import { CAMPAIGNS, STRATEGIES } from '../../src/laboratory.ts';
import { runs } from '../kit/runs.ts';

const COMMANDS = 80;
/** Those that aim at the order, and those that cost most, come first. `RUNS_FACTOR=10` takes all, with seven members too. */
const FIRST = ['late-leader', 'no-marks', 'selective-initial', 'equivocate-each', 'silent'];
const LIARS = [...new Set([...FIRST, ...Object.keys(STRATEGIES)])].slice(0, runs(FIRST.length));

describe.each(LIARS.length > FIRST.length ? [4, 7] : [4])('among %i whole nodes', (n) => {
  let healthy: Promise<{ medianMs: number }> | undefined;
  test.each(LIARS)('one with the strategy %s at most doubles the median latency', async (adversary) => {
    healthy ??= measureLatency({ seed: 1, n, commands: COMMANDS });
    const { medianMs, violated } = await measureLatency({ seed: 1, n, commands: COMMANDS, adversary });
    expect(violated).toBeUndefined();
    expect(medianMs).toBeLessThanOrEqual(2 * (await healthy).medianMs);
    expect(medianMs).toBeLessThan(Infinity);
  });
});

test.each([4, 7])(
  '%i whole nodes keep every promise with late leaders, while disks and links fail',
  async (n) => {
    const faulty = n === 4 ? [1] : [1, 2];
    const delays = new Set();
    const attacker = (context) => {
      const late = STRATEGIES['late-leader'].make(context);
      const markDelayMs = (leads) => {
        delays.add(late.markDelayMs(leads));
        return late.markDelayMs(leads);
      };
      return { ...late, markDelayMs };
    };
    for (let seed = 1; seed <= runs(4); seed += 1) {
      const scenario = nodesScenario({ ...CAMPAIGNS.mixed.draw(seed, { n }), faulty }, true);
      expect((await runNodes({ scenario, attacker })).violated, `seed ${seed}`).toBeUndefined();
    }
    expect(Math.max(...delays)).toBeGreaterThan(0);
  },
);
