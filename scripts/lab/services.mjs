// Runs services in a group with `keepMs`, in virtual time, with kills, absences, wrong clocks and liars: scripts/lab/README.md.
// npm run lab -- services [FIRST_SEED] [RUNS]
import { runServices } from '../../dist/campaigns/groups/services-run.js';
import { refuse } from './run.mjs';

const SIZES = [4, 4, 5, 4, 6, 7];

const given = process.argv.slice(2);
if (given.length > 2 || !given.every((text) => /^\d{1,9}$/.test(text)))
  refuse('usage: npm run lab -- services [FIRST_SEED] [RUNS]');
const [first = 1, runs = 60] = given.map(Number);

let failed = 0;
for (let seed = first; seed < first + runs; seed += 1) {
  const { n, liar, ordered, violations, reports, peaks } = await runServices({
    seed,
    n: SIZES[seed % SIZES.length],
  });
  const log = peaks['bytes of log'].map((bytes) => Math.round(bytes / 1_024)).join(' ');
  const result =
    violations.length > 0 ? `FAILED: ${violations.join('; ')}` : `${reports} reports; KiB of log: ${log}`;
  console.log(`seed ${seed}, ${n} members${ordered ? '' : ' without an order'}, ${liar}: ${result}`);
  if (violations.length > 0) failed += 1;
}
console.log(`${runs - failed} of ${runs} runs kept all promises.`);
process.exitCode = failed === 0 ? 0 : 1;
