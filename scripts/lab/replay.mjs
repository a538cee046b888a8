// Runs whole nodes in virtual time beside a liar that knows no protocol, and replays what it has seen: scripts/lab/README.md.
// npm run lab -- replay [--minutes 60] [--from SEED] [--members N] [--groups] [--json]   a campaign; Ctrl-C ends it after the present run
// npm run lab -- replay SEED [--members N] [--groups]                                    one run, with the logs of its members
// Every fourth seed runs groups in place of a cluster, and with --groups every seed does.
import { parseArgs } from 'node:util';
import { runGroupReplay } from '../../dist/campaigns/replay/group-run.js';
import { runReplay } from '../../dist/campaigns/replay/run.js';
import { flagsOf, numberIn, refuse } from './run.mjs';

const USAGE = `usage: npm run lab -- replay [--minutes 60] [--from SEED] [--members N] [--groups] [--json]
       npm run lab -- replay SEED [--members N] [--groups]`;
const PROGRESS_MS = 60_000;
/** A campaign ends after so many failed runs. */
const FAILURES_MAX = 10;

const { values, positionals } = flagsOf(
  () =>
    parseArgs({
      allowPositionals: true,
      options: {
        minutes: { type: 'string' },
        from: { type: 'string' },
        members: { type: 'string' },
        groups: { type: 'boolean' },
        json: { type: 'boolean' },
      },
    }),
  USAGE,
);
const wholes = [...positionals, values.from ?? '1', values.members ?? '4'];
if (positionals.length > 1 || !wholes.every((text) => /^\d{1,9}$/.test(text))) refuse(USAGE);
const n = numberIn(values.members, 'members', 4);
/** @type {typeof runGroupReplay} */
const run = (options) => (values.groups || options.seed % 4 === 0 ? runGroupReplay : runReplay)(options);
const fixed = n === undefined ? {} : { n };

/** @param {number} seed */
async function repeat(seed) {
  const { violations, ms } = await run({ ...fixed, seed, log: console.log });
  console.log(violations.length === 0 ? `All promises held, for ${ms} virtual ms.` : violations.join('\n'));
  if (violations.length > 0) process.exitCode = 1;
}

/** @param {number} from @param {number} minutes */
async function campaign(from, minutes) {
  const failed = [];
  const [seen, replays] = [{}, {}];
  let [runs, virtualMs, toldMs, isInterrupted] = [0, 0, 0, false];
  process.once('SIGINT', () => {
    isInterrupted = true;
  });
  const summary = () => {
    const { user, system } = process.cpuUsage();
    const [elapsed, processor] = [performance.now() / 60_000, (user + system) / 60e6];
    const times = `${elapsed.toFixed(1)} minutes (${processor.toFixed(1)} of processor time, ${(virtualMs / 60_000).toFixed(0)} virtual)`;
    return `${runs} runs in ${times}, ${failed.length} failed`;
  };
  do {
    const seed = from + runs;
    const result = await run({ ...fixed, seed });
    runs += 1;
    virtualMs += result.ms;
    add(seen, result.seen);
    add(replays, result.replays);
    if (result.violations.length > 0) {
      failed.push(seed);
      console.error(`seed ${seed}: ${result.violations.join('\n')}`);
    }
    if (performance.now() - toldMs < PROGRESS_MS) continue;
    toldMs = performance.now();
    console.error(summary());
  } while (!isInterrupted && failed.length < FAILURES_MAX && performance.now() < minutes * 60_000);
  const kinds = Object.keys(replays).sort();
  const never = kinds.filter((kind) => replays[kind] === 0);
  if (values.json) console.log(JSON.stringify({ runs, failed, never, replays, seen, summary: summary() }));
  else {
    for (const kind of kinds) console.log(`${String(replays[kind]).padStart(9)}  ${kind}`);
    console.log(`${summary()}; ${never.length} of ${kinds.length} kinds of messages were never replayed`);
  }
  if (isInterrupted) process.exitCode = 130;
  if (failed.length + never.length > 0) process.exitCode = 1;
}

/** @param {Record<string, number>} totals @param {Readonly<Record<string, number>>} counts */
function add(totals, counts) {
  for (const [name, count] of Object.entries(counts)) totals[name] = (totals[name] ?? 0) + count;
}

if (positionals.length === 1) await repeat(Number(positionals[0]));
else await campaign(Number(values.from ?? 1), numberIn(values.minutes, 'minutes', 0) ?? 60);
