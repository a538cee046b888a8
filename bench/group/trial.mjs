// One measurement with all members in this process. The argument and the last line are JSON.
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { importBuilt } from '../kit/checkout.mjs';
import { percentile } from '../kit/numbers.mjs';
import { rateOf, ratesOf, startGroups, tally } from './load.mjs';

const trial = JSON.parse(process.argv[2]);
const processorSeconds = () => (process.cpuUsage().user + process.cpuUsage().system) / 1e6;
const elapsedSeconds = () => performance.now() / 1_000;

async function startBroadcasters(checkout) {
  const { Committee, createBroadcaster } = await importBuilt(checkout, 'protocols.js');
  const committee = new Committee(4, 1);
  const delivered = tally(4);
  const all = committee.ids.map((self) =>
    createBroadcaster({
      committee,
      self,
      send: (to, bytes) => setImmediate(() => all[to].receive(self, bytes)),
      onDeliver: () => delivered.add(self),
      onGap: console.warn,
    }),
  );
  return {
    delivered,
    send: (bytes) => all[0].broadcast(bytes),
    close: () => all.map((member) => member.close()),
  };
}

/** The median time until the last member has delivered a single message, in one-way delays. */
async function delaysOf({ send, delivered }) {
  const times = [];
  for (let count = 1; count <= trial.messages; count += 1) {
    await sleep(Math.random() * 4 * trial.delayMs);
    const startedMs = performance.now();
    send(new Uint8Array(32));
    await delivered.reached(count);
    times.push(performance.now() - startedMs);
  }
  return percentile(times, 50) / trial.delayMs;
}

/** The memory that stays in use after each minute of load, in MiB. */
async function memoryOf(members) {
  const samples = [];
  let sent = 0;
  for (let minute = 0; minute < trial.minutes; minute += 1) {
    for (
      const endMs = performance.now() + 60_000;
      performance.now() < endMs;
      await members.delivered.reached(sent)
    )
      for (const [bytes, count] of [
        [32, 400],
        [1_024, 100],
      ])
        for (const end = sent + count; sent < end; sent += 1) members.send(new Uint8Array(bytes));
    globalThis.gc();
    const { heapUsed, arrayBuffers } = process.memoryUsage();
    samples.push(Math.round((heapUsed + arrayBuffers) / 2 ** 20));
    console.error(`minute ${samples.length}: ${samples.at(-1)} MiB`);
  }
  return { messages: sent, mib: samples };
}

/** The memory after a number of bursts that fill the retention, and the most that the process has taken, in MiB. */
async function memoryAfterBursts({ send, delivered }) {
  for (let sent = 0; sent < 500 * trial.bursts; await delivered.reached(sent))
    for (const end = sent + 500; sent < end; sent += 1) send(new Uint8Array(trial.bytes));
  // Buffers are freed only after a collection has ended.
  globalThis.gc();
  globalThis.gc();
  const { heapUsed, arrayBuffers } = process.memoryUsage();
  return { 'in use': (heapUsed + arrayBuffers) / 2 ** 20, peak: process.resourceUsage().maxRSS / 2 ** 10 };
}

/** The rate, and its ratio to that of an ordinary group in this process, which may be of another release. */
async function besideOrdinary(members, options) {
  const library = trial.release && (await importBuilt(trial.release, 'group.js'));
  const others = await startGroups({ ...trial, unanimous: false }, library);
  const [rate, other] = await ratesOf([members, others], options);
  await others.close();
  return { rate, [trial.release ? '÷ beside' : '÷ ordinary']: rate / other };
}

function measure(members) {
  if (trial.minutes) return memoryOf(members);
  if (trial.bursts) return memoryAfterBursts(members);
  if (trial.delayMs) return delaysOf(members);
  const seconds = trial.clock === 'elapsed' ? elapsedSeconds : processorSeconds;
  return (trial.release || trial.unanimous ? besideOrdinary : rateOf)(members, { ...trial, seconds });
}

const dir = trial.storage === 'directory' ? await mkdtemp(join(tmpdir(), 'quorumcast-bench-')) : undefined;
try {
  const members = await (trial.checkout
    ? startBroadcasters(trial.checkout)
    : startGroups({ ...trial, storage: dir }));
  console.log(JSON.stringify(await measure(members)));
  await members.close();
} finally {
  if (dir !== undefined) await rm(dir, { recursive: true, force: true });
}
