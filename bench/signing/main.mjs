// The one-way delays that a round of examples/signing/exchange.ts takes, beside a bare broadcast of every member, in virtual time.
// Figures are medians [least..most] of 15 rounds, from the calls to the last result. Computing and disks take no time.
// npm run bench -- signing [--json]
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { parseArgs } from 'node:util';
import { GroupWorld } from '../../dist/lab/virtual/group-world.js';
import { compile } from '../../examples/kit/compile.mjs';
import { show, spread } from '../kit/numbers.mjs';

const DELAY_MS = 50;
const ROUNDS = 15;
const CASES = [
  { n: 2, bytes: 100 },
  { n: 3, bytes: 100 },
  { n: 7, bytes: 100 },
  { n: 3, bytes: 100_000 },
];

async function loadExchange() {
  const folder = mkdtempSync(join(tmpdir(), 'quorumcast-bench-'));
  try {
    const file = join(folder, 'exchange.mjs');
    await compile(new URL('../../examples/signing/exchange.ts', import.meta.url), file);
    return await import(pathToFileURL(file));
  } finally {
    rmSync(folder, { recursive: true });
  }
}

/** Each round follows the last at once, as in a protocol. */
async function delaysOf(n, call) {
  const world = new GroupWorld(n, 1);
  world.relay = ({ to, packet }) => world.deliver(to, packet, DELAY_MS);
  const all = await world.startAll({ unanimous: true, quotaBytes: 2 ** 24 });
  await world.pass(1_000);
  const delays = [];
  for (let round = 0; round < ROUNDS; round += 1) {
    const startMs = world.nowMs;
    await world.wait(Promise.all(all.map(({ group }) => call(group, `${round}`))));
    delays.push((world.nowMs - startMs) / DELAY_MS);
  }
  return spread(delays);
}

const { values: flags } = parseArgs({ options: { json: { type: 'boolean' } } });
const { exchange } = await loadExchange();
for (const { n, bytes } of CASES) {
  const toAll = new Uint8Array(bytes);
  const round = await delaysOf(n, (group, topic) => exchange(group, topic, { toAll, toEach: () => toAll }));
  const bare = await delaysOf(n, (group) => group.broadcast(toAll, { waitFor: 'delivered' }));
  const ratio = round.median / bare.median;
  const title = `${n} members, ${bytes} bytes to all and to each`.padEnd(46);
  if (flags.json) console.log(JSON.stringify({ n, bytes, round, bare, ratio }));
  else console.log(`${title}round ${show(round)}   bare broadcast ${show(bare)}   ratio ${ratio.toFixed(2)}`);
}
