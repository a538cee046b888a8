// Takes a cluster through many epochs in virtual time: scripts/lab/README.md, "Hundreds of changes".
// npm run lab -- epochs [--changes 300] [--seed 1] [--f 1] [--stride 1] [--log]
import { parseArgs } from 'node:util';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { runEpochs } from '../../dist/campaigns/epochs/run.js';
import { flagsOf, refuse } from './run.mjs';

const USAGE = 'usage: npm run lab -- epochs [--changes 300] [--seed 1] [--f 1] [--stride 1] [--log]';
const number = (/** @type {string} */ value) => /** @type {const} */ ({ type: 'string', default: value });
const options = { changes: number('300'), seed: number('1'), f: number('1'), stride: number('1') };
const { log, ...given } = flagsOf(
  () => parseArgs({ options: { ...options, log: { type: 'boolean' } } }).values,
  USAGE,
);
if (!Object.values(given).every((value) => /^[1-9]\d{0,8}$/.test(value))) refuse(USAGE);

setFlagsFromString('--expose-gc');
const collectGarbage = runInNewContext('gc');

const { violations, seen, ms } = await runEpochs({
  changes: Number(given.changes),
  seed: Number(given.seed),
  f: Number(given.f),
  stride: Number(given.stride),
  ...(log && { log: console.log }),
  onChange: ({ epoch, openFiles, startReads }) => {
    if (epoch % 10 !== 0) return;
    collectGarbage();
    const heap = Math.round(process.memoryUsage().heapUsed / 2 ** 20);
    console.log(
      `epoch ${epoch}: ${openFiles} open files, ${startReads} read at a start; ${heap} MiB of heap for all members and disks`,
    );
  },
});
const counts = Object.entries(seen).filter(([what]) => !what.includes('.'));
console.log(counts.map(([what, count]) => `${what} ${count}`).join(', '));
console.log(violations.length === 0 ? `All promises held, for ${ms} virtual ms.` : violations.join('\n'));
process.exitCode = violations.length === 0 ? 0 : 1;
