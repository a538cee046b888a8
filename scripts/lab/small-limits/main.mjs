// Runs campaigns in a copy of the build whose limits are small: scripts/lab/README.md.
// npm run lab -- small-limits [CAMPAIGN [FIRST_SEED [RUNS]]]
// Exit code 1 if a promise is broken, or a campaign does not cross one of its limits.
import { refuse } from '../run.mjs';
import { runWithSmallLimits } from './campaign.mjs';
import { CAMPAIGNS } from './table.mjs';

const [chosen, ...counts] = process.argv.slice(2);
const names = Object.keys(CAMPAIGNS).filter((name) => name === (chosen ?? name));
if (names.length === 0 || counts.length > 2 || !counts.every((text) => /^\d{1,9}$/.test(text)))
  refuse(`usage: npm run lab -- small-limits [${Object.keys(CAMPAIGNS).join('|')} [FIRST_SEED [RUNS]]]`);
const [first, count] = counts.map(Number);

for (const name of names) {
  const { violations, crossings, runs } = await runWithSmallLimits(CAMPAIGNS[name], {
    first,
    runs: count,
    onRun: (seed, { length }) => console.log(`${name}, seed ${seed}: ${length === 0 ? 'passed' : 'FAILED'}`),
  });
  const crossed = Object.entries(crossings).map(([limit, times]) => `${limit} ${times}`);
  console.log([`${name}: crossings in ${runs} runs: ${crossed.join(', ')}`, ...violations].join('\n'));
  if (violations.length > 0) process.exitCode = 1;
}
