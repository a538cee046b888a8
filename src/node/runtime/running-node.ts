import { clearInterval, setInterval } from 'node:timers';
import {
  type AgreementClient,
  abortError,
  Consumers,
  cannotSkip,
  clusterInfo,
  deliveryProblems,
  Health,
  type Inspectable,
  ignoreUnhandledClose,
  inspectMessage,
  LimitViolations,
  marginOf,
  misuseWarning,
  noOrder,
  Publisher,
  peerViews,
  StallWatch,
  skipAfterClose,
  streamViews,
  TICK_MS,
  type Validator,
  type ValueCheck,
  VERSION,
  violationWarning,
  workStatus,
} from '../../api/index.ts';
import { checkCall, onAbort, SIGNAL_ONLY, UsageError } from '../../base/index.ts';
import { batchBytesMax } from '../../codec/index.ts';
import type { NodeId } from '../../committee/index.ts';
import type { AgreementRunner, OrdererOptions, Ordering, PeerLogs } from '../../engine/index.ts';
import {
  behindBacklog,
  Driver,
  type DriverOptions,
  INBOUND_BYTES_MAX,
  memoryBoundBytes,
  OVERWRITTEN,
  orderProblems,
  WRITTEN_BYTES_MAX,
  withPlace,
} from '../../engine/index.ts';
import {
  type AgreementParticipant,
  type Agreements,
  durationText,
  type Member,
  type MemberEffect,
  type Participant,
  type Stored,
  type StreamStatus,
} from '../../member/index.ts';
import type { Store } from '../../store/index.ts';
import { connectAgreements } from '../client/agreements/index.ts';
import type {
  Broadcast,
  BroadcastManyOptions,
  BroadcastOptions,
  BroadcastRange,
  CloseReport,
  ClusterInfo,
  ConsumerView,
  DeliveriesOptions,
  Delivery,
  DeliveryGap,
  Evidence,
  InstanceRef,
  InstanceView,
  Logger,
  NodeEvents,
  NodeLimits,
  NodeState,
  NodeStatus,
  PeerLimit,
  PeerView,
  QuorumcastNode,
  RetentionLimits,
} from '../client/api.ts';
import { diskBoundBytes, type StoreNotices } from '../client/store-notices.ts';
import type { EvidenceBook } from '../evidence/index.ts';
import type { ClusterDefinition } from '../membership/cluster/index.ts';
import { formatAddress } from '../platform/address.ts';
import { CLOCK, monotonicMs } from '../platform/clock.ts';
import { internalError, QuorumcastError } from '../platform/errors.ts';
import { PLATFORM } from '../platform/sha256.ts';
import { tolerateClosed, within } from '../platform/wait.ts';
import { markStaleLog } from '../storage/index.ts';
import { busyBytesOf, type Links, type LinksOptions, type Refusal } from '../transport/index.ts';
import type { AnswerLinks, CrossEpochState } from './cross-epoch-state.ts';
import { EventReporter } from './event-reporter.ts';

/** Ticks between two checks for old messages to drop. */
const TRIM_TICKS = 200;
/** The same for their places in the order, without a data directory. */
const DROP_PLACES_TICKS = 20;
/** When a node first logs the members that it waits for, and how often after that. */
const FIRST_WORD_TICKS = 40;
const WAITING_TICKS = 600;

/** A running member: connects driver, links, store and callers. Created by `startNode`. */
export class RunningNode implements QuorumcastNode {
  readonly id: NodeId;
  readonly name: string;
  readonly cluster: ClusterInfo;
  readonly closed: Promise<CloseReport>;
  readonly driver: Driver;
  readonly agree: AgreementClient['agree'];
  readonly agreement: AgreementClient['agreement'];
  readonly agreements: AgreementClient['list'];
  readonly store: Store;
  readonly member: NodeParts['member'];
  /** The orderer, which is opened before the node exists, calls these. */
  readonly orderCallbacks: Pick<OrdererOptions, 'send' | 'onOrdered' | 'onError'> = {
    send: (peer, frame) => this.#links?.send(peer, frame),
    onOrdered: (sender, fromSeq, nextSeq) => {
      if (this.#health.awaitsOrder) this.review();
      this.#ordered?.onKnown(sender, fromSeq, nextSeq);
    },
    onError: (error) => this.#onFatal(error),
  };
  readonly #parts: NodeParts;
  readonly #reporter: EventReporter;
  readonly #startedMs = monotonicMs();
  readonly #health: Health;
  readonly #consumers: Consumers;
  /** Readers of the total order; undefined if the cluster has none. */
  readonly #ordered: Consumers | undefined;
  readonly #publisher: Publisher;
  readonly #agreementClient: AgreementClient;
  readonly #stalls = new StallWatch();
  readonly #lag = new LagMonitor();
  readonly #violations = new LimitViolations();
  /** By sender: resolves once the messages that an operator gave up are skipped. */
  readonly #skips = new Map<NodeId, (gap: DeliveryGap) => void>();
  #links: Links | undefined;
  #ticker: NodeJS.Timeout | undefined;
  #ticks = 0;
  #isRetired = false;
  #closing: Promise<CloseReport> | undefined;
  #forgetSignal: () => void = () => undefined;
  #resolveClosed: (report: CloseReport) => void = () => undefined;

  constructor(parts: NodeParts) {
    this.#parts = parts;
    const { cluster, self, member, store, reading, crossEpoch, limits, validator } = parts;
    this.#reporter = crossEpoch?.reporter ?? new EventReporter(parts.logger);
    this.id = self;
    this.name = cluster.member(self).name;
    this.cluster = clusterInfo(cluster);
    this.store = store;
    this.member = member;
    this.closed = new Promise((resolve) => {
      this.#resolveClosed = resolve;
    });
    this.#health = new Health(cluster.committee.f, this.#reporter);
    this.#consumers =
      crossEpoch?.consumers ??
      new Consumers({
        log: reading,
        cluster,
        platform: PLATFORM,
        backlogMessages: parts.dataDir === undefined ? limits.backlogMessages : undefined,
        onSlow: (slow) => this.#reporter.slow(slow),
      });
    this.#ordered = this.#wireOrder();
    if (crossEpoch !== undefined)
      Object.assign(crossEpoch, {
        reporter: this.#reporter,
        consumers: this.#consumers,
        orderedConsumers: this.#ordered,
      });
    parts.notices.connect({
      logger: parts.logger,
      slow: (slow) => this.#reporter.slow(slow),
      warn: (warning) => this.#reporter.warn(warning),
      lost: (lost) => {
        this.#consumers.countLost(lost.lost);
        this.#reporter.lost(lost);
      },
      dropped: (upTo) => {
        this.#consumers.onDropped(upTo);
        parts.ordering?.ordered.log.dropBelow(upTo + 1);
      },
    });
    validator.onMisuse = (message, cause) => this.#reporter.warn(misuseWarning(message), cause);
    const { agreementRunner, agreementClient } = this.#connectAgreements();
    this.driver = this.#makeDriver(agreementRunner);
    this.#publisher = new Publisher({
      self,
      name: this.name,
      lastSeq: member.lastSeq,
      limits: cluster.limits,
      pendingBytesMax: limits.pendingBytes,
      accepts: validator.accepts,
      log: reading,
      platform: PLATFORM,
      consumers: this.#consumers,
      ordered: this.#ordered,
      pending: () => member.pending,
      submit: (one) => this.driver.submit(one),
      submitMany: (all) => this.driver.submitMany(all),
    });
    this.#agreementClient = agreementClient;
    this.agree = agreementClient.agree;
    this.agreement = agreementClient.agreement;
    this.agreements = agreementClient.list;
  }

  #wireOrder(): Consumers | undefined {
    const { ordering, crossEpoch, cluster } = this.#parts;
    if (ordering === undefined) return undefined;
    const { ordered } = ordering;
    const onSlow = (slow: NodeEvents['consumer:slow']): void => this.#reporter.slow(slow);
    const consumers =
      crossEpoch?.orderedConsumers ??
      new Consumers({ log: ordered, cluster, platform: PLATFORM, backlogMessages: undefined, onSlow });
    if (crossEpoch?.orderedConsumers === undefined) {
      this.#answerForOrder();
      for (const consumer of ordered.recoverConsumers()) this.#reporter.positionLost(consumer);
    }
    return consumers;
  }

  #answerForOrder(): void {
    const { ordering } = this.#parts;
    if (ordering !== undefined)
      ordering.ordered.isOrdered = (sender, seq) => ordering.orderer.isOrdered(sender, seq);
  }

  #connectAgreements(): ReturnType<typeof connectAgreements> {
    return connectAgreements(this.#parts, {
      links: () => this.#links,
      wake: () => this.driver.wake(),
      fault: (effect) => this.#onFault(effect),
      refusal: () => this.#health.refusal(),
      decided: (agreement) => this.#reporter.decided(agreement),
    });
  }

  #makeDriver(agreementRunner: AgreementRunner): Driver {
    const { cluster, self, participant, reading, ordering, crossEpoch } = this.#parts;
    const { own, hasher, store, peerLogs, stored, started } = this.#parts;
    const answering: AnswerLinks = {
      nameOf: (peer) => cluster.member(peer).name,
      send: (peer, frames) => this.#links?.send(peer, frames) ?? false,
      queuedBytes: (peer) => this.#links?.queuedBytes(peer) ?? 0,
    };
    return new Driver(
      {
        clock: CLOCK,
        self,
        own,
        hasher,
        store,
        reading,
        peerLogs,
        stored,
        member: participant,
        agreements: agreementRunner,
        order: ordering?.orderer,
        onFile: (peer, body) => crossEpoch?.onFile(peer, body),
        onHistory: (peer, body) => crossEpoch?.onHistory(peer, body, answering),
        bounds: { committee: cluster.committee, limits: cluster.limits, epoch: cluster.epoch },
        keyRecords: (firstSeq, count) => this.#publisher.keyRecords(firstSeq, count),
        links: {
          ...answering,
          busyBytes: busyBytesOf(this.#parts.limits.bufferedBytesPerPeer),
          isReceiving: (peer) => this.#links?.isReceiving(peer) ?? false,
          drop: (peer, detail) => this.#links?.drop(peer, detail),
          pause: (peer, paused) => this.#links?.pause(peer, paused),
        },
        observer: {
          accepted: (firstSeq, count) => this.#publisher.accepted(firstSeq, count),
          delivered: (effect) => this.#consumers.onDelivered(effect),
          skipped: (effect) => this.#onSkipped(effect),
          fault: (effect) => this.#onFault(effect),
          exceeded: (peer, limit) => this.#onExceeded(peer, limit),
          denied: (peer) => this.#onDenied(peer),
          fatal: (error) => this.#onFatal(error),
          beyond: (peer) => this.#reporter.warn(behindBacklog(cluster.member(peer).name)),
          overwritten: () => this.#reporter.warn(OVERWRITTEN),
        },
      },
      started,
    );
  }

  /** Callbacks for the links of this node. */
  linkCallbacks(): LinkCallbacks {
    const { peerLogs, cluster, crossEpoch } = this.#parts;
    const peerOf = (peer: NodeId) => ({ peer, name: cluster.member(peer).name });
    return {
      admit: (peer, logId, position) => peerLogs.admit(peer, logId, position),
      onUp: (peer, wireVersion) => {
        this.driver.linkUp(peer, wireVersion);
        this.#reporter.connected(peerOf(peer));
        crossEpoch?.onUp(peer);
        this.review();
      },
      onDown: (peer, reason, detail) => {
        this.driver.linkDown(peer);
        this.#reporter.disconnected(peerOf(peer), reason, detail);
        this.review();
      },
      receiver: this.driver,
      onPings: (peer) => this.#onExceeded(peer, 'pings'),
      onDrain: (peer) => this.driver.linkDrained(peer),
      onRefused: (refusal) => this.#onRefused(refusal),
    };
  }

  /** Starts the timers. */
  begin(links: Links, signal: AbortSignal | undefined): void {
    this.#links = links;
    this.#ticker = setInterval(() => {
      // The write of a consumer may have failed: the driver learns of that only with its next one.
      const failed = this.store.failed ?? this.#parts.ordering?.ordered.log.journal?.failed;
      if (failed !== undefined) return this.#onFatal(failed);
      this.driver.tick();
      this.#watchStalls();
      this.#ticks += 1;
      if (this.#ticks % TRIM_TICKS === 0) void this.#trim();
      if (this.#ticks % DROP_PLACES_TICKS === 0) this.#dropPlaces();
      if (this.#ticks % LAG_TICKS === 0) this.#lag.sample(this.member.streams(), monotonicMs());
      if (this.#ticks === FIRST_WORD_TICKS || this.#ticks % WAITING_TICKS === 0) this.#logWaiting();
    }, TICK_MS);
    if (signal !== undefined) this.#forgetSignal = onAbort(signal, () => void this.close());
    this.review();
  }

  async #trim(): Promise<void> {
    // What is ordered since then is needed to continue after a restart.
    await this.#parts.ordering?.orderer.save();
    await this.store.trim();
  }

  /** A store in memory gives no notice of what it drops. */
  #dropPlaces(): void {
    const { dataDir, ordering, reading } = this.#parts;
    if (dataDir === undefined) ordering?.ordered.log.dropBelow(reading.firstNumber);
  }

  /** Logs the members that this node waits for: two seconds after the start, then every half minute. */
  #logWaiting(): void {
    if (this.state !== 'joining') return;
    const away = this.peers().flatMap(({ connected, name, reason }) =>
      connected ? [] : [`${name}: ${reason}`],
    );
    const { n, f } = this.cluster;
    this.#parts.logger?.info('node.waiting', {
      away,
      hint: `this member is up; messages are delivered once ${n - f} of the ${n} members are connected`,
    });
  }

  get state(): NodeState {
    return this.#health.state;
  }

  get dataDir(): string | undefined {
    const { crossEpoch, dataDir } = this.#parts;
    return crossEpoch === undefined ? dataDir : crossEpoch.dir;
  }

  get address(): string {
    return this.#links === undefined ? '' : formatAddress(this.#links.address);
  }

  /** Number of refused connections, by reason. */
  get refusals(): ReadonlyMap<string, number> {
    return this.#links?.refusals ?? new Map();
  }

  /** Why it takes no new broadcasts; undefined if it does. */
  refusal(): QuorumcastError | undefined {
    return this.#health.refusal();
  }

  whenReady(options: { readonly signal?: AbortSignal } = {}): Promise<void> {
    return ignoreUnhandledClose(this.#health.whenReady(options));
  }

  broadcast(payload: Uint8Array | string, options: BroadcastOptions = {}): Promise<Broadcast> {
    const error = this.#health.refusal();
    return error === undefined
      ? this.#publisher.broadcast(payload, options)
      : ignoreUnhandledClose(Promise.reject(error));
  }

  broadcastMany(
    payloads: readonly (Uint8Array | string)[],
    options: BroadcastManyOptions = {},
  ): Promise<BroadcastRange> {
    const error = this.#health.refusal();
    return ignoreUnhandledClose(
      error === undefined ? this.#publisher.broadcastMany(payloads, options) : Promise.reject(error),
    );
  }

  deliveries(options: DeliveriesOptions = {}): ReturnType<QuorumcastNode['deliveries']> {
    return this.#consumers.open(options);
  }

  deliveryBatches(options: DeliveriesOptions = {}): ReturnType<QuorumcastNode['deliveryBatches']> {
    return this.#consumers.openBatches(options);
  }

  ordered(options: DeliveriesOptions = {}): ReturnType<QuorumcastNode['ordered']> {
    return this.#order().open(options);
  }

  orderedBatches(options: DeliveriesOptions = {}): ReturnType<QuorumcastNode['orderedBatches']> {
    return this.#order().openBatches(options);
  }

  /** @throws QuorumcastError ERR_USAGE if the cluster has no total order */
  #order(): Consumers {
    if (this.#ordered === undefined) throw noOrder();
    return this.#ordered;
  }

  consumers(): readonly ConsumerView[] {
    return [...this.#consumers.list(), ...(this.#ordered?.list() ?? [])];
  }

  async deleteConsumer(name: string): Promise<boolean> {
    const deleted = await this.#consumers.delete(name);
    return ((await this.#ordered?.delete(name)) ?? false) || deleted;
  }

  usedKey(idempotencyKey: string): ReturnType<QuorumcastNode['usedKey']> {
    const used = this.#publisher.used(idempotencyKey);
    return used && { sender: this.id, ...used };
  }

  delivery(ref: InstanceRef): Promise<Delivery | undefined> {
    return this.#consumers.find(ref);
  }

  peers(): readonly PeerView[] {
    const node = this.#inspectable();
    return node === undefined ? [] : peerViews(node);
  }

  evidence(): readonly Evidence[] {
    return this.#parts.evidence.list();
  }

  inspect(ref: InstanceRef): InstanceView | undefined {
    const node = this.#inspectable();
    const view = node === undefined ? undefined : inspectMessage(node, ref);
    return withPlace(view, ref, this.#parts.ordering);
  }

  status(): NodeStatus {
    const peers = this.peers();
    const node = this.#inspectable();
    const order = this.#parts.ordering?.orderer.view();
    return {
      ...fixedStatus(this.#parts, node, peers),
      state: this.state,
      reasons: [
        ...this.#health.reasons(peers, monotonicMs()),
        ...this.#lag.reasons,
        ...deliveryProblems(node),
        ...orderProblems(order),
      ],
      address: this.address,
      uptimeMs: monotonicMs() - this.#startedMs,
      refusals: Object.fromEntries(this.refusals),
      agreements: this.#agreementClient.counts(),
      consumers: this.#consumers.view(),
      order,
    };
  }

  addEventListener<Kind extends keyof NodeEvents>(
    kind: Kind,
    listener: (event: CustomEvent<NodeEvents[Kind]>) => void,
    options?: { readonly signal?: AbortSignal; readonly once?: boolean },
  ): void {
    this.#reporter.listen(kind, listener, options);
  }

  removeEventListener<Kind extends keyof NodeEvents>(
    kind: Kind,
    listener: (event: CustomEvent<NodeEvents[Kind]>) => void,
  ): void {
    this.#reporter.events.remove(kind, listener);
  }

  drain(options: { readonly signal?: AbortSignal } = {}): Promise<void> {
    return ignoreUnhandledClose(this.#drain(options));
  }

  async #drain(options: { readonly signal?: AbortSignal }): Promise<void> {
    checkCall('drain', options, SIGNAL_ONLY);
    if (options.signal?.aborted === true) throw abortError(options.signal, 'draining');
    this.#health.set('draining', 'asked to drain');
    await this.#publisher.drained(options.signal);
  }

  resume(): void {
    this.#health.resume();
    this.review();
  }

  skip(ref: InstanceRef): Promise<DeliveryGap> {
    return ignoreUnhandledClose(this.#skip(ref));
  }

  async #skip({ sender, seq }: InstanceRef): Promise<DeliveryGap> {
    if (this.state === 'closed') throw skipAfterClose();
    const effects = this.#skipEffects(sender, seq);
    const skipped = new Promise<DeliveryGap>((resolve) => {
      this.#skips.set(sender, resolve);
    });
    this.driver.call(() => effects);
    const ended = this.closed.then(() => Promise.reject(skipAfterClose()));
    return Promise.race([skipped, ended]);
  }

  #skipEffects(sender: NodeId, seq: number): readonly MemberEffect[] {
    try {
      return this.member.skip(sender, seq);
    } catch (cause) {
      throw cause instanceof UsageError ? cannotSkip(cause.message, cause) : cause;
    }
  }

  close(options: { readonly timeoutMs?: number } = {}): Promise<CloseReport> {
    return this.#close(undefined, closeTimeoutMs(options));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.close();
  }

  #close(error: QuorumcastError | undefined, timeoutMs: number): Promise<CloseReport> {
    this.#closing ??= this.#shutDown(error, timeoutMs);
    return this.#closing;
  }

  /** Never rejects: parts that cannot be closed are abandoned. */
  async #shutDown(error: QuorumcastError | undefined, timeoutMs: number): Promise<CloseReport> {
    clearInterval(this.#ticker);
    this.#forgetSignal();
    const release = tolerateClosed();
    this.endCalls(error?.message);
    const stopping = this.#stop(timeoutMs).catch((cause: unknown) => {
      this.#parts.logger?.warn('node.close-failed', { cause });
      return false;
    });
    // What is being written is accepted if it becomes durable in time.
    const ended = this.driver.stop().then(() => this.store.failed === undefined);
    const abandoned = this.#publisher.close(await within(ended, timeoutMs, false));
    const clean = await within(stopping, timeoutMs, false);
    release();
    const report: CloseReport = { error, abandoned, clean };
    this.#parts.logger?.info('node.closed', { abandoned, clean, error: error?.code });
    this.#resolveClosed(report);
    return report;
  }

  /** The first step of closing: refuses new calls, and ends readers and waits. */
  endCalls(reason = 'asked to close'): void {
    this.#health.set('closed', reason);
    this.#consumers.close();
    this.#ordered?.close();
    this.#agreementClient.close();
  }

  /** True if everything was closed without errors. */
  async #stop(timeoutMs: number): Promise<boolean> {
    const { store, peerLogs } = this.#parts;
    await this.driver.stop();
    await this.#links?.close(Math.min(1_000, timeoutMs / 2));
    if (store.failed === undefined) peerLogs.write(true);
    await this.#parts.ordering?.orderer.save();
    await this.#parts.ordering?.ordered.log.close();
    await store.close();
    return true;
  }

  /** Ends our stream after everything submitted, and gives up members. Call between turns, after all effects are durable. */
  end(successor: Uint8Array, givenUp: readonly NodeId[] = []): void {
    const { member, store } = this;
    const effects = member.end(successor, givenUp, (sender, at) => store.entry(sender, at)?.digest);
    this.driver.call(() => effects);
  }

  send(peer: NodeId, frame: Uint8Array): void {
    this.#links?.send(peer, frame);
  }

  /** Closes its links. `relink` opens new ones. */
  async unlink(): Promise<void> {
    await this.#links?.close();
    for (const { id } of this.#parts.cluster.members) if (id !== this.id) this.driver.linkDown(id);
  }

  /** @throws QuorumcastError ERR_ADDRESS_IN_USE, ERR_LISTEN */
  async relink(): Promise<void> {
    this.#links = await this.#parts.openLinks(this.linkCallbacks());
    if (this.#closing !== undefined) await this.#links.close();
  }

  /** Ends its work after its epoch; stored messages can still be read. */
  async retire(): Promise<void> {
    this.#isRetired = true;
    clearInterval(this.#ticker);
    this.#forgetSignal();
    await this.driver.stop();
    await this.#parts.ordering?.orderer.finish();
    this.#agreementClient.retire();
    await this.#links?.close();
  }

  get isRetired(): boolean {
    return this.#isRetired;
  }

  /** Takes over the readers and waiting calls of the epoch before. Their store must turn to this epoch in the same step. */
  succeed(retired: RunningNode): void {
    this.#answerForOrder();
    this.#consumers.advance(this.#parts.cluster);
    this.#ordered?.advance(this.#parts.cluster);
    retired.#health.handOver(this.#health);
  }

  #inspectable(): Inspectable | undefined {
    const { cluster, self, member, reading: log } = this.#parts;
    const { lastSeq } = this.#publisher;
    const [links, violations] = [this.#links, this.#violations];
    return links && { cluster, self, member, log, links, lastSeq, violations, nowMs: monotonicMs() };
  }

  /** Updates its state from its links. */
  review(): void {
    const node = this.#inspectable();
    if (node !== undefined)
      this.#health.review(marginOf(node), this.peers(), this.#parts.ordering?.orderer.isJoining);
  }

  #watchStalls(): void {
    const node = this.#inspectable();
    if (node === undefined) return;
    const streams = streamViews(node);
    for (const sender of this.#stalls.lookBeyond(streams)) {
      const nameOf = (id: NodeId): string => node.cluster.member(id).name;
      this.#reporter.beyond(nameOf(sender), node.member.withoutNext(sender).map(nameOf));
    }
    for (const ref of this.#stalls.look(streams)) {
      const view = this.inspect(ref);
      if (view !== undefined) this.#reporter.stalled(view);
    }
  }

  #onSkipped(effect: Extract<MemberEffect, { readonly kind: 'skip' }>): void {
    const { sender, fromSeq: from, nextSeq } = effect;
    this.#consumers.onKnown(sender, from, nextSeq);
    const { name: senderName } = this.#parts.cluster.member(sender);
    const gap = { sender, senderName, from, to: nextSeq - 1 };
    if (nextSeq > from) this.#reporter.skipped(gap);
    this.#skips.get(sender)?.(gap);
    this.#skips.delete(sender);
  }

  #onFault(effect: Extract<MemberEffect, { readonly kind: 'fault' }>): void {
    const evidence = this.#parts.evidence.note(effect);
    if (evidence !== undefined) this.#reporter.evidence(evidence);
  }

  /** The peer is throttled: logs and reports it. */
  #onExceeded(peer: NodeId, limit: PeerLimit): void {
    const isFirst = this.#violations.note(peer, limit, monotonicMs());
    if (isFirst) this.#reporter.warn(violationWarning(this.#parts.cluster.member(peer).name, limit));
    this.#onFault({ kind: 'fault', accused: peer, code: 'flood' });
  }

  #onDenied(peer: NodeId): void {
    if (this.#closing !== undefined) return;
    const error = this.#health.denied(peer, this.#parts.cluster.member(peer).name);
    if (error !== undefined) this.#onFatal(error);
  }

  #onRefused(refusal: Refusal): void {
    const { peer, reason, byPeer } = refusal;
    const name = peer === undefined ? undefined : this.#parts.cluster.member(peer).name;
    this.#reporter.refused(refusal, name);
    if (!byPeer || peer === undefined || this.#closing !== undefined) return;
    if (reason === 'replaced') this.#health.replaced(peer, name ?? '', monotonicMs());
    const error = this.#health.logRefused(peer, reason, name ?? '');
    if (error !== undefined) this.#onFatal(error);
  }

  #onFatal(cause: unknown): void {
    const error = cause instanceof QuorumcastError ? cause : internalError(cause);
    this.#reporter.failed(error, cause);
    markStaleLog(this.#parts.dataDir, error);
    void this.#close(error, 5_000);
  }
}

/** How long `close` may take. */
export function closeTimeoutMs(options: { readonly timeoutMs?: number } = {}): number {
  // Newer versions of Node warn about timers with an invalid time.
  return Number(options.timeoutMs ?? 5_000) || 0;
}

/** The parts of a running node. */
export interface NodeParts extends Pick<DriverOptions, 'own' | 'hasher'> {
  readonly cluster: ClusterDefinition;
  readonly self: NodeId;
  readonly member: Member;
  readonly participant: Participant;
  readonly stored: Stored;
  readonly agreements: Agreements;
  /** Handles agreements for the driver: the agreements themselves, or an adversary. */
  readonly agreeing: AgreementParticipant;
  readonly started: readonly MemberEffect[];
  readonly store: Store;
  /** The store that readers and callers use. */
  readonly reading: Store;
  readonly crossEpoch: CrossEpochState | undefined;
  /** The total order, if the cluster has one: the part that computes it, and its log. */
  readonly ordering: Ordering | undefined;
  readonly openLinks: (callbacks: LinkCallbacks) => Promise<Links>;
  readonly peerLogs: PeerLogs;
  readonly limits: NodeLimits;
  readonly retention: RetentionLimits;
  readonly notices: StoreNotices;
  readonly validator: Validator;
  readonly values: ValueCheck;
  readonly evidence: EvidenceBook;
  readonly logger: Logger | undefined;
  /** The folder of the store; undefined without one. */
  readonly dataDir: string | undefined;
}

/** The part of a node's status that depends only on its parts, streams and peers. */
function fixedStatus(
  { cluster, self, store, reading, member, limits, retention, dataDir, evidence }: NodeParts,
  node: Inspectable | undefined,
  peers: readonly PeerView[],
): Omit<NodeStatus, 'state' | 'reasons' | 'address' | 'uptimeMs' | 'refusals' | 'agreements' | 'consumers'> {
  const durable = dataDir !== undefined;
  return {
    id: self,
    name: cluster.member(self).name,
    version: VERSION,
    cluster: clusterInfo(cluster),
    ...workStatus(node, peers),
    delivered: store.deliveredCount,
    pending: member.pending,
    evidence: evidence.total,
    storage: storageView(store, reading, durable ? diskBoundOf(cluster, retention) : undefined),
    memoryBoundBytes: memoryBoundBytes(cluster.committee, cluster.limits, limits, durable),
  };
}

/** Upper bound for the log of a member of this cluster. */
export function diskBoundOf({ committee, limits }: ClusterDefinition, retention: RetentionLimits): number {
  const batch = batchBytesMax(limits);
  // Received frames may take twice their length as records. Own messages and earlier turns come in addition.
  const turn = 2 * INBOUND_BYTES_MAX + limits.bytesPerSender + batch + WRITTEN_BYTES_MAX;
  return diskBoundBytes(retention, turn, committee.n * (limits.bytesPerSender + 2 * batch));
}

/**
 * `reading`: the store for readers, including earlier epochs. `boundBytes`: the upper bound for this epoch; undefined without
 * a data directory.
 */
function storageView(store: Store, reading: Store, boundBytes: number | undefined): NodeStatus['storage'] {
  const { bytesOnDisk: bytes, position, stats } = store;
  const durable = boundBytes !== undefined;
  return {
    durable,
    bytes,
    position,
    syncMs: stats.syncSecondsLast * 1_000,
    first: reading.firstNumber,
    boundBytes: boundBytes ?? 0,
    earlierBytes: reading.bytesOnDisk - bytes,
  };
}

/** The callbacks of a node for its links. */
export type LinkCallbacks = Pick<
  LinksOptions,
  'admit' | 'receiver' | 'onUp' | 'onDown' | 'onPings' | 'onRefused' | 'onDrain'
>;

/** Ticks between two samples: one second. */
const LAG_TICKS = 20;
/** A member that lacks what its peers delivered this long ago is behind: everything younger may be in transit. */
const LATE_MS = 2_000;
/** The period over which the trend is computed. */
const TREND_MS = 5_000;

interface Sample {
  readonly atMs: number;
  /** Delivered instances of all senders: here, and at f+1 members. */
  readonly here: number;
  readonly there: number;
}

/** Measures how far a member is behind the others, and whether it catches up. */
export class LagMonitor {
  #samples: readonly Sample[] = [];

  /** Call it every `LAG_TICKS`. */
  sample(streams: readonly Pick<StreamStatus, 'base' | 'behind'>[], nowMs: number): void {
    const here = streams.reduce((sum, { base }) => sum + base - 1, 0);
    const there = streams.reduce((sum, { behind }) => sum + behind, here);
    const recent = this.#samples.filter(({ atMs }) => atMs >= nowMs - TREND_MS);
    this.#samples = [...recent, { atMs: nowMs, here, there }];
  }

  /** A sentence about the delay; empty for a member that is not behind. */
  get reasons(): readonly string[] {
    const last = this.#samples.at(-1);
    const before = this.#samples.findLast(({ atMs }) => last !== undefined && atMs <= last.atMs - LATE_MS);
    const first = this.#samples[0];
    if (last === undefined || before === undefined || first === undefined || last.here >= before.there)
      return [];
    const gap = last.there - last.here;
    const closed = first.there - first.here - gap;
    const perSecond = Math.round((Math.abs(closed) * 1_000) / (last.atMs - first.atMs));
    const behind = `${gap} instances behind the others`;
    if (perSecond === 0) return [`${behind}, and not catching up`];
    if (closed < 0) return [`${behind}, and ${perSecond} more every second`];
    return [
      `${behind}, and ${perSecond} fewer every second: ${durationText((gap * 1_000) / perSecond)} to go`,
    ];
  }
}
