import { aborter } from '../../../base/abort.ts';
import { assert } from '../../../base/assert.ts';
import { toHex } from '../../../base/bytes.ts';
import { memoryHint } from '../../../base/memory-hint.ts';
import { QuorumcastError } from '../../../base/quorumcast-error.ts';
import { reasonOf } from '../../../base/reason.ts';
import { onAbort, type Signal } from '../../../base/signal.ts';
import type { Divergence, FetchProgress, MachineState, MachineStatus } from '../../../node/calls/machines.ts';
import { abortError, Condition } from '../../../node/calls/wait.ts';
import type { Cancel } from '../../../node/clock.ts';
import type { LoadedRules, MigrationPlan } from '../../../node/loaded-rules.ts';
import type { HostedMachine } from '../../../node/machines.ts';
import type { Node } from '../../../node/node.ts';
import { agreedRulesOf } from '../../../proof/agreed-rules.ts';
import type { Applier } from '../apply/applier.ts';
import { PendingCalls } from '../apply/calls.ts';
import { SignatureChecks } from '../apply/signature-checks.ts';
import { begunAnewAt, continues, type UsedState } from '../beginning/lineage.ts';
import { misspeltError } from '../beginning/misspelt.ts';
import { ClockWatch } from '../control/clock-watch.ts';
import { Timekeeper } from '../control/timekeeper.ts';
import { divergedError, type Sources } from '../divergence/divergence.ts';
import { RepairCounter } from '../divergence/watch.ts';
import type { Machine } from '../executor/machine.ts';
import type { MachinePlatform } from '../executor/model/platform.ts';
import type { RulesWarning } from '../executor/model/steps.ts';
import { isProcessingMessages } from '../executor/next-action.ts';
import { MachineMessages } from '../executor/outgoing.ts';
import { type CheckedRules, ON_DEMAND } from '../executor/rules/check-rules.ts';
import type { Access } from '../executor/rules/public-access.ts';
import { ControlSender } from '../messaging/control-sender.ts';
import { OrderAccess } from '../messaging/order-access.ts';
import type { PeerMessage, SealOffer } from '../messaging/peer-messages.ts';
import { Peers } from '../messaging/peers.ts';
import { RetryingDisk } from '../outcomes/committer.ts';
import { OutcomeLog } from '../outcomes/outcome-log.ts';
import { decodeSaved, encodeSaved, type Saved } from '../outcomes/saved.ts';
import { noteLastSeal } from '../seals/last-seal.ts';
import { SealPacer } from '../seals/seal-pacer.ts';
import { SealSearch } from '../seals/seal-search.ts';
import { rootOf, SealStore } from '../seals/seal-store.ts';
import { ApplyingPhase, type ReplicaParts } from './applying-phase.ts';
import { type Observed, stateOf, waitsOf } from './report.ts';
import type { Resumption } from './resumption.ts';
import {
  type ApplyRequest,
  type FetchRequest,
  findStartingPoint,
  type PhaseRequest,
} from './starting-point.ts';
import { StateFetcher, savedAnew } from './state-fetcher.ts';

const TICK_MS = 100;
/** A longer time between two ticks means that the process was suspended. */
const SUSPENDED_MS = 5_000;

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
  readonly rules: CheckedRules;
  readonly platform: ReplicaPlatform;
  readonly onProgress?: ((progress: FetchProgress) => void) | undefined;
}

/**
 * What a replica is doing. It begins with `opening`, alternates between `applying` and `fetching`, and can go to
 * `stopped` from any phase. A phase lasts until the next one is ready.
 */
type Phase =
  /** Opens the store and the outcome log, and finds the starting point. */
  | { readonly kind: 'opening' }
  /**
   * Interrupts `opening` after a crash that may have undone this member's last round of the total order. Waits until
   * this member's own commands have their indexes again.
   */
  | { readonly kind: 'reordering' }
  /** Has a state, and applies the order to it. */
  | ApplyingPhase
  /** Has given up its state, and prepares the store and the outcome log for the next one. */
  | { readonly kind: 'discarding' }
  /** Has no usable state, and obtains one from peers or by a vote to begin the machine. */
  | { readonly kind: 'fetching'; readonly fetcher: StateFetcher }
  | { readonly kind: 'stopped' };

/**
 * Runs one state machine at one member. The node supplies the totally ordered log. The replica applies it, and fetches a
 * state from peers when it has none, needs messages that the log has dropped, or has diverged. Start reading at `#run`,
 * which leads from one `Phase` to the next.
 *
 * A seal is what Raft calls a snapshot, except that every member makes it at the same index, so that peers can compare
 * and vouch for it. The outcome log lists the results of commands and the roots of seals, and the members cosign it. A
 * commit is a write of the state to the local store. See src/clusters/machine/replica/README.md.
 *
 * The constructor starts the replica, `whenStarted` resolves once it can serve calls, and `close` saves the state and
 * stops it. In between, `#tick` drives the periodic work. Programs reach it through a `MachineHandle`.
 *
 * Only the present phase writes to the store. The index that programs see never goes back: a new applier is served only
 * once it has caught up with the previous one.
 */
export class Replica implements HostedMachine {
  readonly name: string;
  readonly node: Node;
  readonly calls: PendingCalls;
  readonly signatures: SignatureChecks;
  readonly time: Timekeeper;
  /** Notified when the status or the served applier changes, and after each commit. */
  readonly changed = new Condition();
  readonly #options: ReplicaOptions;
  readonly #parts: ReplicaParts;
  readonly #clocks: ClockWatch;
  readonly #ending = aborter();
  readonly #stopTicks: Cancel;
  readonly #running: Promise<void>;

  #phase: Phase = { kind: 'opening' };

  // `#sealStore`, `#log` and `#resumption` are set while the replica opens, and are kept from then on.
  #sealStore: SealStore | undefined;
  #log: OutcomeLog | undefined;
  /**
   * Present if the cluster was restarted from a backup that included this machine. It describes the recovered state.
   */
  #resumption: Resumption | undefined;

  /**
   * The applier whose state programs read. After a fetch it stays the old one until the new one has caught up with it.
   */
  #served: Applier | undefined;
  /** The most recent applier, even if it has ended. It describes the state that the store last held. */
  #latest: Applier | undefined;
  /**
   * The last version of the rules whose functions this program lacked, in a machine that is changing to agreed rules.
   * Only states of later versions are fetched.
   */
  #lackedVersion: number | undefined;
  /** The number of callers that wait for a seal. */
  #sealWaiters = 0;
  /** When `#watchClocks` last ran, on the monotonic clock. A long interval shows that the process was suspended. */
  #watchedMs = 0;
  /** The last divergence. The status still shows it after the repair. */
  #divergence: Divergence | undefined;
  /**
   * This member's last announcement to its peers of whether it has a state of this machine, and whether that is in use.
   */
  #toldHolding: string | undefined;
  /** The state that was last reported to the node's listeners. */
  #reported: MachineState = 'starting';

  /** The error that has stopped the replica. */
  #failed: QuorumcastError | undefined;
  /**
   * The original exception behind `#failed`, so that `replicate` can reject with exactly what `initial` or `load`
   * threw.
   */
  #thrown: unknown;
  /** Why the state could not be saved at the end. */
  #unsaved: QuorumcastError | undefined;
  /** True once the node no longer lists this machine. */
  #isClosed = false;
  #isCrashed = false;

  /**
   * Starts the replica.
   * @throws QuorumcastError ERR_CONSUMER_BUSY
   */
  constructor(options: ReplicaOptions) {
    const { node, rules, platform } = options;
    const { name } = rules;
    const { clock } = node.ports;
    const { signal } = this.#ending;
    this.name = name;
    this.node = node;
    this.#options = options;
    node.machines.add(this);
    const order = new OrderAccess(node, name);
    const messages = new MachineMessages(rules, platform);
    const base = (): number | undefined => this.#applying?.applier.base;
    this.signatures = new SignatureChecks({ node, order, messages, machine: name, base });
    const peers = new Peers(node, name, platform.runtime, (from, message) => this.#receive(from, message));
    this.#clocks = new ClockWatch(node.name, clock);
    this.calls = new PendingCalls({
      order,
      clock,
      random: node.ports.platform.random,
      payloadBytes: () => node.cluster.payloadBytes,
      encoder: () => this.#encoder(),
    });
    this.#parts = {
      node,
      name,
      rules,
      platform,
      order,
      messages,
      peers,
      search: new SealSearch({ node, order, peers, machine: name, messages, signal }),
      sender: new ControlSender(order, clock),
      disk: new RetryingDisk(node, () => this.#review()),
      calls: this.calls,
      signatures: this.signatures,
      pacer: new SealPacer(),
      repairs: new RepairCounter(),
      signal,
    };
    this.time = new Timekeeper({
      ...this.#parts,
      applier: () => (this.isCurrent && this.#served?.isEnded === false ? this.#served : undefined),
      hasCommands: () => this.calls.hasCommands,
    });
    this.#stopTicks = clock.every(TICK_MS, () => this.#tick());
    for (const warning of rules.warnings) this.#warn(warning);
    this.#running = this.#run();
  }

  get #applying(): ApplyingPhase | undefined {
    return this.#phase.kind === 'applying' ? this.#phase : undefined;
  }

  get #fetcher(): StateFetcher | undefined {
    return this.#phase.kind === 'fetching' ? this.#phase.fetcher : undefined;
  }

  /** Why calls are refused; undefined while the replica works, and after it has closed cleanly. */
  get failed(): QuorumcastError | undefined {
    const phase = this.#applying;
    const diverged = phase?.applier.diverged;
    return (
      this.#failed ?? (diverged && divergedError(this.name, diverged, phase?.watch?.remedy ?? 'undecided'))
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

  /**
   * Whether the applier that programs read from is also the running one, so that the store holds the state they see.
   */
  get isCurrent(): boolean {
    return this.#served !== undefined && this.#served === this.#applying?.applier;
  }

  get log(): OutcomeLog | undefined {
    return this.#log;
  }

  /** The parts that `differingKeys` needs; undefined until the store is open. */
  get sources(): Sources | undefined {
    return (
      this.#sealStore && {
        clock: this.node.ports.clock,
        sealStore: this.#sealStore,
        search: this.#parts.search,
      }
    );
  }

  /** Aborted when the replica ends. */
  get signal(): Signal {
    return this.#ending.signal;
  }

  get pinned(): number | undefined {
    const phase = this.#phase;
    if (phase.kind === 'fetching') return phase.fetcher.pinned;
    // Keep the whole log until the first applier starts: a new machine with agreed rules is computed from the ordered
    // messages alone.
    if (
      this.#latest === undefined &&
      phase.kind !== 'stopped' &&
      this.#options.rules.beginsWithoutRules === true
    )
      return (this.#parts.order.first ?? 1) - 1;
    if (phase.kind !== 'applying' || this.#parts.disk.failure !== undefined || phase.isStranded)
      return undefined;
    const { applier } = phase;
    const isDurable = this.node.ports.storage.files !== undefined && applier.machine.unsavable === undefined;
    return isDurable ? applier.committed : applier.index;
  }

  get isBraking(): boolean {
    const phase = this.#phase;
    if (phase.kind !== 'applying' || !phase.applier.isBraking) return false;
    return this.#parts.disk.failure === undefined && !phase.isStranded;
  }

  get isBusy(): boolean {
    if (this.#ending.signal.aborted) return false;
    const phase = this.#phase;
    if (phase.kind === 'reordering' || phase.kind === 'fetching') return true;
    if (phase.kind === 'applying' && phase.watch?.isInvestigating === true) return true;
    const deployment = this.#applying?.applier.machine.deploymentStatus(this.#parts.order.epoch);
    if (deployment?.kind === 'awaited' && this.#applying?.scheduler.withheldRules === undefined) return true;
    if (this.time.isAwaited) return true;
    return this.#sealWaiters > 0 || this.calls.isHolding || this.#parts.pacer.isUrgent;
  }

  get holding(): HostedMachine['holding'] {
    const phase = this.#phase;
    if (phase.kind === 'applying') return phase.applier.isUsed || this.isSigned ? 'used' : 'unused';
    return phase.kind === 'fetching' && phase.fetcher.isNewcomer ? 'none' : 'unknown';
  }

  get isFetching(): boolean {
    const phase = this.#phase;
    if (phase.kind !== 'applying') return phase.kind === 'fetching';
    return phase.applier.index < (this.#parts.order.first ?? 1) - 1;
  }

  get isSigned(): boolean {
    return (this.#log?.certified ?? 0) > 0 || this.#applying?.keeper?.kept !== undefined;
  }

  /**
   * Describes the stored state if correct members have used it, in which case only an operator may replace it by an
   * unrelated one; otherwise undefined.
   */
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

  /**
   * Resolves once the outcome log has an entry for every command applied so far. Entries can be delayed by the commit
   * of a seal, and by hashing.
   * @throws as `nextChange`
   */
  async whenLogged(applier: Applier, signal: Signal | undefined): Promise<void> {
    const log = this.#log as OutcomeLog;
    const { base = 0, outcomes } = applier;
    if (log.size < outcomes) applier.afterOutcomes(() => this.changed.notify());
    while (log.size < outcomes && log.base === base) await this.nextChange(signal, 'the receipt');
  }

  async close(): Promise<void> {
    this.#end();
    await this.#running;
    this.#leave();
    const unsaved = this.#unsaved;
    this.#unsaved = undefined;
    if (unsaved !== undefined) throw unsaved;
  }

  ensureSeal(): boolean {
    return this.failed !== undefined || (this.#applying?.ensureSeal() ?? true);
  }

  beforeEpochEnds(): void {
    if (this.failed === undefined) this.#applying?.keeper?.broadcastSealDigests();
  }

  onMessagesDropped(error: QuorumcastError): void {
    this.calls.passedOver(error);
  }

  crash(): void {
    this.#isCrashed = true;
    this.#applying?.crash();
    this.#end();
    this.#leave();
  }

  /** Makes the present phase end, after which `#run` stops the replica. */
  #end(): void {
    this.#ending.abort();
    this.#parts.disk.giveUp();
    this.changed.notify();
  }

  /**
   * Removes the machine from its node's list and reports it as closed. Until then, even a machine that has stopped
   * stays in the node's status.
   */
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
      let next = await this.#open();
      while (!signal.aborted && this.node.state !== 'closed')
        next = next.kind === 'apply' ? await this.#applyOrder(next) : await this.#fetchState(next);
    } catch (cause) {
      const error = cause instanceof QuorumcastError ? cause : internal(this.name, cause);
      if (!signal.aborted) [this.#failed, this.#thrown] = [error, cause];
      else if (error.code !== 'ERR_ABORTED' && error.code !== 'ERR_CLOSED') this.#unsaved = error;
    }
    await this.#stop();
  }

  /** Opens the files, waits until the order can be read, and returns the request for the first phase. */
  async #open(): Promise<PhaseRequest> {
    const { node, name, order, peers, signal } = this.#parts;
    this.#sealStore = await SealStore.open(node, name, false);
    const { store } = this.#sealStore;
    this.#log = await OutcomeLog.open(node, name, store, this.#options.platform);
    while (order.first === undefined && !signal.aborted) await this.changed.wait();
    await this.#awaitOwnMessages();
    const { request, resumption } = await findStartingPoint({ node, name, order, peers, store, signal });
    this.#resumption = resumption;
    return request;
  }

  /**
   * Waits until this member's own commands are ordered again. A crash can undo the last round of the order at this
   * member, if a faulty member's vote helped to decide that round. A command that this member has confirmed is then
   * delivered but not ordered. The start waits only in this case, since programs may start their members one after
   * another.
   */
  async #awaitOwnMessages(): Promise<void> {
    const { order, messages, signal } = this.#parts;
    const seq = await order.lastDoubtful((payload) => messages.isCall(payload));
    this.#phase = { kind: 'reordering' };
    while (!order.hasOrderedOwn(seq) && !signal.aborted) await this.changed.wait();
    this.#phase = { kind: 'opening' };
  }

  /**
   * Applies the order to one state, until that state must be replaced or the replica ends.
   * @throws the error that ends the replica
   */
  async #applyOrder(request: ApplyRequest): Promise<PhaseRequest> {
    const phase = await ApplyingPhase.open({
      ...this.#parts,
      request,
      sealStore: this.#sealStore as SealStore,
      log: this.#log as OutcomeLog,
      resumption: this.#resumption,
      onProgress: (applying) => this.#progressed(applying),
      onCommitted: () => this.changed.notify(),
      onWarning: (warning) => this.#warn(warning),
    });
    const { applier } = phase;
    this.#phase = phase;
    this.#latest = applier;
    this.#divergence = request.saved.diverged ?? this.#divergence;
    const ending = await phase.run();
    if (ending.kind === 'failed') {
      // Lacking the functions of a version is not fatal if the machine has changed to agreed rules, which need no
      // functions: fetch a later state instead.
      const isAgreed = agreedRulesOf(this.node.current.definition, this.name) !== undefined;
      if (!isAgreed || ending.lackedVersion === undefined) throw ending.error;
      this.#lackedVersion = ending.lackedVersion;
    }
    if (ending.kind === 'closed') {
      this.#end();
      this.#unsaved = applier.index > applier.committed ? applier.machine.unsavable : undefined;
      return phase.fetchRequest;
    }
    if (ending.kind === 'anew' && applier.isUsed) throw begunAnew(this.name);
    await this.#discard(applier);
    return ending.kind === 'anew' ? this.#beginAfter(ending.index, true) : phase.fetchRequest;
  }

  /** Stops offering the state of an applier that has ended, and drops the outcomes in which it has diverged. */
  async #discard({ diverged }: Applier): Promise<void> {
    const { peers, disk } = this.#parts;
    const log = this.#log as OutcomeLog;
    this.#phase = { kind: 'discarding' };
    peers.announce({});
    this.#sealStore?.withdraw();
    log.suspend();
    if (diverged !== undefined) await disk.write(() => log.keepOnly(diverged.at ? diverged.size - 1 : 0));
  }

  /** Obtains a state: that of the peers, or the initial one if the members vote to begin the machine. */
  async #fetchState({ indexMin, isNewcomer, hadState, vote, isRepair }: FetchRequest): Promise<ApplyRequest> {
    const { node, name, messages, peers } = this.#parts;
    const sealStore = this.#sealStore as SealStore;
    const fetcher = new StateFetcher({
      ...this.#parts,
      sealStore,
      newcomer: isNewcomer === true ? messages : undefined,
      hadState,
      former: this.#latest,
      vote,
      indexMin,
      isRepair,
      resumption: indexMin === 0 && isRepair !== true ? this.#resumption : undefined,
      onProgress: (progress) => this.#options.onProgress?.(progress),
    });
    this.#phase = { kind: 'fetching', fetcher };
    if (isNewcomer === true) peers.announce({ isNew: true });
    this.#review();
    fetcher.tick(node.ports.clock.nowMs());
    const begins = await fetcher.run();
    if (begins !== undefined) return this.#beginAfter(begins, sealStore.store.partial);
    this.calls.passedOver(passedOver(name));
    return {
      kind: 'apply',
      saved: decodeSaved(sealStore.store.meta, name, node.current.definition) as Saved,
    };
  }

  /**
   * Begins with the initial state. Pass `discards` if the store holds keys of another state, which are then deleted.
   */
  async #beginAfter(index: number, discards: boolean): Promise<ApplyRequest> {
    if (discards) {
      await this.#sealStore?.close();
      this.#sealStore = await SealStore.open(this.node, this.name, true);
    }
    const { store } = this.#sealStore as SealStore;
    const saved = savedAnew(index);
    await this.#parts.disk.write(() =>
      store.commit(new Map(), encodeSaved(saved, this.node.current.definition)),
    );
    return { kind: 'apply', saved };
  }

  async #stop(): Promise<void> {
    // Keep the error, so that a divergence is still reported after the replica has stopped.
    this.#failed ??= this.failed ?? this.#unsaved;
    this.#end();
    this.#stopTicks();
    this.#phase = { kind: 'stopped' };
    this.time.progressed();
    this.node.machines.release();
    this.calls.rejectAll(this.#failed ?? closed(this.name));
    if (this.#failed !== undefined && this.node.state !== 'closed') this.#review();
    if (this.node.state === 'closed')
      void this.node.closed.then(({ error }) => {
        this.#failed ??= error;
      });
    this.#parts.peers.close();
    // Save the last signed seal for backups. A failure is tolerable: a backup of the data directory
    // then only lacks the signatures.
    if (!this.#isCrashed && this.#thrown === undefined) await noteLastSeal(this).catch(() => undefined);
    await Promise.allSettled([this.#log?.close(), this.#sealStore?.close()]);
  }

  /**
   * Called after messages were applied. Lets programs read the applier's state once it has caught up, and sends the
   * messages that were waiting for its progress.
   */
  #progressed({ applier, scheduler }: ApplyingPhase): void {
    // Do not serve an applier that has stopped for lack of rule functions while the machine changes to agreed rules: a
    // later state is about to be fetched.
    const isLacking = applier.machine.next.kind === 'stop';
    if (isLacking && agreedRulesOf(this.node.current.definition, this.name) !== undefined) return;
    if (this.#served !== applier && applier.hasReplayed && applier.index >= (this.#served?.index ?? 0)) {
      this.#served = applier;
      this.#review();
      this.changed.notify();
      this.#sendControlMessages();
    } else if (scheduler.isUrgent) this.#sendControlMessages();
    this.time.progressed();
    this.calls.release();
  }

  /** The machine that encodes this member's commands; undefined while they must be held back. */
  #encoder(): Machine | undefined {
    const machine = this.#applying?.applier.machine;
    if (machine === undefined || machine.isPaused || this.refusal !== undefined) return undefined;
    assert(
      this.#applying?.applier.diverged === undefined,
      'a member whose state has diverged must not send new commands',
    );
    if (machine.tickMs === ON_DEMAND)
      return !this.calls.hasCommands || (this.isCurrent && this.time.admits()) ? machine : undefined;
    if (machine.tickMs === undefined) return machine;
    return machine.now > 0 && machine.isAwake(this.#parts.order.epoch) ? machine : undefined;
  }

  /**
   * Handles a message from the replica at another member. Offered seals are ignored if they do not
   * continue this member's state, as after the machine was begun anew.
   */
  #receive(from: string, message: PeerMessage): void {
    const { order, peers, search } = this.#parts;
    const used = this.#usedState;
    const fits = ({ base, version }: SealOffer): boolean =>
      version > (this.#lackedVersion ?? -1) &&
      (used === undefined || continues(used, base, peers, order.epoch.f));
    if (message.kind === 'proven') {
      if (fits(message.offer)) search.receive(from, message);
    } else if (message.kind === 'offers') search.receive(from, { offers: message.offers.filter(fits) });
    else if (message.kind === 'want') this.#offerSeals(from, message.fresh);
    else if (message.kind === 'time') this.time.peerAsked();
    else this.#applying?.watch?.comparison.receive(from, message);
  }

  /**
   * Tells a peer which seals it can fetch here. `wantsFresh` is true if it also asks for a new one.
   */
  #offerSeals(peer: string, wantsFresh: boolean): void {
    const { peers, pacer } = this.#parts;
    const phase = this.#applying;
    peers.send(peer, { kind: 'offers', offers: this.#sealStore?.offers ?? [] });
    const kept = phase?.keeper?.kept;
    if (kept !== undefined) peers.send(peer, { kind: 'proven', ...kept });
    if (wantsFresh && phase?.watch !== undefined) pacer.demand(peer, this.node.ports.clock.nowMs());
  }

  #tick(): void {
    const { order, peers } = this.#parts;
    const nowMs = this.node.ports.clock.nowMs();
    if (this.node.state === 'closed') return;
    const used = this.#usedState;
    if (used !== undefined && begunAnewAt(used, peers).length > order.epoch.f) {
      this.#failed ??= begunAnew(this.name);
      this.#end();
      return;
    }
    const phase = this.#phase;
    if (phase.kind === 'fetching') phase.fetcher.tick(nowMs);
    else if (phase.kind === 'applying' && !phase.applier.isEnded) {
      phase.tick(nowMs, this.isCurrent, this.#sealWaiters > 0);
      this.#divergence = phase.applier.diverged ?? this.#divergence;
      this.#sendControlMessages();
      this.calls.release();
    }
    if (this.#served === undefined) this.changed.notify();
    this.#review();
    this.time.tick();
    this.#watchClocks(nowMs);
    this.calls.confirm(({ base, leaf }) => this.#isShared(base, leaf + 1));
  }

  /** Whether a quorum of members has the same outcome log as this member, up to this size. */
  #isShared(base: number, size: number): boolean {
    const { names, f } = this.#parts.order.epoch;
    const agreeing = this.#log?.base === base ? (this.#applying?.watch?.comparison.agreeing(size) ?? 0) : 0;
    return 2 * agreeing > names.length + f;
  }

  #watchClocks(nowMs: number): void {
    const wasSuspended = nowMs - this.#watchedMs > SUSPENDED_MS;
    const shouldMove = this.#reported === 'running' && !this.time.isResting && !wasSuspended;
    this.#watchedMs = nowMs;
    this.#clocks.observe(shouldMove ? this.#applying?.applier.machine : undefined);
    for (const { message, ...warning } of this.#clocks.warnings(this.#parts.order.epoch))
      this.node.reporter.warn({ ...warning, message: `the state machine "${this.name}": ${message}` });
  }

  /** Sends the control messages that are due. None are sent during replay, because they would answer old requests. */
  #sendControlMessages(): void {
    const phase = this.#applying;
    if (this.isCurrent && phase?.applier.isEnded === false)
      phase.scheduler.announce(this.#parts.order.epoch, this.#sealWaiters > 0, this.calls.hasCommands);
  }

  #warn(warning: RulesWarning): void {
    this.#options.platform.warn(warning);
    this.node.reporter.warn({ code: 'machine-rules', message: warning.message, hint: warning.hint });
  }

  #observed(): Observed {
    return {
      name: this.name,
      failed: this.#failed,
      misspelt: misspeltError(this.node, this.name),
      diskFailure: this.#parts.disk.failure,
      damage: this.#sealStore?.damage ?? this.#log?.damage,
      fetcher: this.#fetcher,
      applier: this.#applying?.applier,
      watch: this.#applying?.watch,
      isCurrent: this.isCurrent,
      awaitsClocks: this.time.isBlocking,
      isReordering: this.#phase.kind === 'reordering',
      lackedVersion: this.#lackedVersion,
      withheldRules: this.#applying?.scheduler.withheldRules,
      clocks: this.#clocks,
      peers: this.#parts.peers,
      epoch: this.#parts.order.epoch,
      ordered: this.#parts.order.length,
      nowMs: this.node.ports.clock.nowMs(),
    };
  }

  /** Reports a change of status, and rejects the pending calls if the replica has failed or diverged. */
  #review(): void {
    const holding = `${this.holding} ${this.isFetching}`;
    if (holding !== this.#toldHolding) this.node.inventory.update();
    this.#toldHolding = holding;
    const observed = this.#observed();
    const state = stateOf(observed);
    if (state === this.#reported || this.#isClosed) return;
    const { failed } = this;
    if (failed !== undefined) this.calls.rejectAll(failed);
    this.node.machines.release();
    this.changed.notify();
    const [wait] = state === 'running' ? [] : waitsOf(observed);
    const reason = state === 'running' ? 'it is current' : (wait?.text ?? 'it is opening its state');
    this.#report(state, reason, wait?.code);
  }

  #report(to: MachineState, reason: string, reasonCode?: string): void {
    const from = this.#reported;
    this.#reported = to;
    const change = { name: this.name, from, to, reason, ...(reasonCode !== undefined && { reasonCode }) };
    this.node.reporter.machine(change, this.failed?.hint, reasonCode === 'migration');
  }

  planMigration(rules: LoadedRules): MigrationPlan | undefined {
    const applier = this.#applying?.applier;
    const isRunning = applier?.isEnded === false && isProcessingMessages(applier.machine.next);
    return isRunning ? applier.machine.planMigration(rules) : undefined;
  }

  get publicAccess(): Access | undefined {
    return this.served?.machine.publicAccess;
  }

  status(): MachineStatus {
    const observed = this.#observed();
    const state = this.#isClosed ? 'closed' : stateOf(observed);
    const waitsFor = waitsOf(observed);
    const applier = this.#applying?.applier ?? this.#served;
    const index = applier?.index ?? 0;
    const version = applier?.machine.version ?? 1;
    const { clients, agreed, hasMigrated } = applier?.machine ?? {};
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
      ...(applier?.machine.isPlain === false && {
        revision: applier.machine.revisionIn(observed.epoch).number,
      }),
      ...(agreed && {
        rules: {
          digest: agreed.digest,
          engine: agreed.engine,
          index: agreed.index,
          ...(hasMigrated !== undefined && { migrated: hasMigrated }),
        },
      }),
      ...(applier?.machine.tickMs !== undefined && applier.machine.now > 0 && { now: applier.machine.now }),
      outcomes:
        log?.base === undefined ? undefined : { base: log.base, size: log.size, certified: log.certified },
      ...(clients && { clients: { idsUsed: clients.usedBy(this.node.name, observed.epoch) } }),
      pending: this.calls.count,
      progress: this.#fetcher?.progress,
      divergence: divergence && {
        members: divergence.members,
        index: divergence.index,
        at: divergence.at,
        keys: divergence.keys,
      },
      repairs: this.#parts.repairs.count(observed.nowMs),
      members: this.#parts.peers.runtimes,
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
    `this member skipped the command when it fetched the state "${name}" from its peers, so the result is unknown here`,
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
    `the other members had no state "${name}" and have begun it anew from its initial value`,
    {
      hint: 'this member keeps the old state, perhaps its last copy: docs/clusters/guides/operations.md#reset-a-machine explains how to continue with either state',
    },
  );
}

function internal(name: string, cause: unknown): QuorumcastError {
  return new QuorumcastError('ERR_INTERNAL', `the state machine "${name}" ended: ${reasonOf(cause)}`, {
    hint: memoryHint(cause) ?? '',
    cause,
  });
}
