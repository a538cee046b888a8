// Runs campaigns with small limits for the command line.
import { runWithSmallLimits } from './campaign.mjs';
import { CAMPAIGNS } from './table.mjs';

/** Prints each run and the crossings, and sets the exit code. @param {string[]} names @param {number} [first] @param {number} [count] */
export async function printCampaigns(names, first, count) {
  for (const name of names) {
    const { violations, crossings, runs } = await runWithSmallLimits(CAMPAIGNS[name], {
      first,
      runs: count,
      onRun: (seed, { length }) =>
        console.log(`${name}, seed ${seed}: ${length === 0 ? 'passed' : 'FAILED'}`),
    });
    const crossed = Object.entries(crossings).map(([limit, times]) => `${limit} ${times}`);
    console.log([`${name}: crossings in ${runs} runs: ${crossed.join(', ')}`, ...violations].join('\n'));
    if (violations.length > 0) process.exitCode = 1;
  }
}
