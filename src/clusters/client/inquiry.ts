import { onAbort, type Signal, Trigger } from '../../base/signal.ts';
import type { SignedCommand } from '../../proof/signed-command.ts';
import type { Endpoint } from './requests/endpoint.ts';
import { pause } from './requests/pause.ts';
import { Miss, missOf, Source } from './source.ts';
import type { FaultKind } from './types.ts';

export interface Member {
  name: string;
  readonly endpoint: Endpoint;
  /** False for a URL that is not among those of the present members. Its word does not count. */
  isListed: boolean;
  hasLied: boolean;
  /** The monotonic time of this member's last failure. */
  failedMs?: number;
  /** The monotonic time of the last survey that it left unanswered for all of `patienceMs`. */
  silentMs?: number;
}

/** A request that any one correct member can answer. */
export interface Question<Value> {
  /** The subject of the request for error messages, such as "the outcome". */
  readonly what: string;
  /** Asks one member and verifies its answer. `missOf` classifies whatever this throws. */
  readonly attempt: (source: Source) => Promise<Value>;
  readonly signal?: Signal | undefined;
  readonly timeoutMs?: number;
  /** The command that the attempts send. */
  readonly signed?: SignedCommand;
  /** True if the request is about a state machine that is known to exist, so that a member's 404 is retried. */
  readonly isMachineKnown?: boolean;
  /**
   * True if the request waits for the machine's agreed time to advance. A timeout is then reported as a stalled
   * cluster.
   */
  readonly isAboutTime?: boolean;
  /** True if the answer has no proof, and so rests on one member's word. */
  readonly isUnproven?: boolean;
  /** True for a long poll, which does not count towards the limit on concurrent calls. */
  readonly isSubscription?: boolean;
  /** True if the request is about the chain of definitions, on which the list of members depends. */
  readonly isSurvey?: boolean;
  /** True if a survey needs the answer of a URL that the user has given, unless all of those decline it or lie. */
  readonly needsGiven?: boolean;
}

/**
 * Tracks the attempts to get one question answered, with at most one pending attempt per member.
 *
 * `Members` calls `start` for members that `mayAsk` allows, until `isOver`. The first verified answer becomes `winner`.
 * `stop`, the timeout and the caller's signal prevent new attempts. `end` must always come last, and aborts the pending
 * ones.
 */
export class Inquiry<Value> {
  readonly question: Question<Value>;
  /** The last failure of each member that has not answered since. */
  readonly misses = new Map<Member, Miss>();
  readonly answered = new Set<Member>();
  /** The first answer. `ahead` lists the members whose attempts were still pending when the winner was asked. */
  winner: { readonly value: Value; readonly member: Member; readonly ahead: readonly Member[] } | undefined;
  readonly #requestMs: number;
  readonly #onSettled: (member: Member, miss: Miss | undefined) => void;
  readonly #pending = new Map<Member, Promise<void>>();
  /** Fires when no more members need to be asked. */
  readonly #over = new Trigger();
  /** Fires to cancel the pending requests. */
  readonly #ended = new Trigger();
  readonly #forget: (() => void) | undefined;

  /**
   * `onSettled` is called after each attempt with its failure (`miss`), or with undefined if the member has answered.
   */
  constructor(
    question: Question<Value>,
    requestMs: number,
    onSettled: (member: Member, miss: Miss | undefined) => void,
  ) {
    const { signal } = question;
    this.question = question;
    this.#requestMs = requestMs;
    this.#onSettled = onSettled;
    if (signal?.aborted === true) this.stop();
    else this.#forget = signal && onAbort(signal, () => this.stop());
    void this.wait().then(() => this.stop());
  }

  /** Fires when the inquiry is over. */
  get signal(): Signal {
    return this.#over;
  }

  get isOver(): boolean {
    return this.#over.aborted;
  }

  /**
   * A member that has declined the question may be asked again, since it may only have been behind. A member that has
   * lied may not.
   */
  mayAsk(member: Member): boolean {
    const isDone = this.answered.has(member) || this.misses.get(member)?.isLie === true;
    return !this.isOver && !this.#pending.has(member) && !isDone;
  }

  /** Waits until the inquiry is over, but at most `ms`. */
  wait(ms = this.#timeoutMs): Promise<void> {
    return pause(ms, this.#over);
  }

  /** Starts an attempt at a member. Resolves when the attempt has succeeded or failed. */
  start(member: Member): Promise<void> {
    const { attempt, isMachineKnown = false } = this.question;
    const ahead = [...this.#pending.keys()];
    const settle = (miss: Miss | undefined): void => {
      if (this.#ended.aborted) return;
      this.#pending.delete(member);
      if (miss === undefined) this.misses.delete(member);
      else this.misses.set(member, miss);
      this.#onSettled(member, miss);
    };
    const source = new Source(member.endpoint, this.#ended, this.#requestMs, this.#timeoutMs);
    const settled = attempt(source).then(
      (value) => {
        this.answered.add(member);
        this.winner ??= { value, member, ahead };
        settle(undefined);
      },
      (error: unknown) => settle(missOf(error, { silence: this.#silence, isMachineKnown })),
    );
    this.#pending.set(member, settled);
    return settled;
  }

  /**
   * Makes one of several attempts at a member, for a question that needs the answers of many. Resolves to undefined if
   * the attempt fails. If it `isOptional`, only a lie counts as the member's failure.
   */
  async attempt<Answer>(
    member: Member,
    attempt: (source: Source) => Promise<Answer>,
    isOptional: boolean,
  ): Promise<Answer | undefined> {
    const { isMachineKnown = false } = this.question;
    if (!isOptional && !this.misses.has(member)) this.#pending.set(member, Promise.resolve());
    try {
      const answer = await attempt(
        new Source(member.endpoint, this.#ended, this.#requestMs, this.#timeoutMs),
      );
      this.#pending.delete(member);
      if (this.misses.get(member)?.isLie === false) this.misses.delete(member);
      return answer;
    } catch (error) {
      const miss = missOf(error, { silence: this.#silence, isMachineKnown });
      if (this.#ended.aborted || (isOptional && !miss.isLie)) return undefined;
      this.misses.set(member, miss);
      this.#onSettled(member, miss);
      return undefined;
    }
  }

  /**
   * Returns the members that have failed, and those that were asked before the winner and still have not answered after
   * `graceMs`.
   */
  async losers(graceMs: number): Promise<[Member, Miss][]> {
    const ahead = this.winner?.ahead ?? [];
    const late = ahead.flatMap((member) => this.#pending.get(member) ?? []);
    if (late.length > 0) await Promise.race([Promise.all(late), pause(graceMs, this.#ended)]);
    return this.lastMisses().filter(([member]) => this.misses.has(member) || ahead.includes(member));
  }

  lastMisses(): [Member, Miss][] {
    const silent = [...this.#pending.keys()].filter((member) => !this.misses.has(member));
    const miss = (): Miss => new Miss(this.#silence, `it has not sent ${this.question.what} in time`);
    return [...this.misses, ...silent.map((member): [Member, Miss] => [member, miss()])];
  }

  /** Prevents new attempts. */
  stop(): void {
    this.#over.fire(undefined);
  }

  /** Prevents new attempts, and aborts the pending ones. */
  end(): void {
    this.stop();
    this.#ended.fire(undefined);
    this.#forget?.();
  }

  get #timeoutMs(): number {
    return this.question.timeoutMs ?? this.#requestMs;
  }

  /**
   * The fault of a member that does not answer. One that received a command may have dropped it, or may be hiding its
   * outcome.
   */
  get #silence(): FaultKind {
    return this.question.signed === undefined ? 'silent' : 'withheld';
  }
}
