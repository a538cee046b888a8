import { onAbort, type Signal } from '../base/index.ts';
import { type Endpoint, pause } from '../http/index.ts';
import type { SignedCommand } from '../proof/index.ts';
import { Miss, missOf, Source } from './source.ts';
import type { FaultKind } from './types.ts';

export interface Member {
  readonly name: string;
  readonly endpoint: Endpoint;
  hasLied: boolean;
}

/** Something that one correct member can answer. */
export interface Question<Value> {
  /** What is asked for, such as "the outcome". */
  readonly what: string;
  /** Asks one member and verifies its answer. `missOf` judges whatever this throws. */
  readonly attempt: (source: Source) => Promise<Value>;
  readonly signal?: Signal | undefined;
  readonly timeoutMs?: number;
  /** The command that the attempts send. */
  readonly signed?: SignedCommand;
  /** True if the question is about a machine that is known to exist. */
  readonly isMachineKnown?: boolean;
  /** True if members that stay silent mean that the agreed time stands still. */
  readonly isAboutTime?: boolean;
}

/** The attempts at one question. */
export class Inquiry<Value> {
  readonly question: Question<Value>;
  /** The last miss of each member that has not answered since. */
  readonly misses = new Map<Member, Miss>();
  readonly answered = new Set<Member>();
  /** The first answer, and the members that were asked earlier and had not answered when its member was asked. */
  winner: { readonly value: Value; readonly member: Member; readonly ahead: readonly Member[] } | undefined;
  readonly #requestMs: number;
  readonly #onSettled: (member: Member, miss: Miss | undefined) => void;
  readonly #pending = new Map<Member, Promise<void>>();
  /** Fires when nobody needs to be asked any more. */
  readonly #over = new AbortController();
  /** Fires when the requests under way are dropped. */
  readonly #ended = new AbortController();
  readonly #forget: (() => void) | undefined;

  /** `onSettled` is called after each attempt, without a miss if the member has answered. */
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

  get isOver(): boolean {
    return this.#over.signal.aborted;
  }

  /** A member that has turned the question down is asked again, since it may only have been behind. A liar is not. */
  mayAsk(member: Member): boolean {
    const isDone = this.answered.has(member) || this.misses.get(member)?.isLie === true;
    return !this.isOver && !this.#pending.has(member) && !isDone;
  }

  /** Waits until the inquiry is over, and at most this long. */
  wait(ms = this.#timeoutMs): Promise<void> {
    return pause(ms, this.#over.signal);
  }

  /** Resolves when this attempt has ended, in whatever way. */
  start(member: Member): Promise<void> {
    const { attempt, isMachineKnown = false } = this.question;
    const ahead = [...this.#pending.keys()];
    const settle = (miss: Miss | undefined): void => {
      if (this.#ended.signal.aborted) return;
      this.#pending.delete(member);
      if (miss === undefined) this.misses.delete(member);
      else this.misses.set(member, miss);
      this.#onSettled(member, miss);
    };
    const source = new Source(member.endpoint, this.#ended.signal, this.#requestMs, this.#timeoutMs);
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

  /** The members that have failed, or that were asked before the winner and have not answered this long after it. */
  async losers(graceMs: number): Promise<[Member, Miss][]> {
    const ahead = this.winner?.ahead ?? [];
    const late = ahead.flatMap((member) => this.#pending.get(member) ?? []);
    if (late.length > 0) await Promise.race([Promise.all(late), pause(graceMs, this.#ended.signal)]);
    return this.lastMisses().filter(([member]) => this.misses.has(member) || ahead.includes(member));
  }

  lastMisses(): [Member, Miss][] {
    const silent = [...this.#pending.keys()].filter((member) => !this.misses.has(member));
    const miss = (): Miss => new Miss(this.#silence, `it has not sent ${this.question.what} in time`);
    return [...this.misses, ...silent.map((member): [Member, Miss] => [member, miss()])];
  }

  /** Asks nobody any more. */
  stop(): void {
    this.#over.abort();
  }

  /** Also drops the requests that are under way. */
  end(): void {
    this.stop();
    this.#ended.abort();
    this.#forget?.();
  }

  get #timeoutMs(): number {
    return this.question.timeoutMs ?? this.#requestMs;
  }

  /** A member that takes a command and stays silent may have dropped it, or may hide its outcome. */
  get #silence(): FaultKind {
    return this.question.signed === undefined ? 'silent' : 'withheld';
  }
}
