import { aborter } from '../../../base/abort.ts';
import { assert } from '../../../base/assert.ts';
import { QuorumcastError } from '../../../base/quorumcast-error.ts';
import type { LoadedRules, Loading, MigrationPlan } from '../../../node/loaded-rules.ts';
import type { CommittedEvents } from '../../../proof/events.ts';
import type { QueryCall } from '../../../proof/query.ts';
import type { ByteString } from '../../../proof/trie/byte-string.ts';
import { quirksOf } from '../../../protocol/order/versions.ts';
import { Deployer } from './agreed/deployer.ts';
import type { DeployedRules, DeploymentStatus } from './agreed/deployment.ts';
import type { FormerRules } from './agreed/migration-plan.ts';
import { ClientCommands, type CountSigned, OPENING, turnedAway } from './clients/client-commands.ts';
import { type QueryRun, runClientQuery } from './clients/client-queries.ts';
import { readText } from './json/flat-json.ts';
import { FunctionExecutor } from './kinds/function-executor.ts';
import { applyToObject } from './kinds/plain-commands.ts';
import type { ImportedState } from './kinds/plain-keys.ts';
import { PlainObject } from './kinds/plain-object.ts';
import { SandboxExecutor } from './kinds/sandbox-executor.ts';
import { DEADLINES_ACCOUNT, Debts, type SavedDebts } from './model/debts.ts';
import { type Call, LeafWriter, type Verdict } from './model/leaves.ts';
import { LogBuffer } from './model/log-buffer.ts';
import {
  type CommandList,
  type Control,
  ID_DIGITS,
  type ListedCommand,
  type PlainCommand,
  type RulesPart,
} from './model/messages.ts';
import type { MachinePlatform } from './model/platform.ts';
import { REFUSED, textOf } from './model/refusal.ts';
import {
  CLOCK_WAIVER,
  FIRST_REVISION,
  FOURTH_REVISION,
  REVISION_VOTE,
  type Revision,
  revisionAfter,
  revisionFor,
  revisionNumbered,
  SECOND_REVISION,
} from './model/revision.ts';
import type { Batch, EpochMembers, OrderedMessage, Step, Upgrade } from './model/steps.ts';
import type { NextAction } from './next-action.ts';
import { MachineMessages, type Packed, type PreparedCommand } from './outgoing.ts';
import { type CheckedRules, ON_DEMAND } from './rules/check-rules.ts';
import { transactSource } from './rules/handlers.ts';
import type { Warn } from './rules/plain-values.ts';
import type { Access } from './rules/public-access.ts';
import { repeatedMigration } from './rules/repeated-migration.ts';
import type { StateView } from './rules/rules.ts';
import { EventLog, withCommitment } from './state/event-log.ts';
import { eventsText } from './state/events-text.ts';
import { HEAD, type Head } from './state/head.ts';
import type { KeyUse } from './state/kept-keys.ts';
import { KeyMemory, keyDigest } from './state/key-memory.ts';
import { ownKey } from './state/own-keys.ts';
import { PendingState, type StoreReader } from './state/pending.ts';
import type { JournalOptions, WriteJournal } from './state/write-journal.ts';
import { AgreedTime, type TickFailure, type TimeAdvance } from './time/agreed-time.ts';
import type { SavedFreshness } from './time/freshness.ts';
import { type Ready, type SavedStatements, Statements } from './time/statements.ts';
import { type Applied, COMMAND_WORK, type Parts } from './transactions/applied.ts';
import { type DryCommand, DryRunner } from './transactions/dry-run.ts';
import { Deferred, type Executor } from './transactions/executor.ts';
import { READ_LENGTH_PER_WORK, readLocally } from './transactions/transaction.ts';
import { otherVersion, Transactor } from './transactions/transactor.ts';

/** Options of a `Machine`. */
export interface MachineOptions {
  readonly rules: CheckedRules;
  /** The committed state. If the store is empty, the machine starts from the initial state. */
  readonly store: StoreReader;
  readonly platform: MachinePlatform;
  /** The name of this member. The name decides only which outcomes are reported. */
  readonly self: string;
  /**
   * Makes the ids from `context.id` differ between clusters. The value must be the same at all members, and never
   * change.
   */
  readonly origin: string;
  /** A state imported from the state file of an earlier release, used instead of the initial state. */
  readonly imported?: ImportedState | undefined;
  /**
   * Overrides the amount of work between two seals, for tests. The value must be the same at all
   * members.
   */
  readonly sealWork?: number | undefined;
  /** Loads a file of agreed rules. Required once a cluster definition has named rules for this machine. */
  readonly loadRules?: ((file: Uint8Array) => Loading | Promise<Loading>) | undefined;
  /** Verifies client signatures. Without this function, every signature counts as invalid. */
  readonly countSigned?: CountSigned | undefined;
  /** Overrides the memory for the ids of client commands, for tests. The value must be the same at all members. */
  readonly idsBytes?: number | undefined;
  /** Called after a query that has logged or thrown. Queries are not ordered, so they make no steps. */
  readonly onQuery?: Parts['onQuery'];
  /** Called when the program first reads a plain object that another has replaced. No step may ever follow that read. */
  readonly onOutdatedRead?: Parts['onOutdatedRead'];
  /** Whether the constructor throws for an initial plain object that does not load as it was. */
  readonly refusesLossyInitial?: boolean;
}

/** A list of commands that is being applied, and the position of its next command. */
interface ListProgress {
  readonly kind: 'commands';
  readonly message: OrderedMessage;
  readonly list: CommandList;
  position: number;
}

/** A message that may need several calls to complete: a list of commands, or a message that advances the time. */
type PartialMessage =
  | ListProgress
  | { readonly kind: 'time'; readonly message: OrderedMessage; readonly advance: TimeAdvance };

const STATEMENTS = ownKey('statements');
/**
 * The work after which a seal is due: about 100,000 small writes, or 32 MiB. Members with different
 * values would seal at different indexes.
 */
export const SEAL_WORK = 33_554_432;
const APPLY: NextAction = { kind: 'apply' };
const LOAD: NextAction = { kind: 'load' };
const NO_STEPS: readonly Step[] = [];
const NOT_READY: Ready = { version: 0, fingerprint: '0'.repeat(ID_DIGITS), force: false };

/**
 * The deterministic state machine of a replica. It applies ordered messages to the application's rules, and reports the
 * effects as `Step`s, which its caller carries out. At a *seal*, every member freezes its writes at the same index, so
 * that the members can compare and sign the root of the state.
 *
 * `next` says which method to call next: `apply`, `resume`, `load` or `migrate`. The caller commits the batches from
 * seals and from `save` to the store in order, and calls `committed` after each. `AgreedTime` handles clock reports, and
 * `Deployer` handles agreed rules.
 *
 * The writes and the positions of the seals depend only on this machine's messages in the order. They do not depend on
 * other messages, on pauses, or on when the machine was saved or opened. The machine keeps uncommitted writes in memory
 * and never waits for the disk, so the caller must limit them. Discard the machine after an exception from `apply`,
 * `resume`, `migrate`, `load`, `save` or `rebase`.
 */
export class Machine {
  readonly events: EventLog;
  readonly #options: MachineOptions;
  readonly #state: PendingState;
  readonly #parts: Parts;
  readonly #messages: MachineMessages;
  readonly #leaves: LeafWriter;
  readonly #head: Head;
  readonly #warned = new Set<string>();
  readonly #logged = new LogBuffer();
  readonly #debts: Debts;
  readonly #deployer: Deployer;
  readonly #time: AgreedTime;
  #dryRunner: DryRunner | undefined;
  #revision: Revision;
  #statements: Statements;
  #steps: Step[] = [];
  #plain: PlainObject | undefined;
  #transactor: Transactor | undefined;
  #clients: ClientCommands | undefined;
  #partial: PartialMessage | undefined;
  /** Set if the last call of the rules was handed to a worker thread. Resolves when that call can be repeated. */
  #deferred: Promise<void> | undefined;
  readonly #life = aborter();
  /**
   * True if this member cannot build a state itself: the store was empty, and the program lacks version 1 of the rules,
   * which defines the initial state. Nothing is saved in that case.
   */
  readonly #isVoid: boolean;

  /** @throws QuorumcastError ERR_USAGE, ERR_DATA_DIR; what the store, `initial` or `load` throws */
  constructor(options: MachineOptions) {
    const { rules, platform, imported } = options;
    const state = new PendingState(options.store);
    const saved = state.get(HEAD);
    const first = rules.versions.get(1);
    const hasObject = imported !== undefined || first?.form === 'plain';
    this.#options = options;
    this.#state = state;
    this.events = new EventLog(state, platform);
    const version = rules.beginsWithoutRules === true ? 0 : 1;
    this.#head =
      saved === undefined
        ? { format: FIRST_REVISION.number, version, hasObject, migration: null, now: 0, work: 0, cost: 0 }
        : JSON.parse(saved);
    this.#revision = this.#storedRevision();
    this.#checkHead();
    const said = readText(state.get(STATEMENTS) ?? '') as
      | (SavedStatements & SavedFreshness & SavedDebts)
      | undefined;
    this.#statements = new Statements(said);
    this.#debts = new Debts(() => this.#hasRenewals, said);
    this.#parts = {
      name: rules.name,
      state,
      keys: new KeyMemory(state, platform),
      platform,
      warn: this.#warn,
      log: this.#logged.log,
      onQuery: options.onQuery,
      onOutdatedRead: options.onOutdatedRead,
      revision: () => this.#revision,
      signal: this.#life.signal,
    };
    const shared = {
      parts: this.#parts,
      head: this.#head,
      executor: () => this.#executor,
      writeEntry: (call: Call, input: string, verdict: Verdict) => void this.#leaf(call, input, verdict),
    };
    this.#deployer = new Deployer({
      ...shared,
      origin: options.origin,
      loadRules: options.loadRules,
      revise: (revision) => this.#revise(revision),
    });
    this.#time = new AgreedTime({
      ...shared,
      debts: this.#debts,
      saved: said,
      statements: () => this.#statements,
      hasRenewals: () => this.#hasRenewals,
      guarded: (run) => this.#guarded(run),
    });
    this.#messages = new MachineMessages(rules, platform);
    this.#leaves = new LeafWriter(platform);
    this.#isVoid = saved === undefined && first === undefined && version > 0;
    if (this.#head.hasObject && first?.form === 'plain')
      this.#plain = new PlainObject(
        first.rules,
        this.#parts,
        this.#head,
        saved === undefined ? (imported ?? 'initial') : 'store',
      );
    if (saved === undefined && imported === undefined && options.refusesLossyInitial === true)
      this.#plain?.requireFaithful();
    if (this.agreed === undefined) this.#transactor = this.#transactorOf(this.#head.version);
    if (this.#head.openedIn !== undefined) this.#clients = new ClientCommands(this.#parts, options.idsBytes);
    if (saved === undefined) this.#writeInitial();
  }

  /** What the caller must do next. */
  get next(): NextAction {
    const { version, migration, hasObject } = this.#head;
    const after = this.#deferred;
    if (this.#partial !== undefined) return { kind: 'resume', after };
    if (this.#deployer.needsLoad) return LOAD;
    if (this.#deployer.isDeploying)
      return { kind: 'migrate', version: version + 1, steps: migration?.steps ?? 0, after };
    if (this.#hasAgreedRules) return APPLY;
    if (hasObject && this.#plain === undefined) return this.#lacking(1);
    if (!this.#options.rules.versions.has(version)) return this.#lacking(version);
    if (this.#head.openedIn === version && !this.hasClients) return this.#lackingClients();
    return migration === null ? APPLY : { kind: 'migrate', version, steps: migration.steps, after };
  }

  /** The state object of plain-object rules; undefined for rules with `transact`. */
  get state(): unknown {
    return this.#plain?.state;
  }

  /** `state` for the program, which may hold on to it. */
  lendState(): unknown {
    return this.#plain?.lend();
  }

  get isPlain(): boolean {
    return this.#plain !== undefined;
  }

  /**
   * Whether the store's last commit holds the keys that `transact` works on. False before the first commit, during a
   * migration, and for a plain object.
   */
  get hasStoredKeys(): boolean {
    const head: Head | null = JSON.parse(this.#options.store.get(HEAD) ?? 'null');
    return head?.migration === null && !head.hasObject;
  }

  /** The error of the last attempt to save the plain object, if that attempt failed. */
  get unsavable(): QuorumcastError | undefined {
    return this.#plain?.unsavable;
  }

  get version(): number {
    return this.#head.version;
  }

  /** The current rules, if they are agreed rules, which the members have chosen by vote. */
  get agreed(): DeployedRules | undefined {
    return this.#deployer.inForce;
  }

  /** Returns the file of the current agreed rules if it has this digest. */
  rulesFile(digest: string): Uint8Array | undefined {
    const { agreed } = this;
    return agreed?.digest === digest ? this.#deployer.fileOf(agreed) : undefined;
  }

  /** Returns why the agreed rules of this epoch are not active; undefined if they are active or are being deployed. */
  deploymentStatus(epoch: EpochMembers): DeploymentStatus | undefined {
    return this.#deployer.status(epoch);
  }

  /** Predicts whether these rules would migrate the state if they were deployed next, under revision 3 or later. */
  planMigration(rules: LoadedRules): MigrationPlan {
    return this.#deployer.planMigration(rules);
  }

  /** The agreed rules that the machine remembers, oldest first. Before revision 3 those are only the current ones. */
  get formerRules(): readonly FormerRules[] {
    return this.#deployer.history;
  }

  /** The migrations that have run as functions, as far as the program still passes their versions. */
  get migratedFunctions(): {
    readonly version: number;
    readonly source: string;
  }[] {
    const last = this.version - this.formerRules.length;
    return [...this.#options.rules.versions].flatMap(([version, { form, rules }]) =>
      version > 1 && version <= last && form === 'transact' && rules.migrate
        ? { version, source: String(rules.migrate) }
        : [],
    );
  }

  /** The `stateVersion` that the functions in force declare; undefined with agreed rules. */
  get functionsStateVersion(): number | undefined {
    const version = this.#hasAgreedRules ? undefined : this.#options.rules.versions.get(this.version);
    return version?.form === 'transact' ? version.rules.stateVersion : undefined;
  }

  /** Why this member does not announce the next version of its functions; undefined if it does, or has none. */
  get withheldVersion(): ReturnType<typeof repeatedMigration> {
    return this.#hasAgreedRules
      ? undefined
      : repeatedMigration(this.#options.rules.versions, this.version + 1);
  }

  /**
   * Whether the current agreed rules ran their migration. Undefined before revision 3 of quorumcast's built-in machine
   * behaviour.
   */
  get hasMigrated(): boolean | undefined {
    return this.#deployer.hasMigrated;
  }

  /**
   * The number of rules file parts accepted since the machine was opened. It shows whether an upload makes progress.
   */
  get partsTaken(): number {
    return this.#deployer.partsAccepted;
  }

  /** The error text of the last deployment that failed since the machine was opened. */
  get deploymentError(): string | undefined {
    return this.#deployer.error;
  }

  /** The revision under which a message of this epoch would be applied. */
  revisionIn(epoch: EpochMembers): Revision {
    return (this.#isUnused ? revisionFor(epoch) : undefined) ?? this.#revision;
  }

  /**
   * Whether no command or tallied control message has ever reached the machine. A machine whose state is a plain object
   * never counts as unused, since members may have imported that object at different indexes.
   */
  get #isUnused(): boolean {
    const { version, hasObject, work } = this.#head;
    return version <= 1 && !hasObject && work === 0 && this.#statements.isEmpty;
  }

  /** The agreed time; 0 until f+1 members have reported their clocks. */
  get now(): number {
    return this.#head.now;
  }

  /** The last clock reading that each member has reported. */
  get clocks(): ReadonlyMap<string, number> {
    return this.#statements.clocks;
  }

  /** Set if the last call of `onTick` or `onWake` threw. */
  get tickFailure(): TickFailure | undefined {
    return this.#time.failure;
  }

  /** How often this member should report its clock, or `ON_DEMAND`; undefined if the rules need no time. */
  get tickMs(): number | undefined {
    return this.#executor?.settings.tickMs;
  }

  /** False while the agreed time may be stale. Commands are then skipped, and their sender submits them again. */
  isAwake(epoch: EpochMembers): boolean {
    return this.#time.isAwake(epoch);
  }

  /** Whether regular ticks lack their 2f+1 reports, and members can waive those. All members run agreed rules. */
  mayWaiveClocks(epoch: EpochMembers): boolean {
    return !this.#hasAgreedRules && this.#time.lacksClockQuorum(epoch);
  }

  /** The number of members that waive the quorum of clock reports in this epoch. */
  clockWaivers(epoch: EpochMembers): number {
    return this.#statements.clockWaivers(epoch);
  }

  /** With regular ticks: whether the machine needs a clock report from this member before the next tick is due. */
  awaitsClockOf(member: string, epoch: EpochMembers): boolean {
    return this.#time.awaitsClockOf(member, epoch);
  }

  /**
   * For rules whose `tickMs` is `ON_DEMAND`: whether the member's last clock report was a `tick`, which promises
   * further reports, rather than a `rest`, which ends them.
   */
  isTicking(member: string, epoch: EpochMembers): boolean {
    return this.#time.isTicking(member, epoch);
  }

  /** The time of the earliest deadline; infinite if there is none. */
  get nextDeadline(): number {
    return this.#time.nextDeadline;
  }

  /** Whether the rules in force accept commands from clients. */
  get hasClients(): boolean {
    return this.#executor?.settings.clients === true;
  }

  /** What the rules in force declare as public; undefined if they declare nothing. */
  get publicAccess(): Access | undefined {
    return this.#executor?.settings.publicAccess;
  }

  /** The handler of signed client commands; undefined until the members have enabled client commands. */
  get clients(): ClientCommands | undefined {
    return this.#clients;
  }

  /** Roughly the number of bytes that commands have contained and written since the last seal. */
  get unsealedWork(): number {
    return this.#head.work;
  }

  /**
   * The minimum work of a seal, even after a small change: the serialized length of a plain-object
   * state, or else 0.
   */
  get sealCost(): number {
    return this.#head.cost;
  }

  /** The members that have requested the next seal. It is made once f+1 have. */
  get asked(): readonly string[] {
    return [...this.#statements.asked];
  }

  /** The epoch in which `asked` counts. The first control message of a later one clears that list. */
  get askedIn(): number {
    return this.#statements.epoch;
  }

  /** Whether this member's commands are skipped until it sends `resumeMessage`. */
  get isPaused(): boolean {
    return this.#debts.isPaused(this.#options.self);
  }

  /** Whether the commands of the given member are currently skipped. See `Debts`. */
  hasPaused(member: string): boolean {
    return this.#debts.isPaused(member);
  }

  /** Whether the current rules run in the sandbox. */
  get isSandboxed(): boolean {
    return this.#executor instanceof SandboxExecutor;
  }

  /** Aborts the calls that run in worker threads, because the store is about to be closed or replaced. */
  abandon(): void {
    this.#life.abort();
  }

  /**
   * Applies the next ordered message. If `mustPause` returns true between two calls of the rules, or a call is handed to
   * a worker thread, the message stays incomplete and `next` asks for `resume`. All steps of a message are returned by
   * the call that completes the message.
   */
  apply(message: OrderedMessage, mustPause?: () => boolean): readonly Step[] {
    assert(this.next === APPLY, 'a message is applied only when the machine is ready for one');
    this.#dispatch(message);
    return this.#complete(message.index, mustPause);
  }

  /** Continues the message that `apply` left incomplete. */
  resume(mustPause?: () => boolean): readonly Step[] {
    assert(this.#partial !== undefined, 'only an incomplete message is resumed');
    return this.#complete(this.#partial.message.index, mustPause);
  }

  /** Applies a message that cannot be interrupted, or sets `#partial` for a message that can. */
  #dispatch(message: OrderedMessage): void {
    const decoded = this.#decode(message);
    if (decoded !== undefined && this.#plain !== undefined) {
      const { undoesNoThrow, savesLossily } = quirksOf(message.epoch.orderVersion ?? 1);
      if (!undoesNoThrow) this.#plain.beginUndoing();
      if (!savesLossily) this.#plain.beginFaithful();
    }
    if (decoded !== undefined && this.#revision === FIRST_REVISION)
      this.#revise(this.revisionIn(message.epoch));
    if (decoded === undefined) {
      if (this.#plain === undefined && message.from === this.#options.self) this.#answerLate(message);
    } else if (decoded.kind === 'commands') {
      // Only a faulty member sends commands before the first rules.
      if (this.#transactor !== undefined)
        this.#partial = { kind: 'commands', message, list: decoded, position: 0 };
    } else if (decoded.kind === 'command') this.#applyPlain(decoded, message);
    else if (decoded.kind === 'rules') this.#deployer.addPart(decoded, message);
    // A `rest` is a member's last clock report until the time is needed again. Earlier releases do not know that
    // message, so it must have no effect under any rules that they can run.
    else if (decoded.kind !== 'rest' || this.tickMs === ON_DEMAND) this.#control(decoded, message);
  }

  /** Runs what is left of the current message, and returns its steps if the message is then complete. */
  #complete(index: number, mustPause: (() => boolean) | undefined): readonly Step[] {
    const partial = this.#partial;
    if (partial !== undefined) {
      const isComplete = this.#deferrable(() =>
        partial.kind === 'commands'
          ? this.#transact(partial, mustPause)
          : this.#advanceTime(partial.advance, index, mustPause),
      );
      if (isComplete !== true) return NO_STEPS;
      this.#partial = undefined;
    }
    this.#state.journal?.close(index);
    this.#sealIfDue(index);
    return this.#drain();
  }

  /** Returns undefined, and sets `#deferred`, if a call of the rules was handed to a worker thread. */
  #deferrable<Value>(run: () => Value): Value | undefined {
    this.#deferred = undefined;
    try {
      return run();
    } catch (thrown) {
      if (!(thrown instanceof Deferred)) throw thrown;
      this.#deferred = thrown.done;
      return undefined;
    }
  }

  /**
   * Runs one step of the migration. `index` is the index of the last applied message.
   * @throws QuorumcastError ERR_USAGE if `migrate` throws
   */
  migrate(index: number): readonly Step[] {
    this.#state.journal?.reset();
    if (this.#deployer.isDeploying) return this.#deferrable(() => this.#deploy(index)) ?? NO_STEPS;
    const head = this.#head;
    const { migration } = head;
    const executor = this.#executor;
    assert(migration !== null && executor !== undefined, 'a machine migrates after a change of version');
    // The time is reset here rather than at the version change, which a member may apply without having the new rules.
    if (migration.steps === 0 && executor.settings.resetTime) this.#resetTime();
    const done = this.#deferrable(() => this.#guarded(() => executor.migrate(migration.cursor, this.state)));
    if (done === undefined) return NO_STEPS;
    if (!done.accepted)
      throw this.#failed(
        `the migration to version ${head.version}`,
        done.thrown,
        'the migration resumes from its last seal',
      );
    const isOver = done.output === '' || done.output === 'null';
    if (!isOver && done.output === migration.cursor && done.writes === '')
      throw this.#usage(
        `cannot end its migration to version ${head.version}: a step wrote nothing and returned its own cursor`,
        'return undefined at the end; make the same fix at all members, and start them again',
      );
    this.#leaf({ kind: 'migration', index, position: 0, from: '' }, migration.cursor, done);
    head.work += COMMAND_WORK + done.work;
    head.migration = isOver ? null : { cursor: done.output, steps: migration.steps + 1 };
    if (head.migration !== null) this.#sealIfDue(index);
    else {
      if (head.hasObject) PlainObject.drop(this.#state);
      head.hasObject = false;
      delete head.undo;
      delete head.awaitsUndo;
      delete head.isFaithful;
      this.#plain = undefined;
      this.#seal(index);
    }
    return this.#drain();
  }

  /**
   * Loads agreed rules from the state: the rules whose file has just arrived or, after a restart, the current rules.
   * `index` is the index of the last applied message.
   * @throws what `loadRules` throws, which is a failure of this host
   */
  async load(index: number): Promise<readonly Step[]> {
    this.#state.journal?.reset();
    const loading = await this.#deployer.loadFile();
    if (!this.#deployer.install(loading)) return this.#conclude(index);
    if (!this.#deployer.isDeploying) this.#transactor = this.#deployer.transactor;
    return NO_STEPS;
  }

  /**
   * Returns the pending writes as a batch to commit between seals. There is no batch if the state
   * cannot be saved.
   */
  save(): { readonly batch: Batch | undefined; readonly steps: readonly Step[] } {
    assert(this.#partial === undefined, 'a state is saved between two messages');
    const canSave = !this.#isVoid && (this.#plain?.save() ?? true);
    return { batch: canSave ? this.#freeze() : undefined, steps: this.#drain() };
  }

  /**
   * Prepares a new outcome log that starts from the current state: resets the metadata that differs between members
   * that started from the same state at different indexes, and then seals.
   */
  rebase(index: number): readonly Step[] {
    this.#statements = new Statements();
    this.#time.rebase();
    this.#debts.rebase();
    delete this.#head.isShared;
    this.#parts.keys.renumber();
    this.#seal(index);
    return this.#drain();
  }

  /** Tells the machine that the store now contains this batch and all earlier ones. */
  committed(batch: Batch): void {
    this.#state.committed(batch);
  }

  /** @throws QuorumcastError ERR_USAGE without rules with `transact`, ERR_NOT_READY during a migration; what `call` or the store throws */
  read<Value>(call: (view: StateView) => Value): Value {
    this.#readable();
    return readLocally(this.#state, this.#options.platform.guard, call);
  }

  #readable(): Executor {
    const { next } = this;
    if (next.kind === 'stop') throw next.error;
    if (next.kind === 'migrate') throw this.#migrating(next.version);
    // After a restart the machine first loads the new rules, while its state is already partly migrated.
    if (this.#deployer.isPartlyMigrated) throw this.#migrating(this.version + 1);
    if (this.#executor === undefined && (next.kind === 'load' || this.version === 0))
      throw new QuorumcastError('ERR_NOT_READY', `the state machine "${this.#parts.name}" has no rules yet`, {
        hint: 'retry later',
        retryable: true,
      });
    if (this.#executor === undefined) throw this.#usage('is a plain object', 'read its `state`');
    return this.#executor;
  }

  /** The names of the queries of the present version. */
  get queries(): readonly string[] {
    return [...(this.#executor?.settings.queries ?? [])];
  }

  /** The names of the client queries of the present version. */
  get clientQueries(): readonly string[] {
    return this.#executor?.clientQueries() ?? [];
  }

  /** @throws as `read`; QuorumcastError ERR_NOT_FOUND */
  query(name: string, args: readonly unknown[]): unknown {
    return this.#answering(name).query(name, args);
  }

  /** Like `query`, but a long query of agreed rules runs in a worker thread, on a snapshot of the current state. */
  async queryAsync(name: string, args: readonly unknown[]): Promise<unknown> {
    return this.#answering(name).queryAsync(name, args);
  }

  /** Starts to keep recently overwritten values, from the next complete message on. */
  startJournal(options: JournalOptions): WriteJournal {
    return this.#state.startJournal(options);
  }

  /**
   * Runs a client's query on the state as of an earlier index. `former` holds the old values of the keys that have
   * changed since that index (see `startJournal`). @throws as `read`
   */
  clientQuery(
    call: QueryCall,
    former: ReadonlyMap<ByteString, string | undefined>,
    address?: string,
  ): Promise<QueryRun> {
    return runClientQuery(this.#readable(), this.#state, former, call, address);
  }

  /** Runs a command without effect. @throws as `read` and `DryRunner.run` */
  dryRun(command: DryCommand): Promise<Applied> {
    this.#dryRunner ??= new DryRunner(this.#parts, this.#options.origin);
    return this.#dryRunner.run(this.#readable(), command);
  }

  /** Returns the outcome that is remembered for an idempotency key of this member. @throws as `read` */
  remembered(key: string): KeyUse | undefined {
    this.#readable();
    const { keys, platform } = this.#parts;
    return keys.get(this.#options.self, keys.slotOf(keyDigest(platform, key)));
  }

  #answering(query: string): Executor {
    const executor = this.#readable();
    if (executor.settings.queries.includes(query)) return executor;
    throw new QuorumcastError(
      'ERR_NOT_FOUND',
      `the state machine "${this.#parts.name}" has no query "${query}"`,
      {
        hint: `version ${this.version} of its rules has: ${this.queries.join(', ') || 'none'}`,
      },
    );
  }

  /** Returns which members block the change to the next version; undefined if this program has no next version. */
  upgrade(epoch: EpochMembers): Upgrade | undefined {
    const own = this.#ownReady();
    if (own === NOT_READY) return undefined;
    const said = (name: string): string | undefined => {
      const fingerprint = this.#statements.readyOf(name, epoch)?.fingerprint;
      return fingerprint === REVISION_VOTE || fingerprint === CLOCK_WAIVER ? undefined : fingerprint;
    };
    return {
      ...(own.fingerprint === OPENING && { isOpening: true }),
      version: own.version,
      waitingFor: epoch.names.filter((name) => said(name) === undefined),
      differing: epoch.names.filter((name) => (said(name) ?? own.fingerprint) !== own.fingerprint),
    };
  }

  /**
   * Encodes a command for the current version. Any warnings are returned with the next steps.
   * @throws QuorumcastError ERR_USAGE
   */
  prepare(command: unknown, key: string | undefined): PreparedCommand {
    return this.#messages.prepare(command, key, this.version, this.#warn);
  }

  /** Packs commands into one message. `id` has 32 hexadecimal digits, and identifies the message in its outcomes. */
  pack(commands: readonly PreparedCommand[], id: string, bytesMax: number): Packed {
    return this.#messages.pack(commands, id, bytesMax);
  }

  syncMessage(id: string): Uint8Array {
    return this.#encode({ kind: 'sync', id });
  }

  /** Returns the message by which this member gives up an idempotency key; undefined if the order keeps none for good. */
  releaseMessage(key: string, { orderVersion = 1 }: EpochMembers): Uint8Array | undefined {
    if (quirksOf(orderVersion).forgetsKeys) return undefined;
    return this.#messages.binary.encode({ kind: 'release', key: keyDigest(this.#options.platform, key) });
  }

  askMessage(): Uint8Array {
    return this.#encode({ kind: 'ask', seal: this.#statements.seal });
  }

  /** Returns a request to renew the work allowances (see `Debts`); undefined if no request is due. */
  renewMessage(epoch: EpochMembers): Uint8Array | undefined {
    const renewal = this.#debts.renewalDue(this.#options.self, epoch);
    return renewal === undefined ? undefined : this.#messages.binary.encode({ kind: 'renew', renewal });
  }

  /**
   * Returns the message that ends this member's pause; undefined while only a renewal can cancel this member's debt.
   */
  resumeMessage(bytesMax: number): Uint8Array | undefined {
    const { binary } = this.#messages;
    const owed = this.#debts.bytesToResume(this.#options.self);
    if (owed === undefined) return undefined;
    const padding = Math.min(owed, bytesMax - binary.listOverheadBytes);
    return binary.encode({ kind: 'resume', padding: Math.max(0, padding) });
  }

  tickMessage(ms: number, kind: 'tick' | 'rest' = 'tick'): Uint8Array {
    return this.#encode({ kind, ms: Math.max(0, Math.floor(ms)) });
  }

  /**
   * Returns a message that announces that this program has the next version, or no longer has it. Returns undefined if
   * the others know that already. With `waivesClocks` it announces a waiver instead, which stands until 2f+1 members have
   * reported their clocks. So few members could not change the version anyway.
   */
  readyMessage(epoch: EpochMembers, waivesClocks = false): Uint8Array | undefined {
    const said = this.#statements.readyOf(this.#options.self, epoch) ?? NOT_READY;
    const isWaiving = (waivesClocks || said.fingerprint === CLOCK_WAIVER) && this.mayWaiveClocks(epoch);
    const own = isWaiving
      ? { version: this.version + 1, fingerprint: CLOCK_WAIVER, force: false }
      : this.#ownReady();
    const isKnown =
      said.version === own.version && said.fingerprint === own.fingerprint && said.force === own.force;
    return isKnown ? undefined : this.#encode({ kind: 'ready', ...own });
  }

  /**
   * Decodes a message: as JSON while the rules are a plain object, and otherwise as binary. Binary notes between
   * replicas are always accepted, because a program that also has a later version sends its notes in that form. The
   * kinds that came with version 8 of the order are binary too, and mean nothing under an earlier one.
   */
  #decode({ payload, epoch }: OrderedMessage): Control | CommandList | PlainCommand | RulesPart | undefined {
    const { binary, json } = this.#messages;
    const message = binary.decode(payload);
    const { forgetsKeys, undoesNoThrow } = quirksOf(epoch.orderVersion ?? 1);
    if (message?.kind === 'release') return forgetsKeys ? undefined : message;
    if (message?.kind === 'resume' && !undoesNoThrow) return message;
    return this.#plain === undefined || message?.kind === 'note' ? message : json?.decode(payload);
  }

  #encode(control: Control): Uint8Array {
    const { binary, json } = this.#messages;
    return ((this.version === 1 && json) || binary).encode(control);
  }

  /** Applies the remaining commands of a list. Returns false if `mustPause` interrupted the list. */
  #transact(progress: ListProgress, mustPause: (() => boolean) | undefined): boolean {
    const { message, list, position: first } = progress;
    const { from, index, payload } = message;
    const { id, version, commands } = list;
    const { guard } = this.#options.platform;
    const transactor = this.#transactor as Transactor;
    if (!this.isAwake(message.epoch)) this.#debts.pause(from);
    const { now } = this.#head;
    const isOwn = from === this.#options.self;
    const bytesEach = Math.floor(payload.length / commands.length);
    const { forgetsKeys } = quirksOf(message.epoch.orderVersion ?? 1);
    const isSigned = commands[0]?.signed !== undefined;
    // Skip verifying the clients' signatures if the sender is paused for too much work: its commands will not run.
    const applySigned =
      isSigned && this.#debts.admits(from) ? this.#signedIn(message, transactor) : undefined;
    return this.#guarded(() => {
      for (let position = first; position < commands.length; position += 1) {
        // Suspend the determinism guard for `mustPause`, which reads the clock.
        guard.lifted = true;
        const pauses = position > first && mustPause?.() === true;
        guard.lifted = false;
        progress.position = position;
        if (pauses) return false;
        if (!this.#debts.admits(from)) {
          if (isOwn) this.#steps.push({ kind: 'put-off', id, position });
          break;
        }
        const command = commands[position] as ListedCommand;
        const call: Call = { kind: 'command', index, position, from, signed: command.signed };
        const applied =
          applySigned?.(command, call) ??
          transactor.apply(command, call, now, version === this.version, isOwn, forgetsKeys);
        const { readWork = 0, fuel, output } = applied;
        const work = applied.work + Math.floor(output.length / READ_LENGTH_PER_WORK);
        this.#debts.charge(from, { work, readWork, fuel, isSigned }, bytesEach);
        this.#report(call, id, applied);
      }
      return true;
    });
  }

  /** Returns the function that applies the commands of a message that claims to relay them for clients. */
  #signedIn(
    message: OrderedMessage,
    transactor: Transactor,
  ): (command: ListedCommand, call: Call) => Applied {
    const clients = this.#clients;
    const isOwn = message.from === this.#options.self;
    if (clients === undefined) return () => turnedAway('closed', isOwn);
    const count = this.#options.countSigned?.(message) ?? 0;
    const context = {
      transactor,
      version: this.version,
      now: this.now,
      timeResetIn: this.#head.timeResetIn ?? 0,
    };
    const { epoch } = message;
    return (command, call) =>
      call.position < count
        ? clients.apply(command, call, context, epoch, isOwn)
        : turnedAway('forged', isOwn);
  }

  #applyPlain(command: PlainCommand, message: OrderedMessage): void {
    assert(this.#plain !== undefined, 'only a plain object reads JSON');
    const { from, index, payload } = message;
    const isOwn = from === this.#options.self;
    // Only undoing a throw can cost more than the bytes of a command pay for.
    const hasDebts = this.#head.undo !== undefined;
    if (hasDebts && !this.#debts.admits(from)) {
      if (isOwn && command.id !== undefined)
        this.#steps.push({ kind: 'put-off', id: command.id, position: 0 });
      return;
    }
    const applied = applyToObject(this.#plain, command, message, isOwn);
    if (hasDebts) this.#debts.charge(from, { work: applied.work, readWork: 0 }, payload.length);
    this.#report({ kind: 'command', index, position: 0, from }, command.id, applied);
  }

  #report(call: Call, id: string | undefined, applied: Applied): void {
    this.#head.work += applied.work;
    // What a command has logged explains its refusal, and so comes first. No step may come between an entry and its outcome.
    if (applied.outcome?.accepted === false) this.#flushLog();
    const events = applied.hasNoEntry === true ? undefined : this.#leaf(call, applied.input, applied);
    const outcome = events && applied.outcome?.accepted ? { ...applied.outcome, events } : applied.outcome;
    if (outcome === undefined || id === undefined) return;
    const work = applied.work + (applied.readWork ?? 0);
    const step = { kind: 'outcome', id, position: call.position, outcome, work } as const;
    if (outcome.accepted || applied.repeated === true || applied.hasNoEntry === true) this.#steps.push(step);
    else
      this.#steps.push({
        ...step,
        refused: { from: call.signed?.client ?? call.from, command: applied.input },
      });
  }

  /** Stores the events of a call, and emits the call's entry for the outcome log. */
  #leaf(call: Call, input: string, verdict: Verdict): CommittedEvents | undefined {
    const { index, position } = call;
    const events =
      verdict.events &&
      this.events.append({ index, position, now: this.now }, verdict.events, verdict.writes);
    const leaf = this.#leaves.write(call, input, events ? withCommitment(verdict, events) : verdict);
    // After a restart during a deployment the old rules are not loaded, so the result must not depend on their
    // `tickMs`.
    const now = this.tickMs === undefined && !this.#deployer.isDeploying ? 0 : this.now;
    const texts = this.isPlain
      ? undefined
      : { now, input, output: verdict.output, events: eventsText(events) };
    this.#steps.push({ kind: 'leaf', leaf, mayBeLocal: verdict.mayBeLocal === true, texts });
    return events;
  }

  /**
   * Answers a message that this member sent while the rules were still a plain object. The message has no effect, but a
   * caller is waiting for it.
   */
  #answerLate({ payload }: OrderedMessage): void {
    const message = this.#messages.json?.decode(payload);
    if (message?.kind === 'sync') this.#steps.push(message);
    if (message?.kind !== 'command' || message.id === undefined) return;
    const outcome = { accepted: false as const, code: REFUSED.version, error: otherVersion() };
    this.#steps.push({ kind: 'outcome', id: message.id, position: 0, outcome, work: 0 });
  }

  #control(control: Control, message: OrderedMessage): void {
    const { from, index, epoch } = message;
    if (control.kind === 'note') this.#steps.push({ kind: 'note', from, text: control.text });
    else if (control.kind === 'sync') {
      if (from === this.#options.self) this.#steps.push(control);
    } else if (control.kind === 'resume') this.#debts.resume(from, control.padding);
    else if (control.kind === 'release') {
      const { keys } = this.#parts;
      this.#head.work += keys.release(from, keys.slotOf(control.key));
    } else if (epoch.names.includes(from)) {
      this.#statements.enter(epoch);
      if (control.kind === 'ask') this.#ask(from, control.seal, index, epoch);
      else if (control.kind === 'ready') this.#ready(from, control, index, epoch);
      else if (control.kind === 'renew') {
        // Deadlines that were blocked by their work allowance resume now, without waiting for the next clock report.
        const isAwaited = this.#debts.owesTooMuch(DEADLINES_ACCOUNT);
        if (this.#debts.renew(from, control.renewal, epoch) && isAwaited)
          this.#partial = { kind: 'time', message, advance: this.#time.advanceFrom(this.now) };
      } else if (this.tickMs !== undefined)
        this.#partial = {
          kind: 'time',
          message,
          advance: this.#time.record(control.kind, control.ms, message),
        };
    }
  }

  #ready(from: string, ready: Ready, index: number, epoch: EpochMembers): void {
    const statements = this.#statements;
    const next = this.version + 1;
    // Once rules are agreed by vote, only a vote changes them.
    if (this.#hasAgreedRules) statements.ready(from, NOT_READY, next, epoch);
    else if (ready.fingerprint === CLOCK_WAIVER) {
      statements.ready(from, ready, next, epoch);
      if (this.#revision.checksFreshness && statements.clockWaivers(epoch) > epoch.f)
        this.#revise(FOURTH_REVISION);
    } else if (ready.fingerprint !== REVISION_VOTE || ready.version !== next) {
      if (!statements.ready(from, ready, next, epoch)) return;
      if (ready.fingerprint === OPENING) this.#open(index);
      else this.#changeVersion(index, epoch);
    } else if (this.#revision !== FIRST_REVISION) statements.ready(from, NOT_READY, next, epoch);
    else if (statements.voteForRevision(from, ready, epoch)) this.#revise(SECOND_REVISION);
  }

  #revise(revision: Revision): void {
    this.#revision = revision;
    this.#head.format = revision.number;
  }

  /**
   * A renewal needs f+1 members, so renewals apply only if that many are known to run this machine. Every member runs
   * agreed rules, but rules passed as functions may run at fewer members.
   */
  get #hasRenewals(): boolean {
    return this.#revision.hasRenewals && (this.#head.isShared === true || this.agreed !== undefined);
  }

  get #hasAgreedRules(): boolean {
    return this.agreed !== undefined || this.version === 0;
  }

  /**
   * Records a request for a seal, and seals once f+1 members have asked. One of them is correct, so
   * faulty members alone cannot force a seal.
   */
  #ask(from: string, seal: number, index: number, { f, names }: EpochMembers): void {
    if (!this.#statements.ask(from, seal)) return;
    this.#steps.push({ kind: 'ask', from });
    if (this.#statements.asked.size <= f) return;
    this.#statements.granted();
    if (this.#revision.hasRenewals) this.#head.isShared = true;
    // A requested seal cancels all work debts. That is safe because a correct member asks again only after applying its
    // last request, so nobody can queue up many such seals.
    this.#debts.forgive();
    this.#debts.keepOnly(names);
    this.#seal(index);
  }

  /** Runs the handlers that are due, and expires the ids of client commands. Returns false if `mustPause` interrupted. */
  #advanceTime(advance: TimeAdvance, index: number, mustPause: (() => boolean) | undefined): boolean {
    if (!this.#time.run(advance, index, mustPause)) return false;
    if (this.#clients?.advance(advance.previousMs, this.now)) this.#seal(index);
    return true;
  }

  /**
   * Switches to the next version of the rules, and makes a seal. The seal covers all commands of the
   * old version, even at a member that lacks the new version.
   */
  #changeVersion(index: number, epoch: EpochMembers): void {
    const head = this.#head;
    this.#revise(revisionAfter(this.#revision, epoch));
    this.#time.interrupt();
    this.#time.clearFailure();
    head.version += 1;
    head.migration = { cursor: '', steps: 0 };
    this.#transactor = this.#transactorOf(head.version);
    this.#steps.push({ kind: 'version', version: head.version });
    this.#seal(index);
  }

  /**
   * Runs one step of a deployment. The deployment may still be rolled back, so its writes are saved without a seal: no
   * member signs a partly migrated state, and the version in the seals never decreases.
   */
  #deploy(index: number): readonly Step[] {
    const head = this.#head;
    const work = this.#deployer.step(index);
    if (work === undefined) return this.#conclude(index);
    head.work += work;
    if (head.work >= (this.#options.sealWork ?? SEAL_WORK)) {
      head.work = 0;
      this.#steps.push({ kind: 'save', batch: this.#freeze() });
    }
    return this.#drain();
  }

  /** Ends a deployment with a seal. The machine continues under the new rules, or after a failure under the old rules. */
  #conclude(index: number): readonly Step[] {
    const hadRules = this.version > 0;
    const deployed = this.#deployer.conclude();
    const hasSucceeded = deployed.failure === undefined;
    if (hadRules) this.#time.interrupt();
    if (hasSucceeded) {
      this.#time.clearFailure();
      this.#transactor = this.#deployer.transactor;
      if (this.#executor?.settings.resetTime === true) this.#resetTime();
    } else this.#transactor ??= this.#deployer.transactor;
    this.#steps.push(deployed);
    if (hasSucceeded && this.hasClients) this.#open(index);
    else this.#seal(index);
    return this.#drain();
  }

  #resetTime(): void {
    this.#time.reset();
    this.#clients?.forgetAll();
  }

  #open(index: number): void {
    this.#head.openedIn ??= this.version;
    this.#clients ??= new ClientCommands(this.#parts, this.#options.idsBytes);
    this.#seal(index);
  }

  /**
   * Makes a seal once enough work has accumulated. A seal writes a plain-object state in full, so
   * the work must also reach the size of that object.
   */
  #sealIfDue(index: number): void {
    const { work, cost } = this.#head;
    if (work >= Math.max(this.#options.sealWork ?? SEAL_WORK, cost)) this.#seal(index);
  }

  #seal(index: number): void {
    assert(!this.#deployer.isPartlyMigrated, 'a migration that may still be rolled back is never sealed');
    const head = this.#head;
    const canSave = this.#plain?.seal() ?? true;
    head.work = 0;
    head.cost = head.version === 1 ? (this.#plain?.length ?? 0) : 0;
    // A seal cancels only small work debts, so that a member cannot cancel its debt through a seal that its own unpaid
    // writes caused. For agreed rules with renewals it cancels none, because their debts include fuel.
    if (!this.#hasRenewals || this.agreed === undefined)
      this.#debts.forgiveBelow((this.#options.sealWork ?? SEAL_WORK) / 2);
    if (canSave)
      this.#steps.push({
        kind: 'seal',
        seal: { batch: this.#freeze(), index, version: head.version, now: head.now },
      });
  }

  #freeze(): Batch {
    this.#parts.keys.save();
    this.#clients?.save();
    this.#state.set(HEAD, JSON.stringify(this.#head));
    this.#state.set(
      STATEMENTS,
      JSON.stringify({ ...this.#statements.save(), ...this.#time.save(), ...this.#debts.save() }),
    );
    return this.#state.freeze();
  }

  #guarded<Value>(run: () => Value): Value {
    if (this.#executor?.needsGuard === false) return run();
    return this.#options.platform.guard.during(run, this.#revision.hasStrictGuard);
  }

  #drain(): readonly Step[] {
    const steps = this.#steps;
    this.#flushLog();
    if (steps.length === 0) return NO_STEPS;
    this.#steps = [];
    return steps;
  }

  #flushLog(): void {
    const logged = this.#logged.drain();
    if (logged !== undefined) this.#steps.push({ kind: 'log', ...logged });
  }

  readonly #warn: Warn = (topic, warning) => {
    if (this.#warned.has(topic)) return;
    this.#warned.add(topic);
    this.#steps.push({ kind: 'warning', warning });
  };

  #transactorOf(number: number): Transactor | undefined {
    const version = this.#options.rules.versions.get(number);
    if (version === undefined || version.form === 'plain') return undefined;
    const executor =
      version.form === 'agreed'
        ? new SandboxExecutor(version.rules, this.#parts)
        : new FunctionExecutor(version.rules, version.tickMs, this.#parts);
    return new Transactor(executor, this.#parts, this.#options.origin);
  }

  get #executor(): Executor | undefined {
    return this.#transactor?.executor;
  }

  #writeInitial(): void {
    const executor = this.#executor;
    if (executor === undefined) return;
    const done = this.#guarded(() => executor.initial());
    if (!done.accepted) throw this.#failed('`initial`', done.thrown, 'nothing was written');
    if (done.output !== '')
      throw this.#usage(
        'has an `initial` that returns a value',
        'with `transact` it writes the state by `tx.put`',
      );
  }

  #ownReady(): Ready {
    const { rules, platform } = this.#options;
    const version = this.version + 1;
    if (this.#hasAgreedRules) return NOT_READY;
    if (this.hasClients && this.#clients === undefined) return { version, fingerprint: OPENING, force: true };
    const next = rules.versions.get(version);
    if (next?.form !== 'transact' || this.withheldVersion !== undefined) return NOT_READY;
    const { migrate, onTick, onWake, fractions = false } = next.rules;
    const wake = typeof onWake === 'function' ? [onWake] : [];
    const source = [transactSource(next.rules), migrate, onTick, next.tickMs, fractions, ...wake]
      .join()
      .replace(/\s+/g, '');
    const flags = (['clients', 'resetTime'] as const).filter((flag) => next.rules[flag] === true);
    const text = [next.rules.fingerprint ?? source, ...flags].join('\0');
    const fingerprint = platform.hexDigest(text).slice(0, ID_DIGITS);
    return { version, fingerprint, force: rules.force };
  }

  #storedRevision(): Revision {
    const { format } = this.#head;
    const revision = revisionNumbered(format);
    if (revision !== undefined) return revision;
    throw new QuorumcastError(
      'ERR_DATA_DIR',
      `the state of "${this.#options.rules.name}" has format ${format}, which this release does not support`,
      { hint: 'run the version of quorumcast that wrote it, or a later one' },
    );
  }

  #checkHead(): void {
    const { version, hasObject } = this.#head;
    const { versions } = this.#options.rules;
    const form = versions.get(1)?.form;
    if (version === 1 && form !== undefined && (form === 'plain') !== hasObject)
      throw this.#usage(
        `has a state that was made by rules with \`${hasObject ? 'apply' : 'transact'}\``,
        'keep those as version 1 and add the new ones as version 2 (docs/clusters/guides/functions.md#changing-the-rules), or choose another `name`',
      );
  }

  #lackingClients(): NextAction {
    const error = this.#usage(
      'accepts client commands at the other members, but not at this member',
      'add `clients: true` to the rules of this member too, and start it again: the machine resumes where it stopped',
    );
    return { kind: 'stop', version: this.version, error };
  }

  #lacking(version: number): NextAction {
    const error = this.#usage(
      `needs version ${version} of its rules, which this program lacks`,
      'start the program with that version in `versions`: the machine resumes where it stopped',
    );
    return { kind: 'stop', version, error };
  }

  #migrating(version: number): QuorumcastError {
    return new QuorumcastError(
      'ERR_NOT_READY',
      `the state machine "${this.#parts.name}" is migrating to version ${version}`,
      { hint: 'await `sync()`, and retry', retryable: true },
    );
  }

  #failed(what: string, cause: unknown, consequence: string): QuorumcastError {
    const message = `${what} of the state machine "${this.#options.rules.name}" threw: ${textOf(cause)}`;
    return new QuorumcastError('ERR_USAGE', message, {
      hint: `make the same fix at all members, and start them again: ${consequence}`,
      cause,
    });
  }

  #usage(what: string, hint: string): QuorumcastError {
    return new QuorumcastError('ERR_USAGE', `the state machine "${this.#options.rules.name}" ${what}`, {
      hint,
    });
  }
}
