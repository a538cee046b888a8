import {
  type AgreeingNode,
  AgreementClient,
  abortError,
  type CloseReport,
  Consumers,
  cannotSkip,
  clusterInfo,
  type DeliveryLog,
  deliveryProblems,
  Health,
  type Inspectable,
  ignoreUnhandledClose,
  inspectMessage,
  LimitViolations,
  type LinkState,
  marginOf,
  NodeEventTarget,
  noOrder,
  type PeerLimit,
  type Platform,
  Publisher,
  peerViews,
  type QuorumcastNode,
  StallWatch,
  skipAfterClose,
  streamViews,
  TICK_MS,
  VERSION,
  violationWarning,
  workStatus,
} from '../api/index.ts';
import { checkCall, decodeUtf8, QuorumcastError, SIGNAL_ONLY, type Signal, toHex } from '../base/index.ts';
import type { NodeId } from '../committee/index.ts';
import { portableSha256 } from '../crypto/index.ts';
import { type Fault, FaultLog, orderProblems, withPlace } from '../engine/index.ts';
import type {
  TestAgreeOptions,
  TestBroadcast,
  TestBroadcastManyOptions,
  TestBroadcastOptions,
  TestBroadcastRange,
  TestClusterInfo,
  TestDeliveriesOptions,
  TestDelivery,
  TestEvidence,
  TestInstanceRef,
  TestInstanceView,
  TestNode,
  TestNodeState,
  TestNodeStatus,
} from './api.ts';
import type { Engine } from './engine.ts';
import type { VirtualWorld } from './world.ts';

const PLATFORM: Platform = {
  digestOf: (payload) => toHex(portableSha256(payload)),
  textOf: decodeUtf8,
};

/** Ticks between two checks for stalled streams. */
const STALL_TICKS = 20;

/** The state of a node that is lost in a crash. */
interface RunningState {
  readonly engine: Engine;
  readonly health: Health;
  readonly consumers: Consumers;
  /** Readers of the one order; undefined if messages have none. */
  readonly ordered: Consumers | undefined;
  readonly publisher: Publisher;
  readonly agreementClient: AgreementClient;
  readonly closed: Promise<CloseReport>;
  readonly close: (report: CloseReport) => void;
}

/** One node of a cluster in virtual time: the API of a real node over its engine, with a log, links and a clock in memory. */
export class VirtualNode implements TestNode {
  readonly id: NodeId;
  readonly name: string;
  readonly cluster: TestClusterInfo;
  readonly address = '';
  readonly dataDir = undefined;
  readonly #world: VirtualWorld;
  readonly #events = new NodeEventTarget((_kind, error) => {
    // Reports an exception of a listener like any other unhandled rejection.
    void Promise.reject(error);
  });
  readonly #faults: FaultLog;
  readonly #violations = new LimitViolations();
  readonly #stalls = new StallWatch();
  /** By peer: whether it is connected, and since which tick. */
  readonly #links = new Map<NodeId, { readonly connected: boolean; readonly sinceTick: number }>();
  #life: RunningState;
  #startedMs = 0;

  constructor(id: NodeId, world: VirtualWorld) {
    const { members } = world.plan;
    this.id = id;
    this.name = members.member(id).name;
    this.#world = world;
    this.cluster = clusterInfo(members);
    this.#faults = new FaultLog(members, () => this.#nowMs);
    this.#life = this.#begin(world.engine(id));
    this.onLinks();
  }

  get state(): TestNodeState {
    return this.#life.health.state;
  }

  get closed(): Promise<CloseReport> {
    return this.#life.closed;
  }

  get delivered(): readonly TestDelivery[] {
    const { engine, consumers } = this.#life;
    return engine.store.delivered().flatMap((stored) => consumers.messages(stored));
  }

  whenReady(options: { readonly signal?: Signal } = {}): Promise<void> {
    const why: Explain = () => `${this.status().reasons.join('; ')}.`;
    return this.#run(this.#life.health.whenReady(options), 'waiting for a quorum', why);
  }

  broadcast(payload: Uint8Array | string, options: TestBroadcastOptions = {}): Promise<TestBroadcast> {
    const { health, publisher } = this.#life;
    const error = health.refusal();
    const accepted = error === undefined ? publisher.broadcast(payload, options) : Promise.reject(error);
    return this.#run(accepted, 'the broadcast', this.#ownMessage(publisher.lastSeq));
  }

  broadcastMany(
    payloads: readonly (Uint8Array | string)[],
    options: TestBroadcastManyOptions = {},
  ): Promise<TestBroadcastRange> {
    const { health, publisher } = this.#life;
    const error = health.refusal();
    const accepted = error === undefined ? publisher.broadcastMany(payloads, options) : Promise.reject(error);
    return this.#run(accepted, 'the broadcast', this.#ownMessage(publisher.lastSeq));
  }

  deliveries(options: TestDeliveriesOptions = {}): ReturnType<QuorumcastNode['deliveries']> {
    return this.#life.consumers.open(options);
  }

  deliveryBatches(options: TestDeliveriesOptions = {}): ReturnType<QuorumcastNode['deliveryBatches']> {
    return this.#life.consumers.openBatches(options);
  }

  ordered(options: TestDeliveriesOptions = {}): ReturnType<QuorumcastNode['ordered']> {
    return this.#order().open(options);
  }

  orderedBatches(options: TestDeliveriesOptions = {}): ReturnType<QuorumcastNode['orderedBatches']> {
    return this.#order().openBatches(options);
  }

  /** @throws QuorumcastError ERR_USAGE if messages have no one order */
  #order(): Consumers {
    if (this.#life.ordered === undefined) throw noOrder();
    return this.#life.ordered;
  }

  consumers(): ReturnType<QuorumcastNode['consumers']> {
    const { consumers, ordered } = this.#life;
    return [...consumers.list(), ...(ordered?.list() ?? [])];
  }

  async deleteConsumer(name: string): Promise<boolean> {
    const { consumers, ordered } = this.#life;
    const deleted = await consumers.delete(name);
    return ((await ordered?.delete(name)) ?? false) || deleted;
  }

  usedKey(idempotencyKey: string): ReturnType<QuorumcastNode['usedKey']> {
    const used = this.#life.publisher.used(idempotencyKey);
    return used && { sender: this.id, ...used };
  }

  delivery(ref: TestInstanceRef): Promise<TestDelivery | undefined> {
    return this.#life.consumers.find(ref);
  }

  readonly agree = ((topic: string, value: string, options?: TestAgreeOptions) => {
    const { agreementClient } = this.#life;
    const why: Explain = () => agreementClient.agreement(topic)?.explain;
    return this.#run(agreementClient.agree(topic, value, options), `agreeing on "${topic}"`, why);
  }) as AgreeingNode['agree'];

  agreement(topic: string): ReturnType<QuorumcastNode['agreement']> {
    return this.#life.agreementClient.agreement(topic);
  }

  agreements(limit?: number): ReturnType<QuorumcastNode['agreements']> {
    return this.#life.agreementClient.list(limit);
  }

  peers(): ReturnType<QuorumcastNode['peers']> {
    return peerViews(this.#inspectable);
  }

  inspect(ref: TestInstanceRef): TestInstanceView | undefined {
    return withPlace(inspectMessage(this.#inspectable, ref), ref, this.#life.engine.ordering);
  }

  evidence(): readonly TestEvidence[] {
    return this.#faults.list();
  }

  status(): TestNodeStatus {
    const { engine, health, consumers, agreementClient } = this.#life;
    const order = engine.ordering?.orderer.view();
    const node = this.#inspectable;
    const peers = peerViews(node);
    return {
      id: this.id,
      name: this.name,
      version: VERSION,
      cluster: this.cluster,
      address: this.address,
      ...workStatus(node, peers),
      state: this.state,
      reasons: [...health.reasons(peers), ...deliveryProblems(node), ...orderProblems(order)],
      uptimeMs: this.#nowMs - this.#startedMs,
      delivered: engine.store.deliveredCount,
      pending: node.member.pending,
      evidence: this.#faults.total,
      refusals: {},
      storage: {
        durable: true,
        bytes: 0,
        position: 0,
        syncMs: 0,
        first: 1,
        boundBytes: 0,
        earlierBytes: 0,
      },
      agreements: agreementClient.counts(),
      consumers: consumers.view(),
      order,
      memoryBoundBytes: 0,
    };
  }

  addEventListener: QuorumcastNode['addEventListener'] = (kind, listener, options) =>
    this.#events.add(kind, listener, options);

  removeEventListener: QuorumcastNode['removeEventListener'] = (kind, listener) =>
    this.#events.remove(kind, listener);

  drain(options: { readonly signal?: Signal } = {}): Promise<void> {
    const { publisher } = this.#life;
    return this.#run(this.#drain(options), 'draining', this.#ownMessage(publisher.lastSeq));
  }

  async #drain(options: { readonly signal?: Signal }): Promise<void> {
    checkCall('drain', options, SIGNAL_ONLY);
    if (options.signal?.aborted === true) throw abortError(options.signal, 'draining');
    this.#life.health.set('draining', 'asked to drain');
    await this.#life.publisher.drained(options.signal);
  }

  /** Rejects: in virtual time all members keep everything. */
  skip(): Promise<never> {
    const error =
      this.state === 'closed'
        ? skipAfterClose()
        : cannotSkip('members of a cluster in virtual time keep all messages');
    return ignoreUnhandledClose(Promise.reject(error));
  }

  resume(): void {
    this.#life.health.resume();
    this.onLinks();
  }

  close(): Promise<CloseReport> {
    const { closed } = this;
    this.stop('asked to close');
    if (!this.#world.isDown(this.id)) this.#world.end(this.id, 'shutting-down');
    return closed;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.close();
  }

  /** As a process that is killed: what its readers had at hand is lost, too. `world` must crash the member. */
  crash(): void {
    const { consumers, ordered } = this.#life;
    this.stop('crashed');
    for (const readers of [consumers, ordered]) readers?.dropReaders();
  }

  /** Ends waiting calls, and readers after what they have at hand. `world` must crash or close the member. */
  stop(reason: string): void {
    const { health, consumers, ordered, publisher, agreementClient, close } = this.#life;
    if (health.state === 'closed') return;
    health.set('closed', reason);
    for (const readers of [consumers, ordered]) readers?.close();
    agreementClient.close();
    close({ error: undefined, abandoned: publisher.close(false), clean: true });
  }

  /** Its engine was started again. */
  restart(): void {
    this.#startedMs = this.#nowMs;
    this.#life = this.#begin(this.#world.engine(this.id));
  }

  /** Links have come up or gone down. */
  onLinks(): void {
    const { plan, ticks } = this.#world;
    for (const { id: peer, name } of plan.committee.ids.map((id) => plan.members.member(id))) {
      if (peer === this.id) continue;
      const away = this.#world.away(this.id, peer);
      const connected = away === undefined;
      const before = this.#links.get(peer);
      if (before?.connected === connected) continue;
      this.#links.set(peer, { connected, sinceTick: ticks });
      if (this.state === 'closed') continue;
      if (connected) this.#events.emit('peer:connect', { peer, name });
      else if (before !== undefined) this.#events.emit('peer:disconnect', { peer, name, reason: away });
    }
    const node = this.#inspectable;
    this.#life.health.review(marginOf(node), peerViews(node));
  }

  onTick(): void {
    if (this.#world.ticks % STALL_TICKS !== 0) return;
    for (const ref of this.#stalls.look(streamViews(this.#inspectable))) {
      const view = this.inspect(ref);
      if (view !== undefined) this.#events.emit('instance:stalled', view);
    }
  }

  #begin(engine: Engine): RunningState {
    const { id } = this;
    const world = this.#world;
    const { members, committee, limits, pendingBytesMax } = world.plan;
    const { store, driver, ordering } = engine;
    const health = new Health(committee.f, {
      state: (from, to, reason) => this.#events.emit('state', { from, to, reason }),
      warn: (warning) => this.#events.emit('warning', warning),
    });
    const readersOf = (log: DeliveryLog): Consumers =>
      new Consumers({
        log,
        cluster: members,
        platform: PLATFORM,
        backlogMessages: undefined,
        onSlow: () => undefined,
        wait: (more) => world.wait(more),
      });
    const consumers = readersOf(store);
    const ordered = ordering && readersOf(ordering.ordered);
    const submitted = (seq: number): number => {
      world.touch();
      return seq;
    };
    const publisher = new Publisher({
      self: id,
      limits,
      pendingBytesMax,
      log: store,
      platform: PLATFORM,
      consumers,
      ordered,
      name: this.name,
      lastSeq: engine.member.lastSeq,
      accepts: engine.validator.accepts,
      pending: () => engine.member.pending,
      submit: (payload) => submitted(driver.submit(payload)),
      submitMany: (payloads) => submitted(driver.submitMany(payloads)),
      wait: (delivered, seq) =>
        this.#run(delivered, `waiting for ${this.name}#${seq}`, this.#ownMessage(seq)),
    });
    const agreementClient = this.#agreementClient(engine, health);
    engine.listener = {
      accepted: (firstSeq, count) => publisher.accepted(firstSeq, count),
      keyRecords: (firstSeq, count) => publisher.keyRecords(firstSeq, count),
      delivered: (effect) => {
        consumers.onDelivered({ ...effect, payload: effect.payload.slice() });
        world.touch();
      },
      ordered: (sender, fromSeq, nextSeq) => {
        ordered?.onKnown(sender, fromSeq, nextSeq);
        world.touch();
      },
      decided: (effect) => {
        agreementClient.decided(effect);
        world.touch();
      },
      fault: (fault) => {
        this.#accuse(fault);
        world.touch();
      },
      exceeded: (peer, limit) => this.#throttled(peer, limit),
      warned: (warning) => this.#events.emit('warning', warning),
    };
    let close: RunningState['close'] = () => undefined;
    const closed = new Promise<CloseReport>((resolve) => {
      close = resolve;
    });
    return { engine, health, consumers, ordered, publisher, agreementClient, closed, close };
  }

  #agreementClient(engine: Engine, health: Health): AgreementClient {
    const { id } = this;
    const world = this.#world;
    const { store, agreements, agreementRunner, driver } = engine;
    return new AgreementClient({
      agreements,
      settled: store.agreements().settled,
      propose: (topic, value) => {
        agreementRunner.propose(topic, value);
        driver.wake();
        world.touch();
      },
      validValue: engine.values.accepts,
      refusal: () => health.refusal(),
      onDecided: (agreement) => this.#events.emit('agreement:decided', agreement),
      self: id,
      name: (peer) => world.plan.members.member(peer).name,
      isUp: (peer) => world.away(id, peer) === undefined,
      tickMs: TICK_MS,
    });
  }

  #throttled(peer: NodeId, limit: PeerLimit): void {
    const isFirst = this.#violations.note(peer, limit, this.#nowMs);
    const { name } = this.#world.plan.members.member(peer);
    if (isFirst) this.#events.emit('warning', violationWarning(name, limit));
    this.#accuse({ kind: 'fault', accused: peer, code: 'flood' });
  }

  #accuse(fault: Fault): void {
    const evidence = this.#faults.note(fault);
    if (evidence !== undefined) this.#events.emit('evidence', evidence);
  }

  get #nowMs(): number {
    return this.#world.ticks * TICK_MS;
  }

  get #inspectable(): Inspectable {
    const { engine, publisher } = this.#life;
    return {
      cluster: this.#world.plan.members,
      self: this.id,
      log: engine.store,
      lastSeq: publisher.lastSeq,
      member: engine.member,
      violations: this.#violations,
      nowMs: this.#nowMs,
      links: { peers: () => this.#linkStates() },
    };
  }

  #linkStates(): readonly LinkState[] {
    const { plan, ticks } = this.#world;
    return [...this.#links].map(([peer, { connected, sinceTick }]) => ({
      member: plan.members.member(peer),
      connected,
      sinceMs: (ticks - sinceTick) * TICK_MS,
      lastFailure: connected ? undefined : { reason: this.#world.away(this.id, peer) ?? '', detail: '' },
      address: '',
      reconnects: 0,
      rttMs: undefined,
      queuedBytes: 0,
      sentBytes: 0,
      receivedBytes: 0,
    }));
  }

  /** Explains what an own message waits for. */
  #ownMessage(seq: number): Explain {
    return () => this.inspect({ sender: this.id, seq })?.explain;
  }

  /**
   * Runs the cluster until `work` is settled. `explain`: says what it waits for.
   * @throws QuorumcastError ERR_TIMEOUT if nothing more can happen before
   */
  #run<Value>(work: Promise<Value>, what: string, explain: Explain): Promise<Value> {
    // Pending calls at the end of a test cause no unhandled rejection.
    return ignoreUnhandledClose(this.#until(work, what, explain), ['ERR_CLOSED', 'ERR_TIMEOUT']);
  }

  async #until<Value>(work: Promise<Value>, what: string, explain: Explain): Promise<Value> {
    if (await this.#world.settles(work)) return work;
    const why = explain();
    throw new QuorumcastError(
      'ERR_TIMEOUT',
      `${what} would never finish: nothing more happens in this cluster.${why === undefined ? '' : ` ${why}`}`,
      {
        hint: 'heal(), connect() or restart() what is missing before waiting; inspect() and agreement() show what is missing',
        definite: false,
        retryable: true,
      },
    );
  }
}

type Explain = () => string | undefined;
