/** Whole members of a group or an ordered cluster in virtual time, on links whose delay and failures a script controls. */

import { assert, at } from '../../base/assert.ts';
import type { EncodedMark } from '../../base/codec/mark.ts';
import { Committee, type NodeId } from '../../base/committee/committee.ts';
import type { Limits } from '../../base/committee/limits.ts';
import { faultyMax } from '../../base/committee/quorum.ts';
import { markingBy } from '../../clusters/lab/virtual/false-marks.ts';
import { GroupWorld, type ProcessOptions } from '../../lab/virtual/group-world.ts';
import type { OrderView } from '../../node/calls/node.ts';
import type { Backlog } from '../../node/log/memory-store.ts';
import type { Node } from '../../node/node.ts';
import type { EpochHooks } from '../../node/running-epoch.ts';
import { type OrderOptions, TotalOrder } from '../../protocol/order/total-order.ts';
import { CLUSTER_CODE, ClusterMembers } from '../stalls/cluster-members.ts';

/** The one-way time of a timely link. */
export const TIMELY_MS = 5;
const CONNECTING_MS = 2_000;

export interface SceneOptions {
  readonly kind: 'group' | 'cluster';
  readonly n: number;
  readonly seed?: number;
  /** Default: the first f members, or none in a unanimous group. They run the correct code, apart from their marks. */
  readonly liars?: readonly number[];
  /** The one-way time from the start. Default: `TIMELY_MS`. */
  readonly delayMs?: number;
  /** Only for a cluster: its limits, and how much its logs keep. */
  readonly limits?: Partial<Limits>;
  readonly backlog?: Backlog;
  readonly group?: Pick<ProcessOptions, 'quotaBytes' | 'unanimous'>;
  /** Makes each member's order, to record it. */
  readonly makeOrder?: (options: OrderOptions, world: GroupWorld) => TotalOrder;
}

interface Running {
  readonly node: Pick<Node, 'current' | 'state'>;
  readonly broadcast: (payload: string) => Promise<{ readonly seq: number }>;
  readonly kill: () => void;
}

export class Scene {
  readonly options: SceneOptions;
  readonly world: GroupWorld;
  readonly ids: readonly NodeId[];
  readonly liars: readonly NodeId[];
  readonly correct: readonly NodeId[];
  /** By member: the round of the last mark that its code has made. */
  readonly marked: number[];
  /** The rounds for which two members have made different cuts. */
  readonly forks = new Set<number>();
  /** The one-way time of a packet. Infinity loses a packet of a group. */
  delayMs: (from: number, to: number) => number;
  /** By member: what becomes of the marks that its code makes. Without an entry they are sent. */
  readonly voices = new Map<NodeId, (mark: EncodedMark) => void>();
  readonly #members: Running[] = [];
  readonly #orders: TotalOrder[] = [];
  readonly #senders: ((mark: EncodedMark) => void)[] = [];
  readonly #cuts = new Map<number, string>();
  readonly #cluster: ClusterMembers;

  private constructor(options: SceneOptions) {
    const { n, seed = 1, delayMs = TIMELY_MS, group } = options;
    const { ids, f } = new Committee(n, group?.unanimous === true ? 0 : faultyMax(n));
    const world = new GroupWorld(n, seed);
    this.options = options;
    this.world = world;
    this.ids = ids;
    this.liars = ids.filter((id) => options.liars?.includes(id) ?? id < f);
    this.correct = ids.filter((id) => !this.liars.includes(id));
    this.marked = ids.map(() => 0);
    this.delayMs = () => delayMs;
    this.#cluster = new ClusterMembers(world, (from, to) => this.delayMs(from, to));
    world.relay = ({ from, to, packet }) => {
      const ms = this.delayMs(world.names.indexOf(from), world.names.indexOf(to));
      if (Number.isFinite(ms)) world.deliver(to, packet, ms);
    };
  }

  static async open(options: SceneOptions): Promise<Scene> {
    const scene = new Scene(options);
    for (const id of scene.ids) await scene.start(id);
    await scene.world.pass(CONNECTING_MS);
    return scene;
  }

  /** Starts a member from what its storage holds. */
  async start(id: NodeId): Promise<void> {
    const { kind, limits = {}, backlog, group } = this.options;
    const hooks = this.#hooksOf(id);
    if (kind === 'group') {
      const { parts, group: joined, kill } = await this.world.start(id, { ...group, hooks: () => hooks });
      this.#members[id] = { node: parts.node, broadcast: (payload) => joined.broadcast(payload), kill };
      return;
    }
    const plain = { code: CLUSTER_CODE, isOrdered: true, coin: undefined, observer: {} };
    const { node, connect, kill } = this.#cluster.start(id, {
      ...plain,
      toss: () => 0,
      hooks,
      limits,
      backlog,
    });
    this.#members[id] = { node, broadcast: (payload) => node.broadcast(payload), kill };
    connect();
  }

  #hooksOf(id: NodeId): EpochHooks {
    return {
      makeOrder: (options) => {
        const order = this.options.makeOrder?.(options, this.world) ?? new TotalOrder(options);
        this.#orders[id] = order;
        return order;
      },
      marking: (member) => {
        const send = (mark: EncodedMark): void => member.mark(mark);
        this.#senders[id] = send;
        return markingBy(member, (mark) => {
          this.marked[id] = mark.round;
          (this.voices.get(id) ?? send)(mark);
        });
      },
      onCut: (after, { round, segments }) => {
        const cut = JSON.stringify({ round, segments });
        if ((this.#cuts.get(after) ?? cut) !== cut) this.forks.add(round);
        this.#cuts.set(after, cut);
      },
    };
  }

  member(id: NodeId): Running {
    return at(this.#members, id);
  }

  async restart(id: NodeId): Promise<void> {
    this.member(id).kill();
    await this.start(id);
  }

  /** Only in a cluster: ends all links, with what is on its way, or brings them up again. */
  setLinks(areUp: boolean): void {
    this.#cluster.setLinks(areUp);
  }

  order(id: NodeId): TotalOrder {
    return at(this.#orders, id);
  }

  view(id: NodeId): OrderView {
    const { orderer } = this.member(id).node.current;
    assert(orderer !== undefined, 'the members of a scene must have an order');
    return orderer.view();
  }

  /** Sends a mark in a member's name. */
  say(id: NodeId, mark: Pick<EncodedMark, 'round' | 'seen'>): void {
    at(this.#senders, id)({ decided: 0, ordered: 0, ...mark });
    this.member(id).node.current.driver.wake();
  }

  /** Lets each of these members broadcast a message. A restart may lose one that is not accepted yet. */
  send(ids: readonly NodeId[], payload = 'move'): void {
    for (const id of ids)
      this.member(id)
        .broadcast(payload)
        .catch(() => undefined);
  }

  /** Returns the time until `isDone`, to within a hundredth, or infinity if that takes more than `withinMs`. */
  async timeUntil(isDone: () => boolean, withinMs: number): Promise<number> {
    const { world } = this;
    const startMs = world.nowMs;
    while (!isDone()) {
      const passedMs = world.nowMs - startMs;
      if (passedMs >= withinMs) return Number.POSITIVE_INFINITY;
      await world.pass(Math.max(TIMELY_MS, Math.floor(passedMs / 100)));
    }
    return world.nowMs - startMs;
  }

  /** The time until every correct member has ordered this many messages. */
  timeToOrder(count: number, withinMs: number): Promise<number> {
    return this.timeUntil(() => this.correct.every((id) => this.view(id).ordered >= count), withinMs);
  }
}
