/** Whole members of a cluster on the clock of a `GroupWorld`, with links and logs in memory. */

import type { NodeId } from '../../../base/committee/committee.ts';
import type { NodeClock } from '../../../node/clock.ts';
import { EventReporter } from '../../../node/event-reporter.ts';
import type { Node } from '../../../node/node.ts';
import type { Coin } from '../../../protocol/coin/coin.ts';
import { planOf } from '../../testing/options.ts';
import { type Surroundings, startProcess, testPlatform } from '../../testing/process.ts';
import { MemoryDisk } from '../../testing/storage.ts';
import type { GroupWorld } from '../../virtual/group-world.ts';
import { VirtualEndpoint, type VirtualWires } from '../../virtual-ports/endpoint.ts';
import { framesIn } from '../../virtual-ports/links.ts';

/** The parts of one build that a member of a cluster starts with. */
export const CLUSTER_CODE = {
  EventReporter,
  MemoryDisk,
  VirtualEndpoint,
  planOf,
  startProcess,
  testPlatform,
};
export type ClusterCode = typeof CLUSTER_CODE;

export interface ClusterStart extends Pick<Surroundings, 'toss' | 'observer'> {
  readonly code: ClusterCode;
  readonly isOrdered: boolean;
  readonly coin: Coin | undefined;
}

export interface ClusterProcess {
  readonly node: Node;
  /** Brings up its links to all running members. */
  connect(): void;
  kill(): void;
}

export class ClusterMembers {
  readonly #world: GroupWorld;
  readonly #delayMs: () => number;
  readonly #disks: MemoryDisk[] = [];
  readonly #endpoints = new Map<NodeId, VirtualEndpoint>();

  constructor(world: GroupWorld, delayMs: () => number) {
    this.#world = world;
    this.#delayMs = delayMs;
  }

  start(id: NodeId, { code, isOrdered, coin, toss, observer }: ClusterStart): ClusterProcess {
    let isAlive = true;
    const clock = clockOf(this.#world, () => isAlive);
    const platform = code.testPlatform((length) => this.#world.prng.bytes(length));
    const disk = this.#disks[id] ?? new code.MemoryDisk();
    this.#disks[id] = disk;
    const open: Surroundings['ports']['links']['open'] = (cluster, events) => {
      const endpoint = new code.VirtualEndpoint(cluster, id, events, this.#wires(id, clock));
      this.#endpoints.set(id, endpoint);
      return endpoint;
    };
    const node = code.startProcess(id, {
      plan: code.planOf({ n: this.#world.names.length, ordered: isOrdered }),
      reporter: new code.EventReporter(undefined, platform),
      ports: { clock, storage: disk.open(), platform, links: { open } },
      ...(coin && { coin }),
      toss,
      observer,
      lied: () => undefined,
      failed: (error) => void Promise.reject(error),
    });
    const connect = (): void => {
      for (const peer of this.#peersOf(id)) {
        peer.up(id);
        this.#endpoints.get(id)?.up(peer.self);
      }
    };
    const kill = (): void => {
      isAlive = false;
      disk.end();
      this.#endpoints.get(id)?.kill();
      for (const peer of this.#peersOf(id)) peer.down(id, 'ended');
    };
    return { node, connect, kill };
  }

  #peersOf(id: NodeId): VirtualEndpoint[] {
    return [...this.#endpoints.values()].filter(({ isOpen, self }) => isOpen && self !== id);
  }

  /** Each link keeps the order of its frames. */
  #wires(id: NodeId, { nowMs, after }: NodeClock): VirtualWires {
    const arrivalsMs: number[] = [];
    const send = (peer: NodeId, bytes: Uint8Array): boolean => {
      const there = this.#endpoints.get(peer);
      if (there?.isOpen !== true) return false;
      const arrivalMs = Math.max(arrivalsMs[peer] ?? 0, nowMs() + this.#delayMs());
      arrivalsMs[peer] = arrivalMs;
      after(arrivalMs - nowMs(), () => there.receive(id, framesIn(bytes)));
      return true;
    };
    const nothing = (): void => undefined;
    return { nowMs, send, close: nothing, drop: nothing, pause: nothing, queuedBytes: () => 0 };
  }
}

/** The clock of one process. Its timers end with the process. */
function clockOf(world: GroupWorld, isAlive: () => boolean): NodeClock {
  const nowMs = (): number => world.nowMs;
  const after: NodeClock['after'] = (ms, run) => world.after(ms, () => void (isAlive() && run()));
  const every: NodeClock['every'] = (ms, run) => {
    const repeat = (): void => {
      cancel = after(ms, repeat);
      run();
    };
    let cancel = after(ms, repeat);
    return () => cancel();
  };
  return { nowMs, wallMs: nowMs, soon: (run) => void after(0, run), after, every };
}
