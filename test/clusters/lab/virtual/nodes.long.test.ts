import { describe, expect, test } from 'vitest';
import { runNodes } from '../../../../src/clusters/lab/virtual/run.ts';
import { nodesScenario } from '../../../../src/clusters/lab/virtual/scenario.ts';
import { shrinkNodes } from '../../../../src/clusters/lab/virtual/shrink.ts';
import {
  CAMPAIGNS,
  type Campaign,
  narrate,
  type Scenario,
  scenario,
  type TraceEvent,
} from '../../../../src/laboratory.ts';
import { FULL_SIZE, runs } from '../../../kit/runs.ts';
import { findSeed } from '../../../kit/search.mjs';

// The engine and the log of a node, several of them, in virtual time.

/** Runs `count` seeds of every campaign, and expects that all was kept. Returns how many processes ended early. */
async function sweep(from: number, count: number, fixed: Partial<Scenario>, ordered = false) {
  let ends = 0;
  let seed = from;
  for (const [name, campaign] of Object.entries<Campaign>(CAMPAIGNS))
    for (let left = count; left > 0; left -= 1, seed += 1) {
      const drawn = nodesScenario(campaign.draw(seed, fixed), ordered);
      const { verdicts, ends: ended } = await runNodes({ scenario: drawn });
      const found = verdicts.filter(({ finding }) => finding !== 'holds');
      expect(found, `${name} ${seed} ${JSON.stringify(fixed)}`).toEqual([]);
      ends += ended;
    }
  return ends;
}

describe('whole nodes keep every promise while members lie, processes end, and disks and links fail', () => {
  test.each([4, 5, 6, 7])('%i of them', async (n) => {
    expect(await sweep(100 * n, runs(3), { n })).toBeGreaterThan(FULL_SIZE ? 10 : 0);
  });

  test('with one order of all messages, which they continue from their logs', async () => {
    expect(await sweep(1_000, runs(2), { n: 5 }, true)).toBeGreaterThan(FULL_SIZE ? 10 : 0);
  });
});

const POWER = { crashes: true, disks: false, cuts: false, partition: false };

test('disks that say too early that something is synced are found out, and a few steps show it', async () => {
  const told = scenario({ broadcasts: 3, chaos: POWER });
  let found = 0;
  for (let seed = 1; seed <= 40; seed += 1) {
    const { violated } = await runNodes({
      scenario: { ...told, seed },
      lyingDisks: true,
      patienceTicks: 100,
    });
    if (violated !== undefined) found += 1;
  }
  expect(found).toBeGreaterThan(10);
  let shrunk: Awaited<ReturnType<typeof shrinkNodes>>;
  const seed = await findSeed({ hint: 2, budget: 40 }, async (seed) => {
    shrunk = await shrinkNodes({ ...told, seed }, { lyingDisks: true, patienceTicks: 100 });
    return shrunk?.decisions.length === 1;
  });
  const { violated } = shrunk?.result ?? {};
  expect(shrunk?.decisions).toEqual([['strike', expect.any(Number), 'power']]);
  const story = violated && narrate({ ...told, seed }, shrunk?.events ?? [], violated);
  expect(story?.at(-1)).toContain('its header does not match its checksum');
});

test('the same scenario gives the same run', async () => {
  const drawn = nodesScenario(CAMPAIGNS.mixed.draw(11, { n: 4 }));
  const record = async (): Promise<readonly TraceEvent[]> => {
    const events: TraceEvent[] = [];
    await runNodes({ scenario: drawn, observe: (event) => events.push(event) });
    return events;
  };
  const [first, second] = await Promise.all([record(), record()]);
  expect(first.length).toBeGreaterThan(100);
  expect(second).toEqual(first);
});

test.each([
  ['does not act without faulty members', []],
  ['acts through those that there are', [3]],
])('an attacker %s', async (_, faulty) => {
  let heard = 0;
  const attacker = () => ({ observe: () => (heard += 1) });
  const { violated } = await runNodes({ scenario: scenario({ seed: 7, faulty }), attacker });
  expect(violated).toBeUndefined();
  expect(heard > 0).toBe(faulty.length > 0);
});
