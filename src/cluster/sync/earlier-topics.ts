// Passes the topics that earlier epochs have decided on to members that lack them: docs/design/agreement.md#earlier-epochs.
import { toHex } from '../../base/bytes.ts';
import { WIRE_VERSION_ORDER_9 } from '../../base/codec/frame.ts';
import { codeOf } from '../../base/realm.ts';
import { isRemovedBy } from '../../host/membership/definition/approvals.ts';
import type { ClusterDefinition } from '../../host/membership/definition/definition.ts';
import type { Logger } from '../../host/options/api.ts';
import { QuorumcastError } from '../../host/platform/errors.ts';
import { nativeSha256 } from '../../host/platform/sha256.ts';
import { Condition } from '../../node/calls/wait.ts';
import { topicKey } from '../../node/log/decision-rows.ts';
import type { Recovery } from '../../proof/recovery.ts';
import type { ClusterNode } from '../epochs/internals.ts';
import type { PastLogStore } from '../epochs/past-log-store.ts';
import { topicsDigest } from '../epochs/used-names.ts';
import { PAGE_TOPICS, TopicExchange } from './topic-exchange.ts';

/** How long a member waits for further answers that it cannot insist on. */
const PATIENCE_MS = 5_000;
/** How long a ballot waits for the copy. */
const BALLOT_WAIT_MS = 30_000;
/** The first pause before a list is copied again. It doubles. */
const AGAIN_MS = 2_000;
const AGAIN_MS_MAX = 600_000;
/** The pause for each listed topic that is not confirmed. It bounds the work that an invented list causes. */
const UNCONFIRMED_MS = 1;
const FRESH_MAX = 4_096;

/** Options of `EarlierTopics`. */
export interface EarlierTopicsOptions {
  readonly node: ClusterNode;
  readonly pastLogs: PastLogStore;
  /** The topics of the backup that this member was started with. */
  readonly backedUp: () => Promise<readonly Uint8Array[]>;
  readonly logger: Logger | undefined;
}

/** What a member has found out in one epoch. */
interface Progress {
  readonly cluster: ClusterDefinition;
  /** The peers whose lists were read to their end, each with whether no topic stayed in doubt. */
  readonly copied: Map<string, boolean>;
  /** The latest topics that were found to be unused. */
  readonly fresh: Set<string>;
  hasRecovered: boolean;
}

/** The members that were in the epoch before, and so know its topics. */
interface Witnesses {
  readonly names: readonly string[];
  /** So many of them prove that a topic was used, as f+1 of any members do. */
  readonly proof: number;
  /** So many of them can be waited for. */
  readonly due: number;
}

/**
 * In each epoch a member copies the lists of its peers, and keeps the topics that enough of them confirm. Until that is done, a
 * newcomer asks about each topic before it proposes. After a recovery, the definition names the hash of the list.
 */
export class EarlierTopics {
  readonly #options: EarlierTopicsOptions;
  readonly #node: ClusterNode;
  readonly #exchange: TopicExchange;
  readonly #changed = new Condition();
  #progress: Progress | undefined;
  #isStopped = false;

  constructor(options: EarlierTopicsOptions) {
    this.#options = options;
    this.#node = options.node;
    this.#exchange = new TopicExchange(options.node, options.pastLogs.used);
  }

  /** Call it once the present epoch has begun and is stored. */
  beginEpoch(): void {
    const progress = this.#present;
    const { cluster } = progress;
    if (cluster.previous === undefined) return;
    void this.#persist(progress, async () => {
      await this.#options.pastLogs.keepNames();
      if (!this.#isOver(progress)) this.#exchange.servedEpoch = cluster.epoch;
      const topics = cluster.recovered?.topics;
      if (topics !== undefined) await this.#recoverOwn(progress, topics);
      if (cluster.recovered !== undefined && topics === undefined) return true;
      for (const peer of this.#peersOf(cluster))
        void this.#persist(progress, () =>
          topics ? this.#recoverFrom(progress, peer, topics) : this.#copy(progress, peer),
        );
      return true;
    });
  }

  stop(): void {
    this.#isStopped = true;
    this.#changed.notify();
  }

  get reasons(): readonly string[] {
    const progress = this.#progress;
    return progress?.cluster.recovered?.topics === undefined || progress.hasRecovered
      ? []
      : ['`agree` waits for the topics of the recovery: start one member with its source as `fromBackup`'];
  }

  /** See `Store.learnTopic`. */
  learn(topic: string): Promise<void> | undefined {
    const progress = this.#present;
    const { cluster, copied, fresh } = progress;
    if (cluster.recovered?.topics !== undefined && !progress.hasRecovered)
      return this.#until(progress, () => progress.hasRecovered).then(() => this.#requireRunning(progress));
    if (!this.#isNewcomer(cluster) || this.#witnessesOf(cluster).names.every((name) => copied.get(name)))
      return undefined;
    const hash = topicKey(nativeSha256, topic);
    if (fresh.has(toHex(hash)) || this.#options.pastLogs.used.hasTopic(hash)) return undefined;
    return this.#confirm(progress, [hash], true).then(() => {
      this.#requireRunning(progress);
      if (fresh.size >= FRESH_MAX) fresh.clear();
      fresh.add(toHex(hash));
    });
  }

  /**
   * Resolves once a newcomer has read the lists that it can insist on. Its vote could otherwise remove those that have them.
   * @throws QuorumcastError ERR_NOT_READY
   */
  async beforeBallot(): Promise<void> {
    if (!this.#node.hasBegun) return;
    const progress = this.#present;
    const { cluster, copied } = progress;
    const isDone = (): boolean => {
      if (cluster.recovered !== undefined || this.#previousOf(cluster) === undefined) return true;
      const { names } = this.#witnessesOf(cluster);
      const lacking = names.filter((name) => !copied.has(name) && !this.#isOld(name));
      return names.includes(this.#node.name) || lacking.length <= cluster.committee.f;
    };
    await this.#until(progress, isDone, BALLOT_WAIT_MS);
    if (isDone() || this.#isOver(progress)) return;
    throw new QuorumcastError(
      'ERR_NOT_READY',
      'this new member is still copying the topics of earlier epochs',
      {
        hint: 'start the members that are away, and vote again',
        retryable: true,
      },
    );
  }

  get #present(): Progress {
    const { definition: cluster } = this.#node.current;
    if (this.#progress?.cluster === cluster) return this.#progress;
    this.#progress = { cluster, copied: new Map(), fresh: new Set(), hasRecovered: false };
    this.#changed.notify();
    return this.#progress;
  }

  #isOver(progress: Progress): boolean {
    return this.#isStopped || progress !== this.#progress;
  }

  #requireRunning(progress: Progress): void {
    if (!this.#isOver(progress)) return;
    throw new QuorumcastError(
      'ERR_CLOSED',
      `epoch ${progress.cluster.epoch} has ended here before the proposal was made`,
      {
        hint: 'repeat the call, unless the node is closed',
        retryable: !this.#isStopped,
      },
    );
  }

  #peersOf({ members }: ClusterDefinition): string[] {
    return members.map(({ name }) => name).filter((name) => name !== this.#node.name);
  }

  /** A member of an earlier release answers nothing, and counts as one that has no topics. */
  #isOld(peer: string): boolean {
    return (this.#node.machines.wireVersions.get(peer) ?? WIRE_VERSION_ORDER_9) < WIRE_VERSION_ORDER_9;
  }

  #previousOf({ epoch }: ClusterDefinition): ClusterDefinition | undefined {
    return this.#node.chain().findLast(({ definition }) => definition.epoch === epoch - 1)?.definition;
  }

  /** Without a record nobody fetches the previous definition, and f+1 members have stayed. */
  #knowsWitnesses(cluster: ClusterDefinition): boolean {
    return cluster.record === undefined || this.#previousOf(cluster) !== undefined;
  }

  #isNewcomer(cluster: ClusterDefinition): boolean {
    if (cluster.previous === undefined || cluster.recovered !== undefined) return false;
    return !this.#witnessesOf(cluster).names.includes(this.#node.name);
  }

  /** Without the previous definition, all peers count, and all must answer that can be waited for. */
  #witnessesOf(cluster: ClusterDefinition): Witnesses {
    const { f, quorums } = cluster.committee;
    const before = this.#previousOf(cluster);
    const names =
      before?.members.map(({ name }) => name).filter((name) => !isRemovedBy(cluster, name)) ??
      this.#peersOf(cluster);
    // A cluster that has grown may have fewer than f+1 members that took part in a decision.
    const took =
      before &&
      Math.max(Math.min(before.committee.quorums.adopt, names.length), names.length - before.committee.f, 1);
    return {
      names,
      proof: Math.min(quorums.adopt, took ?? quorums.adopt),
      due: Math.max(1, names.length - f),
    };
  }

  /**
   * Asks all peers about these topics, and stores those that are proved. Resolves to the number of the others, and to whether all
   * witnesses have answered. With `insists` it ends only once enough witnesses deny each of those.
   */
  async #confirm(
    progress: Progress,
    hashes: readonly Uint8Array[],
    insists: boolean,
  ): Promise<{ readonly left: number; readonly isSure: boolean }> {
    const { cluster } = progress;
    const { f, quorums } = cluster.committee;
    const answers = new Map<string, Uint8Array>();
    const cancels = this.#peersOf(cluster).map((peer) =>
      this.#exchange.has(peer, hashes, (flags) => {
        answers.set(peer, flags);
        this.#changed.notify();
      }),
    );
    const judge = (): { used: Uint8Array[]; denials: number; isSure: boolean; due: number } => {
      const { names, proof, due } = this.#witnessesOf(cluster);
      const heard = names.filter(
        (name) => answers.has(name) || name === this.#node.name || this.#isOld(name),
      );
      const listing = (among: Iterable<string>, at: number): number =>
        [...among].filter((name) => answers.get(name)?.[at] === 1).length;
      const isUsed = (at: number): boolean =>
        listing(answers.keys(), at) >= quorums.adopt || listing(names, at) >= proof;
      const denials = Math.min(
        ...hashes.map((_, at) => (isUsed(at) ? Infinity : heard.length - listing(names, at))),
      );
      return {
        used: hashes.filter((_, at) => isUsed(at)),
        denials,
        isSure: heard.length === names.length,
        due,
      };
    };
    const isSettled = (): boolean => {
      const { denials, isSure, due } = judge();
      if (denials === Infinity) return true;
      return this.#knowsWitnesses(cluster) && (isSure || (insists && denials >= Math.max(due, f + 1)));
    };
    await this.#until(progress, isSettled, PATIENCE_MS);
    if (insists) await this.#until(progress, () => isSettled() || judge().denials >= judge().due);
    for (const cancel of cancels) cancel();
    const { used, isSure } = judge();
    if (used.length > 0 && !this.#isOver(progress)) await this.#options.pastLogs.used.addTopics(used);
    return { left: hashes.length - used.length, isSure: isSure && this.#knowsWitnesses(cluster) };
  }

  /** Returns false if a topic has stayed in doubt. */
  async #copy(progress: Progress, peer: string): Promise<boolean> {
    const { used } = this.#options.pastLogs;
    let isClear = true;
    for await (const page of this.#pagesOf(progress, peer)) {
      const unknown = page.filter((hash) => !used.hasTopic(hash));
      if (unknown.length === 0) continue;
      const { left, isSure } = await this.#confirm(progress, unknown, false);
      isClear &&= left === 0 || isSure;
      await this.#until(progress, () => left === 0, left * UNCONFIRMED_MS);
    }
    progress.copied.set(peer, isClear);
    this.#changed.notify();
    return isClear;
  }

  async *#pagesOf(progress: Progress, peer: string): AsyncGenerator<readonly Uint8Array[]> {
    for (let after: Uint8Array | undefined; ; ) {
      const pages: Uint8Array[][] = [];
      const cancel = this.#exchange.list(peer, after, (page) => {
        pages.push(page);
        this.#changed.notify();
      });
      await this.#until(progress, () => pages.length > 0);
      cancel();
      const [page] = pages;
      if (page === undefined || this.#isOver(progress)) return;
      yield page;
      if (page.length < PAGE_TOPICS) return;
      after = page.at(-1);
    }
  }

  async #recoverOwn(progress: Progress, topics: NonNullable<Recovery['topics']>): Promise<void> {
    const stored = this.#options.pastLogs.used.topicsAfter(undefined, topics.count + 1);
    if (topicsDigest(stored) === topics.digest) progress.hasRecovered = true;
    else await this.#takeRecovered(progress, await this.#options.backedUp(), topics);
    this.#changed.notify();
  }

  /** Returns false while this member lacks the list. */
  async #recoverFrom(
    progress: Progress,
    peer: string,
    topics: NonNullable<Recovery['topics']>,
  ): Promise<boolean> {
    if (progress.hasRecovered) return true;
    const hashes: Uint8Array[] = [];
    for await (const page of this.#pagesOf(progress, peer))
      if (hashes.push(...page) > topics.count || progress.hasRecovered) break;
    await this.#takeRecovered(progress, hashes, topics);
    return progress.hasRecovered;
  }

  async #takeRecovered(
    progress: Progress,
    hashes: readonly Uint8Array[],
    { digest }: NonNullable<Recovery['topics']>,
  ): Promise<void> {
    if (progress.hasRecovered || topicsDigest(hashes) !== digest) return;
    await this.#options.pastLogs.used.addTopics(hashes);
    progress.hasRecovered = true;
    this.#changed.notify();
  }

  /** Repeats the work until it returns true, or the epoch ends. */
  async #persist(progress: Progress, work: () => Promise<boolean>): Promise<void> {
    for (let pauseMs = AGAIN_MS; !this.#isOver(progress); pauseMs = Math.min(AGAIN_MS_MAX, 2 * pauseMs)) {
      try {
        if (await work()) return;
      } catch (cause) {
        if (codeOf(cause) !== 'ERR_CLOSED') this.#options.logger?.warn('epoch.topics-not-copied', { cause });
      }
      await this.#until(progress, () => false, pauseMs);
    }
  }

  /** Resolves once `isDone` holds, the epoch has ended, or the time is up. */
  async #until(progress: Progress, isDone: () => boolean, timeoutMs?: number): Promise<void> {
    let isLate = false;
    const expire = (): void => {
      isLate = true;
      this.#changed.notify();
    };
    if (isDone()) return;
    const cancel =
      timeoutMs === undefined ? undefined : this.#node.ports.clock.after(timeoutMs, expire, false);
    while (!isLate && !this.#isOver(progress) && !isDone()) await this.#changed.wait();
    cancel?.();
  }
}
