import { onAbort, type Signal, visible } from '../base/index.ts';
import { type Endpoint, HttpError, type HttpRequest, pause } from '../http/index.ts';
import { type FetchPath, fileBytesMax, ProofError, type SignedCommand } from '../proof/index.ts';
import type { FaultKind } from './types.ts';

const DETAIL_MAX = 300;
/** A command and its result have 64 KiB each, and proofs are shorter. */
const ANSWER_BYTES_MAX = 1_048_576;

/** Why one attempt at one member has failed. */
export class Miss extends Error {
  readonly kind: FaultKind;
  /** Whether it is useless to ask this member the same again. */
  readonly isFinal: boolean;

  constructor(kind: FaultKind, detail: string, isFinal = false, cause?: unknown) {
    super(visible(detail.slice(0, DETAIL_MAX)), { cause });
    this.kind = kind;
    this.isFinal = isFinal;
  }

  /** The member says that the cluster was recovered. Anybody can say so, so one member's word stops nothing. */
  get isRecovery(): boolean {
    return this.cause instanceof ProofError && this.cause.reason === 'recovered';
  }
}

/** The requests of one attempt to one member. Nothing that they return is verified. */
export class Source {
  readonly #endpoint: Endpoint;
  readonly #request: HttpRequest;

  constructor(endpoint: Endpoint, signal: Signal, deadlineMs: number) {
    this.#endpoint = endpoint;
    this.#request = { signal, deadlineMs, bytesMax: ANSWER_BYTES_MAX };
  }

  async json(path: string, request: HttpRequest = {}): Promise<Readonly<Record<string, unknown>>> {
    return Object(await this.#endpoint.json(path, { ...this.#request, ...request }));
  }

  /** Gets a file of the record. */
  readonly file: FetchPath = async (path) => {
    const request = { ...this.#request, bytesMax: fileBytesMax(path), accept: [404] };
    const { status, bytes } = await this.#endpoint.bytes(`/v1/record/${path}`, request);
    return status === 404 ? undefined : bytes;
  };
}

export interface Member {
  readonly name: string;
  readonly endpoint: Endpoint;
  hasLied: boolean;
}

/** Something that one correct member can answer. */
export interface Question<Value> {
  /** What is asked for, such as "the outcome". */
  readonly what: string;
  /** Asks one member and verifies its answer. Whatever this throws counts against that member. */
  readonly attempt: (source: Source) => Promise<Value>;
  readonly signal?: Signal | undefined;
  readonly timeoutMs?: number;
  /** The command that the attempts send. */
  readonly signed?: SignedCommand;
}

/** The attempts at one question. */
export class Inquiry<Value> {
  readonly question: Question<Value>;
  /** The last miss of each member that has not answered since. */
  readonly misses = new Map<Member, Miss>();
  winner: { readonly value: Value; readonly member: Member; readonly ahead: readonly Member[] } | undefined;
  isGivenUp = false;
  readonly #requestMs: number;
  readonly #onMiss: (member: Member, miss: Miss) => void;
  readonly #pending = new Map<Member, Promise<void>>();
  /** Fires when nobody needs to be asked any more. */
  readonly #over = new AbortController();
  /** Fires when the requests under way are dropped. */
  readonly #ended = new AbortController();
  readonly #forget: (() => void) | undefined;

  constructor(question: Question<Value>, requestMs: number, onMiss: (member: Member, miss: Miss) => void) {
    const { signal, timeoutMs = requestMs } = question;
    const stop = (): void => this.#over.abort();
    this.question = question;
    this.#requestMs = requestMs;
    this.#onMiss = onMiss;
    if (signal?.aborted === true) stop();
    else this.#forget = signal && onAbort(signal, stop);
    void this.wait(timeoutMs).then(stop);
  }

  get isOver(): boolean {
    return this.#over.signal.aborted;
  }

  mayAsk(member: Member): boolean {
    return !this.isOver && !this.#pending.has(member) && this.misses.get(member)?.isFinal !== true;
  }

  wait(ms: number): Promise<void> {
    return pause(ms, this.#over.signal);
  }

  /** Resolves when this attempt has ended, in whatever way. */
  start(member: Member): Promise<void> {
    const ahead = [...this.#pending.keys()];
    const attempt = this.question
      .attempt(new Source(member.endpoint, this.#ended.signal, this.#requestMs))
      .then(
        (value) => {
          this.#pending.delete(member);
          this.misses.delete(member);
          this.winner ??= { value, member, ahead };
          this.#over.abort();
        },
        (error: unknown) => {
          if (this.#ended.signal.aborted) return;
          const miss = missOf(error, this.#silence());
          this.#pending.delete(member);
          this.misses.set(member, miss);
          this.#onMiss(member, miss);
        },
      );
    this.#pending.set(member, attempt);
    return attempt;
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
    const miss = (): Miss => new Miss(this.#silence(), `it has not sent ${this.question.what} in time`);
    return [...this.misses, ...silent.map((member): [Member, Miss] => [member, miss()])];
  }

  giveUp(): void {
    this.isGivenUp = true;
    this.#over.abort();
  }

  end(): void {
    this.#over.abort();
    this.#ended.abort();
    this.#forget?.();
  }

  /** A member that takes a command and stays silent may have dropped it, or may hide its outcome. */
  #silence(): FaultKind {
    return this.question.signed === undefined ? 'silent' : 'withheld';
  }
}

function missOf(error: unknown, silence: FaultKind): Miss {
  if (error instanceof Miss) return error;
  const message = String((error as Error | undefined)?.message);
  if (error instanceof HttpError) {
    const status = error.response?.status ?? 0;
    if (error.failure === 'unreachable') return new Miss('unreachable', message);
    if (error.failure === 'too-long') return new Miss('flooded', message, true);
    if (error.failure === 'garbled') return new Miss('lied', message, true);
    if (error.failure === 'silent' || status === 408 || status === 504) return new Miss(silence, message);
    return status === 429 || status >= 500 ? new Miss('busy', message) : new Miss('withheld', message, true);
  }
  const reason = error instanceof ProofError ? error.reason : undefined;
  const isExcusable = reason === 'missing' || reason === 'unknown-version' || reason === 'recovered';
  return new Miss(isExcusable ? 'withheld' : 'lied', message, true, error);
}
