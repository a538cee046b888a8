// Plays a scheduler that sees every sent coin against the agreements of whole members: scripts/lab/README.md.
import { setImmediate as nextTurn } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { runStall } from '../../dist/campaigns/stalls/run.js';
import { flagsOf, numberIn, refuse } from './run.mjs';

const USAGE = `usage: npm run lab -- stalls [--runs 200] [--from SEED] [--members N] [--json]
       npm run lab -- stalls SEED [--members N] [--json]`;
const PROGRESS_MS = 10_000;

const options = {
  runs: { type: 'string' },
  from: { type: 'string' },
  members: { type: 'string' },
  json: { type: 'boolean' },
};
const { values, positionals } = flagsOf(() => parseArgs({ allowPositionals: true, options }), USAGE);
const wholes = [...positionals, values.from ?? '1', values.runs ?? '1', values.members ?? '4'];
if (positionals.length > 1 || !wholes.every((text) => /^\d{1,9}$/.test(text))) refuse(USAGE);
const n = numberIn(values.members, 'members', 4);
if (n > 10) refuse('--members must be at most 10, the limit of agreements on bytes with local coins');
const from = Number(positionals[0] ?? values.from ?? 1);
const runs = positionals.length > 0 ? 1 : (numberIn(values.runs, 'runs', 1) ?? 200);

let isInterrupted = false;
process.once('SIGINT', () => {
  isInterrupted = true;
});

const totals = { runs: 0, won: 0, splits: 0, late: 0, failed: [] };
const summary = () =>
  `${totals.runs} runs, ${totals.failed.length} failed. The scheduler reached its aim in ${totals.won}; ` +
  `${totals.splits} of those had a single early decider, and ${totals.late} went beyond phase 32`;
let toldMs = performance.now();
for (let seed = from; seed < from + runs && !isInterrupted; seed += 1) {
  const { plan, phases, isWon, violations } = await runStall({ seed, ...(n !== undefined && { n }) });
  totals.runs += 1;
  totals.won += Number(isWon);
  totals.splits += Number(isWon && plan.splits);
  totals.late += Number(isWon && phases >= 32);
  if (violations.length > 0) totals.failed.push(seed);
  if (violations.length > 0 || runs === 1) console.error([JSON.stringify(plan), ...violations].join('\n  '));
  if (performance.now() - toldMs >= PROGRESS_MS) {
    toldMs = performance.now();
    console.error(summary());
  }
  // A run never leaves the microtask queue, so Ctrl-C is handled here.
  await nextTurn();
}
console.log(values.json ? JSON.stringify(totals) : `${summary()}.`);
process.exitCode = totals.failed.length > 0 ? 1 : isInterrupted ? 2 : 0;
