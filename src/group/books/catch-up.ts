/** Tells when a member has seen in the order what its peers had, so that `ask` shows no question that they have closed. */

import type { NodeId } from '../../base/committee/committee.ts';
import { thresholdsOf } from '../../base/committee/thresholds.ts';
import { pause } from '../../node/clock.ts';
import type { FollowerOptions, OrderFollower } from './order-follower.ts';

const POLL_MS = 20;
/** How long a member that has fetched missed messages waits for them to be ordered. */
const ORDERING_MS = 500;
/** After a short outage the missed messages come in bursts, ahead of the reports of progress. This much time is left for those. */
const BURST_MS = 200;

export class CatchUp {
  readonly #options: FollowerOptions;
  readonly #follower: OrderFollower;
  /** Whether this member has been without a quorum of links since it last caught up. */
  #wasAway = true;
  /** The wait that is under way. Its goal is fixed at its start, so that a busy group cannot prolong it. */
  #waiting: Promise<void> | undefined;
  /** When the application last called a round that had closed already. */
  #missedMs = Number.NEGATIVE_INFINITY;

  constructor(options: FollowerOptions, follower: OrderFollower) {
    this.#options = options;
    this.#follower = follower;
  }

  /** Call it for each new link. */
  linked(peer: string): void {
    this.#wasAway ||= !this.#knowsProgress(peer);
  }

  /** Call it when the application calls a round that has closed already. The next one may have closed too. */
  missed(): void {
    this.#missedMs = this.#options.node.ports.clock.nowMs();
  }

  /** Resolves when this member has caught up. It may never settle if the member stops. */
  async wait(): Promise<void> {
    const { clock } = this.#options.node.ports;
    const restMs = this.#missedMs + BURST_MS - clock.nowMs();
    if (restMs > 0) await pause(clock, restMs);
    this.#waiting ??= this.#catchUp().finally(() => {
      this.#waiting = undefined;
    });
    return this.#waiting;
  }

  /**
   * Returns a test of whether the messages of these senders that are delivered now have been ordered, for `needed` of the senders. A
   * wait for all needs a limit, because a liar can keep its own messages from being ordered.
   */
  watchDelivered(senders: readonly NodeId[], needed = senders.length): () => boolean {
    const { store, current } = this.#options.node;
    const lastSeqs = senders.map((sender) => [sender, store.messageCount(sender)] as const);
    const isOrdered = ([sender, seq]: readonly [NodeId, number]): boolean =>
      seq === 0 || current.orderer?.isOrdered(sender, seq) === true;
    return () => lastSeqs.filter(isOrdered).length >= needed;
  }

  async #catchUp(): Promise<void> {
    const { node, plan } = this.#options;
    if (this.#wasAway || !this.#knowsProgress() || node.member.streams().some(({ behind }) => behind > 0)) {
      await this.#until(() => this.#knowsProgress());
      // One of the f+1 members on which `behind` rests is correct, so these instances will come.
      const goals = node.member.streams().map(({ base, behind }) => base + behind);
      await this.#until(() =>
        goals.every((goal, sender) => (node.member.streams()[sender]?.base ?? 0) >= goal),
      );
      // Liars can put this member behind before each question, but cannot take its quorum of links.
      const { committee } = plan.cluster;
      const needed = this.#wasAway ? committee.n : thresholdsOf(committee).present;
      const isOrdered = this.watchDelivered(committee.ids, needed);
      const endMs = node.ports.clock.nowMs() + ORDERING_MS;
      await this.#until(() => isOrdered() || node.ports.clock.nowMs() >= endMs);
      this.#wasAway = false;
    }
    await this.#follower.reach(this.#follower.order.length);
  }

  /** Whether n-f members are connected and have reported their progress on that link. This member counts, and `except` does not. */
  #knowsProgress(except?: string): boolean {
    const { node, plan } = this.#options;
    const known = node
      .peers()
      .filter(({ id, name, connected }) => connected && name !== except && node.driver.isSynced(id));
    return 1 + known.length >= thresholdsOf(plan.cluster.committee).present;
  }

  async #until(isDone: () => boolean): Promise<void> {
    const { node } = this.#options;
    while (node.state !== 'closed' && !isDone()) await pause(node.ports.clock, POLL_MS);
  }
}
