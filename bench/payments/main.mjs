// The path that the guides teach: agreed rules at four `quorumcast run` members, signed payments through the public listener, and
// `quorumcast/client`. Only the listener's rate limits are raised. Each round starts new clusters, and ends with a check of every
// balance. Figures are medians [least..most] of the rounds. Processor times need Linux, and are also given in checks: a check is
// one Ed25519 verification by node:crypto, measured in the same round. docs/clusters/reference/scaling.md says what the figures mean.
// npm run bench -- payments [--quick] [--json] [--callers COUNT] [--dir FOLDER] and any of these:
//   --rounds N          default: 3, or 1 with --quick, which also makes a tenth of the payments
//   --only PART,...     default: client,known,new
//                         client   one client, with one payment at a time and then with 64 calls at once
//                         known    512 callers (--callers) with a presigned request each, from 2,000 users
//                         new      the same with a new user for each payment
//                         single   one presigned request at a time
//                         browser  as client, on a page in Chromium
//   --browser           adds the part browser. QUORUMCAST_BROWSER names a Chromium that is not on the PATH
//   --beside cometbft   also runs the presigned parts at four validators of CometBFT, and adds the part single. Needs Go.
//                       Without --callers, each system is shown with the best of several numbers of callers
//   --against COMMIT    also runs the members and the client of that commit
//   --checkout FOLDER   also runs those of another checkout, which is already built
// npm run bench -- payments --minutes N [--rate PER_SECOND] [--json] [--callers COUNT] [--dir FOLDER]
//   Sends freshly signed lists through one member, which is the worst case for the bound on remembered command ids, and prints a
//   line each minute, with anonymous and mapped memory apart. --rate limits the payments a second. The exit code is 1 if commands were rejected.
import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { findBrowser } from '../../test/kit/find-browser.mjs';
import { COMETBFT } from '../cluster/cometbft.mjs';
import { CALLERS_TRIED } from '../kit/best-load.mjs';
import { ROOT, withCheckout } from '../kit/checkout.mjs';
import { machine, machineLine } from '../kit/machine.mjs';
import { short } from '../kit/numbers.mjs';
import { report } from './report.mjs';
import { buildCometbft, Members, Validators } from './systems.mjs';
import { Trial } from './trial.mjs';

const PARTS = ['client', 'known', 'new', 'single', 'browser'];
const CALLERS_MAX = 2_048;
const MINUTE_MS = 60_000;
const COMETBFT_NAME = `CometBFT ${COMETBFT.split('@')[1]}`;

const { values: flags } = parseArgs({
  options: {
    quick: { type: 'boolean' },
    json: { type: 'boolean' },
    browser: { type: 'boolean' },
    rounds: { type: 'string' },
    only: { type: 'string' },
    beside: { type: 'string' },
    against: { type: 'string' },
    checkout: { type: 'string' },
    minutes: { type: 'string' },
    rate: { type: 'string' },
    callers: { type: 'string' },
    dir: { type: 'string', default: tmpdir() },
  },
});
const rounds = Number(flags.rounds ?? (flags.quick ? 1 : 3));
const callers = Number(flags.callers ?? 512);
const loads = flags.beside !== undefined && flags.callers === undefined ? CALLERS_TRIED : [callers];
const minutes = Number(flags.minutes);
const rate = flags.rate === undefined ? undefined : Number(flags.rate);
const parts = new Set((flags.only ?? 'client,known,new').split(','));
if (flags.browser) parts.add('browser');
if (flags.beside !== undefined) parts.add('single');

const say = (text, line) => console.log(flags.json ? JSON.stringify(line) : text);
const progress = (text) => console.error(`… ${text}`);

/** Returns what is wrong with the flags, if anything. */
function problemOfFlags() {
  if (!(Number.isInteger(rounds) && rounds >= 1)) return '--rounds takes a whole number, at least 1';
  if (!(Number.isInteger(callers) && callers >= 1 && callers <= CALLERS_MAX))
    return `--callers takes a whole number from 1 to ${CALLERS_MAX}`;
  if (![...parts].every((part) => PARTS.includes(part)))
    return `--only takes some of ${PARTS.join(', ')}, separated by commas`;
  if ((flags.beside ?? 'cometbft') !== 'cometbft') return '--beside takes only cometbft';
  if (!existsSync(flags.dir)) return `--dir takes a folder that exists, not ${flags.dir}`;
  if (rate !== undefined && flags.minutes === undefined) return '--rate needs --minutes';
  if (rate !== undefined && !(Number.isFinite(rate) && rate >= 1)) return '--rate takes a number, at least 1';
  if (flags.minutes !== undefined) {
    if (!(Number.isFinite(minutes) && minutes > 0)) return '--minutes takes a number above 0';
    const other = Object.keys(flags).find(
      (name) => !['minutes', 'rate', 'json', 'callers', 'dir'].includes(name),
    );
    if (other !== undefined) return `--minutes does not go with --${other}`;
  }
  if (flags.checkout !== undefined && !existsSync(join(flags.checkout, 'dist/client.js')))
    return `--checkout takes the folder of a built checkout, and ${flags.checkout} has no dist/client.js`;
  if (flags.against !== undefined && !hasClient(flags.against))
    return `--against takes a commit that has quorumcast/client, not ${flags.against}`;
  if (parts.has('browser') && findBrowser() === undefined)
    return 'the part browser needs Chromium: install it, or name it in QUORUMCAST_BROWSER';
  return undefined;
}

function hasClient(commit) {
  return spawnSync('git', ['cat-file', '-e', `${commit}:src/client.ts`], { cwd: ROOT }).status === 0;
}

const problem = problemOfFlags();
if (problem !== undefined) {
  console.error(problem);
  process.exit(2);
}

const interrupted = new Promise((_, reject) => {
  for (const [signal, exitCode] of Object.entries({ SIGINT: 130, SIGTERM: 143 }))
    process.on(signal, () => {
      process.exitCode = exitCode;
      reject(new Error('interrupted'));
    });
});
interrupted.catch(() => undefined);

/** Starts the system for `work`, and stops it afterwards or at Ctrl-C. */
async function withTrial(name, system, work) {
  const options = { quick: flags.quick, dir: flags.dir, callers, loads };
  const trial = new Trial(system, { ...options, progress: (text) => progress(`${name}: ${text}`) });
  try {
    return await Promise.race([interrupted, trial.start().then(() => work(trial))]);
  } finally {
    await trial.stop();
  }
}

/** `built` is the folder in which the commit of --against is built. */
async function compare(built) {
  const systems = [
    ['quorumcast', () => new Members(ROOT)],
    built && [flags.against, () => new Members(built)],
    flags.checkout && [resolve(flags.checkout), () => new Members(resolve(flags.checkout))],
    flags.beside && [COMETBFT_NAME, () => new Validators()],
  ].filter(Boolean);
  const results = new Map(systems.map(([name]) => [name, []]));
  for (let round = 1; round <= rounds; round += 1)
    // Every other round has the reverse order, so that a drift of the machine's speed favours no system.
    for (const [name, create] of round % 2 === 1 ? systems : systems.toReversed()) {
      const title = `round ${round} of ${rounds}, ${name}`;
      results.get(name).push(await withTrial(title, create(), (trial) => trial.run(parts)));
    }
  for (const [text, line] of report(results, loads)) say(text, line);
}

function memoryText({ anonymousBytes, mappedBytes }) {
  return `${short(anonymousBytes / 2 ** 20)} MiB anonymous + ${short(mappedBytes / 2 ** 20)} mapped`;
}

async function sustain(trial) {
  let rejected = 0;
  for (let minute = 1; minute - 1 < minutes; minute += 1) {
    progress(`minute ${minute} of ${Math.ceil(minutes)}`);
    const found = await trial.sustain(Math.min(1, minutes - minute + 1) * MINUTE_MS, rate);
    say(
      `minute ${minute}: ${short(found.perSecond)} payments a second, ${found.rejected} rejected; the member uses ` +
        `${short(found.memberMicros)} µs for each, ` +
        `${short(100 * found.idsUsed)} % of its share of the ids, and ${memoryText(found)}; ` +
        `the others at most ${memoryText(found.others)}` +
        (found.rejected > 0 ? `\n  the first rejection: ${JSON.stringify(found.problem)}` : ''),
      { figure: 'minute', minute, ...found },
    );
    rejected += found.rejected;
  }
  // A rejected command may still have taken effect, so the balances are known only if there was none.
  if (rejected === 0) await trial.checkBalances();
  else process.exitCode = 1;
}

async function measure() {
  if (flags.beside !== undefined) {
    progress(`building ${COMETBFT_NAME}, which takes some minutes at first`);
    if (!buildCometbft())
      throw new Error('CometBFT could not be built: it needs Go 1.26 and its module proxy');
  }
  const about = machine();
  say(machineLine(about), { machine: about });
  if (flags.minutes !== undefined) await withTrial('quorumcast', new Members(ROOT), sustain);
  else if (flags.against !== undefined) await withCheckout(flags.against, compare);
  else await compare();
}

await measure().catch((error) => {
  // After a signal, errors only say that the processes have ended.
  if (!(process.exitCode > 128)) throw error;
});
process.exit();
