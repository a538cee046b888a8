// Repeats one run of the ledger with the logs of its members, or sweeps a fault through all writes of a machine.
// npm run lab -- ledger [--agreed] SEED [MEMBERS]
// npm run lab -- ledger --sweep [NAME [TURN]]
import { ledgerPlan } from '../../dist/campaigns/ledger/plan.js';
import { runLedger } from '../../dist/campaigns/ledger/run.js';
import { ledgerSweep, SWEEPS } from '../../dist/campaigns/ledger/sweep.js';
import { refuse } from './run.mjs';

const USAGE = `usage: npm run lab -- ledger [--agreed] SEED [MEMBERS]
       npm run lab -- ledger --sweep [${Object.keys(SWEEPS).join('|')} [TURN]]`;

const numberOf = (/** @type {string | undefined} */ text) =>
  /^\d{1,9}$/.test(text ?? '') ? Number(text) : refuse(USAGE);

/** @param {number} seed @param {{ n?: number, agreed?: {} }} fixed */
async function repeat(seed, fixed) {
  console.log(ledgerPlan(seed, fixed));
  const { violations, ms } = await runLedger({ ...fixed, seed, log: console.log });
  console.log(violations.length === 0 ? `All promises held, for ${ms} virtual ms.` : violations.join('\n'));
  if (violations.length > 0) process.exitCode = 1;
}

/** @param {keyof typeof SWEEPS} name @param {number} turn */
async function sweep(name, turn) {
  const runs = await ledgerSweep(name, turn);
  let wrong = 0;
  for (const [done, options] of runs.entries()) {
    if (done % 20 === 0) console.log(`${name}: ${done} of ${runs.length} writes`);
    const { violations } = await runLedger(options);
    if (violations.length === 0) continue;
    wrong += 1;
    console.log(`${name}: ${JSON.stringify(options.strike)}: ${violations.join('\n')}`);
  }
  console.log(`${name}: a fault at each of ${runs.length} writes, ${wrong} runs wrong`);
  if (wrong > 0) process.exitCode = 1;
}

const isAgreed = process.argv[2] === '--agreed';
const [first, second, third, more] = process.argv.slice(isAgreed ? 3 : 2);
if (first === '--sweep' && !isAgreed) {
  const names = /** @type {(keyof typeof SWEEPS)[]} */ (Object.keys(SWEEPS)).filter(
    (name) => name === (second ?? name),
  );
  if (names.length === 0 || more !== undefined) refuse(USAGE);
  for (const name of names) await sweep(name, numberOf(third ?? '0'));
} else {
  if (third !== undefined || numberOf(second ?? '4') < 4) refuse(USAGE);
  await repeat(numberOf(first), {
    ...(second !== undefined && { n: numberOf(second) }),
    ...(isAgreed && { agreed: {} }),
  });
}
