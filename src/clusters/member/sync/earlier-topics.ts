// Keeps members from deciding a topic of an earlier epoch again: docs/design/agreement.md#passing-topics-on.
import { bytesEqual, toHex } from '../../../base/bytes.ts';
import { QuorumcastError } from '../../../host/platform/errors.ts';
import { nativeSha256 } from '../../../host/platform/sha256.ts';
import { topicKey } from '../../../node/log/decision-rows.ts';
import type { Files } from '../../../node/ports.ts';
import type { ClusterDefinition } from '../../host/membership/definition/definition.ts';
import type { Logger } from '../../host/options/api.ts';
import type { ClusterNode } from '../epochs/internals.ts';
import type { PastLogStore } from '../epochs/past-log-store.ts';
import { EpochWork } from './epoch-work.ts';
import { LeavingTopics } from './leaving-topics.ts';
import { TopicCopy } from './topic-copy.ts';
import { TopicExchange } from './topic-exchange.ts';
import { TopicNotes } from './topic-notes.ts';
import { requireEnoughUpgraded, SAYS, successionOf, tooFewWitnessesError } from './topic-verdict.ts';

/** How long a change waits for this member's copy, before that stops waiting for the members that leave. */
const PATIENCE_MS = 5_000;
/** How long a change that removes nobody waits for a copy that makes no progress even then. */
const GIVE_UP_MS = 15_000;
/** How often a wait for the copy notices what sends no message, such as a peer of an earlier release. */
const POLL_MS = 1_000;
const FRESH_MAX = 4_096;
/** No topic has this hash. A member says that it holds it if it has any topic, also of the present epoch. */
const ANY_TOPIC = new Uint8Array(32).fill(0xff);

/** Options of `EarlierTopics`. */
export interface EarlierTopicsOptions {
  readonly node: ClusterNode;
  readonly pastLogs: PastLogStore;
  readonly files: Files;
  /** The definitions in the data directory. */
  readonly stored: () => readonly ClusterDefinition[];
  /** The topics of the backup that this member was started with. */
  readonly backedUp: () => Promise<readonly Uint8Array[]>;
  readonly logger: Logger | undefined;
}

/** What an epoch's end waits for. */
export interface AwaitedTopics {
  readonly members: readonly string[];
  readonly text: string;
}

/** The parts that end with an epoch. */
interface Epoch {
  readonly work: EpochWork;
  readonly copy: TopicCopy;
  readonly leaving: LeavingTopics;
  /** The latest topics that were found to be unused. */
  readonly fresh: Set<string>;
  isServing: boolean;
  hasBeenAsked: boolean;
  /** Whether f+1 peers have said that they have topics. */
  peersHaveTopics?: boolean;
  /** Since when a change has waited for a copy that has not grown. */
  stalled?: { readonly sinceMs: number; readonly keptCount: number };
}

/** Call `open` at the start, and for each epoch `enterEpoch` as soon as it has begun, and `beginEpoch` once it is stored. */
export class EarlierTopics {
  readonly #options: EarlierTopicsOptions;
  readonly #node: ClusterNode;
  readonly #exchange: TopicExchange;
  readonly #notes: TopicNotes;
  #epoch: Epoch | undefined;
  #isStopped = false;

  constructor(options: EarlierTopicsOptions) {
    this.#options = options;
    this.#node = options.node;
    this.#exchange = new TopicExchange(options.node);
    this.#notes = new TopicNotes(options.files);
  }

  open(cluster: ClusterDefinition): Promise<void> {
    return this.#notes.open(cluster);
  }

  enterEpoch(): void {
    void this.#present;
  }

  beginEpoch(): void {
    const epoch = this.#present;
    const { work, copy, leaving } = epoch;
    void work.persist(async () => {
      if (work.cluster.previous !== undefined) {
        await this.#notes.pin();
        await this.#options.pastLogs.keepNames();
      }
      if (work.isOver) return true;
      epoch.isServing = true;
      this.#exchange.serve({
        epoch: work.cluster.epoch,
        list: (after) => copy.page(after),
        last: (after) => leaving.page(after),
        says: (hash) => (bytesEqual(hash, ANY_TOPIC) && this.#hasTopics ? SAYS.holds : copy.says(hash)),
        onTaken: (peer) => leaving.takers.add(peer),
        previous: () => copy.previousText,
      });
      copy.start();
      work.notify();
      while (!work.isOver && !copy.isComplete) await work.until(() => copy.isComplete, POLL_MS);
      return true;
    });
  }

  /** Resolves when the last write has finished. */
  stop(): Promise<unknown> {
    this.#isStopped = true;
    this.#epoch?.work.end();
    return this.#notes.written;
  }

  get reasons(): readonly string[] {
    const epoch = this.#epoch;
    if (epoch === undefined || epoch.copy.isComplete) return [];
    if (epoch.work.cluster.recovered?.topics !== undefined)
      return [
        '`agree` waits for the topics of the recovery: start one member with its source as `fromBackup`',
      ];
    return epoch.hasBeenAsked ? [`\`agree\` may wait: ${copying(epoch).text}`] : [];
  }

  /** See `Store.learnTopic`. */
  learn(topic: string): Promise<void> | undefined {
    const epoch = this.#present;
    const { work, copy, fresh } = epoch;
    const isOver = (): boolean => work.isOver || epoch.leaving.hasLeft;
    if (!isOver() && copy.isComplete) return undefined;
    const hash = topicKey(nativeSha256, topic);
    if (this.#options.pastLogs.used.hasTopic(hash) || (!isOver() && fresh.has(toHex(hash)))) return undefined;
    epoch.hasBeenAsked = true;
    return (async () => {
      await work.until(() => epoch.isServing || isOver());
      if (!isOver() && !copy.isComplete) await copy.learn(hash);
      if (isOver())
        throw new QuorumcastError(
          'ERR_CLOSED',
          `the agreements of epoch ${work.cluster.epoch} have ended here before the proposal was made`,
          { hint: 'repeat the call at a member of the next epoch', retryable: !this.#isStopped },
        );
      if (fresh.size >= FRESH_MAX) fresh.clear();
      fresh.add(toHex(hash));
    })();
  }

  /** Refuses a successor that would endanger the topics. @throws QuorumcastError ERR_CLUSTER_MISMATCH */
  check(next: ClusterDefinition): void {
    const { cluster } = this.#present.work;
    const old = cluster.members.map(({ name }) => name).filter((name) => this.#exchange.isOld(name));
    requireEnoughUpgraded(cluster, next, old);
    const refusal = tooFewWitnessesError(cluster, next);
    if (refusal !== undefined && this.#isUsed) throw refusal;
  }

  /**
   * Finds out whether peers have topics, if `check` depends on that. A file needs it, since one member puts it into effect. A quorum of
   * voters includes a holder.
   */
  askPeers(next: ClusterDefinition): Promise<void> | undefined {
    const epoch = this.#present;
    const { work } = epoch;
    const { members, committee } = work.cluster;
    if (tooFewWitnessesError(work.cluster, next) === undefined || this.#isUsed) return undefined;
    const peers = members
      .map(({ name }) => name)
      .filter((name) => name !== this.#node.name && !this.#exchange.isOld(name));
    let [holders, open] = [0, peers.length];
    const cancels = peers.map((peer) =>
      this.#exchange.has(peer, [ANY_TOPIC], ([word]) => {
        open -= 1;
        if (word === SAYS.holds) holders += 1;
        if (holders > committee.f) epoch.peersHaveTopics = true;
        work.notify();
      }),
    );
    const isKnown = (): boolean => holders > committee.f || holders + open <= committee.f;
    return work.until(isKnown, PATIENCE_MS).then(() => {
      for (const cancel of cancels) cancel();
    });
  }

  get #isUsed(): boolean {
    return this.#present.peersHaveTopics === true || this.#hasTopics;
  }

  get #hasTopics(): boolean {
    return (
      this.#options.pastLogs.used.topicsAfter(undefined, 1).length > 0 ||
      this.#node.agreements().some(({ state }) => state !== 'heard')
    );
  }

  /** Prepares the end of this epoch for `next`. Call it again until it returns undefined: only then may this member help to end it. */
  awaitedBefore(next: ClusterDefinition): AwaitedTopics | undefined {
    const epoch = this.#present;
    const { work, copy, leaving } = epoch;
    const succession = successionOf(work.cluster, next);
    const { leavers } = succession;
    if (!copy.isComplete && !leavers.includes(this.#node.name)) {
      const nowMs = this.#node.ports.clock.nowMs();
      const { keptCount } = copy;
      if (epoch.stalled?.keptCount !== keptCount) epoch.stalled = { sinceMs: nowMs, keptCount };
      const stalledMs = nowMs - epoch.stalled.sinceMs;
      if (stalledMs >= PATIENCE_MS) copy.excuse(leavers);
      if (stalledMs < GIVE_UP_MS || leavers.length > 0 || !copy.hasJudgedLeavers) return copying(epoch);
    }
    const members = leavers.length === 0 ? [] : leaving.awaited(succession, next.givenUp);
    if (members.length === 0) return undefined;
    return { members, text: `the topics of \`agree\` are being handed over with ${members.join(', ')}` };
  }

  get #present(): Epoch {
    const { node, pastLogs, stored, backedUp, logger } = this.#options;
    const { definition: cluster } = node.current;
    if (this.#epoch?.work.cluster === cluster) return this.#epoch;
    this.#epoch?.work.end();
    const work = new EpochWork(cluster, node.ports.clock, logger);
    if (this.#isStopped) work.end();
    const [exchange, notes] = [this.#exchange, this.#notes];
    const previous = stored().find(({ digest }) => cluster.previous && bytesEqual(digest, cluster.previous));
    this.#epoch = {
      work,
      copy: new TopicCopy({
        self: node.name,
        work,
        exchange,
        notes,
        used: pastLogs.used,
        previous,
        backedUp,
      }),
      leaving: new LeavingTopics(node, work, exchange, notes),
      fresh: new Set(),
      isServing: false,
      hasBeenAsked: false,
    };
    return this.#epoch;
  }
}

function copying({ copy: { awaited } }: Epoch): AwaitedTopics {
  return {
    members: awaited,
    text: `this member is still copying the topics of earlier epochs from ${awaited.join(', ') || 'its peers'}: start those that are away, or remove them`,
  };
}
