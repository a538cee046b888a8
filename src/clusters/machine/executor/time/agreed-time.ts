import { visible } from '../../../../base/visible.ts';
import { DEADLINES_ACCOUNT, type Debts } from '../model/debts.ts';
import type { Call, Verdict } from '../model/leaves.ts';
import { textOf } from '../model/refusal.ts';
import type { EpochMembers, OrderedMessage } from '../model/steps.ts';
import { ON_DEMAND } from '../rules/check-rules.ts';
import { type Deadline, Deadlines } from '../state/deadlines.ts';
import type { Head } from '../state/head.ts';
import { COMMAND_WORK, type Parts } from '../transactions/applied.ts';
import type { Executor, Transacted } from '../transactions/executor.ts';
import { Freshness, type SavedFreshness } from './freshness.ts';
import type { Statements } from './statements.ts';

/**
 * The most work (execution cost, roughly in bytes written) that `onWake` calls may do for one member's clock report:
 * half of `SEAL_WORK`. Remaining deadlines wait for the next report.
 */
const WAKE_WORK_MAX = 16_777_216;

/** How V8 reports a use of `log` without a context. */
const MISSING_LOG = /\blog is not a function|(?:reading|property) 'log'/;
const NO_CONTEXT_HINT =
  '; `onTick` gets no context if its third parameter has a default, so remove that default';

/** The calls of `onWake` and `onTick` that one message causes, and how far they have got. */
export interface TimeAdvance {
  /** The agreed time before the message. */
  readonly previousMs: number;
  readonly due: readonly Deadline[];
  /** How many of the due deadlines have run. */
  count: number;
  /**
   * The total work (execution cost, roughly in bytes written) of the `onWake` calls for the deadlines that have run.
   */
  work: number;
}

/** The last exception of `onTick` or `onWake`. */
export interface TickFailure {
  readonly handler: string;
  readonly text: string;
  /** The number of consecutive failures since the machine was opened. */
  readonly count: number;
}

/** What `AgreedTime` needs from its `Machine`. Values that the machine replaces are passed as functions. */
export interface AgreedTimeOptions {
  readonly parts: Parts;
  readonly head: Head;
  readonly debts: Debts;
  readonly saved: SavedFreshness | undefined;
  readonly statements: () => Statements;
  readonly executor: () => Executor | undefined;
  readonly hasRenewals: () => boolean;
  /** Runs a call of the rules under the determinism guard. */
  readonly guarded: (run: () => Transacted) => Transacted;
  /** Adds an entry for a call of the rules to the outcome log. */
  readonly writeEntry: (call: Call, input: string, verdict: Verdict) => void;
}

/**
 * Derives the replicated clock of a machine from the members' clock reports, and calls `onWake` and `onTick` of the
 * rules as that clock advances.
 *
 * The agreed time is the (f+1)-th highest report, so faulty members cannot move it past every correct clock. It never
 * decreases, except through `reset`. One report runs a limited number of deadlines; the rest wait for later reports.
 */
export class AgreedTime {
  readonly #options: AgreedTimeOptions;
  #freshness: Freshness;
  #deadlineQueue: Deadlines | undefined;
  #failure: TickFailure | undefined;

  constructor(options: AgreedTimeOptions) {
    this.#options = options;
    this.#freshness = new Freshness(options.saved);
  }

  /** Set if the last call of `onTick` or `onWake` threw. */
  get failure(): TickFailure | undefined {
    return this.#failure;
  }

  /** The time of the earliest deadline; infinite if there is none. */
  get nextDeadline(): number {
    return this.#deadlines?.next ?? Number.POSITIVE_INFINITY;
  }

  /** Whether the agreed time is recent enough for commands to run. */
  isAwake(epoch: EpochMembers): boolean {
    const tickMs = this.#tickMs;
    if (!this.#checksFreshness) return tickMs !== ON_DEMAND || this.#options.statements().isAwake(epoch);
    if (tickMs === ON_DEMAND) return this.#freshness.isAwake(epoch);
    if (!this.lacksClockQuorum(epoch)) return true;
    const { parts, statements } = this.#options;
    const isWaived = parts.revision().hasClockWaivers && statements().clockWaivers(epoch) > epoch.f;
    return isWaived && this.#freshness.hasCorrectReport(epoch);
  }

  /** Whether the rules have regular ticks, and fewer than the 2f+1 members that those need have reported. */
  lacksClockQuorum(epoch: EpochMembers): boolean {
    const isRegular = this.#tickMs !== undefined && this.#tickMs !== ON_DEMAND;
    return this.#checksFreshness && isRegular && !this.#freshness.hasQuorumReported(epoch);
  }

  awaitsClockOf(member: string, epoch: EpochMembers): boolean {
    return this.#checksFreshness && !this.#freshness.hasReported(member, epoch);
  }

  isTicking(member: string, epoch: EpochMembers): boolean {
    return (this.#checksFreshness ? this.#freshness : this.#options.statements()).isTicking(member, epoch);
  }

  /** Records a member's clock report and updates the agreed time. Pass the result to `run`. */
  record(kind: 'tick' | 'rest', ms: number, { from, index, epoch }: OrderedMessage): TimeAdvance {
    const { head } = this.#options;
    const statements = this.#options.statements();
    const previousMs = head.now;
    head.now = Math.max(previousMs, statements.tick(from, ms, epoch));
    const isTicking = this.#tickMs === ON_DEMAND && kind === 'tick';
    if (this.#checksFreshness) this.#freshness.record(from, ms, isTicking, index, epoch);
    else statements.setTicking(from, isTicking);
    return this.advanceFrom(previousMs);
  }

  /** Collects the deadlines that are due now. Pass the result to `run`. */
  advanceFrom(previousMs: number): TimeAdvance {
    const { head, debts } = this.#options;
    const canRun = head.now !== 0 && !debts.owesTooMuch(DEADLINES_ACCOUNT);
    const due = canRun ? (this.#deadlines?.due(head.now) ?? []) : [];
    return { previousMs, due, count: 0, work: 0 };
  }

  /**
   * Calls `onWake` for the due deadlines, and then `onTick`. Returns false if `mustPause` interrupted the calls. After
   * an interruption or a `Deferred`, call this method again with the same `advance`.
   */
  run(advance: TimeAdvance, index: number, mustPause: (() => boolean) | undefined): boolean {
    const { previousMs, due } = advance;
    const { debts } = this.#options;
    while (
      advance.count < due.length &&
      advance.work < WAKE_WORK_MAX &&
      !debts.owesTooMuch(DEADLINES_ACCOUNT)
    ) {
      advance.work += this.#wake(due[advance.count] as Deadline, index, advance.count);
      advance.count += 1;
      if (mustPause?.() === true) return false;
    }
    this.#tick(previousMs, index, advance.count);
    return true;
  }

  /** Treats all clock reports so far as stale. Called around a migration, during which no report is applied. */
  interrupt(): void {
    if (this.#checksFreshness) this.#freshness.interrupt();
  }

  /** Called when new rules take effect, since the failure belongs to the old rules. */
  clearFailure(): void {
    this.#failure = undefined;
  }

  /** Sets the agreed time back to 0, for rules with `resetTime`. */
  reset(): void {
    const { head } = this.#options;
    head.now = 0;
    head.timeResetIn = head.version;
    this.#options.statements().forgetClocks();
  }

  /**
   * Discards the clock reports when a new outcome log begins, because they differ between members that started to read
   * the order at different indexes.
   */
  rebase(): void {
    this.#freshness = new Freshness();
  }

  save(): SavedFreshness {
    return this.#freshness.save();
  }

  get #tickMs(): number | undefined {
    return this.#options.executor()?.settings.tickMs;
  }

  get #checksFreshness(): boolean {
    return this.#options.parts.revision().checksFreshness;
  }

  /**
   * The queue of deadlines set with `tx.wakeAt`; undefined if the current rules have no `onWake`. Deadlines that
   * earlier versions of the rules have set then stay in the queue.
   */
  get #deadlines(): Deadlines | undefined {
    if (this.#options.executor()?.settings.hasWake !== true) return undefined;
    this.#deadlineQueue ??= new Deadlines(this.#options.parts.state);
    return this.#deadlineQueue;
  }

  /** Calls `onWake` for one deadline, and returns the work of the call: its execution cost, including that of reads. */
  #wake(deadline: Deadline, index: number, position: number): number {
    const { head, debts, guarded, executor, hasRenewals } = this.#options;
    // Remove the deadline first, so that `onWake` can set it again. If the call moves to a worker thread and this
    // method is repeated, the second removal has no effect.
    this.#deadlines?.remove(deadline);
    const done = guarded(() => (executor() as Executor).wake(deadline.key, head.now));
    head.work += COMMAND_WORK;
    this.#report('onWake', done, index, position);
    // Also charge the work to an allowance shared by all deadlines. The limit per clock report is not enough, because
    // any member can queue up many reports.
    if (hasRenewals()) debts.charge(DEADLINES_ACCOUNT, { ...done, work: COMMAND_WORK + done.work }, 0);
    return done.work + done.readWork;
  }

  #tick(previousMs: number, index: number, position: number): void {
    const { now } = this.#options.head;
    const executor = this.#options.executor();
    if (executor?.settings.hasTick !== true) return;
    const tickMs = executor.settings.tickMs as number;
    // A faulty member can advance the time a millisecond at a time, so `onTick` runs only at multiples of `tickMs`.
    if (Math.floor(now / tickMs) <= Math.floor(previousMs / tickMs)) return;
    const done = this.#options.guarded(() => executor.tick(now));
    this.#report('onTick', done, index, position);
  }

  /** Writes an outcome log entry for a call that changed something or threw, and warns about an exception. */
  #report(handler: 'onTick' | 'onWake', done: Transacted, index: number, position: number): void {
    const { head, parts, writeEntry } = this.#options;
    const count = (this.#failure?.count ?? 0) + 1;
    this.#failure = done.accepted ? undefined : { handler, text: textOf(done.thrown), count };
    if (done.accepted && done.work === 0) return;
    head.work += COMMAND_WORK + done.work;
    writeEntry({ kind: 'tick', index, position, from: '' }, String(head.now), done);
    if (done.accepted) return;
    const lacksContext = handler === 'onTick' && MISSING_LOG.test(textOf(done.thrown));
    parts.warn(handler, {
      code: 'QUORUMCAST_RULES',
      message: `\`${handler}\` of the state machine "${parts.name}" threw: ${visible(textOf(done.thrown))}`,
      hint: `its writes were discarded, and it is ${handler === 'onTick' ? 'called again at the next tick' : 'not called again for this deadline'}${lacksContext ? NO_CONTEXT_HINT : ''}`,
    });
  }
}
