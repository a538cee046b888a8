// The processor time that one machine spends on a transfer, with functions and with agreed rules, without a node.
// npm run bench -- rules
import { buildRules } from '../../dist/clusters/host/bundler/build-rules.js';
import { MACHINE_PLATFORM } from '../../dist/clusters/host/platform/machine.js';
import { NODE_PLATFORM } from '../../dist/clusters/host/ports/platform.js';
import { Machine } from '../../dist/clusters/machine/executor/machine.js';
import { agreedVersion, checkRules } from '../../dist/clusters/machine/executor/rules/check-rules.js';
import { machine as about, machineLine } from '../kit/machine.mjs';
import { show, spread } from '../kit/numbers.mjs';
import { anyTransfer } from '../state/calling.mjs';

const ACCOUNTS = 10_000;
const [MESSAGES, TRANSFERS] = [100, 100];
const [WARM_UPS, ROUNDS] = [2, 5];
const EPOCH = { number: 1, f: 1, names: ['p0', 'p1', 'p2', 'p3'] };

/** Opens the accounts. Returns a function that applies transfers, and resolves to the microseconds of each. */
async function bankWith(rules) {
  const store = { get: () => undefined, range: () => [] };
  const options = { self: 'p0', origin: 'bench', sealWork: Number.POSITIVE_INFINITY };
  const machine = new Machine({ rules, store, platform: MACHINE_PLATFORM, ...options });
  const pack = (commands) =>
    machine.pack(
      commands.map((one) => machine.prepare(one)),
      '0'.repeat(32),
      1 << 20,
    ).payload;
  let index = 0;
  const apply = async (payload) => {
    index += 1;
    const message = { payload, from: EPOCH.names[index % 4], index, epoch: EPOCH };
    let steps = machine.apply(message);
    for (; machine.next.kind === 'resume'; steps = machine.resume()) await machine.next.after;
    if (machine.isPaused || steps.some(({ outcome }) => outcome?.accepted === false))
      throw new Error('a command has had no effect');
  };
  await apply(pack([{ open: 0, until: ACCOUNTS }]));
  const messages = Array.from({ length: MESSAGES }, () =>
    pack(Array.from({ length: TRANSFERS }, () => anyTransfer(ACCOUNTS))),
  );
  return async () => {
    const before = process.cpuUsage();
    for (const payload of messages) await apply(payload);
    const { user, system } = process.cpuUsage(before);
    return (user + system) / (MESSAGES * TRANSFERS);
  };
}

console.log(machineLine(about()));
for (const schema of ['valibot', 'zod']) {
  const source = new URL(`../state/rules/${schema}.mjs`, import.meta.url);
  const functions = checkRules((await import(source)).default);
  const { rules } = await NODE_PLATFORM.loadRules((await buildRules(source)).file);
  const banks = [
    await bankWith(functions),
    await bankWith({ ...functions, versions: new Map([[1, agreedVersion(rules)]]) }),
  ];
  const times = [[], []];
  for (let round = 0; round < WARM_UPS + ROUNDS; round += 1)
    for (const [i, transfer] of banks.entries()) times[i].push(await transfer());
  const [direct, agreed] = times.map((all) => show(spread(all.slice(WARM_UPS))));
  console.log(`${schema}: ${direct} µs with functions, ${agreed} µs with agreed rules`);
}
