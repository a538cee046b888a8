/** Whole members of a cluster on the clock of a `GroupWorld`, with links in memory, and logs in memory or on its disks. */

import type { NodeId } from '../../base/committee/committee.ts';
import type { Limits } from '../../base/committee/limits.ts';
import { planOf } from '../../clusters/lab/testing/options.ts';
import { type Surroundings, startProcess, testPlatform } from '../../clusters/lab/testing/process.ts';
import { MemoryDisk } from '../../clusters/lab/testing/storage.ts';
import { VirtualEndpoint, type VirtualWires } from '../../clusters/lab/virtual-ports/endpoint.ts';
import { framesIn } from '../../clusters/lab/virtual-ports/links.ts';
import { FileStore, SHORTEST_SEGMENT_BYTES } from '../../host/storage/file-store.ts';
import { newLogIdentity } from '../../host/storage/open-log.ts';
import { KEEP_ALL } from '../../host/storage/retention.ts';
import type { GroupWorld } from '../../lab/virtual/group-world.ts';
import type { NodeClock } from '../../node/clock.ts';
import { EventReporter } from '../../node/event-reporter.ts';
import type { Backlog } from '../../node/log/memory-store.ts';
import type { Node } from '../../node/node.ts';
import type { Coin } from '../../protocol/coin/coin.ts';

/** The parts of one build that a member of a cluster starts with. */
export const CLUSTER_CODE = {
  EventReporter,
  FileStore,
  MemoryDisk,
  VirtualEndpoint,
  planOf,
  startProcess,
  testPlatform,
};
export type ClusterCode = typeof CLUSTER_CODE;

export interface ClusterStart
  extends Pick<Surroundings, 'toss' | 'observer' | 'hooks'>,
    Partial<Pick<Surroundings, 'failed'>> {
  readonly code: ClusterCode;
  readonly isOrdered: boolean;
  readonly coin: Coin | undefined;
  readonly limits?: Partial<Limits>;
  /** How much of what is delivered its log keeps. Default: all. */
  readonly backlog?: Backlog | undefined;
  /** From `openLog`. Default: a log in memory. */
  readonly log?: DiskLog | undefined;
}

export interface DiskLog {
  readonly store: FileStore;
  readonly kill: () => void;
}

const RETENTION_BYTES = 131_072;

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
  readonly #cut = new Set<NodeId>();
  /** For each member, how often its links have ended. What was under way on them is lost. */
  readonly #outages: number[] = [];

  constructor(world: GroupWorld, delayMs: (from: NodeId, to: NodeId) => number) {
    this.#world = world;
    this.#delayMs = delayMs;
  }

  /** Opens a log on the member's disk, which keeps about two segments. @throws QuorumcastError */
  async openLog(self: NodeId, code: ClusterCode): Promise<DiskLog> {
    const world = this.#world;
    const { committee, members } = code.planOf({ n: world.names.length });
    const { calls, kill } = world.openDisk(self);
    const opening = code.FileStore.open({
      dir: '/cluster',
      disk: calls,
      cluster: members.digest,
      committee,
      self,
      identity: newLogIdentity((length) => world.prng.bytes(length)),
      segmentBytes: SHORTEST_SEGMENT_BYTES,
      retention: { ...KEEP_ALL, bytes: RETENTION_BYTES },
      nowMs: () => world.nowMs,
      stopwatchMs: () => world.nowMs,
    });
    return { store: await world.wait(opening), kill };
  }

  /** Ends all links of a member, until `reconnect`. */
  cutOff(id: NodeId): void {
    for (const peer of this.#peersOf(id)) {
      peer.down(id, 'ended');
      this.#endpoints.get(id)?.down(peer.self, 'ended');
    }
    this.#cut.add(id);
    this.#outages[id] = (this.#outages[id] ?? 0) + 1;
  }

  reconnect(id: NodeId): void {
    if (this.#cut.delete(id)) this.#connect(id);
  }

  #connect(id: NodeId): void {
    if (!this.#areLinksUp) return;
    for (const peer of this.#peersOf(id)) {
      peer.up(id);
      this.#endpoints.get(id)?.up(peer.self);
    }
  }

  start(id: NodeId, start: ClusterStart): ClusterProcess {
    const { code, isOrdered, coin, toss, observer, hooks, limits = {}, backlog, log, failed } = start;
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
    const storage = { ...disk.open(), ...(log && { openLog: () => log.store }) };
    const node = code.startProcess(id, {
      plan: code.planOf({ n: this.#world.names.length, ordered: isOrdered, limits }),
      reporter: new code.EventReporter(undefined, platform),
      ports: { clock, storage, platform, links: { open } },
      ...(coin && { coin }),
      toss,
      observer,
      hooks,
      lied: () => undefined,
      failed: failed ?? ((error) => void Promise.reject(error)),
    });
    const kill = (): void => {
      isAlive = false;
      disk.end();
      log?.kill();
      this.#endpoints.get(id)?.kill();
      for (const peer of this.#peersOf(id)) peer.down(id, 'ended');
    };
    return { node, connect: () => this.#connect(id), kill };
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
    const isLinked = ({ isOpen, self }: VirtualEndpoint): boolean =>
      isOpen && self !== id && !this.#cut.has(self) && !this.#cut.has(id);
    return [...this.#endpoints.values()].filter(isLinked);
  }

  /** Each link keeps the order of its frames. */
  #wires(id: NodeId, { nowMs, after }: NodeClock): VirtualWires {
    const lastFrames: { readonly resets: number; readonly arrivalMs: number }[] = [];
    const send = (peer: NodeId, bytes: Uint8Array): boolean => {
      const there = this.#endpoints.get(peer);
      if (there?.isOpen !== true || !this.#areLinksUp || this.#cut.has(id) || this.#cut.has(peer))
        return false;
      const ends = (): number => this.#resets + (this.#outages[id] ?? 0) + (this.#outages[peer] ?? 0);
      const [resets, last] = [ends(), lastFrames[peer]];
      const arrivalMs = Math.max(
        last?.resets === resets ? last.arrivalMs : 0,
        nowMs() + this.#delayMs(id, peer),
      );
      lastFrames[peer] = { resets, arrivalMs };
      after(arrivalMs - nowMs(), () => {
        if (resets === ends()) there.receive(id, framesIn(bytes));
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
