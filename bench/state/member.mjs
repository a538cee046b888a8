// One member of a bank with `transact`, and its callers.
import { setImmediate, setTimeout as sleep } from 'node:timers/promises';
import { startHttp } from '../../dist/clusters/server/http/server.js';
import { createMetrics } from '../../dist/clusters/server/metrics/metrics.js';
import { createNode, openMachine, replicate } from '../../dist/index.js';
import { serve } from '../cluster/calls.mjs';
import { listenBare } from './bare-http.mjs';
import { anyTransfer, keepCalling } from './calling.mjs';
import { BALANCE, keyOf } from './rules/bank.mjs';
import { watchStalls } from './stalls.mjs';

/** One command opens this many accounts. */
const OPENED = 1_000;
/** As long as a transfer. */
const MESSAGE = new Uint8Array(32).fill(0x61);

let node;
let bank;
let untilMs = 0;
let endWatch;

serve({
  async start({ clusterFile, keyFile, dataDir, listen }) {
    node = await createNode({ cluster: clusterFile, identity: keyFile, dataDir, listen });
    await node.whenReady();
  },
  /** Resolves when the state is current, to whether it was fetched. `module` is one of `rules/`. */
  async replicate(module) {
    const { default: rules } = await import(`./rules/${module ?? 'bank'}.mjs`);
    let hasFetched = false;
    bank = await replicate(node, rules, {
      onProgress: () => {
        hasFetched = true;
      },
    });
    await bank.sync();
    return hasFetched;
  },
  /** The same for a cluster that has agreed on its rules. */
  async openMachine() {
    bank = await openMachine(node, 'bank');
  },
  async listen() {
    const logger = { debug() {}, info() {}, warn() {}, error: console.error };
    return (
      await startHttp({
        node,
        listen: '127.0.0.1:0',
        logger,
        metrics: createMetrics(node),
        withoutToken: true,
      })
    ).address;
  },
  listenBare: () => listenBare(bank),
  async open({ from, until }) {
    const commands = [];
    for (let open = from; open < until; open += OPENED) {
      commands.push(bank.submit({ open, until: Math.min(until, open + OPENED) }));
    }
    await Promise.all(commands);
  },
  /** A proof waits for a seal of all that is applied. */
  async settle() {
    await bank.sync();
    await bank.prove(keyOf(0));
  },
  /** Transfers for so long, or until `rest`. Without accounts it broadcasts a short message each time. */
  load({ accounts, callers, ms }) {
    untilMs = performance.now() + ms;
    const call =
      accounts === undefined
        ? () => node.broadcast(MESSAGE, { waitFor: 'ordered' })
        : () => bank.submit(anyTransfer(accounts));
    return keepCalling(callers, (nowMs) => nowMs < untilMs, call);
  },
  /** Resolves to the milliseconds that each of so many transfers took. Before each it waits for `pauseMs`, or up to twice as long. */
  async timeTransfers({ accounts, method, times, pauseMs }) {
    const took = [];
    while (took.length < times) {
      if (pauseMs > 0) await sleep(pauseMs * (1 + Math.random()));
      const beganMs = performance.now();
      await bank[method](anyTransfer(accounts));
      took.push(performance.now() - beganMs);
    }
    return took;
  },
  rest() {
    untilMs = 0;
  },
  watchStalls() {
    endWatch = watchStalls();
  },
  /** The longest since `watchStalls`. */
  stalls: () => endWatch(),
  heapBytes() {
    globalThis.gc();
    return process.memoryUsage().heapUsed;
  },
  /** What the accounts have more than at their opening. */
  async surplus(accounts) {
    await bank.sync();
    let sum = 0;
    for (let page = bank.list({ limit: 10_000 }); page.length > 0; await setImmediate()) {
      for (const { value } of page) sum += value;
      page = bank.list({ after: page.at(-1).key, limit: 10_000 });
    }
    return sum - accounts * BALANCE;
  },
  divergence: () => node.status().machines[0].divergence,
});
