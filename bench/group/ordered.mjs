// The rate of ordered messages among four members that share a process with their relay. The argument and the last line are JSON.
// Each build has a process of its own, so that none pays for another's garbage, and they take turns.
import { fork } from 'node:child_process';
import { once } from 'node:events';
import { fileURLToPath } from 'node:url';
import { importBuilt } from '../kit/checkout.mjs';
import { stopAll } from '../kit/children.mjs';
import { startGroups } from './load.mjs';

const BURST = 2_000;
const trial = JSON.parse(process.argv[2]);

/** Sends a burst for each message of the parent, and reports the processor time of this process so far. */
async function serve() {
  const { startRelay } = await importBuilt(trial.checkout, 'relay.js');
  const { url } = await startRelay({ port: 0, limits: { bytesPerSecond: 2 ** 32 } });
  const library = await importBuilt(trial.checkout, 'group.js');
  const { send, delivered } = await startGroups({ url: `${url}/bench`, reader: 'ordered' }, library);
  const payload = new Uint8Array(trial.bytes);
  let sent = 0;
  process.on('disconnect', () => process.exit());
  process.on('message', async () => {
    for (const end = sent + BURST; sent < end; sent += 1) send(payload);
    await delivered.reached(sent);
    const { user, system } = process.cpuUsage();
    process.send((user + system) / 1e3);
  });
  process.send(0);
}

async function compare() {
  const checkouts = [fileURLToPath(new URL('../..', import.meta.url)), trial.beside ?? []].flat();
  const children = checkouts.map((checkout) =>
    fork(process.argv[1], [JSON.stringify({ ...trial, checkout })]),
  );
  await Promise.all(children.map((child) => once(child, 'message')));
  const spentMs = [];
  /** Returns the number of bursts after which the first build has spent `ms` more. */
  async function load(ms) {
    let bursts = 0;
    for (const endMs = (spentMs[0] ?? 0) + ms; !(spentMs[0] >= endMs); bursts += 1)
      for (const [at, child] of children.entries()) {
        child.send('burst');
        [spentMs[at]] = await once(child, 'message');
      }
    return bursts;
  }
  await load(trial.warmUpMs);
  const before = [...spentMs];
  const count = BURST * (await load(2 * trial.measureMs));
  const [rate, other] = spentMs.map((ms, at) => (1_000 * count) / (ms - before[at]));
  console.log(JSON.stringify({ rate, ...(other && { '÷ beside': rate / other }) }));
  await stopAll(children, 'SIGKILL');
}

await (trial.checkout ? serve() : compare());
