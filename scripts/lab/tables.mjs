// Plays random evenings at a table in virtual time, with liars and a bad relay: scripts/lab/README.md.
// npm run lab -- tables [FIRST_SEED] [RUNS] [--members N] [--json]
import { parseArgs } from 'node:util';
import { runEvening } from '../../dist/campaigns/tables/run.js';
import { flagsOf, refuse } from './run.mjs';

const USAGE = 'npm run lab -- tables [FIRST_SEED] [RUNS] [--members 2..12] [--json]';

const options = { members: { type: 'string' }, json: { type: 'boolean' } };
const { values, positionals } = flagsOf(() => parseArgs({ options, allowPositionals: true }), USAGE);
const areCounts = positionals.length <= 2 && positionals.every((text) => /^\d{1,9}$/.test(text));
if (!areCounts || !/^([2-9]|1[0-2])$/.test(values.members ?? '2')) refuse(`usage: ${USAGE}`);
const [first = 1, runs = 200] = positionals.map(Number);

function lineOf({ seed, n, liars, badRelay, games, changes, hadQuorum, violations }) {
  const relay = badRelay === 'only' ? 'a bad relay' : 'a bad and a good relay';
  const course = `${games} games, ${changes} changes${hadQuorum ? '' : ', the liars were needed'}`;
  const result = violations.length > 0 ? `FAILED: ${violations.join('; ')}` : course;
  return `seed ${seed}, ${n} people, ${liars} lying, ${relay}: ${result}`;
}

let failed = 0;
for (let seed = first; seed < first + runs; seed += 1) {
  const report = await runEvening({ seed, n: values.members && Number(values.members) });
  console.log(values.json ? JSON.stringify(report) : lineOf(report));
  if (report.violations.length > 0) failed += 1;
}
if (!values.json) console.log(`${runs - failed} of ${runs} evenings kept all promises.`);
process.exitCode = failed === 0 ? 0 : 1;
