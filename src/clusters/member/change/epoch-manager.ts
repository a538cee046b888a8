import { toHex } from '../../../base/bytes.ts';
import type { NodeId } from '../../../base/committee/committee.ts';
import { PayloadHasher } from '../../../base/crypto/digest.ts';
import type { Signal } from '../../../base/signal.ts';
import type { QuorumcastError } from '../../../host/platform/errors.ts';
import { nativeProduct } from '../../../host/platform/galois.ts';
import { nativeSha256, nativeSha256Begin } from '../../../host/platform/sha256.ts';
import type { StoreNotice } from '../../../host/storage/open-log.ts';
import { storeRetention } from '../../../host/storage/retention.ts';
import type { RecoveryMark } from '../../../node/calls/cursors.ts';
import type {
  BlockingChange,
  EpochLink,
  RecordedMessage,
  SignedRecordKey,
} from '../../../node/calls/epochs.ts';
import { isOfAnotherEpoch } from '../../../node/calls/link-advice.ts';
import type { AnswerLinks, Epochs } from '../../../node/epochs.ts';
import type { Store } from '../../../node/log/store.ts';
import type { StorageNotices } from '../../../node/ports.ts';
import type { EpochStart } from '../../../node/running-epoch.ts';
import { follows } from '../../../proof/definition.ts';
import { CODED_MEMBERS_MIN } from '../../../protocol/member/coding.ts';
import type { EvidenceStore } from '../../host/evidence/evidence.ts';
import { openCoinAtStart } from '../../host/membership/coin-share.ts';
import { requireEnoughStaying, requireSuccessor } from '../../host/membership/definition/approvals.ts';
import type { ClusterDefinition } from '../../host/membership/definition/definition.ts';
import { supersedes } from '../../host/membership/definition/next.ts';
import { requireMember, requireSignatures } from '../../host/membership/definition/signatures.ts';
import type { Logger, NodeOptions } from '../../host/options/api.ts';
import { loggerOf, pathOf } from '../../host/options/options.ts';
import { passNotice, retentionOf } from '../../host/options/store-notices.ts';
import { rulesStoreOf } from '../../machine/deployment/rules-store.ts';
import type { EpochsView } from '../epochs/changing-node.ts';
import type { EpochDirectory, EpochRecord } from '../epochs/epoch-directory.ts';
import type { EpochEvidence } from '../epochs/epoch-evidence.ts';
import type { EpochKeys } from '../epochs/epoch-keys.ts';
import type { ClusterNode, NodeInternals } from '../epochs/internals.ts';
import { MultiEpochStore } from '../epochs/multi-epoch-store.ts';
import type { PastLogStore } from '../epochs/past-log-store.ts';
import { isSameDefinition } from '../epochs/start-point.ts';
import type { EarlierTopics } from '../sync/earlier-topics.ts';
import type { HistoryServer } from '../sync/history-server.ts';
import type { RecordKeyExchange } from '../sync/record-keys.ts';
import type { RecordSync } from '../sync/record-sync.ts';
import { AllChange } from './all/all-change.ts';
import { BootstrapSession } from './bootstrap-session.ts';
import type { ChangeContext, EpochChange, NextStart } from './epoch-change.ts';
import type { JoiningNode } from './joining-node.ts';
import { AdoptionWatch } from './quorum/adoption-watch.ts';
import { QuorumChange, type QuorumChangeOptions } from './quorum/quorum-change.ts';

/** Options of `EpochManager`. */
export interface EpochManagerOptions {
  readonly node: ClusterNode;
  /** The definition in force at startup. */
  readonly cluster: ClusterDefinition;
  readonly options: NodeOptions;
  readonly internals: NodeInternals;
  readonly keys: EpochKeys;
  /** The epochs stored in the data directory; undefined without one. */
  readonly directory: EpochDirectory | undefined;
  /** The logs of past epochs; undefined without a data directory. */
  readonly pastLogs: PastLogStore | undefined;
  /** Undefined without a data directory. */
  readonly topics: EarlierTopics | undefined;
  readonly evidence: EpochEvidence;
  readonly history: HistoryServer;
  readonly recordKeys: RecordKeyExchange;
  readonly recordSync: RecordSync;
  /** The extra options of `QuorumChange`, which changes epochs without waiting for all members. */
  readonly quorum: Omit<QuorumChangeOptions, keyof ChangeContext>;
  /** Called with the epoch that is about to begin here, or continues after a failed change. */
  readonly onEpoch?: ((cluster: ClusterDefinition) => void) | undefined;
}

/** Is notified of a node's epoch changes. `Governance` implements it to run one vote per epoch. */
export interface EpochListener {
  /** An epoch has begun, and is stored. */
  beginEpoch(): Promise<void>;
  /** `EpochManager.accepted` has changed within an epoch. */
  onAccepted(): void;
  /** Checks a successor that the operator hands in. @throws QuorumcastError ERR_CLUSTER_MISMATCH */
  checkFile(next: ClusterDefinition): void;
}

/**
 * Moves a node from one epoch (one cluster definition) to the next, and tells the parts that outlive an epoch.
 *
 * How an epoch ends is left to the `EpochChange` that its definition chooses. At startup, `startNode` calls `begin` for
 * the present epoch, `resume` for a change that a restart interrupted, and then `ready`. A change starts with `accept`,
 * and its mechanism ends it with `#beginNext`. Shutdown is `stop`, then `close`.
 */
export class EpochManager implements Epochs<ClusterDefinition> {
  /** Represents the node while it waits for its first epoch to begin. */
  joining: JoiningNode | undefined;
  /** Why the next definition that the node was started with has not taken effect. */
  refusedFile: string | undefined;
  readonly quorum: QuorumChange;
  readonly #all: AllChange;
  /**
   * How the present epoch is changed: with all members, or with a quorum. During a switch this stays the old epoch's
   * method until the new epoch has begun.
   */
  #change: EpochChange;
  readonly #node: ClusterNode;
  /** The faults of peers that this node has seen in the present epoch, with their proofs. */
  #evidence: EvidenceStore | undefined;
  readonly #options: EpochManagerOptions;
  readonly #logger: Logger | undefined;
  /** Undefined until `ready` has finished. */
  #listener: EpochListener | undefined;
  #epochStore: MultiEpochStore | undefined;
  #cluster: ClusterDefinition;
  #closing = false;

  constructor(options: EpochManagerOptions) {
    this.#node = options.node;
    this.#options = options;
    this.#cluster = options.cluster;
    this.#logger = loggerOf(options.options);
    const { node, keys, directory, recordSync } = options;
    const context: ChangeContext = {
      node,
      keys,
      directory,
      logger: this.#logger,
      cluster: () => this.#cluster,
      beginNext: (next, start, reset) => this.#beginNext(next, start, reset),
      awaitedTopics: (next) => options.topics?.awaitedBefore(next),
      onAccepted: () => this.#listener?.onAccepted(),
    };
    this.#all = new AllChange({
      ...context,
      recordSync,
      openBootstrap: (next) => this.openBootstrap(next),
      watchAdoption: (next) => new AdoptionWatch(next, options.quorum.given, this.quorum.visitor),
    });
    this.quorum = new QuorumChange({ ...context, ...options.quorum });
    this.#change = this.#changeOf(options.cluster);
  }

  #changeOf(cluster: ClusterDefinition): EpochChange {
    return cluster.changes === 'quorum' ? this.quorum : this.#all;
  }

  /** The definition in force, also while the node joins. */
  get cluster(): ClusterDefinition {
    return this.#cluster;
  }

  /** The definition that the node is switching to. */
  get accepted(): ClusterDefinition | undefined {
    return this.#change.accepted;
  }

  reading(store: Store, cluster: ClusterDefinition, notices: StorageNotices): Store {
    const { options, internals, pastLogs } = this.#options;
    const dropping = {
      retention: internals.sizes?.retention ?? storeRetention(retentionOf(options.retention)).retention,
      nowMs: this.#node.ports.clock.wallMs,
      onNotice: (notice: StoreNotice) => passNotice(notice, notices, this.#logger),
    };
    this.#epochStore = new MultiEpochStore(
      pastLogs,
      { store, cluster },
      () => (this.dropsPast ? dropping : undefined),
      (topic) => this.#options.topics?.learn(topic),
    );
    return this.#epochStore;
  }

  get dropsPast(): boolean | undefined {
    const { options, pastLogs } = this.#options;
    return options.pastEpochs === undefined ? pastLogs?.drops || undefined : options.pastEpochs === 'drop';
  }

  beginEpoch(store: Store, cluster: ClusterDefinition): void {
    this.#epochStore?.beginEpoch(store, cluster);
    this.#cluster = cluster;
    this.#all.onEpoch();
  }

  onUp(peer: NodeId): void {
    this.#change.onUp(peer);
  }

  onProgress(): void {
    this.#change.onProgress();
  }

  onRecordLacking(): void {
    this.#options.recordSync.scheduleStep();
  }

  onFile(peer: NodeId, body: Uint8Array): void {
    if (this.#cluster.changes === 'all') this.#all.onFile(peer, body);
  }

  onHistory(peer: NodeId, body: Uint8Array, links: AnswerLinks): void {
    this.#options.history.receive(peer, body, links);
  }

  get closing(): boolean {
    return this.#closing;
  }

  get barred(): QuorumcastError | boolean {
    return this.#change.barred;
  }

  get left(): EpochChange['left'] {
    return this.#change.left;
  }

  get pastEvidence(): Epochs<ClusterDefinition>['pastEvidence'] {
    return this.#options.evidence.past(this.#cluster);
  }

  explain(given: readonly string[]): readonly string[] {
    return this.#change.explain([
      ...given,
      ...this.#options.recordSync.reasons,
      ...(this.#options.topics?.reasons ?? []),
      ...(this.refusedFile === undefined ? [] : [this.refusedFile]),
    ]);
  }

  blockingChange(): BlockingChange | undefined {
    return this.#change.blockingChange();
  }

  waitingChange(): BlockingChange | undefined {
    return this.quorum.waitingChange();
  }

  view(): EpochsView {
    const { epoch, shortDigest: digest, ordered, orderVersion } = this.#cluster;
    return {
      epoch,
      digest,
      ...(ordered && { orderVersion }),
      ...(this.left?.over === true && { left: true }),
      ...this.#change.view(),
    };
  }

  recordKeys(): readonly SignedRecordKey[] {
    return this.#options.recordKeys.keys;
  }

  get first(): ClusterDefinition | undefined {
    const { directory } = this.#options;
    return directory?.inEpoch(directory.oldest)[0]?.cluster;
  }

  chain(): readonly EpochLink<ClusterDefinition>[] {
    const { links } = this.#options.recordSync;
    return links.length > 0 ? links : [{ definition: this.#cluster, handover: undefined }];
  }

  recoveries(): readonly RecoveryMark[] {
    return this.#options.recordSync.recoveries;
  }

  recorded(index: number, limit: number, signal?: Signal): Promise<readonly RecordedMessage[]> {
    return this.#options.recordSync.recorded(index, limit, signal);
  }

  /** Begins an epoch, or continues it after a restart. `next` is the definition that the node is switching to already. */
  async begin(
    cluster: ClusterDefinition,
    {
      next,
      ...start
    }: Pick<EpochStart<ClusterDefinition>, keyof NextStart | 'joined'> & {
      readonly next?: ClusterDefinition | undefined;
    },
  ): Promise<void> {
    const { options, internals, keys, directory, recordKeys, recordSync, onEpoch } = this.#options;
    const identity = await keys.require(cluster);
    const isFirst = !this.#node.hasBegun;
    const isDurable = directory !== undefined;
    const {
      recorder,
      marking,
      makeOrder,
      onCut,
      onOrderFinished,
      observer,
      cosigning,
      defersEnds = isDurable,
    } = internals;
    // Only with `changes: 'all'` does the broadcast protocol end the streams of evicted members, so only then does it
    // need their list.
    const givenUp = cluster.changes === 'all' ? (next?.givenUp ?? []) : [];
    onEpoch?.(cluster);
    try {
      requireSignatures(cluster);
      const self = requireMember(cluster, identity).id;
      const hasher = new PayloadHasher(nativeSha256, cluster.digest, nativeSha256Begin, isDurable);
      // A common coin belongs to one epoch. Members use local coins in later ones until they restart with a new one.
      const coinFile = isFirst && options.coin !== undefined ? pathOf(options.coin) : undefined;
      const coin = await openCoinAtStart({ cluster, identity }, coinFile);
      if (coinFile !== undefined && coin === undefined)
        this.#logger?.warn('coin.ended', { epoch: cluster.epoch, hint: 'remove the setting `coin`' });
      const evidence = await this.#options.evidence.open(cluster, hasher);
      const stored = cluster.changes === 'quorum' ? await this.quorum.prepare() : {};
      if (isFirst) await this.#options.topics?.open(cluster);
      await recordKeys.beginEpoch(cluster, identity);
      recordSync.beginEpoch(cluster, identity);
      await this.#node.begin({
        ...stored,
        ...start,
        handover: recordSync.start,
        cluster,
        self,
        coin,
        cosign: cluster.record && ((message) => identity.cosign(message)),
        evidence,
        member: {
          hasher,
          sign: (statement) => identity.sign(statement),
          coding: cluster.committee.n < CODED_MEMBERS_MIN ? {} : { product: nativeProduct() },
          givenUp: givenUp.flatMap((name) => cluster.memberNamed(name)?.id ?? []),
          defersEnds,
          endsTogether: defersEnds,
        },
        // In tests, an adversary replaces the member only in its first epoch; later epochs get only the other hooks.
        hooks: {
          ...(isFirst ? internals : { marking, makeOrder, onCut, onOrderFinished, observer, cosigning }),
          recorder: recorder && ((member) => recorder(member, cluster)),
        },
      });
      this.#options.topics?.enterEpoch();
      this.#evidence = evidence;
      this.joining = undefined;
      recordSync.scheduleStep();
    } catch (error) {
      onEpoch?.(this.#cluster);
      throw error;
    }
  }

  /**
   * Starts the change to `next`. `handed` is true if the definition comes from this node's operator, and false if it
   * comes from a peer or a vote.
   * @throws QuorumcastError ERR_CLUSTER_MISMATCH, ERR_CLUSTER_UNSIGNED, ERR_NOT_A_MEMBER, ERR_USAGE
   */
  async accept(file: ClusterDefinition, handed = true): Promise<void> {
    const next = file.withoutRulesFiles();
    if (handed && next !== file) {
      // The definition in force may be handed in again, so that this member stores the files of its rules.
      if (!isSameDefinition(next, this.#cluster)) requireSuccessor(this.#cluster, next);
      await rulesStoreOf(this.#node).keep(file.rulesFiles);
    }
    const isChecked = handed && this.#listener !== undefined && this.accepted === undefined;
    const asking =
      isChecked && follows(this.#cluster, next) ? this.#options.topics?.askPeers(next) : undefined;
    if (asking !== undefined) await asking;
    // A change that has begun goes on, unless this one replaces it.
    const { accepted } = this;
    if (handed && !isSameDefinition(next, this.#cluster) && (!accepted || supersedes(next, accepted))) {
      requireSuccessor(this.#cluster, next);
      requireEnoughStaying(this.#cluster, next);
      if (accepted === undefined) this.#listener?.checkFile(next);
    }
    await this.#change.accept(next, handed);
  }

  /** Resumes the changes that a restart has interrupted. `stored` are the successors in the data directory. */
  async resume(stored: readonly EpochRecord[]): Promise<void> {
    await this.#change.resume(stored);
  }

  /** Enables changes by peers and by votes. Call it once the present epoch is stored. */
  async ready(listener: EpochListener): Promise<void> {
    this.#all.listen();
    this.#options.topics?.beginEpoch();
    await listener.beginEpoch();
    this.#listener = listener;
    // A peer may have sent a definition in the meantime.
    listener.onAccepted();
    this.#change.ready();
  }

  stop(): Promise<void> | undefined {
    this.#closing = true;
    void this.#options.topics?.stop();
    const steps = [this.#all.stop(), this.quorum.stop()].filter((step) => step !== undefined);
    this.#options.recordSync.stop();
    return steps.length > 1 ? Promise.all(steps).then(() => undefined) : steps[0];
  }

  async close(): Promise<void> {
    await this.#all.close();
    await this.#options.recordKeys.close();
    await this.#options.recordSync.close();
    await this.#evidence?.written;
    await this.#options.topics?.stop();
    await this.#options.pastLogs?.close();
  }

  /** Opens the links of an epoch that has not begun here. */
  openBootstrap({ cluster, identity: { logId } }: EpochRecord): Promise<BootstrapSession> {
    return BootstrapSession.open({
      cluster,
      ports: this.#node.ports,
      logId,
      logger: this.#logger,
      // Channels (direct messages between members) use these links only while the node joins. A running member's
      // channels stay on the links of its present epoch.
      channels: this.#node.hasBegun ? undefined : this.#node.channels,
      onRefused: ({ peer, reason, byPeer, detail }) => {
        const name = peer === undefined ? undefined : cluster.member(peer).name;
        // Peers that have not switched yet refuse this member. `epoch.not-joined` warns if that lasts.
        this.#logger?.[isOfAnotherEpoch(reason) ? 'info' : 'warn']('peer.refused', {
          peer: name,
          reason,
          byPeer,
          detail,
        });
      },
      onProgress: () => this.onProgress(),
    });
  }

  async #beginNext(
    { cluster, identity }: EpochRecord,
    start: NextStart,
    reset: () => void | Promise<void>,
  ): Promise<void> {
    const before = this.#node.current;
    await this.begin(cluster, start);
    this.#options.topics?.beginEpoch();
    this.#options.evidence.keep(before.evidence());
    const change = this.#changeOf(cluster);
    const isOther = change !== this.#change;
    if (isOther) await change.resume([]);
    const resetting = reset();
    this.#change = change;
    this.#logger?.info('epoch.begun', {
      epoch: cluster.epoch,
      digest: cluster.shortDigest,
      log: toHex(identity.logId),
    });
    this.#node.releaseHeld();
    if (resetting !== undefined) await resetting;
    await this.#listener?.beginEpoch();
    if (isOther) change.ready();
  }
}
