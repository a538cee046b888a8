/** Whole members of a cluster on the clock of a `GroupWorld`, with links and logs in memory. */

import type { NodeId } from '../../../base/committee/committee.ts';
import type { Limits } from '../../../base/committee/limits.ts';
import type { NodeClock } from '../../../node/clock.ts';
import { EventReporter } from '../../../node/event-reporter.ts';
import type { Backlog } from '../../../node/log/memory-store.ts';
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

export interface ClusterStart extends Pick<Surroundings, 'toss' | 'observer' | 'hooks'> {
  readonly code: ClusterCode;
  readonly isOrdered: boolean;
  readonly coin: Coin | undefined;
  readonly limits?: Partial<Limits>;
  /** How much of what is delivered its log keeps. Default: all. */
  readonly backlog?: Backlog | undefined;
}

export interface ClusterProcess {
  readonly node: Node;
  /** Brings up its links to all running members. */
  connect(): void;
  kill(): void;
}

export class ClusterMembers {
  readonly #world: GroupWorld;
  readonly #delayMs: (from: NodeId, to: NodeId) => number;
  readonly #disks: MemoryDisk[] = [];
  readonly #endpoints = new Map<NodeId, VirtualEndpoint>();
  #areLinksUp = true;
  /** How often all links have been ended. */
  #resets = 0;

  constructor(world: GroupWorld, delayMs: (from: NodeId, to: NodeId) => number) {
    this.#world = world;
    this.#delayMs = delayMs;
  }

  start(id: NodeId, start: ClusterStart): ClusterProcess {
    const { code, isOrdered, coin, toss, observer, hooks, limits = {}, backlog } = start;
    let isAlive = true;
    const clock = clockOf(this.#world, () => isAlive);
    const platform = code.testPlatform((length) => this.#world.prng.bytes(length));
    const disk = this.#disks[id] ?? new code.MemoryDisk(backlog);
    this.#disks[id] = disk;
    const open: Surroundings['ports']['links']['open'] = (cluster, events) => {
      const endpoint = new code.VirtualEndpoint(cluster, id, events, this.#wires(id, clock));
      this.#endpoints.set(id, endpoint);
      return endpoint;
    };
    const node = code.startProcess(id, {
      plan: code.planOf({ n: this.#world.names.length, ordered: isOrdered, limits }),
      reporter: new code.EventReporter(undefined, platform),
      ports: { clock, storage: disk.open(), platform, links: { open } },
      ...(coin && { coin }),
      toss,
      observer,
      hooks,
      lied: () => undefined,
      failed: (error) => void Promise.reject(error),
    });
    const connect = (): void => {
      if (!this.#areLinksUp) return;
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

  /** Ends all links, and loses what is on its way. Or brings them up again. */
  setLinks(areUp: boolean): void {
    if (areUp === this.#areLinksUp) return;
    this.#areLinksUp = areUp;
    if (!areUp) this.#resets += 1;
    for (const [id, endpoint] of this.#endpoints)
      for (const { self } of this.#peersOf(id))
        if (areUp) endpoint.up(self);
        else endpoint.down(self, 'reset');
  }

  #peersOf(id: NodeId): VirtualEndpoint[] {
    return [...this.#endpoints.values()].filter(({ isOpen, self }) => isOpen && self !== id);
  }

  /** Each link keeps the order of its frames. */
  #wires(id: NodeId, { nowMs, after }: NodeClock): VirtualWires {
    const lastFrames: { readonly resets: number; readonly arrivalMs: number }[] = [];
    const send = (peer: NodeId, bytes: Uint8Array): boolean => {
      const there = this.#endpoints.get(peer);
      if (there?.isOpen !== true || !this.#areLinksUp) return false;
      const [resets, last] = [this.#resets, lastFrames[peer]];
      const arrivalMs = Math.max(
        last?.resets === resets ? last.arrivalMs : 0,
        nowMs() + this.#delayMs(id, peer),
      );
      lastFrames[peer] = { resets, arrivalMs };
      after(arrivalMs - nowMs(), () => {
        if (resets === this.#resets) there.receive(id, framesIn(bytes));
      });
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
