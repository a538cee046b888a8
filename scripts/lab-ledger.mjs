// Repeats one run of the ledger with the logs of its members: node scripts/lab-ledger.mjs SEED
import { ledgerPlan, runLedger } from '../dist/virtual/index.js';

const seed = Number(process.argv[2]);
if (process.argv.length !== 3 || !Number.isSafeInteger(seed) || seed < 0) {
  console.error('usage: node scripts/lab-ledger.mjs SEED');
  process.exit(2);
}
console.log(ledgerPlan(seed));
const { violations, ms } = await runLedger({ seed, log: console.log });
console.log(violations.length === 0 ? `All promises held, for ${ms} virtual ms.` : violations.join('\n'));
process.exitCode = violations.length === 0 ? 0 : 1;
