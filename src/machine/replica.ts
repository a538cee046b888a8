import { toHex } from '../base/bytes.ts';
import { QuorumcastError } from '../base/quorumcast-error.ts';
import { reasonOf } from '../base/reason.ts';
import { onAbort, type Signal } from '../base/signal.ts';
import type { Divergence, FetchProgress, MachineState, MachineStatus } from '../node/calls/machines.ts';
import { abortError, Condition } from '../node/calls/wait.ts';
import type { Cancel } from '../node/clock.ts';
import type { HostedMachine } from '../node/machines.ts';
import type { Node } from '../node/node.ts';
import { aborter } from './abort.ts';
import { Applier, type Ending } from './applier.ts';
import { PendingCalls } from './calls.ts';
import { ClockWatch } from './clock-watch.ts';
import { appendSeal, RetryingDisk } from './committer.ts';
import { ControlScheduler } from './control-scheduler.ts';
import { ControlSender } from './control-sender.ts';
import { divergedError, divergenceText, type Sources } from './divergence.ts';
import { editedWarning, rulesDigests } from './edited-rules.ts';
import type { CheckedRules } from './executor/check-rules.ts';
import { Machine } from './executor/machine.ts';
import { MachineMessages } from './executor/outgoing.ts';
import type { ImportedState } from './executor/plain-object.ts';
import type { MachinePlatform } from './executor/platform.ts';
import type { RulesWarning } from './executor/steps.ts';
import { noteLastSeal } from './last-seal.ts';
import { begunAnewAt, continues, type UsedState } from './lineage.ts';
import { type Messenger, OrderAccess } from './order-access.ts';
import { OutcomeLog } from './outcome-log.ts';
import type { PeerMessage, SealOffer } from './peer-messages.ts';
import { Peers } from './peers.ts';
import { LogGap } from './recorded-order.ts';
import { type Observed, stateOf, waitsOf } from './report.ts';
import { Resumption } from './resumption.ts';
import { RulesLog } from './rules-log.ts';
import {
  decodeSaved,
  encodeSaved,
  foreign,
  isRecent,
  readStateFile,
  type Saved,
  savedUnder,
} from './saved.ts';
import { SealKeeper } from './seal-keeper.ts';
import { SealPacer } from './seal-pacer.ts';
import { SealSearch } from './seal-search.ts';
import { rootOf, SealStore } from './seal-store.ts';
import { SignatureChecks } from './signature-checks.ts';
import { StateFetcher, savedAnew } from './state-fetcher.ts';
import { DivergenceWatch, RepairCounter } from './watch.ts';

const TICK_MS = 100;

/** What a replica needs of its JavaScript runtime besides the ports of its node. */
export interface ReplicaPlatform extends MachinePlatform {
  /**
   * The runtime's version. Members report it to each other, because results of arithmetic can differ between versions.
   */
  readonly runtime: string;
  /** Shows a warning to the programmer, even if the program listens to no event. */
  readonly warn: (warning: RulesWarning) => void;
}

export interface ReplicaOptions {
  readonly node: Node;
  /** The node that the program passed to `replicate`, which may be a wrapper. */
  readonly given: Messenger;
  readonly rules: CheckedRules;
  readonly platform: ReplicaPlatform;
  readonly onProgress?: ((progress: FetchProgress) => void) | undefined;
}

/** The state from which an `Applier` starts. */
interface Start {
  readonly saved: Saved;
  readonly imported?: ImportedState;
}

/** Describes the state that a `StateFetcher` must obtain. */
interface FetchRequest {
  readonly isNewcomer: boolean;
  readonly hadState?: boolean;
  readonly vote?: Saved;
  readonly indexMin: number;
  /** True if this member has diverged, and so accepts only the state of a majority. */
  readonly isRepair?: boolean;
}

/**
 * Runs one state machine at one member. Start reading at `#run`, which alternates between two phases: an `Applier`
 * applies the order to a state, and a `StateFetcher` obtains a state when this member has none, needs messages that the
 * log has dropped, or has diverged.
 *
 * The constructor starts the replica, `whenStarted` resolves once it can serve calls, and `close` saves the state and
 * stops it. In between, `#tick` drives all periodic work. Programs reach it through a `MachineHandle`.
 *
 * At most one phase is active at a time, so the store has only one writer. The index that programs see never goes back:
 * a new applier is served only once it has caught up with the previous one.
 *
 * A seal is a commit that every member makes at the same index, and whose root the members cosign in the outcome log.
 * Peers transfer and compare states at seals. See docs/design/record-and-state.md#the-replica.
 */
export class Replica implements HostedMachine {
  readonly name: string;
  readonly node: Node;
  readonly calls: PendingCalls;
  readonly signatures: SignatureChecks;
  /** Notified when the phase or the status changes, and after each commit. */
  readonly changed = new Condition();
  readonly #options: ReplicaOptions;
  readonly #order: OrderAccess;
  readonly #messages: MachineMessages;
  readonly #peers: Peers;
  readonly #search: SealSearch;
  readonly #sender: ControlSender;
  readonly #disk: RetryingDisk;
  readonly #clocks: ClockWatch;
  readonly #pacer = new SealPacer();
  readonly #repairs = new RepairCounter();
  readonly #ending = aborter();
  readonly #stopTicks: Cancel;
  readonly #running: Promise<void>;
  #sealStore: SealStore | undefined;
  #log: OutcomeLog | undefined;
  /** Present if the cluster was recovered with this machine. */
  #resumption: Resumption | undefined;
  #fetcher: StateFetcher | undefined;
  #applier: Applier | undefined;
  #watch: DivergenceWatch | undefined;
  #scheduler: ControlScheduler | undefined;
  #keeper: SealKeeper | undefined;
  /** Set when the state must be replaced by one from peers. */
  #fetchRequest: FetchRequest | undefined;
  /**
   * The applier whose state programs read. After a fetch it stays the old one until the new one has caught up with it.
   */
  #served: Applier | undefined;
  /** The most recent applier, even if it has ended. It describes the state that the store last held. */
  #latest: Applier | undefined;
  /** What the peers were last told about this machine. */
  #toldHolding: Replica['holding'] | undefined;
  /** The number of callers that wait for a seal. */
  #sealWaiters = 0;
  /** The applier's index when it became known that the others have a later outcome log. */
  #outdatedAt: number | undefined;
  #divergence: Divergence | undefined;
  #reported: MachineState = 'starting';
  #failed: QuorumcastError | undefined;
  /**
   * The original exception behind `#failed`, so that `replicate` can reject with exactly what `initial` or `load`
   * threw.
   */
  #thrown: unknown;
  /** Why the state could not be saved at the end. */
  #unsaved: QuorumcastError | undefined;
  #isClosed = false;
  #isCrashed = false;
  /** True while the start waits for this member's own messages to be ordered again. */
  #isReordering = false;

  /**
   * Starts the replica.
   * @throws QuorumcastError ERR_CONSUMER_BUSY
   */
  constructor(options: ReplicaOptions) {
    const { node, given, rules, platform } = options;
    const { clock } = node.ports;
    this.name = rules.name;
    this.node = node;
    this.#options = options;
    node.machines.add(this);
    this.#order = new OrderAccess(node, given, rules.name, platform);
    this.#messages = new MachineMessages(rules, platform);
    this.signatures = new SignatureChecks({
      node,
      order: this.#order,
      messages: this.#messages,
      machine: rules.name,
      base: () => this.#applier?.base,
    });
    this.#peers = new Peers(node, rules.name, platform.runtime, (from, message) =>
      this.#receive(from, message),
    );
    this.#search = new SealSearch({
      node,
      order: this.#order,
      peers: this.#peers,
      machine: rules.name,
      messages: this.#messages,
      signal: this.#ending.signal,
    });
    this.#sender = new ControlSender(this.#order, clock);
    this.#disk = new RetryingDisk(node, () => this.#review());
    this.#clocks = new ClockWatch(node.name, clock);
    this.calls = new PendingCalls({
      order: this.#order,
      clock,
      random: node.ports.platform.random,
      payloadBytes: () => node.cluster.payloadBytes,
      encoder: () => this.#encoder(),
    });
    this.#stopTicks = clock.every(TICK_MS, () => this.#tick());
    for (const warning of rules.warnings) this.#warn(warning);
    this.#running = this.#run();
  }

  /** Why calls are refused; undefined while the replica works, and after it has closed cleanly. */
  get failed(): QuorumcastError | undefined {
    const diverged = this.#applier?.diverged;
    return (
      this.#failed ?? (diverged && divergedError(this.name, diverged, this.#watch?.remedy ?? 'undecided'))
    );
  }

  /** Like `failed`, but ERR_CLOSED once the replica has ended. */
  get refusal(): QuorumcastError | undefined {
    return this.failed ?? (this.#ending.signal.aborted ? closed(this.name) : undefined);
  }

  /** The applier whose state programs see. Undefined until `whenStarted` resolves. */
  get served(): Applier | undefined {
    return this.#served;
  }

  /** True if the served applier is the active one, so that the store holds the state that programs see. */
  get isCurrent(): boolean {
    return this.#served !== undefined && this.#served === this.#applier;
  }

  get log(): OutcomeLog | undefined {
    return this.#log;
  }

  /** The parts that `differingKeys` needs; undefined until the store is open. */
  get sources(): Sources | undefined {
    return (
      this.#sealStore && { clock: this.node.ports.clock, sealStore: this.#sealStore, search: this.#search }
    );
  }

  /** Aborted when the replica ends. */
  get signal(): Signal {
    return this.#ending.signal;
  }

  get pinned(): number | undefined {
    const applier = this.#applier;
    if (applier === undefined) return this.#fetcher?.pinned;
    if (this.#disk.failure !== undefined || this.#isStranded) return undefined;
    const isDurable = this.node.ports.storage.files !== undefined && applier.machine.unsavable === undefined;
    return isDurable ? applier.committed : applier.index;
  }

  /**
   * True while no peer supplies the messages that follow a fetched state. That can last indefinitely, so the replica
   * must neither pin the log nor slow the member down.
   */
  get #isStranded(): boolean {
    return this.#applier?.recoveryWait !== undefined && this.#resumption?.wait === undefined;
  }

  get isBraking(): boolean {
    const applier = this.#applier;
    if (applier === undefined || this.#disk.failure !== undefined || this.#isStranded) return false;
    return applier.isBraking;
  }

  get isBusy(): boolean {
    if (this.#ending.signal.aborted) return false;
    const isAwaited =
      this.#isReordering || this.#sealWaiters > 0 || this.calls.isHolding || this.#pacer.isUrgent;
    return isAwaited || this.#fetcher !== undefined || this.#watch?.isInvestigating === true;
  }

  get holding(): HostedMachine['holding'] {
    if (this.#applier !== undefined) return this.#applier.isUsed || this.isSigned ? 'used' : 'unused';
    return this.#fetcher?.isNewcomer === true ? 'none' : 'unknown';
  }

  get isSigned(): boolean {
    return (this.#log?.certified ?? 0) > 0 || this.#keeper?.kept !== undefined;
  }

  /** Undefined unless the store has a state that was in use. */
  get #usedState(): UsedState | undefined {
    if (this.#latest?.isUsed !== true) return undefined;
    const mayBeImported = [...this.#options.rules.versions.values()].some(({ form }) => form === 'plain');
    return { base: this.#latest.base, mayBeImported };
  }

  /**
   * Resolves once the state includes everything that this member had ordered when the replica started.
   * @throws QuorumcastError
   */
  async whenStarted(): Promise<void> {
    while (this.#served === undefined) {
      if (this.#ending.signal.aborted) throw this.#thrown ?? this.#failed ?? closed(this.name);
      await this.changed.wait();
    }
  }

  /** Keeps requesting seals until `work` has settled. */
  async sealing<Value>(work: () => Promise<Value>): Promise<Value> {
    this.#sealWaiters += 1;
    this.#sendControlMessages();
    try {
      return await work();
    } finally {
      this.#sealWaiters -= 1;
    }
  }

  /** Resolves at the next change. @throws QuorumcastError why calls are refused; ERR_ABORTED, ERR_TIMEOUT */
  async nextChange(signal: Signal | undefined, what: string): Promise<void> {
    const forget = signal && onAbort(signal, () => this.changed.notify());
    if (this.refusal === undefined && signal?.aborted !== true) await this.changed.wait();
    forget?.();
    if (signal?.aborted === true) throw abortError(signal, what);
    if (this.refusal !== undefined) throw this.refusal;
  }

  async close(): Promise<void> {
    this.#end();
    await this.#running;
    this.#leave();
    const unsaved = this.#unsaved;
    this.#unsaved = undefined;
    if (unsaved !== undefined) throw unsaved;
  }

  beforeEpochEnds(): void {
    if (this.failed === undefined) this.#keeper?.state();
  }

  crash(): void {
    this.#isCrashed = true;
    this.#applier?.crash();
    this.#end();
    this.#leave();
  }

  #end(): void {
    this.#ending.abort();
    this.#disk.giveUp();
    this.changed.notify();
  }

  /** A machine that has stopped stays in the status of its node until it is closed. */
  #leave(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.node.machines.remove(this);
    if (!this.#isCrashed) this.node.inventory.update();
    this.#report('closed', this.#failed?.message ?? 'it was closed');
  }

  async #run(): Promise<void> {
    const { signal } = this.#ending;
    try {
      this.#sealStore = await SealStore.open(this.node, this.name, false);
      this.#log = await OutcomeLog.open(this.node, this.name, this.#sealStore.store);
      let next = await this.#first(this.#sealStore);
      while (!signal.aborted && this.node.state !== 'closed')
        next =
          'saved' in next ? await this.#after(await this.#runApplier(next)) : await this.#fetchState(next);
    } catch (cause) {
      const error = cause instanceof QuorumcastError ? cause : internal(this.name, cause);
      if (!signal.aborted) [this.#failed, this.#thrown] = [error, cause];
      else if (error.code !== 'ERR_ABORTED' && error.code !== 'ERR_CLOSED') this.#unsaved = error;
    }
    await this.#stop();
  }

  async #stop(): Promise<void> {
    // A divergence stays on record.
    this.#failed ??= this.failed ?? this.#unsaved;
    this.#end();
    this.#stopTicks();
    this.#applier = undefined;
    this.#fetcher = undefined;
    this.#watch = undefined;
    this.node.machines.release();
    this.calls.rejectAll(this.#failed ?? closed(this.name));
    if (this.#failed !== undefined && this.node.state !== 'closed') this.#review();
    if (this.node.state === 'closed')
      void this.node.closed.then(({ error }) => {
        this.#failed ??= error;
      });
    this.#peers.close();
    // A failure is tolerable: without this file, a backup of the data directory only lacks the signatures.
    if (!this.#isCrashed && this.#thrown === undefined) await noteLastSeal(this).catch(() => undefined);
    await Promise.allSettled([this.#log?.close(), this.#sealStore?.close()]);
  }

  /**
   * Chooses the starting point: the stored state, the state file of an earlier release, the first message of the order,
   * or a fetch.
   */
  async #first({ store }: SealStore): Promise<Start | FetchRequest> {
    const order = this.#order;
    while (order.first === undefined && !this.#ending.signal.aborted) await this.changed.wait();
    await this.#awaitOwnMessages();
    const saved = store.partial ? undefined : this.#saved();
    // Looking for a recovery reads the definitions of all epochs. A current state cannot be affected by one, so it
    // skips that.
    const isCurrent =
      saved !== undefined &&
      saved.index >= (order.first ?? 1) &&
      isRecent(store.meta, this.node.current.definition);
    const resumption = isCurrent ? undefined : Resumption.of(this.node, this.name, this.#peers);
    this.#resumption = resumption;
    if (saved !== undefined && resumption?.isSince(savedUnder(store.meta)) === false)
      throw foreign(`the state "${this.name}"`);
    if (saved?.isVoter === true) return { isNewcomer: true, vote: saved, indexMin: 0 };
    if (saved !== undefined) return { saved };
    if (resumption?.index === 0 && resumption.isInReach && !store.partial) return { saved: savedAnew(0) };
    // The machine exists, so this member never votes to begin it anew.
    if (resumption !== undefined) return { isNewcomer: false, indexMin: 0 };
    const file = store.partial ? undefined : await readStateFile(this.node, this.name);
    if (file !== undefined) {
      if (
        file.index > order.length &&
        !order.isAcknowledged &&
        this.node.current.definition.previous === undefined
      )
        throw foreign(file.path);
      return { saved: { index: file.index, isUsed: true }, imported: file };
    }
    if (order.first === 1 && !store.partial) return { saved: savedAnew(0) };
    // A member that once had a state is no newcomer. Otherwise the machine would silently begin anew if every operator
    // moved the state away.
    const hadState = !store.partial && order.isAcknowledged;
    return { isNewcomer: !store.partial && !hadState, hadState, indexMin: 0 };
  }

  /**
   * Waits until this member's own commands are ordered again. A crash can undo the last round of the order at this
   * member, if a faulty member's mark helped to decide that round. A command that this member has confirmed is then
   * delivered but not ordered. The start waits only in this case, since programs may start their members one after
   * another.
   */
  async #awaitOwnMessages(): Promise<void> {
    const seq = await this.#order.lastDoubtful((payload) => this.#messages.isCall(payload));
    this.#isReordering = true;
    while (!this.#order.hasOrderedOwn(seq) && !this.#ending.signal.aborted) await this.changed.wait();
    this.#isReordering = false;
  }

  #saved(): Saved | undefined {
    return decodeSaved(this.#sealStore?.store.meta ?? '', this.name, this.node.current.definition);
  }

  async #fetchState({ isNewcomer, hadState, vote, indexMin, isRepair }: FetchRequest): Promise<Start> {
    const sealStore = this.#sealStore as SealStore;
    this.#fetcher = new StateFetcher({
      node: this.node,
      name: this.name,
      order: this.#order,
      sealStore,
      disk: this.#disk,
      peers: this.#peers,
      search: this.#search,
      sender: this.#sender,
      newcomer: isNewcomer ? this.#messages : undefined,
      hadState,
      former: this.#latest,
      vote,
      indexMin,
      isRepair,
      resumption: indexMin === 0 && isRepair !== true ? this.#resumption : undefined,
      signal: this.#ending.signal,
      onProgress: (progress) => this.#options.onProgress?.(progress),
    });
    if (isNewcomer) this.#peers.announce({ isNew: true });
    this.#review();
    this.#fetcher.tick(this.node.ports.clock.nowMs());
    const begins = await this.#fetcher.run();
    if (begins !== undefined) return this.#beginAfter(begins, sealStore.store.partial);
    this.calls.passedOver(passedOver(this.name));
    return { saved: this.#saved() as Saved };
  }

  async #runApplier({ saved, imported }: Start): Promise<Ending> {
    const { node, rules, platform } = this.#options;
    const [sealStore, log] = [this.#sealStore as SealStore, this.#log as OutcomeLog];
    const { store } = sealStore;
    const position = saved.log;
    if (position !== undefined) await this.#disk.write(() => log.continueAt(position));
    const offer = appendSeal(log, saved, store.root);
    if (offer !== undefined) sealStore.add(offer);
    const recovered = this.#resumption;
    const resumption =
      recovered?.isInReach === true && saved.index <= recovered.ordered ? recovered : undefined;
    if (offer === undefined && saved.index === resumption?.index) sealStore.transfer.offer(store.view());
    const [order, messages] = [this.#order, this.#messages];
    const keeper = await SealKeeper.open({ node, order, machine: this.name, messages, sealStore, log });
    const gap =
      saved.gapUntil === undefined ? undefined : new LogGap(node, this.#peers, () => (order.first ?? 1) - 1);
    // The name is the only identifier of the cluster that is the same in all epochs.
    const origin = `${node.cluster.name}/${this.name}`;
    const digests = rulesDigests(rules, platform);
    const rulesLog = new RulesLog(node, this.name);
    const applier = new Applier({
      node,
      order: this.#order,
      store,
      log,
      disk: this.#disk,
      calls: this.calls,
      pacer: this.#pacer,
      machine: new Machine({
        rules,
        store,
        platform,
        self: node.name,
        origin,
        imported,
        countSigned: this.signatures.countSigned,
      }),
      reader: rules.hasClients ? this.signatures : this.#order,
      saved,
      rulesDigests: digests,
      resumption: resumption ?? gap,
      signal: this.#ending.signal,
      digest: this.#options.platform.digest,
      onProgress: () => this.#progressed(applier),
      onCommitted: (sealed) => {
        if (sealed !== undefined) sealStore.add(sealed);
        this.changed.notify();
      },
      onRebased: () => {
        sealStore.withdraw();
        this.#compare(applier);
      },
      onNote: (...note) => keeper.receive(...note),
      onWarning: (warning) => this.#warn(warning),
      onLog: (logged, index) => rulesLog.write(logged, index),
    });
    const { version } = applier.machine;
    if (saved.rules !== undefined && saved.rules !== (digests.get(version) ?? saved.rules))
      this.#warn(editedWarning(this.name, version));
    // A fetched state does not say how long this member has waited.
    applier.setRevisionWaitSince(saved.revisionWaitSince ?? this.#latest?.revisionWaitSince);
    this.#applier = applier;
    this.#keeper = keeper;
    this.#latest = applier;
    this.#fetcher = undefined;
    this.#divergence = saved.diverged ?? this.#divergence;
    this.#outdatedAt = undefined;
    this.#search.end();
    this.#compare(applier);
    const scheduler = new ControlScheduler({
      node,
      name: this.name,
      applier,
      sender: this.#sender,
      pacer: this.#pacer,
      peers: this.#peers,
      messages: this.#messages,
    });
    this.#scheduler = scheduler;
    const ending = await applier.run();
    scheduler.close();
    this.#keeper = undefined;
    if (ending.kind === 'closed' && !this.#isCrashed) await keeper.close();
    return ending;
  }

  /**
   * Starts watching the applier's present outcome log for divergence, if it has one, and tells the peers about that
   * log.
   */
  #compare(applier: Applier): void {
    const { node, name } = this;
    const [sources, log] = [this.sources as Sources, this.#log as OutcomeLog];
    const { base } = log;
    this.#watch?.close();
    this.#watch =
      base === undefined
        ? undefined
        : new DivergenceWatch({
            ...sources,
            applier,
            log,
            base,
            peers: this.#peers,
            repairs: this.#repairs,
            onLocated: (divergence) => {
              const { hint } = divergedError(name, divergence, 'undecided');
              const message = `the state "${name}" of this member ${divergenceText(divergence)}`;
              node.reporter.warn({ code: 'machine-diverged', message, hint });
            },
          });
    this.#peers.announce(base === undefined ? { isImported: true } : { base, began: applier.began });
  }

  /**
   * Cleans up after an applier has ended, and returns the next phase.
   * @throws the error that ends the replica
   */
  async #after(ending: Ending): Promise<Start | FetchRequest> {
    const applier = this.#applier as Applier;
    const [sealStore, log] = [this.#sealStore as SealStore, this.#log as OutcomeLog];
    const request = this.#fetchRequest ?? { isNewcomer: false, indexMin: applier.index };
    this.#fetchRequest = undefined;
    this.#watch?.close();
    if (ending.kind === 'failed') throw ending.error;
    if (ending.kind === 'closed') {
      this.#end();
      this.#unsaved = applier.index > applier.committed ? applier.machine.unsavable : undefined;
      return request;
    }
    if (ending.kind === 'anew' && applier.isUsed) throw begunAnew(this.name);
    this.#applier = undefined;
    this.#watch = undefined;
    this.#peers.announce({});
    sealStore.withdraw();
    log.suspend();
    const { diverged } = applier;
    if (diverged !== undefined)
      await this.#disk.write(() => log.keepOnly(diverged.at ? diverged.size - 1 : 0));
    return ending.kind === 'anew' ? this.#beginAfter(ending.index, true) : request;
  }

  /**
   * Begins with the initial state. Pass `discards` if the store holds keys of another state, which are then deleted.
   */
  async #beginAfter(index: number, discards: boolean): Promise<Start> {
    if (discards) {
      await this.#sealStore?.close();
      this.#sealStore = await SealStore.open(this.node, this.name, true);
    }
    const { store } = this.#sealStore as SealStore;
    const saved = savedAnew(index);
    await this.#disk.write(() => store.commit(new Map(), encodeSaved(saved, this.node.current.definition)));
    return { saved };
  }

  #progressed(applier: Applier): void {
    if (this.#served !== applier && applier.hasReplayed && applier.index >= (this.#served?.index ?? 0)) {
      this.#served = applier;
      this.#review();
      this.changed.notify();
      this.#sendControlMessages();
    } else if (this.#scheduler?.isUrgent === true) this.#sendControlMessages();
    this.calls.release();
  }

  #encoder(): Machine | undefined {
    const machine = this.#applier?.machine;
    if (machine === undefined || machine.isPaused || this.refusal !== undefined) return undefined;
    return machine.tickMs !== undefined && machine.now === 0 ? undefined : machine;
  }

  #receive(from: string, message: PeerMessage): void {
    const used = this.#usedState;
    const fits = ({ base }: SealOffer): boolean =>
      used === undefined || continues(used, base, this.#peers, this.#order.epoch.f);
    if (message.kind === 'proven' && !fits(message.offer)) return;
    if (message.kind === 'proven') this.#search.receive(from, message);
    else if (message.kind === 'offers') this.#search.receive(from, { offers: message.offers.filter(fits) });
    else if (message.kind !== 'want') this.#watch?.comparison.receive(from, message);
    else {
      this.#peers.send(from, { kind: 'offers', offers: this.#sealStore?.offers ?? [] });
      const kept = this.#keeper?.kept;
      if (kept !== undefined) this.#peers.send(from, { kind: 'proven', ...kept });
      if (message.fresh && this.#watch !== undefined) this.#pacer.demand(from, this.node.ports.clock.nowMs());
    }
  }

  #tick(): void {
    const nowMs = this.node.ports.clock.nowMs();
    const applier = this.#applier;
    if (this.node.state === 'closed') return;
    const used = this.#usedState;
    if (used !== undefined && begunAnewAt(used, this.#peers).length > this.#order.epoch.f) {
      this.#failed ??= begunAnew(this.name);
      this.#end();
      return;
    }
    this.#fetcher?.tick(nowMs);
    if (applier !== undefined && !applier.isEnded) {
      applier.tick(nowMs);
      this.#keeper?.tick(nowMs);
      if (this.isCurrent && applier.machine.unsealedWork === 0 && this.#keeper?.isStale) this.#pacer.want();
      this.#fetchRequest = this.#fetchRequestOf(applier, nowMs);
      if (this.#fetchRequest !== undefined) applier.end({ kind: 'replaced' });
      this.#sendControlMessages();
      this.calls.release();
    }
    if (this.#served === undefined) this.changed.notify();
    this.#review();
    this.#watchClocks();
    this.calls.confirm(({ base, leaf }) => this.#isShared(base, leaf + 1));
  }

  /** Whether a quorum has this member's outcome log up to this size. */
  #isShared(base: number, size: number): boolean {
    const { names, f } = this.#order.epoch;
    const agreeing = this.#log?.base === base ? (this.#watch?.comparison.agreeing(size) ?? 0) : 0;
    return 2 * agreeing > names.length + f;
  }

  #watchClocks(): void {
    this.#clocks.observe(this.#reported === 'running' ? this.#applier?.machine : undefined);
    for (const { message, ...warning } of this.#clocks.warnings(this.#order.epoch))
      this.node.reporter.warn({ ...warning, message: `the state machine "${this.name}": ${message}` });
  }

  /**
   * Returns a request if the state must now be replaced by one from peers. While that may become necessary, it asks
   * peers for seals.
   */
  #fetchRequestOf(applier: Applier, nowMs: number): FetchRequest | undefined {
    const { epoch, first = 1 } = this.#order;
    const [search, watch] = [this.#search, this.#watch];
    const isRepair = watch?.tick(epoch) === true;
    this.#divergence = applier.diverged ?? this.#divergence;
    if (isRepair) {
      this.#repairs.add(nowMs);
      return { isNewcomer: false, indexMin: watch?.wantsSealsFrom ?? 0, isRepair };
    }
    // True if the others have begun an outcome log at an index that this member passed without noticing the vote.
    const { base = -1, index } = applier;
    const isOutdated =
      applier.hasReplayed && this.#peers.withLog((other) => other > base && other <= index).length > epoch.f;
    // The messages before the log may no longer be available anywhere, but peers that applied them can offer a later
    // seal.
    if (applier.recoveryWait !== undefined) {
      search.ask(nowMs, !this.#isStranded);
      const isPassed = search.trusted(index + 1) !== undefined;
      // Perhaps only a faulty member has that later seal, so the fetch may also return to the present one.
      return isPassed ? { isNewcomer: false, indexMin: applier.startIndex } : undefined;
    }
    this.#outdatedAt = isOutdated ? (this.#outdatedAt ?? index) : undefined;
    const indexMin = this.#outdatedAt ?? watch?.wantsSealsFrom;
    if (indexMin === undefined) {
      if (this.#sealWaiters === 0) search.end();
      else search.ask(nowMs, false);
      return undefined;
    }
    const vouched = search.best(Math.max(indexMin, first - 1), epoch.f + 1);
    // A member that waits for a majority to form does not need a stream of new seals to notice it.
    const isPatient = !isOutdated && this.#sealWaiters === 0 && watch?.isStalemate === true;
    search.ask(nowMs, isPatient || (isOutdated && vouched !== undefined));
    const isThere =
      isOutdated && vouched !== undefined && vouched.offer.base > base && vouched.offer.index <= index;
    return isThere ? { isNewcomer: false, indexMin } : undefined;
  }

  /** Sends the control messages that are due. None are sent during replay, because they would answer old requests. */
  #sendControlMessages(): void {
    if (this.isCurrent && this.#applier?.isEnded === false)
      this.#scheduler?.announce(this.#order.epoch, this.#sealWaiters > 0);
  }

  #warn(warning: RulesWarning): void {
    this.#options.platform.warn(warning);
    this.node.reporter.warn({ code: 'machine-rules', message: warning.message, hint: warning.hint });
  }

  #observed(): Observed {
    return {
      name: this.name,
      failed: this.#failed,
      diskFailure: this.#disk.failure,
      damage: this.#sealStore?.damage ?? this.#log?.damage,
      fetcher: this.#fetcher,
      applier: this.#applier,
      watch: this.#watch,
      isCurrent: this.isCurrent,
      isReordering: this.#isReordering,
      clocks: this.#clocks,
      peers: this.#peers,
      epoch: this.#order.epoch,
      ordered: this.#order.length,
      nowMs: this.node.ports.clock.nowMs(),
    };
  }

  /** Reports a change of status, and rejects the pending calls if the replica has failed or diverged. */
  #review(): void {
    if (this.holding !== this.#toldHolding) this.node.inventory.update();
    this.#toldHolding = this.holding;
    const observed = this.#observed();
    const state = stateOf(observed);
    if (state === this.#reported || this.#isClosed) return;
    const { failed } = this;
    if (failed !== undefined) this.calls.rejectAll(failed);
    this.node.machines.release();
    this.changed.notify();
    this.#report(
      state,
      state === 'running' ? 'it is current' : (waitsOf(observed)[0]?.text ?? 'it opens its state'),
    );
  }

  #report(to: MachineState, reason: string): void {
    const from = this.#reported;
    this.#reported = to;
    this.node.reporter.machine({ name: this.name, from, to, reason }, this.failed?.hint);
  }

  status(): MachineStatus {
    const observed = this.#observed();
    const state = this.#isClosed ? 'closed' : stateOf(observed);
    const waitsFor = waitsOf(observed);
    const applier = this.#applier ?? this.#served;
    const index = applier?.index ?? 0;
    const version = applier?.machine.version ?? 1;
    const clients = applier?.machine.clients;
    const [seal] = this.#sealStore?.offers ?? [];
    const log = this.#log;
    const divergence = this.#divergence;
    return {
      name: this.name,
      form: this.#options.rules.versions.get(version)?.form === 'plain' ? 'object' : 'keys',
      state,
      ready: state === 'running',
      reasons: waitsFor.map(({ text }) => text),
      waitsFor,
      error: this.failed?.code,
      index,
      lag: Math.max(0, observed.ordered - index),
      saved: applier?.committed ?? 0,
      seal: seal && { index: seal.index, root: toHex(rootOf(seal)) },
      version,
      ...(applier?.machine.tickMs !== undefined && applier.machine.now > 0 && { now: applier.machine.now }),
      outcomes:
        log?.base === undefined ? undefined : { base: log.base, size: log.size, certified: log.certified },
      ...(clients && { clients: { idsUsed: clients.usedBy(this.node.name, observed.epoch.names.length) } }),
      pending: this.calls.count,
      progress: this.#fetcher?.progress,
      divergence: divergence && {
        members: divergence.members,
        index: divergence.index,
        at: divergence.at,
        keys: divergence.keys,
      },
      repairs: this.#repairs.count(observed.nowMs),
      members: this.#peers.runtimes,
    };
  }
}

function closed(name: string): QuorumcastError {
  return new QuorumcastError('ERR_CLOSED', `the state machine "${name}" was closed here`, {
    hint: 'a command that was accepted is still carried out: repeat it with its idempotency key to learn its result',
    retryable: true,
  });
}

function passedOver(name: string): QuorumcastError {
  return new QuorumcastError(
    'ERR_RETENTION',
    `this member skipped the command when it fetched the state "${name}"`,
    {
      hint: 'the command may have been applied: repeat it with its idempotency key to learn its result',
      definite: false,
      retryable: true,
    },
  );
}

function begunAnew(name: string): QuorumcastError {
  return new QuorumcastError(
    'ERR_DIVERGED',
    `the other members had no state "${name}" and have begun it anew`,
    {
      hint: 'this member keeps the old state, perhaps its last copy: docs/design/record-and-state.md, "Another beginning", says how to go on with either',
    },
  );
}

function internal(name: string, cause: unknown): QuorumcastError {
  return new QuorumcastError('ERR_INTERNAL', `the state machine "${name}" ended: ${reasonOf(cause)}`, {
    cause,
  });
}
