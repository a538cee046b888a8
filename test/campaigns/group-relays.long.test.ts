// A sample of `npm run lab -- groups --only relays`.
import { expect, onTestFinished, test } from 'vitest';
import { runRelays } from '../../src/campaigns/groups/relays-run.ts';
import { variants } from '../kit/runs.ts';
import { loadPatched } from './patched.ts';

test.each([
  [2, undefined],
  [4, 'cheat'],
  [4, 'slow'],
])('%i members lose no answer to a bad relay, reloads and liars (%s)', async (n, liars) => {
  const { violations } = await runRelays({ seed: 1, n, liars });
  expect(violations).toEqual([]);
});

test.each(variants([7, 3, 5, 6, 8, 9, 10, 11, 12]))('nor do %i', async (n) => {
  expect((await runRelays({ seed: n, n })).violations).toEqual([]);
});

test('the campaign finds out that members use only the bad relay', async () => {
  const mutant = {
    name: 'the first transport is not used',
    file: 'group/transports/combine.js',
    find: '[transport, ...moreTransports]',
    replace: 'moreTransports',
  };
  const patched = await loadPatched('campaigns/groups/relays-run.js', [mutant], onTestFinished);
  const { violations } = await patched.runRelays({ seed: 1, n: 4, trick: 'censors' });
  expect(violations[0]).toMatch(/left out|^progress/);
});
