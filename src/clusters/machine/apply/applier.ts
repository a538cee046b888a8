import { type Aborter, aborter } from '../../../base/abort.ts';
import { assert } from '../../../base/assert.ts';
import { toHex } from '../../../base/bytes.ts';
import { onAbort, type Signal } from '../../../base/signal.ts';
import type { MachineWait } from '../../../node/calls/machines.ts';
import { MESSAGE_BYTES } from '../../../node/machines.ts';
import type { Node } from '../../../node/node.ts';
import type { TextDigest } from '../../../node/record/entry-drafts.ts';
import type { StateStore } from '../../../proof/trie/store.ts';
import { BeginningTally, beginningNoteIn } from '../beginning/beginning.ts';
import type { Machine } from '../executor/machine.ts';
import type {
  Batch,
  Deployed,
  EpochMembers,
  LoggedLines,
  RulesWarning,
  Step,
} from '../executor/model/steps.ts';
import { isProcessingMessages } from '../executor/next-action.ts';
import { isLostPlace, type OrderAccess, type OrderedRun } from '../messaging/order-access.ts';
import type { Began, SealOffer } from '../messaging/peer-messages.ts';
import type { EarlierMessages } from '../messaging/recorded-order.ts';
import { type Commit, Committer, type RetryingDisk } from '../outcomes/committer.ts';
import type { OutcomeLog } from '../outcomes/outcome-log.ts';
import { type Diverged, type Saved, savedIndex } from '../outcomes/saved.ts';
import { type SealPacer, UNSEALED_MS_MAX } from '../seals/seal-pacer.ts';
import { Backpressure, type Pace, pinnedBytesMax } from './backpressure.ts';
import type { PendingCalls } from './calls.ts';
import { ChangeFeed } from './change-feed.ts';
import type { RulesLog } from './rules-log.ts';
import type { SignatureChecks } from './signature-checks.ts';

/** Applying yields to the event loop after this time. */
const SLICE_MS = 8;
/**
 * Between seals, the state is saved after `SAVE_MS`, or after `SAVE_BYTES` of messages were
 * applied.
 */
const SAVE_MS = 10_000;
const SAVE_BYTES = 4_194_304;
/** Makes expensive saves rarer: a save is delayed by one millisecond for every this many bytes that it must process. */
const COST_BYTES_PER_MS = 1_000;

/** Why an applier has ended. */
export type Ending =
  /** The signal was aborted, or the node has closed. */
  | { readonly kind: 'closed' }
  /** The state must be replaced by one from peers. */
  | { readonly kind: 'replaced' }
  /** The log no longer has the next message to apply. */
  | { readonly kind: 'lost' }
  /** The members have agreed to restart the machine from its initial state after this index. */
  | { readonly kind: 'anew'; readonly index: number }
  /** `lackedVersion` is present if this program lacks the rules of that version. */
  | { readonly kind: 'failed'; readonly error: unknown; readonly lackedVersion?: number };

export interface ApplierOptions {
  readonly node: Node;
  readonly order: OrderAccess;
  /**
   * The source of messages: the order itself, or `SignatureChecks`, which verifies clients' signatures ahead of time.
   */
  readonly reader: Pick<OrderAccess | SignatureChecks, 'read'>;
  readonly store: StateStore;
  readonly log: OutcomeLog;
  readonly disk: RetryingDisk;
  readonly calls: PendingCalls;
  readonly pacer: SealPacer;
  readonly machine: Machine;
  readonly digest: TextDigest;
  readonly saved: Saved;
  /** By version: the digest of the rules that is saved with the state. */
  readonly rulesDigests: ReadonlyMap<number, string>;
  /**
   * Supplies the messages between the state's index and the start of this member's log. Present after a recovery, or
   * after fetching an old snapshot from peers.
   */
  readonly resumption?: EarlierMessages | undefined;
  readonly signal: Signal;
  /** Called after some messages were applied. */
  readonly onProgress: () => void;
  /**
   * Called after each commit. If the commit is a seal with an entry in the outcome log, `offer`
   * describes it for peers that want to download the state.
   */
  readonly onCommitted: (offer: SealOffer | undefined) => void;
  readonly onRebased: () => void;
  readonly onNote: (text: string, from: string, index: number, epoch: EpochMembers) => void;
  readonly onDeployed: (step: Deployed, index: number) => void;
  readonly onWarning: (warning: RulesWarning) => void;
  readonly onLog: (logged: LoggedLines, index: number) => void;
  readonly onRefused: RulesLog['refused'];
}

/**
 * Applies the ordered messages to one state, starting after the index at which that state was saved. It passes results
 * to `PendingCalls`, and entries and writes to its `Committer`.
 *
 * `ApplyingPhase` calls `run` once, `tick` regularly, and `end` or `crash` to stop it. An applier is never restarted: a
 * state that is fetched or begun anew gets a new one.
 *
 * Messages are applied in order and without gaps. The state is saved only between messages, and an index is
 * acknowledged to the log only after its commit is durable.
 */
export class Applier {
  readonly machine: Machine;
  readonly tally: BeginningTally;
  readonly backpressure = new Backpressure();
  readonly #options: ApplierOptions;
  readonly #committer: Committer;
  readonly #reading: Aborter;
  /** The length of the order when this applier was created. Applying up to this index counts as replay. */
  readonly #replayUntil: number;
  /** The members that submitted commands ordered after `#replayUntil`. With more than f, the state counts as in use. */
  readonly #users = new Set<string>();
  #ending: Ending | undefined;
  #index: number;
  #committed: number;
  /** The last commit that was begun. */
  #saving: { readonly index: number; readonly atMs: number };
  /** The number of seals whose commit is not durable yet. */
  #openSeals = 0;
  #unsavedBytes = 0;
  #appliedBytes = 0;
  /** The member's count of delivered bytes when the current migration began. */
  #migratesSinceBytes: number | undefined;
  /**
   * The index after which the outcome log starts, and the number of its next entry, counting entries that the committer
   * has not written yet.
   */
  #base: number | undefined;
  #nextLeaf: number;
  #isUsed: boolean;
  #began: Began;
  #mayHaveVoted: true | undefined;
  #diverged: Diverged | undefined;
  #isNoteDue = false;
  #feed: ChangeFeed | undefined;
  #isCrashed = false;
  #sliceEndMs = 0;

  /** The outcome log must already be at the position in `saved`. */
  constructor(options: ApplierOptions) {
    const { node, store, log, disk, saved, order } = options;
    this.#options = options;
    this.machine = options.machine;
    this.tally = new BeginningTally(saved.tally);
    this.#reading = aborter(options.signal);
    this.#replayUntil = order.length;
    this.#index = saved.index;
    this.#committed = saved.index;
    this.#saving = { index: saved.index, atMs: node.ports.clock.nowMs() };
    this.#base = log.base;
    this.#nextLeaf = log.size;
    this.#isUsed = saved.isUsed;
    this.#began = saved.began;
    this.#mayHaveVoted = saved.mayHaveVoted;
    this.#diverged = saved.diverged;
    this.#committer = new Committer({
      node,
      store,
      log,
      disk,
      digest: options.digest,
      onCommitted: (commit, offer) => this.#onCommitted(commit, offer),
      onRebased: options.onRebased,
      onError: (error) => this.end({ kind: 'failed', error }),
    });
  }

  /** The index of the last message that was applied. */
  get index(): number {
    return this.#index;
  }

  /** The index of the state that this applier started from. */
  get startIndex(): number {
    return this.#options.saved.index;
  }

  /** The index of the last durable commit, from which a restart continues. */
  get committed(): number {
    return this.#committed;
  }

  /** The index after which the outcome log starts; undefined until the members have agreed on it. */
  get base(): number | undefined {
    return this.#base;
  }

  /** The number of entries in the outcome log, including those that the committer has not written yet. */
  get outcomes(): number {
    return this.#nextLeaf;
  }

  /** Calls back once the outcome log has reached the present value of `outcomes`. */
  afterOutcomes(callback: () => void): void {
    this.#committer.afterEntries(callback);
  }

  /** Whether a reader that copies the state, such as the PostgreSQL sink, has asked for its changes. */
  get hasFeed(): boolean {
    return this.#feed !== undefined;
  }

  /** Whether a seal is being written to the store and is not durable yet. */
  get isSealing(): boolean {
    return this.#openSeals > 0;
  }

  /** The feed of the store's changes. Changes are recorded only from the first access on. */
  get feed(): ChangeFeed {
    const { store, node } = this.#options;
    this.#feed ??= new ChangeFeed({
      store,
      index: this.#committed,
      id: toHex(node.ports.platform.random(8)),
      nowMs: () => node.ports.clock.nowMs(),
    });
    return this.#feed;
  }

  get isUsed(): boolean {
    return this.#isUsed;
  }

  get began(): Began {
    return this.#began;
  }

  /**
   * Whether this member's support or vote for starting the machine from its initial state, with a new outcome log, may
   * still count. A faulty member could supply the last missing vote at any later time.
   */
  get hasOpenVote(): boolean {
    return this.#mayHaveVoted === true || this.tally.counts(this.#options.node.name);
  }

  /**
   * Whether the member must slow down for this applier (backpressure). A migration can take long, so it holds back
   * other traffic only once the log has grown by `pinnedBytesMax`.
   */
  get isBraking(): boolean {
    if (!this.#isBehind || this.#ending !== undefined) return false;
    if (!this.#isOccupied)
      return isProcessingMessages(this.machine.next) && this.backpressure.holds(this.#currentPace);
    const { machines, ports } = this.#options.node;
    const grownBytes = machines.deliveredBytes - (this.#migratesSinceBytes ?? machines.deliveredBytes);
    return grownBytes > pinnedBytesMax(ports.storage.files !== undefined);
  }

  get #isBehind(): boolean {
    return this.backpressure.behindSinceMs !== undefined || this.#migratesSinceBytes !== undefined;
  }

  get #currentPace(): Pace {
    const { node, order } = this.#options;
    const { deliveredBytes } = node.machines;
    return { index: this.#index, ordered: order.length, appliedBytes: this.#appliedBytes, deliveredBytes };
  }

  get isEnded(): boolean {
    return this.#ending !== undefined;
  }

  /** Whether everything that was ordered before this applier was created has been applied. */
  get hasReplayed(): boolean {
    return this.#index >= this.#replayUntil && !this.#isChangingRules;
  }

  get #isChangingRules(): boolean {
    const { kind } = this.machine.next;
    return kind === 'migrate' || kind === 'load';
  }

  get diverged(): Diverged | undefined {
    return this.#diverged;
  }

  /** Records a divergence, or its end. The next commit stores it. */
  setDiverged(diverged: Diverged | undefined): void {
    this.#diverged = diverged;
    this.#isNoteDue = true;
  }

  /** Saves the state at the next tick, without waiting for the next seal. */
  saveSoon(): void {
    this.#isNoteDue = true;
  }

  /** Stops applying after the current message. The first reason is kept, except that a failure replaces any other. */
  end(ending: Ending): void {
    if (this.#ending === undefined || (ending.kind === 'failed' && this.#ending.kind !== 'failed'))
      this.#ending = ending;
    this.#reading.abort();
  }

  /** Stops applying, and writes nothing more. */
  crash(): void {
    this.#committer.stop();
    this.#isCrashed = true;
    this.end({ kind: 'closed' });
  }

  /** Applies messages until the applier is ended, then waits for the pending commits. Never rejects. */
  async run(): Promise<Ending> {
    const { machine } = this;
    try {
      await this.#read();
      const { next } = machine;
      const isKept =
        this.#ending === undefined || this.#ending.kind === 'closed' || this.#ending.kind === 'lost';
      if (isKept && !this.#isCrashed) this.#save();
      if (next.kind === 'stop') this.end({ kind: 'failed', error: next.error, lackedVersion: next.version });
    } catch (error) {
      this.end({ kind: 'failed', error });
    }
    machine.abandon();
    this.backpressure.release();
    this.#options.node.machines.release();
    await this.#committer.idle();
    this.#feed?.close();
    this.end({ kind: 'closed' });
    return this.#ending ?? { kind: 'closed' };
  }

  async #read(): Promise<void> {
    const { order, resumption, onProgress } = this.#options;
    const { signal } = this.#reading;
    if (!(await this.#prepare())) return;
    onProgress();
    try {
      const reads = resumption ? this.#resume(resumption, signal) : this.#readOrder(signal);
      for await (const read of reads) {
        const run = order.runOf(read);
        for (let at = 0; at < run.payloads.length; ) {
          at = this.#apply(run, at);
          if (!this.#mustPause() || (await this.#prepare())) continue;
          // Stop, unless a message is only partly applied: finish that first, because a state can be saved only between
          // messages.
          if (this.machine.next.kind !== 'resume' || this.#ending?.kind === 'failed' || this.#isCrashed)
            return;
          // With agreed rules, finishing the message may take long, so stop here. A restart applies the message again.
          if (this.machine.isSandboxed) return;
        }
        // Normally the members are asked to sign the outcome log's root once the applier has caught up. With clients
        // they are asked after every batch of messages: clients wait for receipts, and members that verify clients'
        // signatures seldom catch up at the same index.
        const isAwaited = this.machine.clients !== undefined && this.hasReplayed;
        if (isAwaited || this.#index >= order.length) this.#committer.offer();
        this.#progressed();
      }
    } catch (error) {
      if (!isLostPlace(error)) throw error;
      this.end({ kind: 'lost' });
    }
  }

  async *#resume(
    resumption: EarlierMessages,
    signal: Signal,
  ): AsyncGenerator<Parameters<OrderAccess['runOf']>[0]> {
    yield* resumption.runsAfter(this.#index, signal);
    if (signal.aborted || this.#options.node.state === 'closed') return;
    yield* this.#readOrder(signal);
  }

  #readOrder(signal: Signal): ReturnType<OrderAccess['read']> {
    return this.#options.reader.read(this.#index, signal, (member) => this.machine.hasPaused(member));
  }

  /** Why the messages that precede this member's log cannot be applied yet; undefined if nothing blocks them. */
  get recoveryWait(): MachineWait | undefined {
    return this.#options.resumption?.wait;
  }

  /**
   * True during a migration, or while replaying messages that are older than this member's log. Either may take long,
   * so the usual backpressure on the member does not apply.
   */
  get #isOccupied(): boolean {
    const { resumption } = this.#options;
    const isResuming =
      resumption !== undefined && (this.#index < resumption.ordered || resumption.wait !== undefined);
    return isResuming || this.machine.next.kind === 'migrate';
  }

  /**
   * Applies the messages of a run from position `first` until a pause is due. Returns the position at which to
   * continue.
   */
  #apply({ from, firstIndex, payloads, epoch }: OrderedRun, first: number): number {
    const { machine } = this;
    let at = first;
    do {
      const payload = payloads[at] as Uint8Array;
      const index = firstIndex + at;
      assert(index === this.#index + 1, 'messages must be applied in order and without gaps');
      const steps =
        machine.next.kind === 'resume'
          ? machine.resume(this.#mustYield)
          : machine.apply({ payload, from, index, epoch }, this.#mustYield);
      if (machine.next.kind === 'resume') break;
      this.#index = index;
      this.#unsavedBytes += payload.length + MESSAGE_BYTES;
      this.#appliedBytes += payload.length + MESSAGE_BYTES;
      if (steps.length > 0) this.#carryOut(steps, from, epoch);
      at += 1;
    } while (at < payloads.length && !this.#mustPause());
    return at;
  }

  readonly #mustYield = (): boolean =>
    this.#options.node.ports.clock.nowMs() > this.#sliceEndMs && !this.#reading.signal.aborted;

  #mustPause(): boolean {
    return (
      this.#reading.signal.aborted ||
      this.#committer.isFull ||
      this.machine.next.kind !== 'apply' ||
      this.#options.node.ports.clock.nowMs() > this.#sliceEndMs
    );
  }

  /**
   * Waits for the rules' thread, yields to the event loop, waits for the disk, and runs a pending migration. Returns
   * whether the machine can take another message.
   */
  async #prepare(): Promise<boolean> {
    const { clock } = this.#options.node.ports;
    const { signal } = this.#reading;
    for (;;) {
      // Only this loop advances the machine, so `next` stays valid while the loop waits.
      const { next } = this.machine;
      if ('after' in next && next.after !== undefined) {
        this.#progressed();
        await this.#untilEnded(next.after);
      }
      // Yield only in real time. A virtual clock stands still while code runs, and fires its timers only while a test
      // waits for something.
      if (clock.driven === undefined && clock.nowMs() > this.#sliceEndMs) {
        this.#progressed();
        await new Promise<void>((resolve) => clock.soon(resolve));
      }
      while (this.#committer.isFull && !signal.aborted) await this.#untilEnded(this.#committer.progress());
      if (clock.nowMs() > this.#sliceEndMs) this.#sliceEndMs = clock.nowMs() + SLICE_MS;
      if (signal.aborted || next.kind === 'stop') return false;
      if (isProcessingMessages(next)) return true;
      const steps =
        next.kind === 'load' ? await this.machine.load(this.#index) : this.machine.migrate(this.#index);
      this.#carryOut(steps, undefined, undefined);
    }
  }

  /** Waits for a promise that never rejects, but no longer than the applier runs. */
  #untilEnded(awaited: Promise<void>): Promise<void> {
    const { signal } = this.#reading;
    return new Promise((resolve) => {
      if (signal.aborted) return resolve();
      const forget = onAbort(signal, resolve);
      void awaited.then(forget).then(resolve);
    });
  }

  #progressed(): void {
    this.#pace();
    if (this.#unsavedBytes >= SAVE_BYTES + this.machine.sealCost) this.#saveIfIdle();
    this.#options.onProgress();
  }

  #pace(): void {
    const { node } = this.#options;
    const wasBehind = this.#isBehind;
    const isMigrating = this.#isOccupied;
    this.#migratesSinceBytes = isMigrating
      ? (this.#migratesSinceBytes ?? node.machines.deliveredBytes)
      : undefined;
    // Reset the backpressure during a migration, so that the backlog which builds up does not count as falling behind.
    if (isMigrating) this.backpressure.release();
    else this.backpressure.update(this.#currentPace, node.ports.clock.nowMs());
    if (wasBehind && !this.isBraking) node.machines.release();
  }

  /**
   * Carries out the steps that the machine has returned. `from` and `epoch` describe the message that caused them, if
   * one did.
   */
  #carryOut(steps: readonly Step[], from: string | undefined, epoch: EpochMembers | undefined): void {
    const { calls, pacer, node, onWarning } = this.#options;
    const index = this.#index;
    let leaf: number | undefined;
    for (const step of steps) {
      if (step.kind === 'leaf') {
        leaf = this.#base === undefined ? undefined : this.#nextLeaf++;
        if (leaf !== undefined) this.#committer.leaf(step.leaf);
        if (leaf !== undefined && step.texts) this.#committer.texts(this.#base as number, leaf, step.texts);
        if (step.mayBeLocal && leaf !== undefined) calls.doubt({ base: this.#base as number, leaf });
        if (!this.#isUsed && from !== undefined && epoch !== undefined) this.#usedBy(from, epoch);
        continue;
      }
      if (step.kind === 'note' && epoch !== undefined)
        this.#options.onNote(step.text, step.from, index, epoch);
      if (step.kind === 'outcome') {
        const entry = leaf === undefined || this.#base === undefined ? undefined : { base: this.#base, leaf };
        calls.answer(step.id, step.position, { index, outcome: step.outcome, entry }, step.work);
        if (step.refused !== undefined) this.#options.onRefused(step.refused, step.outcome, index);
      } else if (step.kind === 'sync' && this.machine.isPaused) calls.putOff(step.id, 0);
      else if (step.kind === 'sync') calls.synced(step.id, index);
      else if (step.kind === 'put-off') calls.putOff(step.id, step.position);
      else if (step.kind === 'ask' && step.from !== node.name) pacer.peerAsked();
      else if (step.kind === 'log') this.#options.onLog(step, index);
      else if (step.kind === 'warning') onWarning(step.warning);
      else if (step.kind === 'note' && epoch !== undefined) this.#countNote(step.text, step.from, epoch);
      else if (step.kind === 'deployed') this.#options.onDeployed(step, index);
      else if (step.kind === 'save') this.#commit(step.batch, undefined);
      else if (step.kind === 'seal') {
        const { batch, version, now } = step.seal;
        if (this.#base !== undefined) this.#nextLeaf += 1;
        pacer.sealed();
        this.#openSeals += 1;
        this.#commit(batch, { version, now });
      }
      leaf = undefined;
    }
  }

  /**
   * Marks the state as in use, which protects it from being replaced by an initial state, after a command of this
   * member or commands of f+1 members. Replayed commands, and those that faulty members alone could have sent, do not
   * count.
   */
  #usedBy(from: string, { f }: EpochMembers): void {
    if (this.#index <= this.#replayUntil) return;
    this.#isUsed = from === this.#options.node.name || this.#users.add(from).size > f;
  }

  #countNote(text: string, from: string, epoch: EpochMembers): void {
    const note = beginningNoteIn(text);
    const index = this.#index;
    const begins = note && this.tally.countNote(note, from, index, epoch);
    if (note !== undefined && from === this.#options.node.name && 'withdraw' in note)
      this.#mayHaveVoted = undefined;
    if (begins === 'anew') this.end({ kind: 'anew', index });
    if (begins !== 'carry') return;
    const steps = this.machine.rebase(index);
    this.#base = index;
    this.#nextLeaf = 0;
    this.#began = undefined;
    this.#diverged = undefined;
    this.#committer.rebase(index);
    this.#carryOut(steps, undefined, undefined);
  }

  /** Saves the state if that is due. */
  tick(nowMs: number): void {
    this.#pace();
    // Mark the state as in use once a quorum has signed its outcome log, whoever submitted the commands. A state in use
    // is not replaced automatically by one that began anew.
    if (!this.#isUsed && this.#options.log.certified > 0) [this.#isUsed, this.#isNoteDue] = [true, true];
    const { sealCost, unsealedWork, isPlain } = this.machine;
    // Many unsealed writes will soon cause a seal, and saving now would write them twice. So the
    // save is delayed, unless readers of the change feed are waiting for it.
    const sealMs = isPlain || this.#feed ? 0 : Math.min(UNSEALED_MS_MAX, unsealedWork / COST_BYTES_PER_MS);
    const isOld = nowMs - this.#saving.atMs >= SAVE_MS + sealCost / COST_BYTES_PER_MS + sealMs;
    try {
      this.#committer.flush();
      if (isOld || this.#isNoteDue) this.#saveIfIdle();
    } catch (error) {
      this.end({ kind: 'failed', error });
    }
  }

  #saveIfIdle(): void {
    if (!this.#committer.isCommitting && this.#ending === undefined) this.#save();
  }

  /**
   * Commits the state between two seals. This does not affect any later seal, so each member can
   * save whenever it needs to.
   */
  #save(): void {
    if (this.#index === this.#saving.index && !this.#isNoteDue) return;
    if (this.#isChangingRules || this.machine.next.kind === 'resume') return;
    const { batch, steps } = this.machine.save();
    this.#carryOut(steps, undefined, undefined);
    if (batch !== undefined) this.#commit(batch, undefined);
    else this.#markSaving(this.#saving.index);
  }

  #commit(batch: Batch, seal: Saved['seal']): void {
    const index = this.#index;
    const tally = JSON.parse(JSON.stringify(this.tally.memory));
    const { gapUntil = 0 } = this.#options.saved;
    this.#markSaving(index);
    this.#committer.commit({
      batch,
      saved: {
        index,
        seal,
        gapUntil: index < gapUntil ? gapUntil : undefined,
        tally,
        mayHaveVoted: this.#mayHaveVoted,
        isUsed: this.#isUsed,
        began: this.#began,
        diverged: this.#diverged,
        rules: this.#options.rulesDigests.get(seal?.version ?? this.machine.version),
      },
    });
  }

  #markSaving(index: number): void {
    this.#saving = { index, atMs: this.#options.node.ports.clock.nowMs() };
    this.#unsavedBytes = 0;
    this.#isNoteDue = false;
  }

  #onCommitted({ batch, saved }: Commit, offer: SealOffer | undefined): void {
    const { order, store, onCommitted } = this.#options;
    assert(
      this.#committed <= saved.index && saved.index <= this.#index,
      'a commit must lie between the last committed index and the last applied index',
    );
    assert(
      savedIndex(store.meta) === saved.index,
      'an index must be acknowledged only after its commit is durable',
    );
    this.machine.committed(batch);
    if (saved.seal !== undefined) this.#openSeals -= 1;
    this.#committed = saved.index;
    this.#feed?.add(saved.index, batch.writes);
    void order.acknowledge(saved.index);
    onCommitted(offer);
  }
}
