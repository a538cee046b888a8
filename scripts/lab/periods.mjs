// Alternates hostile and timely periods in virtual time, and demands that the order recovers after each: scripts/lab/README.md.
import { parseArgs } from 'node:util';
import { runPeriods } from '../../dist/campaigns/periods/run.js';
import { flagsOf, numberIn, refuse } from './run.mjs';

const USAGE = 'usage: npm run lab -- periods [FIRST_SEED] [RUNS] [--members 4..16] [--hours 4] [--json]';

const options = { members: { type: 'string' }, hours: { type: 'string' }, json: { type: 'boolean' } };
const { values, positionals } = flagsOf(() => parseArgs({ options, allowPositionals: true }), USAGE);
if (positionals.length > 2 || positionals.some((text) => !/^\d{1,9}$/.test(text))) refuse(USAGE);
if (!/^([4-9]|1[0-6])$/.test(values.members ?? '4')) refuse(USAGE);
const [first = 1, runs = 20] = positionals.map(Number);
const n = numberIn(values.members, 'members', 4);
const lengthMsMax = 3_600_000 * (numberIn(values.hours, 'hours', 0.001) ?? 4);

const seconds = (ms) => (Number.isFinite(ms) ? `${(ms / 1_000).toFixed(1)} s` : 'too long');

function linesOf({ plan, recoveries, violations }) {
  const periods = recoveries.map(({ tookMs, allowedMs }, at) => {
    const { hostility, lengthMs, conduct } = plan.periods[at];
    return `${seconds(lengthMs)} of ${hostility}, then ${conduct}: ${seconds(tookMs)} of ${seconds(allowedMs)}`;
  });
  const head = `seed ${plan.seed}, a ${plan.kind} of ${plan.n}, liars ${plan.liars}`;
  return [head, ...periods, ...violations.map((violation) => `FAILED ${violation}`)].join('\n  ');
}

let passed = 0;
for (let seed = first; seed < first + runs; seed += 1) {
  const result = await runPeriods({ seed, n, lengthMsMax });
  console.log(values.json ? JSON.stringify(result) : linesOf(result));
  passed += Number(result.violations.length === 0);
}
if (!values.json) console.log(`The order recovered in time in ${passed} of ${runs} runs.`);
process.exitCode = passed === runs ? 0 : 1;
