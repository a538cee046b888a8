// A sample of `npm run lab -- tables`.
import { expect, onTestFinished, test } from 'vitest';
import { Party } from '../../src/campaigns/tables/party.ts';
import { end, runEvening } from '../../src/campaigns/tables/run.ts';
import { seeds, variants } from '../kit/runs.ts';
import { loadPatched } from './patched.ts';
import { TABLE_MUTANTS } from './table-mutants.ts';

/** How many seeds may be needed to expose a bug. */
const SEEDS = 100;

test.each(seeds(16))('the random evening %i keeps all promises', async (seed) => {
  const { violations, games, changes } = await runEvening({ seed });
  expect(violations).toEqual([]);
  expect(games + changes).toBeGreaterThan(0);
});

test('the judge sees the last sitting, and lets only somebody who has missed it use `force`', async () => {
  const party = new Party({ seed: 1, n: 4, liars: 0, badRelay: 'second', start: 'plain', steps: [] });
  const { evening, judge, people } = party;
  await party.begin();
  const [absent, ...others] = people;
  party.setOffline(absent, true);
  await evening.world.pass(15_000);
  await party.reopen(others[0]);
  await party.remove(others, absent.device.status.seats[0]);
  for (const person of others) party.leave(person);
  await evening.until(() => others.every(({ device }) => !device.isOpen));
  party.unlockAll();
  expect(judge.latest().seats).toEqual([]);
  expect(people.map((person) => judge.mayNeedForce(person))).toEqual([true, false, false, false]);
  await end(party);
  expect([absent.device.status.state, absent.device.disk.names.size]).toEqual(['ended', 0]);
});

test.each(variants(TABLE_MUTANTS))(
  'the campaign finds out that $name',
  async ({ firstSeed, checker, ...patch }) => {
    const patched = await loadPatched('campaigns/tables/run.js', [patch], onTestFinished);
    let report = await patched.runEvening({ seed: firstSeed, n: 4 });
    while (report.violations.length === 0 && report.seed < firstSeed + SEEDS)
      report = await patched.runEvening({ seed: report.seed + 1, n: 4 });
    expect(report.violations[0]).toMatch(checker);
    expect((await runEvening(report)).violations).toEqual([]);
  },
);
