// npm run bench -- features [--only PART,...] [--seed N] [--json]
//
// Times each feature of groups and games at a small and a large input, to find the one that lags. Members are 25 ms apart, and virtual
// times leave out computing. It takes about three minutes of processor time.
//
//   --only PART,...  broadcaster, consensus, group, table, quota, rehearsals, starts or screen. Default: all
//   --seed N         of the network and the players. Default 1
import { spawnSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { machine, machineLine } from '../kit/machine.mjs';
import { short } from '../kit/numbers.mjs';

const PARTS = ['broadcaster', 'consensus', 'group', 'table', 'quota', 'rehearsals', 'starts', 'screen'];

const { values: flags } = parseArgs({
  options: {
    only: { type: 'string', default: PARTS.join() },
    seed: { type: 'string', default: '1' },
    json: { type: 'boolean' },
  },
});
const parts = flags.only.split(',');
if (!parts.every((part) => PARTS.includes(part)) || !/^[1-9]\d{0,8}$/.test(flags.seed)) {
  console.error(`--only takes some of ${PARTS.join(', ')}, and --seed a number from 1 on`);
  process.exit(64);
}

function print(feature, input, figures) {
  const text = Object.entries(figures).map(([name, value]) => `${short(value)} ${name}`);
  console.log(
    flags.json ? JSON.stringify({ feature, input, figures }) : `${feature}, ${input}: ${text.join('; ')}`,
  );
}

if (parts.length === 1) {
  console.error(`${parts[0]}: ${machineLine(machine())}`);
  await (await import(`./${parts[0]}.mjs`)).measure(print, Number(flags.seed));
  process.exit();
}
// Parts replace globals, and would warm up each other's code.
for (const part of parts) {
  const args = [fileURLToPath(import.meta.url), ...process.argv.slice(2), '--only', part];
  if (spawnSync(process.execPath, args, { stdio: 'inherit' }).status !== 0) process.exit(1);
}
