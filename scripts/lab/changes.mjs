// Repeats one run of the campaign of changes with a quorum, with the logs of its members: scripts/lab/README.md.
// npm run lab -- changes SEED [MEMBERS]
import { runQuorum } from '../../dist/campaigns/epochs/quorum/run.js';
import { refuse } from './run.mjs';

const given = process.argv.slice(2);
const [seed, n] = given.map(Number);
const areNumbers = given.every((text) => /^\d{1,9}$/.test(text));
if (!areNumbers || given.length < 1 || given.length > 2 || (n ?? 4) < 4)
  refuse('usage: npm run lab -- changes SEED [MEMBERS]');

const { violations, ms } = await runQuorum({ seed: seed ?? 1, ...(n && { n }), log: console.log });
console.log(violations.length === 0 ? `All promises held, for ${ms} virtual ms.` : violations.join('\n'));
process.exitCode = violations.length === 0 ? 0 : 1;
