// Runs groups in virtual time beyond their limits, with greedy liars and members that leave: scripts/lab/README.md.
// npm run lab -- group-limits [FIRST_SEED] [RUNS]
import { runAtLimits } from '../../dist/campaigns/groups/limits-run.js';
import { isBrowserSeed, loadBrowserCode, runOnBrowserCode } from './browser-code.mjs';
import { refuse } from './run.mjs';

const SIZES = [4, 4, 6, 4, 7];

const given = process.argv.slice(2);
if (given.length > 2 || !given.every((text) => /^\d{1,9}$/.test(text)))
  refuse('usage: npm run lab -- group-limits [FIRST_SEED] [RUNS]');
const [first = 1, runs = 200] = given.map(Number);

const browserCode = loadBrowserCode();
let failed = 0;
for (let seed = first; seed < first + runs; seed += 1) {
  const scenario = { seed, n: SIZES[seed % SIZES.length] };
  const { n, liar, storage, hasQuota, violations, reached } = await (isBrowserSeed(seed)
    ? runOnBrowserCode(runAtLimits, scenario, browserCode)
    : runAtLimits(scenario));
  const result = violations.length > 0 ? `FAILED: ${violations.join('; ')}` : `reached ${reached.join(', ')}`;
  const code = isBrowserSeed(seed) ? ' on the code for browsers' : '';
  console.log(
    `seed ${seed}, ${n} members${code}, ${liar}, ${storage}${hasQuota ? ', quota' : ''}: ${result}`,
  );
  if (violations.length > 0) failed += 1;
}
console.log(`${runs - failed} of ${runs} runs kept all promises.`);
process.exitCode = failed === 0 ? 0 : 1;
