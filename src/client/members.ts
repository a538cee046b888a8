import { onAbort, type QuorumcastErrorCode } from '../base/index.ts';
import { Endpoint, type Fetch, pause } from '../http/index.ts';
import { aborted, ClientError, undecided } from './errors.ts';
import { Inquiry, type Member, type Miss, type Question } from './inquiry.ts';
import type { Fault, FaultKind } from './types.ts';

/** When the whole cluster was slow, members that were asked earlier answer at about the same time as the winner. */
const STRAGGLER_MS = 250;
/** Members close further connections of one address, and that would look like a fault of theirs. */
const QUESTIONS_MAX = 16;
const RETRY_MS_MIN = 100;
const RETRY_MS_MAX = 2_000;

export interface MembersOptions {
  readonly urls: readonly (readonly [name: string, url: string])[];
  readonly fetch: Fetch | undefined;
  readonly patienceMs: number;
  readonly timeoutMs: number;
  readonly onFault: ((fault: Fault) => void) | undefined;
}

/** Chooses whom to ask, fails over, and names those who did not answer as they should. */
export class Members {
  /** How many members may lie. It is a guess from the number of URLs until a definition is known. */
  f: number;
  readonly #options: MembersOptions;
  /** In the order in which they are asked. */
  #members: readonly Member[];
  #turn = 0;
  /** The questions that are being asked, and those that wait for their turn, each with what lets it begin. */
  readonly #running = new Set<Inquiry<unknown>>();
  readonly #queue = new Map<Inquiry<unknown>, () => void>();

  constructor(options: MembersOptions) {
    const { urls, fetch } = options;
    this.#options = options;
    this.#members = urls.map(([name, url]) => ({
      name,
      endpoint: new Endpoint(url, { fetch }),
      hasLied: false,
    }));
    this.f = Math.floor((urls.length - 1) / 3);
  }

  /**
   * Asks one member after the other until one answers. A slow member keeps its chance while the next is asked, so a cluster that is
   * slow as a whole loses no time. With `isInTurn` each question begins at another member.
   * @throws ClientError
   */
  async ask<Value>(question: Question<Value>, isInTurn = false): Promise<{ value: Value; member: string }> {
    const { patienceMs, timeoutMs } = this.#options;
    const inquiry = new Inquiry(question, timeoutMs, (member, miss) => this.#missed(inquiry, member, miss));
    try {
      await Promise.race([this.#admit(inquiry), inquiry.wait(question.timeoutMs ?? timeoutMs)]);
      for (let retryMs = RETRY_MS_MIN; !inquiry.isOver; retryMs = Math.min(2 * retryMs, RETRY_MS_MAX)) {
        for (const member of isInTurn ? this.#inTurn() : this.#members)
          if (inquiry.mayAsk(member)) await Promise.race([inquiry.start(member), inquiry.wait(patienceMs)]);
        await inquiry.wait(retryMs);
      }
      const { winner } = inquiry;
      if (winner === undefined) throw this.#failure(inquiry);
      for (const [member, miss] of await inquiry.losers(Math.min(STRAGGLER_MS, patienceMs)))
        if (!isOwnFault(miss)) this.#passOver(member, miss);
      return { value: winner.value, member: winner.member.name };
    } finally {
      inquiry.end();
      this.#queue.delete(inquiry);
      this.#running.delete(inquiry);
      this.#startNext();
    }
  }

  #admit(inquiry: Inquiry<unknown>): Promise<void> {
    return new Promise((resolve) => {
      this.#queue.set(inquiry, resolve);
      this.#startNext();
    });
  }

  #startNext(): void {
    for (const [inquiry, start] of this.#queue) {
      if (this.#running.size >= QUESTIONS_MAX) return;
      this.#queue.delete(inquiry);
      this.#running.add(inquiry);
      start();
    }
  }

  /**
   * Asks all members at once for what one of them could hide, and waits for all but f, or until patience ends. Resolves to whether
   * any has answered. @throws ClientError if more than f say that the cluster was recovered
   */
  async askAll(question: Question<void>): Promise<boolean> {
    const { patienceMs, timeoutMs } = this.#options;
    const inquiry = new Inquiry(question, timeoutMs, (member, miss) => {
      if (isOwnFault(miss)) this.#passOver(member, miss);
    });
    let awaited = Math.max(1, this.#members.length - this.f);
    const enough = new AbortController();
    const forget = question.signal && onAbort(question.signal, () => enough.abort());
    const ask = async (member: Member): Promise<void> => {
      await inquiry.start(member);
      // A member that is down says nothing about what the others may hide.
      if (inquiry.misses.get(member)?.kind !== 'unreachable') awaited -= 1;
      if (awaited === 0) enough.abort();
    };
    await Promise.race([Promise.all(this.#members.map(ask)), pause(patienceMs, enough.signal)]);
    enough.abort();
    forget?.();
    inquiry.end();
    if (this.#isRecovered(inquiry)) throw this.#failure(inquiry);
    return inquiry.winner !== undefined;
  }

  #inTurn(): readonly Member[] {
    this.#turn += 1;
    const trusted = this.#members.filter(({ hasLied }) => !hasLied);
    const first = trusted[this.#turn % trusted.length];
    return first === undefined ? this.#members : [first, ...this.#members.filter((other) => other !== first)];
  }

  #missed(inquiry: Inquiry<unknown>, member: Member, miss: Miss): void {
    if (isOwnFault(miss)) this.#passOver(member, miss);
    const finals = [...inquiry.misses.values()].filter(({ isFinal }) => isFinal).length;
    const all = this.#members.length;
    // The f that remain may be the ones that never answer.
    if (finals >= Math.min(all, Math.max(this.f + 1, all - this.f)) || this.#isRecovered(inquiry))
      inquiry.giveUp();
  }

  #isRecovered({ misses }: Inquiry<unknown>): boolean {
    const claims = [...misses.values()].filter(({ isRecovery }) => isRecovery).length;
    return claims > this.f || claims === this.#members.length;
  }

  #passOver(member: Member, { kind, message }: Miss): void {
    member.hasLied ||= kind === 'lied' || kind === 'flooded';
    this.#members = [...this.#members.filter((other) => other !== member), member].sort(
      (a, b) => Number(a.hasLied) - Number(b.hasLied),
    );
    // An exception of the listener is reported as unhandled, and does not turn a payment that succeeded into an error.
    void Promise.resolve({ member: member.name, kind, detail: message }).then(this.#options.onFault);
  }

  #failure(inquiry: Inquiry<unknown>): ClientError {
    const { what, signal, signed } = inquiry.question;
    if (signal?.aborted === true) return aborted(signal.reason, signed);
    const misses = inquiry.lastMisses();
    const faults = misses.map(([{ name }, { kind, message }]) => ({ member: name, kind, detail: message }));
    const list = faults.map(({ member, kind, detail }) => `\n  ${member} (${kind}): ${detail}`).join('');
    const count = (kind: FaultKind): number => faults.filter((fault) => fault.kind === kind).length;
    const cause = misses.find(([, miss]) => miss.isRecovery)?.[1].cause;
    const [code, hint] = diagnose(this.#isRecovered(inquiry), inquiry.isGivenUp, count, faults.length);
    return new ClientError(code, `no member has proven ${what}${list}`, {
      hint: signed === undefined ? hint : undecided(hint),
      retryable: !inquiry.isGivenUp && !this.#isRecovered(inquiry),
      ...(this.#isRecovered(inquiry) && { cause }),
      faults,
      signed,
    });
  }
}

function diagnose(
  isRecovered: boolean,
  isGivenUp: boolean,
  count: (kind: FaultKind) => number,
  all: number,
): [QuorumcastErrorCode, hint: string] {
  if (isRecovered)
    return [
      'ERR_UNVERIFIED',
      'the cluster was recovered, which breaks the chain of signatures: get its new digest from members that you trust',
    ];
  if (isGivenUp)
    return [
      'ERR_UNVERIFIED',
      'check the digest, the name of the machine, and what these members show to the public',
    ];
  if (all > 0 && count('unreachable') === all)
    return [
      'ERR_UNREACHABLE',
      'check the URLs; in a browser, also that the members allow the origin of this page',
    ];
  if (2 * count('stale') > all)
    return [
      'ERR_TIMEOUT',
      "the cluster stands still, or this device's clock is ahead; a machine without `tickMs` needs `maxAgeMs: Infinity`",
    ];
  return ['ERR_TIMEOUT', 'the cluster may lack a quorum: try again later'];
}

/** The other kinds may be the whole cluster's trouble, or the client's, and count only once another member has done better. */
function isOwnFault({ kind }: Miss): boolean {
  return kind === 'lied' || kind === 'flooded' || kind === 'unreachable';
}
