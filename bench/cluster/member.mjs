// One member of the measured cluster, in a process of its own.
import { createHash } from 'node:crypto';
import { readdirSync } from 'node:fs';
import { monitorEventLoopDelay } from 'node:perf_hooks';
import { giveHeapRoom } from '../../dist/cli/member/heap.js';
import { corruptNode } from '../../dist/cli/sim/adversary.js';
import { loadClusterDefinition } from '../../dist/clusters/host/membership/definition/definition.js';
import { NODE_LIMITS_DEFAULT } from '../../dist/clusters/host/options/defaults.js';
import { startNode } from '../../dist/clusters/member/create-node/create-node.js';
import { Bell, nowMs, serve, spent, steadily } from './calls.mjs';

/** @import { MemberCalls } from './types.ts' */
/** @import { ClusterNode } from '../../dist/clusters/member/epochs/internals.js' */

/** The member that broadcasts. */
const SENDER = 0;
/** Short messages may wait in great numbers, and those of 16 MiB too, here and on a link. */
const ROOM = { backlogMessages: 16_777_216, pendingBytes: 67_108_864, bufferedBytesPerPeer: 134_217_728 };
/** After so many bytes a member looks at what it delivered: without a disk it soon forgets it. */
const LOOK_BYTES = (NODE_LIMITS_DEFAULT.backlogBytes * 3) / 4;
/** Arrival times kept, the latest ones. */
const ARRIVALS_MAX = 65_536;

const silent = () => undefined;
const SILENT = { debug: silent, info: silent, warn: silent, error: silent };

class MeasuredMember {
  /** @type {Map<string, readonly string[]>} */
  #addresses = new Map();
  /** @type {ClusterNode | undefined} */
  #node;
  #bell = new Bell();
  /** The last message of the sender that this member's consumer has, and when it came. */
  #seq = 0;
  /** What came since the last look at what was delivered. */
  #bytes = 0;
  #arrivedMs = 0;
  #arrivals = new Float64Array(ARRIVALS_MAX);
  /** By sender, how far its instances were looked at.
   * @type {Map<number, { next: number, hash: import('node:crypto').Hash }>} */
  #chains = new Map();
  #lag = monitorEventLoopDelay({ resolution: 10 });

  get node() {
    if (this.#node === undefined) throw new Error('this member was not started');
    return this.#node;
  }

  /** @type {MemberCalls['start'] extends (setup: infer Setup) => string ? (setup: Setup) => Promise<string> : never} */
  async start({ clusterFile, keyFile, dataDir, byBatch, keepBytes, lies }) {
    const kept = keepBytes === undefined ? {} : { retention: { bytes: keepBytes } };
    const cluster = await loadClusterDefinition(clusterFile);
    this.#node = await startNode(
      { cluster, identity: keyFile, dataDir, listen: '127.0.0.1:0', limits: ROOM, ...kept },
      { addressOverrides: this.#addresses, ...(lies ? corruptNode('equivocate', cluster, SILENT) : {}) },
    );
    this.#lag.enable();
    this.#node.closed.then(({ error }) => {
      if (error !== undefined) console.error(error);
    }, console.error);
    (byBatch ? this.#consumeBatches(this.#node) : this.#consume(this.#node)).catch(console.error);
    return this.#node.address;
  }

  /** @param {readonly (readonly [string, string])[]} addresses */
  async connect(addresses) {
    for (const [name, address] of addresses) this.#addresses.set(name, [address]);
    while (!this.node.peers().every(({ connected }) => connected)) {
      await new Promise((resolve) => setTimeout(resolve, 10));
    }
  }

  /** @param {import('./types.ts').Load} load */
  async load({ size, window, durationMs, bytesMax, atOnce }) {
    const payload = new Uint8Array(size);
    const view = new DataView(payload.buffer);
    const first = this.#seq;
    const count = Math.floor(bytesMax / size);
    const startedMs = nowMs();
    let begun = 0;
    for (;;) {
      const late = nowMs() - startedMs >= durationMs;
      const until = late ? begun : Math.min(count, this.#seq - first + window);
      if (atOnce > 1) begun = this.#broadcastMany(payload, begun, until, atOnce);
      else {
        for (; begun < until; begun += 1) {
          view.setUint32(0, begun);
          this.#broadcast(payload);
        }
      }
      if (this.#seq - first === begun && (late || begun === count)) break;
      await this.#bell.wait();
    }
    return { startedMs, count: begun, lastSeq: this.#seq };
  }

  /** @param {import('./types.ts').Pace} pace */
  async pace(pace) {
    const last = this.#seq + pace.count;
    const payload = new Uint8Array(pace.size);
    const begun = await steadily(pace, () => this.#broadcast(payload));
    while (this.#seq < last) await this.#bell.wait();
    return { begun, lastSeq: last };
  }

  /** @param {number} seq */
  async reached(seq) {
    while (this.#seq < seq) await this.#bell.wait();
    return this.#arrivedMs;
  }

  /** @param {number} count */
  arrivals(count) {
    return Array.from({ length: count }, (_, i) => {
      return this.#arrivals[(this.#seq - count + 1 + i) % ARRIVALS_MAX] ?? Number.NaN;
    });
  }

  spent() {
    const { syncs, syncSecondsTotal } = this.node.store.stats;
    let sentBytes = 0;
    for (const peer of this.node.peers()) sentBytes += peer.sentBytes;
    const messages = this.node.driver.counters.messagesOut;
    return { ...spent(), syncs, syncMs: syncSecondsTotal * 1_000, sentBytes, messages };
  }

  vitals() {
    globalThis.gc?.();
    const { heapUsed, arrayBuffers, rss } = process.memoryUsage();
    const lagP99Ms = this.#lag.percentile(99) / 1e6;
    this.#lag.reset();
    const { bytes } = this.node.status().storage;
    return {
      heapBytes: heapUsed,
      arrayBytes: arrayBuffers,
      rssBytes: rss,
      descriptors: descriptors(),
      logBytes: bytes,
      lagP99Ms,
    };
  }

  /** What was delivered so far, by sender: each digest covers all payloads, their instances and their numbers. */
  log() {
    this.#look();
    return [...this.#chains.values()].map(({ next, hash }) => `${next} ${hash.copy().digest('hex')}`);
  }

  #look() {
    const { store } = this.node;
    this.#bytes = 0;
    for (const { sender } of this.node.status().streams) {
      const chain = this.#chains.get(sender) ?? { next: 1, hash: createHash('sha256') };
      this.#chains.set(sender, chain);
      for (let entry = store.entry(sender, chain.next); entry; entry = store.entry(sender, chain.next)) {
        chain.hash.update(entry.digest).update(`${entry.firstSeq} ${entry.count}`);
        chain.next += 1;
      }
      if (chain.next < store.firstInstance(sender))
        throw new Error('a member forgot what it delivered before it was looked at');
    }
  }

  async stop() {
    await this.#node?.close();
  }

  /** @param {Uint8Array} payload */
  #broadcast(payload) {
    this.node.broadcast(payload).catch((error) => {
      console.error(error);
      process.exit(1);
    });
  }

  /**
   * Hands over whole lists only, all of them copies of `payload`; returns how many messages are begun now.
   * @param {Uint8Array} payload @param {number} begun @param {number} until @param {number} atOnce
   */
  #broadcastMany(payload, begun, until, atOnce) {
    let next = begun;
    for (; next + atOnce <= until; next += atOnce) {
      this.node.broadcastMany(new Array(atOnce).fill(payload)).catch((error) => {
        console.error(error);
        process.exit(1);
      });
    }
    return next;
  }

  /** Reads batches as a user's program would, and looks at every message. @param {ClusterNode} node */
  async #consumeBatches(node) {
    for await (const { sender, firstSeq, count, payloads } of node.deliveryBatches()) {
      if (sender !== SENDER) continue;
      for (const payload of payloads) this.#bytes += payload.length;
      this.#seq = firstSeq + count - 1;
      this.#arrivedMs = nowMs();
      if (this.#bytes >= LOOK_BYTES) this.#look();
      this.#bell.notify();
    }
  }

  /** Reads deliveries as a user's program would. @param {ClusterNode} node */
  async #consume(node) {
    for await (const { sender, seq, payload } of node.deliveries()) {
      if (sender !== SENDER) continue;
      this.#bytes += payload.length;
      this.#seq = seq;
      this.#arrivedMs = nowMs();
      this.#arrivals[seq % ARRIVALS_MAX] = this.#arrivedMs;
      if (this.#bytes >= LOOK_BYTES) this.#look();
      this.#bell.notify();
    }
  }
}

/** Files and sockets that are open; 0 where the system does not tell. */
function descriptors() {
  try {
    return readdirSync('/proc/self/fd').length;
  } catch {
    return 0;
  }
}

// As `quorumcast run` does.
giveHeapRoom();
const member = new MeasuredMember();
/** @type {import('./calls.mjs').Answers<MemberCalls>} */
const answers = {
  start: (setup) => member.start(setup),
  connect: (addresses) => member.connect(addresses),
  load: (load) => member.load(load),
  pace: (pace) => member.pace(pace),
  reached: (seq) => member.reached(seq),
  arrivals: (count) => member.arrivals(count),
  spent: () => member.spent(),
  vitals: () => member.vitals(),
  log: () => member.log(),
  stop: () => member.stop(),
};
serve(answers);
