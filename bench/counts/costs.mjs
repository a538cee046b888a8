// What commands cost, counted at whole nodes in virtual time, so the same on every machine. npm run bench -- costs
import { setImmediate as settled } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { Prng } from '../../dist/base/prng.js';
import { VirtualNetwork } from '../../dist/campaigns/network.js';
import { VirtualServer } from '../../dist/campaigns/server.js';
import { initCluster } from '../../dist/clusters/host/membership/definition/init.js';
import { signCluster } from '../../dist/clusters/host/membership/definition/signatures.js';
import { makeCard } from '../../dist/clusters/host/membership/identity/card.js';
import { Identity } from '../../dist/clusters/host/membership/identity/identity.js';
import { VirtualTimers } from '../../dist/clusters/lab/virtual-ports/timers.js';
import { replicate } from '../../dist/clusters/member/replicate.js';

const FAR = { linkMs: 50, stepMs: 5 };
/** Here several rounds fit into one tick of a node. */
const NEAR = { linkMs: 1, stepMs: 1 };
const TIMING = { linkMs: 40, stepMs: 10 };
/** So many commands of one caller take longer than the pause between two seals. */
const TIMED = 40;
const IN_A_ROW = 100;
/** The last votes and signatures of a command arrive within this time after its result. */
const AFTERMATH_MS = 4 * FAR.linkMs;
const ACCOUNTS = 1_000;
/** Disks take no time. */
const DISK_STEPS = 12;

const RULES = {
  transact(tx, { from, to }) {
    tx.put([from], (tx.get([from]) ?? 0) - 1);
    tx.put([to], (tx.get([to]) ?? 0) + 1);
  },
};

class CountingIdentity extends Identity {
  signatures = 0;

  sign(message) {
    this.signatures += 1;
    return super.sign(message);
  }

  cosign(message) {
    this.signatures += 1;
    return super.cosign(message);
  }
}

class Cluster {
  nowMs = 0;
  machines = [];
  #prng = new Prng(1);
  #timers = new VirtualTimers(() => this.nowMs);
  #sentBytes = 0;
  #times;
  #network;
  #keys;
  #servers;

  async start(n, times) {
    this.#times = times;
    const nowMs = () => this.nowMs;
    // The network draws the delay of each packet.
    this.#network = new VirtualNetwork({ below: () => times.linkMs }, nowMs, ({ length }) => {
      this.#sentBytes += length;
    });
    this.#keys = Array.from({ length: n }, (_, id) => new CountingIdentity(`p${id}`, this.#prng.bytes(32)));
    this.#servers = this.#keys.map(({ name }) => new VirtualServer(name, this.#prng, this.#network, nowMs));
    const cards = this.#keys.map((key) => makeCard(key, [`${key.name}.invalid:7400`]));
    const cluster = this.#keys.reduce(signCluster, initCluster(cards, { name: 'costs', ordered: true }));
    const starting = this.#keys.map(async (identity, id) => {
      const node = await this.#servers[id].start().createNode({ cluster, identity, dataDir: '/data' }, {});
      await node.whenReady();
      this.machines[id] = await replicate(node, RULES);
    });
    await this.done(Promise.all(starting));
  }

  async #step() {
    this.#network.dial();
    this.#network.deliver();
    this.#timers.fire();
    for (let steps = 0; steps < DISK_STEPS; steps += 1) {
      for (const server of this.#servers) server.step();
      await settled();
    }
    this.nowMs += this.#times.stepMs;
  }

  /** Resolves after so long, if `run` or `done` lets the time pass. */
  sleep(ms) {
    return new Promise((resolve) => this.#timers.after(ms, resolve));
  }

  async run(ms) {
    for (const untilMs = this.nowMs + ms; this.nowMs < untilMs; ) await this.#step();
  }

  /** Lets time pass until the promise is settled, and resolves to the one-way delays that it took. */
  async done(promise) {
    const beganMs = this.nowMs;
    let endedMs;
    const ended = promise.finally(() => {
      endedMs = this.nowMs;
    });
    while (endedMs === undefined) await this.#step();
    await ended;
    return (endedMs - beganMs) / this.#times.linkMs;
  }

  transfer(id, method = 'submit') {
    return this.machines[id][method]({ from: this.#prng.below(ACCOUNTS), to: this.#prng.below(ACCOUNTS) });
  }

  /** Instances are those of the cluster. All else is summed over its members. */
  counts() {
    const epochs = this.#servers.map(({ node }) => node.current);
    const sum = (list, of) => list.reduce((total, one) => total + of(one), 0);
    return {
      instances: sum(epochs[0].member.streams(), ({ base }) => base),
      syncs: sum(epochs, ({ store }) => store.stats.syncs),
      signatures: sum(this.#keys, ({ signatures }) => signatures),
      messages: sum(epochs, ({ driver }) => driver.counters.messagesOut),
      bytes: this.#sentBytes,
    };
  }

  /** Returns the mean costs of `work`, which is done so many times, with the seals that fall between. */
  async costOf(times, work, pauseMs = AFTERMATH_MS) {
    const before = this.counts();
    const delays = [];
    while (delays.length < times) {
      delays.push(await this.done(work()));
      await this.run(pauseMs);
    }
    const means = Object.entries(this.counts()).map(([name, count]) => [
      name,
      (count - before[name]) / times,
    ]);
    delays.sort((a, b) => a - b);
    return { ...Object.fromEntries(means), medianDelays: delays[times >> 1], mostDelays: delays.at(-1) };
  }

  stop() {
    for (const server of this.#servers) server.kill('after', false);
  }
}

async function inCluster(n, times, measure) {
  const cluster = new Cluster();
  await cluster.start(n, times);
  try {
    // Members learn how long their links take.
    await cluster.costOf(5 * n, () => cluster.transfer(0));
    return await measure(cluster);
  } finally {
    cluster.stop();
  }
}

/**
 * The costs of one command on an idle cluster and of a thousand that all members submit at once, over long links; and of each command
 * of one caller that never pauses, over short ones.
 */
export async function commandCosts(n) {
  const far = await inCluster(n, FAR, async (cluster) => {
    const one = await cluster.costOf(2 * n, () => cluster.transfer(0));
    const all = () => Promise.all(Array.from({ length: 1_000 }, (_, i) => cluster.transfer(i % n)));
    return { one, thousand: await cluster.costOf(2 * n, all) };
  });
  const inARow = await inCluster(n, NEAR, (cluster) =>
    cluster.costOf(IN_A_ROW, () => cluster.transfer(0), 0),
  );
  return { ...far, inARow };
}

/** Returns the mean one-way delays of a caller's commands. It waits for `pauseMs()` before each. */
async function meanDelays(cluster, id, method, pauseMs) {
  let tookMs = 0;
  for (let i = 0; i < TIMED; i += 1) {
    await cluster.sleep(pauseMs());
    const beganMs = cluster.nowMs;
    await cluster.transfer(id, method);
    tookMs += cluster.nowMs - beganMs;
  }
  return tookMs / TIMED / TIMING.linkMs;
}

/**
 * The mean one-way delays that callers wait, with the seals that fall between their commands. Like a real one, a caller needs a
 * moment for its next command, which so reaches the leader after the next round has begun.
 */
export function commandDelays(n) {
  const prng = new Prng(2);
  const aMoment = () => TIMING.stepMs;
  return inCluster(n, TIMING, async (cluster) => {
    const ofCallers = async (ids, method, pauseMs) => {
      const means = Promise.all(ids.map((id) => meanDelays(cluster, id, method, pauseMs)));
      await cluster.done(means);
      return Math.max(...(await means));
    };
    return {
      inARow: await ofCallers([0], 'submit', aMoment),
      afterAPause: await ofCallers([1], 'submit', () => 200 + prng.below(200)),
      withAReceipt: await ofCallers([2], 'submitWithReceipt', aMoment),
      twoInARow: await ofCallers([0, 3], 'submit', aMoment),
    };
  });
}

if (process.argv[1] === fileURLToPath(import.meta.url)) {
  const rows = {};
  for (const n of [4, 7, 10])
    for (const [what, costs] of Object.entries(await commandCosts(n)))
      rows[`n=${n}, ${what}`] = Object.fromEntries(
        Object.entries(costs).map(([name, value]) => [name, Math.round(10 * value) / 10]),
      );
  console.table(rows);
  console.table({ 'n=4, mean delays': await commandDelays(4) });
}
