import type { Signal } from '../../../base/signal.ts';
import type { Node } from '../../../node/node.ts';
import { quirksOf } from '../../../protocol/order/versions.ts';
import { Applier, type Ending } from '../apply/applier.ts';
import type { PendingCalls } from '../apply/calls.ts';
import { editedError, editedWarning, isEdited, rulesDigests } from '../apply/edited-rules.ts';
import { RulesLog } from '../apply/rules-log.ts';
import type { SignatureChecks } from '../apply/signature-checks.ts';
import { ControlScheduler } from '../control/control-scheduler.ts';
import { divergedError, divergenceText } from '../divergence/divergence.ts';
import { DivergenceWatch, type RepairCounter } from '../divergence/watch.ts';
import { Machine } from '../executor/machine.ts';
import type { MachinePlatform } from '../executor/model/platform.ts';
import type { Deployed, RulesWarning } from '../executor/model/steps.ts';
import type { MachineMessages } from '../executor/outgoing.ts';
import type { CheckedRules } from '../executor/rules/check-rules.ts';
import type { ControlSender } from '../messaging/control-sender.ts';
import type { OrderAccess } from '../messaging/order-access.ts';
import type { Peers } from '../messaging/peers.ts';
import { LogGap } from '../messaging/recorded-order.ts';
import { appendSeal, type RetryingDisk } from '../outcomes/committer.ts';
import type { OutcomeLog } from '../outcomes/outcome-log.ts';
import { SealKeeper } from '../seals/seal-keeper.ts';
import type { SealPacer } from '../seals/seal-pacer.ts';
import type { SealSearch } from '../seals/seal-search.ts';
import type { SealStore } from '../seals/seal-store.ts';
import type { Resumption } from './resumption.ts';
import type { ApplyRequest, FetchRequest } from './starting-point.ts';

/** The parts of a replica that it keeps while it alternates between fetching a state and applying messages. */
export interface ReplicaParts {
  readonly node: Node;
  /** The name of the machine. */
  readonly name: string;
  readonly rules: CheckedRules;
  readonly platform: MachinePlatform;
  /** Reads the total order, and broadcasts into it. */
  readonly order: OrderAccess;
  /** Encodes and decodes the machine's messages in the total order. */
  readonly messages: MachineMessages;
  /** Exchanges messages with the replicas at other members, outside the order. */
  readonly peers: Peers;
  /** Collects the seals that peers offer for download. */
  readonly search: SealSearch;
  readonly sender: ControlSender;
  readonly disk: RetryingDisk;
  readonly calls: PendingCalls;
  readonly signatures: SignatureChecks;
  /** Decides when this member asks for a seal. */
  readonly pacer: SealPacer;
  readonly repairs: RepairCounter;
  /** Aborted when the replica ends. */
  readonly signal: Signal;
}

export interface ApplyingPhaseOptions extends ReplicaParts {
  readonly request: ApplyRequest;
  readonly sealStore: SealStore;
  readonly log: OutcomeLog;
  /**
   * Present if the cluster was restarted from a backup that included this machine. It supplies the messages between
   * that state and the new epoch.
   */
  readonly resumption: Resumption | undefined;
  /** Called after some messages were applied. */
  readonly onProgress: (phase: ApplyingPhase) => void;
  readonly onCommitted: () => void;
  readonly onWarning: (warning: RulesWarning) => void;
}

/**
 * The phase in which a replica has a state and applies the order to it. It owns all that lasts only as long as that
 * state: the `Applier`, the `ControlScheduler`, the `SealKeeper` and the `DivergenceWatch`. It also decides when the
 * state must be replaced by one from peers.
 *
 * `Replica` calls `open`, then `run` once, and `tick` regularly until the applier has ended. Once `run` has resolved,
 * the phase writes nothing more to the store, and `fetchRequest` says which state is needed if the replica goes on.
 */
export class ApplyingPhase {
  readonly kind = 'applying';
  readonly applier: Applier;
  readonly scheduler: ControlScheduler;
  readonly #options: ApplyingPhaseOptions;
  readonly #keeper: SealKeeper;
  #watch: DivergenceWatch | undefined;
  /** Set when `tick` ends the applier, because the state must be replaced. */
  #replacement: FetchRequest | undefined;
  /** The applier's index when it became known that the others have a later outcome log. */
  #outdatedAt: number | undefined;
  #isOver = false;
  #isCrashed = false;

  /**
   * Brings the outcome log to the position of the state, offers the state to peers if it is a seal, and loads it.
   * @throws the errors of the disk, and whatever `initial` or `load` of the rules throws, and ERR_CONFIG for edited rules
   */
  static async open(options: ApplyingPhaseOptions): Promise<ApplyingPhase> {
    const { node, name, order, messages, disk, sealStore, log } = options;
    const { saved } = options.request;
    const { store } = sealStore;
    const position = saved.log;
    if (position !== undefined) await disk.write(() => log.continueAt(position));
    const offer = appendSeal(log, saved, store.root);
    if (offer !== undefined) sealStore.add(offer);
    const recovered = options.resumption;
    const resumption =
      recovered?.isInReach === true && saved.index <= recovered.ordered ? recovered : undefined;
    if (offer === undefined && saved.index === resumption?.index) sealStore.transfer.offer(store.view());
    const keeper = await SealKeeper.open({ node, order, machine: name, messages, sealStore, log });
    const phase = new ApplyingPhase(options, keeper, resumption);
    const { version } = phase.applier.machine;
    if (!isEdited(options.rules.versions.get(version), saved.rules, options.platform)) return phase;
    if (await order.hasAfter(saved.index, (payload) => messages.isCall(payload)))
      throw editedError(name, version, saved.rules as string);
    options.onWarning(editedWarning(name, version));
    return phase;
  }

  /**
   * `resumption` is present only if the state predates a recovery from a backup, and supplies the messages up to the
   * recovered epoch.
   */
  private constructor(options: ApplyingPhaseOptions, keeper: SealKeeper, resumption: Resumption | undefined) {
    const { node, name, rules, platform, order, messages, peers, sender, signatures, pacer } = options;
    const { sealStore, onWarning } = options;
    const { saved, imported } = options.request;
    const { store } = sealStore;
    this.#options = options;
    this.#keeper = keeper;
    const gap =
      saved.gapUntil === undefined ? undefined : new LogGap(node, peers, () => (order.first ?? 1) - 1);
    // Derive the namespace of `context.id` from the cluster's name, its only identifier that is the same in all epochs.
    const origin = `${node.cluster.name}/${name}`;
    const digests = rulesDigests(rules, platform);
    const rulesLog = new RulesLog(node, name);
    const { countSigned } = signatures;
    const { loadRules } = node.ports.platform;
    const applier = new Applier({
      node,
      order,
      store,
      log: options.log,
      disk: options.disk,
      calls: options.calls,
      pacer,
      machine: new Machine({
        rules,
        store,
        platform,
        self: node.name,
        origin,
        imported,
        countSigned,
        loadRules,
        onQuery: (output) => rulesLog.queried(output),
        onOutdatedRead: onWarning,
        refusesLossyInitial: !quirksOf(order.epoch.orderVersion ?? 1).savesLossily,
      }),
      reader: rules.hasClients ? signatures : order,
      saved,
      rulesDigests: digests,
      resumption: resumption ?? gap,
      signal: options.signal,
      digest: platform.digest,
      onProgress: () => options.onProgress(this),
      onCommitted: (sealed) => {
        if (sealed !== undefined) sealStore.add(sealed);
        options.onCommitted();
      },
      onRebased: () => {
        sealStore.withdraw();
        this.#watchLog();
      },
      onNote: (...note) => keeper.receive(...note),
      onDeployed: (step, index) => this.#reportDeployed(step, index),
      onWarning,
      onLog: (logged, index) => rulesLog.write(logged, index),
      onRefused: (...refusal) => rulesLog.refused(...refusal),
    });
    this.applier = applier;
    this.scheduler = new ControlScheduler({ node, name, order, applier, sender, pacer, peers, messages });
  }

  /**
   * The holder of the last seal that this member can prove to peers; undefined once the applier has
   * made its last commit.
   */
  get keeper(): SealKeeper | undefined {
    return this.#isOver ? undefined : this.#keeper;
  }

  /**
   * The watch that compares this member's outcome log with its peers'; undefined until the members have agreed where
   * that log begins.
   */
  get watch(): DivergenceWatch | undefined {
    return this.#watch;
  }

  /**
   * True while no peer supplies the messages that follow a fetched state. That can last indefinitely, so the replica
   * must neither pin the log nor slow the member down.
   */
  get isStranded(): boolean {
    return this.applier.recoveryWait !== undefined && this.#options.resumption?.wait === undefined;
  }

  /**
   * Describes the state to fetch from peers after this phase. Unless `tick` has set a request, any state at or after
   * the last applied index is acceptable, as when the log has dropped the next message.
   */
  get fetchRequest(): FetchRequest {
    return this.#replacement ?? { kind: 'fetch', indexMin: this.applier.index };
  }

  /** Resolves after the applier's last commit, with the reason why it has ended. */
  async run(): Promise<Ending> {
    this.#options.search.end();
    this.#watchLog();
    const ending = await this.applier.run();
    this.scheduler.close();
    this.#isOver = true;
    if (ending.kind === 'closed' && !this.#isCrashed) await this.#keeper.close();
    this.#watch?.close();
    return ending;
  }

  /**
   * Saves what is due, and ends the applier if the state must be replaced. `isServed` is true if the application can
   * read this state, and `isSealAwaited` if a caller at this member waits for a seal.
   */
  tick(nowMs: number, isServed: boolean, isSealAwaited: boolean): void {
    const { applier } = this;
    applier.tick(nowMs);
    this.#keeper.tick(nowMs);
    if (isServed && applier.machine.unsealedWork === 0 && this.#keeper.isStale) this.#options.pacer.want();
    this.#replacement = this.#findReplacement(nowMs, isSealAwaited);
    if (this.#replacement !== undefined) applier.end({ kind: 'replaced' });
  }

  /** Asks for a seal if this member holds none. Returns whether it holds one. */
  ensureSeal(): boolean {
    if (!this.#keeper.hasSeal) this.#options.pacer.want();
    return this.#keeper.hasSeal;
  }

  /** Stops applying, and writes nothing more. */
  crash(): void {
    this.#isCrashed = true;
    this.applier.crash();
  }

  #reportDeployed({ version, digest, failure }: Deployed, index: number): void {
    const { node, name } = this.#options;
    if (failure === undefined) node.reporter.rulesInForce({ machine: name, version, digest, index });
    else
      node.reporter.warn({
        code: 'machine-rules',
        message: `the state machine "${name}": ${failure}`,
        hint: `nothing has changed: fix the rules, and propose them again as version ${version}`,
      });
  }

  /** Starts watching the present outcome log for divergence, if there is one, and tells the peers about that log. */
  #watchLog(): void {
    const { node, name, peers, search, repairs, sealStore, log } = this.#options;
    const { applier } = this;
    const { base } = log;
    this.#watch?.close();
    this.#watch =
      base === undefined
        ? undefined
        : new DivergenceWatch({
            clock: node.ports.clock,
            sealStore,
            search,
            applier,
            log,
            base,
            peers,
            repairs,
            onLocated: (divergence) => {
              const { hint } = divergedError(name, divergence, 'undecided');
              const message = `the state "${name}" of this member ${divergenceText(divergence)}`;
              node.reporter.warn({ code: 'machine-diverged', message, hint });
            },
          });
    peers.announce(base === undefined ? { isImported: true } : { base, began: applier.began });
  }

  /**
   * Returns a request if the state must now be replaced by one from peers: because it has diverged, because the next
   * messages are unavailable, or because the others have a later outcome log. While that may become necessary, it asks
   * peers for seals.
   */
  #findReplacement(nowMs: number, isSealAwaited: boolean): FetchRequest | undefined {
    const { order, peers, search, repairs } = this.#options;
    const { epoch, first = 1 } = order;
    const { applier, watch } = this;
    if (watch?.tick(epoch) === true) {
      repairs.add(nowMs);
      return { kind: 'fetch', indexMin: watch.wantsSealsFrom ?? 0, isRepair: true };
    }
    const { base = -1, index } = applier;
    // This replica is waiting for messages that are older than its log, and that nobody may have any more. Ask peers
    // for a later seal, which would make those messages unnecessary.
    if (applier.recoveryWait !== undefined) {
      search.ask(nowMs, !this.isStranded);
      const hasLaterSeal = search.trusted(index + 1) !== undefined;
      // Accept any state from the applier's starting index on: perhaps only a faulty member has the later seal,
      // and the fetch must be able to fall back to the present one.
      return hasLaterSeal ? { kind: 'fetch', indexMin: applier.startIndex } : undefined;
    }
    // True if the others have begun an outcome log at an index that this member passed without noticing the vote.
    const isOutdated =
      applier.hasReplayed && peers.withLog((other) => other > base && other <= index).length > epoch.f;
    this.#outdatedAt = isOutdated ? (this.#outdatedAt ?? index) : undefined;
    const indexMin = this.#outdatedAt ?? watch?.wantsSealsFrom;
    if (indexMin === undefined) {
      if (isSealAwaited) search.ask(nowMs, false);
      else search.end();
      return undefined;
    }
    const vouched = search.best(Math.max(indexMin, first - 1), epoch.f + 1);
    // If the members that differ from this one form no majority, no repair is possible, so do not keep requesting new
    // seals. This member notices without them when a majority forms.
    const isPatient = !isOutdated && !isSealAwaited && watch?.isStalemate === true;
    search.ask(nowMs, isPatient || (isOutdated && vouched !== undefined));
    const isOffered =
      isOutdated && vouched !== undefined && vouched.offer.base > base && vouched.offer.index <= index;
    return isOffered ? { kind: 'fetch', indexMin } : undefined;
  }
}
