// Runs groups in virtual time with a hostile relay, crashes and liars, and times them with liars that are slow: scripts/lab/README.md.
// npm run lab -- groups [FIRST_SEED] [RUNS] [--only PART] [--tactic NAME] [--members N] [--code CODE] [--minutes N] [--json]
//   FIRST_SEED RUNS  default: 1 and 200, or with --minutes as many as fit. Each seed gives one run of each part
//   --only PART      faults: a hostile relay, crashes and the simulator's liars
//                    times: honest links, and liars that try to slow moves, draws and questions down
//                    asks: a game on ask, with liars, reloads, trimmed logs, used-up quotas and members that leave
//                    dice: questions with random until a quota ends, with liars that try to open each die early
//                    unanimous: a game of a unanimous group, which must finish without liars, and be safe with up to n-1
//                    relays: a dishonest relay beside an honest one, with f liars and reloads. No timely answer may be lost
//                    floods: rivals flood a bidder on a narrow line, whose bid must count, or pretend to lag
//   --tactic NAME    what liars do in the part times: trickle, withhold, almost-fast, rotate, lead, block or mixed. Default: the seed decides
//   --members N      4 to 31, or from 2 with --only dice, unanimous or relays. Default: the seed decides
//   --code CODE      what correct members run in the parts faults, asks, dice and unanimous: node or browser. Default: browser for every third seed
//   --minutes N      begins no seed after that time
//   --json           a line of JSON for each run
import { setImmediate } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { runAsks } from '../../dist/campaigns/groups/ask-run.js';
import { runDice } from '../../dist/campaigns/groups/dice-run.js';
import { runFloods } from '../../dist/campaigns/groups/floods-run.js';
import { runRelays } from '../../dist/campaigns/groups/relays-run.js';
import { runGroup } from '../../dist/campaigns/groups/run.js';
import { TACTICS } from '../../dist/campaigns/groups/tactics.js';
import { runTimed } from '../../dist/campaigns/groups/timed-run.js';
import { runUnanimous } from '../../dist/campaigns/groups/unanimous-run.js';
import { COMMON_STRATEGIES, SHARDED_STRATEGIES } from '../../dist/lab/simulator/strategies/all.js';
import { isBrowserSeed, loadBrowserCode, runOnBrowserCode } from './browser-code.mjs';
import { flagsOf, numberIn, refuse } from './run.mjs';

const USAGE =
  'usage: npm run lab -- groups [FIRST_SEED] [RUNS] [--only PART] [--tactic NAME] [--members N] [--code CODE] [--minutes N] [--json]';
const SIZES = [4, 4, 4, 4, 5, 6, 7, 4, 4, 4, 7, 8, 4, 4, 4, 9, 4, 4, 10];
const UNANIMOUS_SIZES = [2, 3, 4, 2, 3, 7, 2, 3, 4, 2, 3, 4, 12];
const RELAYS_SIZES = [4, 2, 4, 5, 4, 7, 3, 4, 6, 4, 10];
const LIARS = [undefined, ...COMMON_STRATEGIES];
/** The lengths of these two lists have no common divisor, so all combinations occur. */
const TIMED_SIZES = [4, 7, 4, 10, 4, 7, 4];
const TIMED_LIARS = [...Object.keys(TACTICS), ...new Array(14).fill('mixed')];

async function onChosenCode(runOne, scenario) {
  const code = flags.code ?? (isBrowserSeed(scenario.seed) ? 'browser' : 'node');
  const { checksums, ...run } = await (code === 'browser'
    ? runOnBrowserCode(runOne, scenario, browserCode)
    : runOne(scenario));
  return { code, run };
}

async function faults(seed) {
  const n = members ?? SIZES[seed % SIZES.length];
  const liars = n >= 7 && seed % 2 === 0 ? SHARDED_STRATEGIES : LIARS;
  const strategy = liars[(liars === LIARS ? seed : seed / 2) % liars.length];
  const scenario = { seed, n, f: Math.floor((n - 1) / 3), strategy };
  const { code, run } = await onChosenCode(runGroup, scenario);
  const summary = `${run.messages} messages, ${run.restarts} restarts, complete after ${Math.round(run.recoveryMs)} ms`;
  return { n, code, liar: strategy ?? 'no liar', run, summary };
}

async function times(seed) {
  const n = members ?? TIMED_SIZES[seed % TIMED_SIZES.length];
  const liar = flags.tactic ?? TIMED_LIARS[seed % TIMED_LIARS.length];
  const run = await runTimed({ seed, n, tactic: liar === 'mixed' ? undefined : liar });
  const { move, draw, question, afterLongMs, drawn } = run;
  const summary = [
    move && `a move ${move.medianMs} ms (${move.usualMs} without lies), the slowest ${move.slowestMs}`,
    draw && `a draw ${draw.medianMs} (${draw.usualMs})`,
    question && `a question ${question.medianMs} (${question.usualMs})`,
    afterLongMs && `a move after ${drawn.longBytes} bytes ${afterLongMs}`,
  ];
  return { n, liar, run, summary: summary.filter(Boolean).join(', ') };
}

async function asks(seed) {
  const n = members ?? SIZES[seed % SIZES.length];
  const { code, run } = await onChosenCode(runAsks, { seed, n });
  const faulty = run.faults.flatMap((fault) => (fault === 'none' ? [] : `one ${fault}`));
  return {
    n,
    code,
    liar: [run.hardship, ...faulty].join(', '),
    run,
    summary: `reached ${run.reached.join(', ')}`,
  };
}

async function dice(seed) {
  const n = members ?? (seed % 5 < 2 ? 2 + (seed % 5) : SIZES[seed % SIZES.length]);
  const { code, run } = await onChosenCode(runDice, { seed, n });
  const summary = `${run.dice} dice, reached ${run.reached.join(', ')}`;
  return { n, code, liar: `${run.ending}, each liar ${run.lie}`, run, summary };
}

async function unanimous(seed) {
  const n = members ?? UNANIMOUS_SIZES[seed % UNANIMOUS_SIZES.length];
  const { code, run } = await onChosenCode(runUnanimous, { seed, n });
  const liar = `${run.hardship}, ${run.liars === 0 ? 'no liar' : `${run.liars} with the plot ${run.plot}`}`;
  const summary = `${run.results} results, ${run.reloads} reloads, reached ${run.reached.join(', ')}`;
  return { n, code, liar, run, summary };
}

async function relays(seed) {
  const n = members ?? RELAYS_SIZES[seed % RELAYS_SIZES.length];
  const run = await runRelays({ seed, n });
  return { n, liar: `liars: ${run.liars}`, run, summary: `reached ${run.reached.join(', ')}` };
}

async function floods(seed) {
  const n = members ?? SIZES[seed % SIZES.length];
  const run = await runFloods({ seed, n });
  const { rivals, kbits, hasJunk, messages, trickles } = run.drawn;
  const liar = `rivals ${rivals}, ${messages} messages${trickles ? ' in a trickle' : ''}, ${kbits} kbit/s${hasJunk ? ' with junk' : ''}`;
  return { n, liar, run, summary: `closed after ${run.ms} ms` };
}

const PARTS = { faults, times, asks, dice, unanimous, relays, floods };
const TEXT = { type: 'string' };
const { values: flags, positionals } = flagsOf(
  () =>
    parseArgs({
      allowPositionals: true,
      options: {
        only: TEXT,
        tactic: TEXT,
        members: TEXT,
        code: TEXT,
        minutes: TEXT,
        json: { type: 'boolean' },
      },
    }),
  USAGE,
);
if (positionals.length > 2 || !positionals.every((text) => /^\d{1,9}$/.test(text))) refuse(USAGE);
const CHOICES = { only: Object.keys(PARTS), tactic: [...new Set(TIMED_LIARS)], code: ['node', 'browser'] };
for (const [flag, choices] of Object.entries(CHOICES))
  if (flags[flag] !== undefined && !choices.includes(flags[flag]))
    refuse(`--${flag} ${flags[flag]}: it must be one of ${choices.join(', ')}`);
const membersMin = ['dice', 'unanimous', 'relays'].includes(flags.only) ? 2 : 4;
const members = numberIn(flags.members, 'members', membersMin);
if (members !== undefined && !(Number.isInteger(members) && members <= 31))
  refuse(`--members ${members}: it must be a whole number from ${membersMin} to 31`);
const minutes = numberIn(flags.minutes, 'minutes', 0);
const [first = 1, seeds = minutes === undefined ? 200 : Number.POSITIVE_INFINITY] = positionals.map(Number);
const endMs = performance.now() + 60_000 * (minutes ?? Number.POSITIVE_INFINITY);

let isInterrupted = false;
process.once('SIGINT', () => {
  isInterrupted = true;
});

const browserCode = loadBrowserCode();
const counts = { runs: 0, failed: 0 };
for (let seed = first; seed < first + seeds && performance.now() < endMs && !isInterrupted; seed += 1)
  for (const part of flags.only === undefined ? CHOICES.only : [flags.only]) {
    const { n, code = 'node', liar, run, summary } = await PARTS[part](seed);
    const who = `${n} members${code === 'browser' ? ' on the code for browsers' : ''}`;
    const hasFailed = run.violations.length > 0;
    const result = hasFailed ? `FAILED: ${run.violations.join('; ')}` : summary;
    if (flags.json) console.log(JSON.stringify({ seed, part, n, liar, code, ...run }));
    else console.log(`seed ${seed}, ${part}, ${who}, ${liar}: ${result}`);
    counts.runs += 1;
    if (hasFailed) counts.failed += 1;
    // A run never returns to the event loop, where signals are handled.
    await setImmediate();
  }
const { runs, failed } = counts;
(flags.json ? console.error : console.log)(`${runs - failed} of ${runs} runs kept all promises.`);
if (isInterrupted) process.exitCode = 130;
if (failed > 0) process.exitCode = 1;
