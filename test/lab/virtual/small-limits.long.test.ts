// A sample of `npm run lab -- small-limits`. Like a mutant, each campaign loads a copy of the program.
import { expect, test } from 'vitest';
import { runWithSmallLimits } from '../../../scripts/lab/small-limits/campaign.mjs';
import { CAMPAIGNS } from '../../../scripts/lab/small-limits/table.mjs';
import { runs, variants } from '../../kit/runs.ts';

test.each(Object.entries(CAMPAIGNS))(
  '"%s" crosses its limits, and keeps every promise',
  async (_, campaign) => {
    expect((await runWithSmallLimits(campaign, { runs: runs(campaign.runs) })).violations).toEqual([]);
  },
);

const BUGS = [
  {
    campaign: 'lobby',
    name: 'a host accepts expired stamps',
    checker: /seats: Zoe is back/,
    file: 'group/lobby/host.js',
    find: 'Math.max(this.#floor, this.#period.stamp)',
    replace: 'this.#floor',
  },
  {
    campaign: 'old-topics',
    name: 'a book forgets that a round has finished',
    checker: /agreement:|progress:/,
    file: 'protocol/rounds/kept-results.js',
    find: "this.#forgotten.add([...oldest].join(''));",
    replace: '',
  },
  {
    campaign: 'commands',
    name: 'a machine forgets a key too early',
    checker: /once:/,
    file: 'machine/executor/state/key-memory.js',
    find: 'this.#lines.size > KEYS_MAX',
    replace: 'this.#lines.size >= KEYS_MAX',
  },
  {
    campaign: 'epochs',
    name: 'the keys of dropped epochs are forgotten at once',
    checker: /once:/,
    file: 'cluster/epochs/past-log-store.js',
    find: 'const used = this.#keys.get(key);',
    replace: 'const used = undefined;',
  },
];

test.each(variants(BUGS))('$campaign finds out that $name', async ({ campaign, checker, ...bug }) => {
  const onRun = (_, found) => found.length > 0;
  const { violations } = await runWithSmallLimits(CAMPAIGNS[campaign], { bugs: [bug], onRun });
  expect(violations[0]).toMatch(checker);
});

test('a campaign fails if it does not cross a limit that it names', async () => {
  const idle = { crosses: ['waiting instances'], runs: 1, run: async () => ({ violations: [] }) };
  expect((await runWithSmallLimits(idle)).violations).toEqual([
    expect.stringMatching(/^crossing: .*"waiting instances"/),
  ]);
});
