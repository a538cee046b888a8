// One member of a bank with `transact`, and its callers.
import { monitorEventLoopDelay } from 'node:perf_hooks';
import { createNode, replicate } from '../../dist/index.js';
import { serve, spent } from '../cluster/calls.mjs';

/** One command opens this many accounts. */
const OPENED = 1_000;

const keyOf = (account) => [`account-${account}`];

const rules = {
  name: 'bank',
  transact(tx, { open, until, from, to }) {
    if (open !== undefined) {
      for (let account = open; account < until; account += 1) tx.put(keyOf(account), 1_000);
      return;
    }
    tx.put(keyOf(from), tx.get(keyOf(from)) - 1);
    tx.put(keyOf(to), tx.get(keyOf(to)) + 1);
  },
};

const delays = monitorEventLoopDelay({ resolution: 1 });
let node;
let bank;
let transfers = 0;
let isLoading = false;
let calling;

serve({
  async start({ clusterFile, keyFile, dataDir }) {
    node = await createNode({ cluster: clusterFile, identity: keyFile, dataDir });
    await node.whenReady();
  },
  /** Resolves when the state is current, to whether it was fetched. */
  async replicate() {
    let hasFetched = false;
    bank = await replicate(node, rules, {
      onProgress: () => {
        hasFetched = true;
      },
    });
    await bank.sync();
    delays.enable();
    return hasFetched;
  },
  async open({ from, until }) {
    const commands = [];
    for (let open = from; open < until; open += OPENED) {
      commands.push(bank.submit({ open, until: Math.min(until, open + OPENED) }));
    }
    await Promise.all(commands);
  },
  sync: async () => void (await bank.sync()),
  /** Each caller submits its next transfer when it has the result of the last. */
  load({ accounts, callers }) {
    const anyAccount = () => Math.floor(Math.random() * accounts);
    const call = async () => {
      for (; isLoading; transfers += 1) await bank.submit({ from: anyAccount(), to: anyAccount() });
    };
    isLoading = true;
    calling = Promise.all(Array.from({ length: callers }, call));
  },
  async rest() {
    isLoading = false;
    await calling;
  },
  /** The longest stall is that since the last call. */
  counters() {
    const stallMs = delays.max / 1e6;
    delays.reset();
    return { transfers, cpuMs: spent().cpuMs, stallMs };
  },
  heapBytes() {
    globalThis.gc();
    return process.memoryUsage().heapUsed;
  },
  divergence: () => node.status().machines[0].divergence,
});
