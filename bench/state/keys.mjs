// What kept idempotency keys cost one durable member: the time of a keyed payment and of a keyed broadcast, memory, disk, a start, and
// the fetch of a new member. Each count gets a new cluster.
// npm run bench -- keys [--quick] [--json] [--keys COUNT,...]; exit code 1 if the first key is not remembered.
import { readdirSync, statSync } from 'node:fs';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { freePorts } from '../../dist/cli/member/ports.js';
import * as qc from '../../dist/index.js';
import { Helper, serve } from '../cluster/calls.mjs';
import { machine, machineLine } from '../kit/machine.mjs';

const { values: flags } = parseArgs({
  options: {
    quick: { type: 'boolean', default: false },
    json: { type: 'boolean', default: false },
    keys: { type: 'string' },
    member: { type: 'boolean', default: false },
  },
});
const AT_ONCE = 1_000;
/** So many calls are timed, after the others have filled the member. */
const TIMED = flags.quick ? 1_000 : 20_000;
const MIB = 1_048_576;
const LOG_BYTES_MAX = 12 * MIB;
const BANK = {
  name: 'bank',
  transact(tx, { to }) {
    const balance = (tx.get(['balance', to]) ?? 0) + 1;
    tx.put(['balance', to], balance);
    return balance;
  },
};

const processorMs = () => Object.values(process.cpuUsage()).reduce((sum, micros) => sum + micros / 1_000, 0);

function member() {
  let node;
  let bank;
  const pay = (at) => bank.submit({ to: at % 1_000 }, { idempotencyKey: `order-${at}` });
  const send = (at) => node.broadcast('hello', { idempotencyKey: `message-${at}`, waitFor: 'delivered' });
  serve({
    async start({ cluster, identity, dataDir }) {
      const [beganMs, usedMs] = [performance.now(), processorMs()];
      node = await qc.createNode({ cluster, identity, dataDir, retention: { bytes: '8MiB' } });
      bank = await qc.replicate(node, BANK);
      await bank.sync();
      const took = { ms: performance.now() - beganMs, processorMs: processorMs() - usedMs };
      globalThis.gc();
      const { heapUsed, arrayBuffers } = process.memoryUsage();
      return { ...took, heapBytes: heapUsed + arrayBuffers };
    },
    /** Returns the processor time of each call in microseconds, that of saving included. */
    async call({ isCommand, from, count }) {
      const usedMs = processorMs();
      for (let at = from; at < from + count; at += AT_ONCE)
        await Promise.all(
          Array.from({ length: Math.min(AT_ONCE, from + count - at) }, (_, i) =>
            (isCommand ? pay : send)(at + i),
          ),
        );
      if (isCommand) await bank.submitWithReceipt({ to: -1 });
      return (1_000 * (processorMs() - usedMs)) / count;
    },
    remembers: async () => (await pay(0)) === 1 && (await send(0)).duplicate,
    change: (file) => node.changeEpoch(qc.parseClusterDefinition(file, 'cluster')).then(() => true),
    /** Waits until the log is trimmed, so that a start does not read the keys from there. */
    async trim() {
      while (node.status().storage.bytes > LOG_BYTES_MAX) {
        await node.broadcast('more', { waitFor: 'ordered' });
        await pause(200);
      }
      return true;
    },
    close: () => node.close().then(() => true),
  });
}

function bytesIn(dir) {
  const names = readdirSync(dir, { recursive: true }).filter((name) => name.endsWith('data.mdb'));
  return names.reduce((sum, name) => sum + statSync(join(dir, name)).size, 0);
}

async function measure(dir, count, helpers) {
  const ports = await freePorts(2);
  const keys = ['a', 'b'].map((name) => qc.generateIdentity(name));
  const cards = keys.map((key, at) => qc.makeCard(key, [`127.0.0.1:${ports[at]}`]));
  const first = qc.signCluster(qc.initCluster([cards[0]], { name: 'keys', ordered: true }), keys[0]);
  const start = async (at, definition) => {
    const [cluster, identity, dataDir] = [`${definition.epoch}.json`, `${at}.key`, `${at}`].map((name) =>
      join(dir, name),
    );
    await writeFile(cluster, qc.serializeClusterDefinition(definition));
    const helper = new Helper(new URL(import.meta.url), ['--expose-gc'], ['--member']);
    helpers.push(helper);
    return { helper, ...(await helper.ask('start', { cluster, identity, dataDir })) };
  };
  for (const [at, key] of keys.entries()) await qc.writeIdentity(key, join(dir, `${at}.key`));
  const { helper: filler } = await start(0, first);
  const micros = [];
  for (const isCommand of [true, false]) {
    await filler.ask('call', { isCommand, from: 0, count });
    micros.push(await filler.ask('call', { isCommand, from: count, count: TIMED }));
  }
  await filler.ask('trim');
  await filler.ask('close');
  const [stateBytes, allBytes] = [bytesIn(join(dir, '0/bank.state')), bytesIn(join(dir, '0'))];
  const { helper, ...restart } = await start(0, first);
  const remembers = await helper.ask('remembers');
  const unsigned = qc.nextCluster(first, { cards: [cards[1]], machines: ['bank'] });
  const next = qc.approveCluster(first, keys.reduce(qc.signCluster, unsigned), keys[0]);
  await helper.ask('change', qc.serializeClusterDefinition(next));
  const { ms, processorMs: usedMs } = await start(1, next);
  const fetch = { ms, processorMs: usedMs, stateBytes: bytesIn(join(dir, '1/bank.state')) };
  const [commandMicros, broadcastMicros] = micros;
  return {
    commandMicros,
    broadcastMicros,
    stateBytes,
    usedBytes: allBytes - stateBytes,
    restart,
    fetch,
    remembers,
  };
}

async function main() {
  const counts = (flags.keys ?? (flags.quick ? '1000' : '10000,1000000')).split(',').map(Number);
  if (!counts.every((count) => Number.isSafeInteger(count) && count > 0)) {
    console.error(`--keys takes whole numbers from 1 on, not ${flags.keys}`);
    process.exit(64);
  }
  const say = (text, line) => console.log(flags.json ? JSON.stringify(line) : text);
  const about = machine();
  say(machineLine(about), { event: 'machine', ...about });
  for (const count of counts) {
    const dir = await mkdtemp(join(tmpdir(), 'quorumcast-keys-'));
    const helpers = [];
    try {
      const found = await measure(dir, count, helpers);
      const { commandMicros, broadcastMicros, stateBytes, usedBytes, restart, fetch, remembers } = found;
      const mib = (bytes) => `${(bytes / MIB).toFixed(1)} MiB`;
      const lines = [
        `${count} keys of each kind${remembers ? '' : ': THE FIRST IS FORGOTTEN'}`,
        `processor time  ${Math.round(commandMicros)} µs a command, ${Math.round(broadcastMicros)} µs a broadcast`,
        `disk            ${mib(stateBytes)} of state, ${mib(usedBytes)} of broadcasts' keys`,
        `start           ${Math.round(restart.ms)} ms, ${Math.round(restart.processorMs)} ms of processor time, ${mib(restart.heapBytes)} of memory`,
        `new member      ${Math.round(fetch.ms)} ms, ${Math.round(fetch.processorMs)} ms of processor time, ${mib(fetch.stateBytes)} of state`,
      ];
      say(lines.join('\n  '), { event: 'keys', count, ...found });
      if (!remembers) process.exitCode = 1;
    } finally {
      await Promise.all(helpers.map((helper) => helper.stop()));
      await rm(dir, { recursive: true, force: true, maxRetries: 5 });
    }
  }
}

if (flags.member) member();
else await main();
