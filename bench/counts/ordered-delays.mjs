// How long a message of the one order takes: whole nodes with their logs, in virtual time. Part of npm run bench -- delays.
import { setImmediate as settled } from 'node:timers/promises';
import { WIRE_VERSION_MAX } from '../../dist/base/codec/frame.js';
import { Committee } from '../../dist/base/committee/committee.js';
import { LIMITS_DEFAULT } from '../../dist/base/committee/limits.js';
import { faultyMax } from '../../dist/base/committee/quorum.js';
import { PayloadHasher } from '../../dist/base/crypto/digest.js';
import { Machine } from '../../dist/clusters/lab/virtual/machine.js';
import { RecordChecker } from '../../dist/clusters/lab/virtual/record-checker.js';
import { nativeSha256 } from '../../dist/host/platform/sha256.js';
import { FrameReader } from '../../dist/host/transport/frame-reader.js';

const CLUSTER = new Uint8Array(32);

/** Four members or more. A link takes `linkMs`, each of the two calls that make something durable `diskMs`. */
class Cluster {
  #nowMs = 0;
  #diskMs;
  /** @type {{ readonly atMs: number, readonly act: () => void }[]} */
  #events = [];
  /** @type {Set<Machine>} */
  #writing = new Set();
  /** When members had a message of their own delivered and ordered, by the sender's number for it. */
  #delivered = new Map();
  /** By member: instances up to here are ordered there. @type {number[][]} */
  #cuts;
  /** @type {readonly Machine[]} */
  machines;

  /** @param {number} n @param {{ linkMs: number, diskMs: number }} times */
  constructor(n, { linkMs, diskMs }) {
    const committee = new Committee(n, faultyMax(n));
    this.#diskMs = diskMs;
    this.#cuts = committee.ids.map(() => committee.ids.map(() => 0));
    const limits = { ...LIMITS_DEFAULT, ordered: true };
    const hasher = new PayloadHasher(nativeSha256, CLUSTER);
    /** @param {unknown[]} what */
    const wrong = (...what) => {
      throw new Error(`nothing goes wrong here: ${what.join(' ')}`);
    };
    this.machines = committee.ids.map(
      (id) =>
        new Machine(id, {
          committee,
          limits,
          hasher,
          cluster: CLUSTER,
          seed: 1,
          lyingDisks: false,
          record: new RecordChecker((_, violation) => wrong(violation)),
          keeps: undefined,
          nowMs: () => this.#nowMs,
          memberOptions: (self) => ({ committee, self, form: 'early', limits, hasher }),
          corruptOf: () => undefined,
          send: (from, to, bytes) => {
            this.#later(linkMs, () => {
              const driver = this.machines[to]?.process?.running?.driver;
              new FrameReader().push(bytes, (kind, body) => {
                driver?.frame(from, body, kind);
                return true;
              });
            });
            return true;
          },
          queuedBytes: () => 0,
          pause: () => undefined,
          delivered: (node, { sender, instance, count }) => {
            if (node === sender && count > 0) this.#delivered.set(`${node}:${instance}`, this.#nowMs);
          },
          cut: (node, _, { segments }) => {
            const cuts = this.#cuts[node] ?? [];
            for (const { sender, until } of segments) cuts[sender] = until - 1;
          },
          started: async () => undefined,
          drop: wrong,
          dropped: wrong,
          skipped: wrong,
          fault: wrong,
          accused: wrong,
          broken: wrong,
          failed: ({ failed }) => wrong(failed),
        }),
    );
  }

  /** @param {number} ms @param {() => void} act */
  #later(ms, act) {
    this.#events.push({ atMs: this.#nowMs + ms, act });
  }

  /** Until this is true, or nothing is under way. @param {() => boolean} [until] */
  async #run(until = () => false) {
    for (;;) {
      await settled();
      const busy = this.machines.filter(({ process }) => (process?.due ?? 0) > 0);
      for (const { process } of busy) process?.turn();
      if (busy.length > 0) continue;
      for (const machine of this.machines) {
        const disk = machine.process?.disk;
        if (disk === undefined || disk.waiting === 0 || this.#writing.has(machine)) continue;
        this.#writing.add(machine);
        this.#later(this.#diskMs, () => {
          this.#writing.delete(machine);
          disk.step();
        });
      }
      if (until() || this.#events.length === 0) return;
      this.#nowMs = Math.min(...this.#events.map(({ atMs }) => atMs));
      const now = this.#events.filter(({ atMs }) => atMs === this.#nowMs);
      this.#events = this.#events.filter(({ atMs }) => atMs !== this.#nowMs);
      for (const { act } of now) act();
    }
  }

  async start() {
    for (const machine of this.machines) machine.start();
    await this.#run();
    for (const { id, process } of this.machines)
      for (const peer of this.machines)
        if (peer.id !== id) process?.running?.driver.linkUp(peer.id, WIRE_VERSION_MAX);
    await this.#run();
  }

  /** Broadcasts one message while nothing else happens. @param {Machine} machine */
  async broadcast({ id, process }) {
    const [beganMs, instance] = [this.#nowMs, process?.running?.member.streams()[id]?.base ?? 0];
    process?.running?.driver.submit(Uint8Array.of(7));
    await this.#run(() => (this.#cuts[id]?.[id] ?? 0) >= instance);
    const ordered = this.#nowMs - beganMs;
    await this.#run();
    return { delivered: this.#delivered.get(`${id}:${instance}`) - beganMs, ordered };
  }
}

/**
 * How long it takes until a message is delivered at its sender, and until it is ordered there: by chance the sender leads the
 * round or not. Each member sends three, one after the other.
 */
/** @param {number} n @param {{ linkMs: number, diskMs: number }} [times] */
export async function orderedTimes(n, times = { linkMs: 1, diskMs: 0 }) {
  const cluster = new Cluster(n, times);
  await cluster.start();
  /** @type {{ delivered: number, ordered: number }[]} */
  const all = [];
  for (let i = 0; i < 3 * n; i += 1) {
    const machine = cluster.machines[Math.floor(i / 3)];
    if (machine !== undefined) all.push(await cluster.broadcast(machine));
  }
  const ordered = all.map((one) => one.ordered).sort((a, b) => a - b);
  return {
    delivered: Math.max(...all.map((one) => one.delivered)),
    fastest: ordered[0],
    median: ordered[ordered.length >> 1] ?? 0,
    slowest: ordered.at(-1),
  };
}
