import type { QuorumcastErrorCode } from '../../base/quorumcast-error.ts';
import type { Signal } from '../../base/signal.ts';
import type { SignedDefinition } from '../../proof/definition.ts';
import { Directory, type NamedUrl } from './directory.ts';
import { aborted, afterSending, ClientError, undecided } from './errors.ts';
import { Inquiry, type Member, type Question } from './inquiry.ts';
import { InquiryQueue } from './inquiry-queue.ts';
import type { MembersOptions } from './options.ts';
import { Outage } from './outage.ts';
import { Endpoint } from './requests/endpoint.ts';
import type { Miss, Source } from './source.ts';
import type { FaultKind } from './types.ts';
import { type Ballot, dissent, Voting } from './voting.ts';

/**
 * How long to wait after the first answer before blaming the members that were asked earlier. If the whole cluster was
 * slow, they answer at about the same time.
 */
const STRAGGLER_MS = 250;
/** For this long after a member's failure, a subscription does not ask it first, so that a hung member seldom delays one. */
const SKIPPED_MS = 60_000;
/** For this long after a scout was silent, surveys do not wait for it. */
const SILENT_MS = 600_000;
/** The longest interval at which a call that gets no answer looks for new members. */
const DOUBT_MS_MAX = 8_000;
const RETRY_MS_MIN = 100;
const RETRY_MS_MAX = 2_000;

/**
 * Chooses which member to ask, fails over to the others, and reports the members that fail to `onFault`.
 *
 * Use `ask` when one verified answer is enough, and `askAll` when a single member could hide something newer. Calls may
 * overlap. A member that fails moves to the back of the list, and one that has lied stays behind those that have
 * not, unless they are busy. After `stop` every call fails.
 *
 * If the client learns URLs, `follow` replaces the list, also under open calls. A URL that leaves it becomes a *scout*: it is
 * asked only in surveys, where it can prove a later epoch or a fork. A given URL stays a scout, and any other for one survey.
 */
export class Members {
  /**
   * The number of members that may be faulty. Until a cluster definition is known, it is estimated from the number of
   * URLs.
   */
  fSigners: number;
  /** The number of faulty members that may be in the list twice. */
  doubles = 0;
  /** Set by `Trust` if the client learns URLs: looks for later epochs, because the listed members may be gone. */
  relocate: ((signal: Signal, isUrgent: boolean) => Promise<unknown>) | undefined;
  /** Called when the list has changed. */
  onChange: (() => void) | undefined;
  readonly #options: MembersOptions;
  readonly directory: Directory;
  #scouts: readonly Member[] = [];
  /** The members, in the order in which they are asked. */
  #members: readonly Member[] = [];
  #turn = 0;
  /** The error passed to `stop`, with which all questions fail from then on. */
  #stopped: ClientError | undefined;
  /** The open inquiries. Those that ask all members at once have a function that asks a new one. */
  readonly #open = new Map<Inquiry<unknown>, ((member: Member) => unknown) | undefined>();
  /** Queries have a queue of their own, so that they never delay a command. */
  readonly #queue = new InquiryQueue();
  readonly #voteQueue = new InquiryQueue();
  readonly #outage: Outage;
  /** The members whose votes decided the last query. They are asked first for the next one. */
  #lastWinners: readonly Member[] = [];

  constructor(options: MembersOptions, remembered: readonly NamedUrl[] = []) {
    const { urls } = options;
    this.#options = options;
    this.#outage = new Outage(options.patienceMs);
    this.directory = new Directory(urls);
    this.fSigners = faultsAmong(urls.length);
    const usable = remembered.filter(([, url]) => this.learnsUrls && this.directory.mayFollow(url));
    // Either kind of URL may be outdated, so neither waits until all of the other kind have failed.
    this.#list([...usable.slice(0, 1), ...urls, ...usable]);
  }

  get learnsUrls(): boolean {
    return this.#options.learnedFetch !== undefined;
  }

  /** The number of entries in the list that may be faulty. It applies wherever answers are counted without their signers. */
  get f(): number {
    return this.fSigners + this.doubles;
  }

  /** Goes over to the members of the newest definition, if the client learns URLs. */
  follow(newest: SignedDefinition): void {
    if (!this.learnsUrls) return;
    const { urls, doubles } = this.directory.rosterOf(newest);
    this.doubles = doubles;
    this.#list(urls);
  }

  #list(urls: readonly NamedUrl[]): void {
    const { fetch, learnedFetch } = this.#options;
    const before = this.#members;
    const byUrl = new Map([...before, ...this.#scouts].map((member) => [member.endpoint.url, member]));
    const listed = new Set<Member>();
    for (const [name, url] of urls) {
      const endpoint = new Endpoint(url, { fetch: this.directory.isGiven(url) ? fetch : learnedFetch });
      const member = byUrl.get(url) ?? { name, endpoint, isListed: true, hasLied: false };
      member.name = name;
      byUrl.set(url, member);
      listed.add(member);
    }
    for (const member of byUrl.values()) member.isListed = listed.has(member);
    const added = [...listed].filter((member) => !before.includes(member));
    this.#members = [...before.filter(({ isListed }) => isListed), ...added];
    this.#scouts = [...byUrl.values()].filter(
      (member) =>
        !member.isListed && (before.includes(member) || this.directory.isGiven(member.endpoint.url)),
    );
    for (const ask of this.#open.values()) for (const member of added) ask?.(member);
    this.onChange?.();
  }

  get all(): readonly Member[] {
    return this.#members;
  }

  /** The most requests with commands that may be open at one member now. */
  get listsMax(): number {
    return this.#queue.listsMax;
  }

  get count(): number {
    return this.#members.length;
  }

  /**
   * Asks the members one after the other until one answers. The request to a slow member stays open while the next
   * member is asked, so no time is lost if the whole cluster is slow. `first` is the member to begin with, or
   * `in-turn` for one that rotates from question to question.
   * @throws ClientError
   */
  async ask<Value>(
    question: Question<Value>,
    first?: Member | 'in-turn',
  ): Promise<{ value: Value; member: string }> {
    const { patienceMs } = this.#options;
    const inquiry: Inquiry<Value> = this.#begin(question, () => inquiry.winner !== undefined);
    try {
      if (question.isSubscription !== true) await Promise.race([this.#queue.admit(inquiry), inquiry.wait()]);
      const isCommand = question.signed !== undefined;
      if (isCommand && this.#outage.enter(inquiry)) await this.#outage.wait(inquiry, RETRY_MS_MIN);
      const promptMs = performance.now() + patienceMs / 2;
      for (let retryMs = RETRY_MS_MIN; !inquiry.isOver; retryMs = longer(retryMs)) {
        let isTurnedAway = false;
        for (const member of this.#startingWith(first, question.isSubscription)) {
          if (!member.isListed || !inquiry.mayAsk(member)) continue;
          await Promise.race([inquiry.start(member), inquiry.wait(patienceMs)]);
          isTurnedAway = isCommand && inquiry.misses.get(member)?.kind === 'busy';
          if (!isTurnedAway) continue;
          // Commands that went on one by one would overtake each other, so they go on to the next member together.
          this.#moveBack(member);
          break;
        }
        const isStalled = isCommand && !inquiry.isOver && (isTurnedAway || this.#reachesNobody(inquiry));
        this.#outage.note(inquiry, isStalled);
        const waitMs = isTurnedAway ? retryMs / this.count : retryMs;
        await (isStalled ? this.#outage.wait(inquiry, waitMs) : inquiry.wait(waitMs));
      }
      const { winner } = inquiry;
      if (question.signed && winner) this.#queue.adapt(performance.now() < promptMs);
      const losers = winner && (await inquiry.losers(Math.min(STRAGGLER_MS, patienceMs)));
      if (winner === undefined || this.#stopped !== undefined) throw this.#failure(inquiry);
      for (const [member, miss] of losers ?? []) if (!isOwnFault(miss)) this.#passOver(member, miss);
      return { value: winner.value, member: winner.member.name };
    } finally {
      this.#end(inquiry);
    }
  }

  /**
   * Asks all members at once, and resolves to the number that have answered. The call waits for all but f members and
   * for more than f, or until each has answered or failed. After `patienceMs`, `wanted` answers are enough. A survey also
   * gives the scouts that much time.
   * @throws ClientError if fewer than `needed` members answer, or if more than f say that the cluster was recovered
   */
  async askAll(question: Question<unknown>, wanted = (): number => 1, needed = 1): Promise<number> {
    let isPatient = true;
    const scouts = question.isSurvey ? this.#scouts : [];
    const sinceMs = performance.now() - SILENT_MS;
    const awaited = scouts.filter(({ silentMs = sinceMs }) => silentMs <= sinceMs);
    const isDone = (member: Member): boolean => {
      const miss = inquiry.misses.get(member);
      // A member that is busy or behind does not count as failed, and is asked again until `patienceMs` has passed.
      const hasFailed =
        miss !== undefined && (miss.isFinal || miss.kind === 'unreachable' || !member.isListed);
      return hasFailed || inquiry.answered.has(member);
    };
    const given = [...this.#members, ...scouts].filter(({ endpoint }) =>
      this.directory.isGiven(endpoint.url),
    );
    const lacksGiven = (): boolean =>
      question.needsGiven === true &&
      !given.some((member) => inquiry.answered.has(member)) &&
      !given.every((member) => inquiry.misses.get(member)?.isFinal);
    const isEnough = (): boolean => {
      if (lacksGiven()) return false;
      const answers = answersOf(inquiry);
      if ([...this.#members, ...scouts].every(isDone) && answers >= needed) return true;
      return isPatient ? answers >= this.most && awaited.every(isDone) : answers >= wanted();
    };
    const inquiry: Inquiry<unknown> = this.#begin(question, isEnough);
    this.#askEach(inquiry);
    for (const scout of scouts)
      if (question.needsGiven) void keepAsking(inquiry, scout);
      else if (inquiry.mayAsk(scout)) void inquiry.start(scout);
    await inquiry.wait(this.#options.patienceMs);
    isPatient = false;
    if (question.isSurvey && !inquiry.isOver)
      for (const member of [...this.#members, ...awaited])
        if (!isDone(member)) member.silentMs = performance.now();
    if (!isEnough()) await inquiry.wait();
    this.#end(inquiry);
    const isShort = answersOf(inquiry) < needed || lacksGiven();
    if (isShort || this.#isRecovered(inquiry) || this.#stopped !== undefined) throw this.#failure(inquiry);
    return answersOf(inquiry);
  }

  /**
   * Asks all members at once for something that may not exist, and resolves to the first find. Faulty members can deny
   * it, so the result is undefined only once `needed` members have found nothing: by default all but f, and more than f.
   * @throws ClientError
   */
  async search<Value>(
    question: Question<Value | undefined>,
    needed = (): number => this.most,
  ): Promise<{ value: Value; member: string } | undefined> {
    let found: { value: Value; member: string } | undefined;
    const attempt = async (source: Source): Promise<void> => {
      const member = this.#members.find(({ endpoint }) => endpoint === source.endpoint) as Member;
      const value = await question.attempt(source);
      if (value !== undefined) found ??= { value, member: member.name };
    };
    const isDecided = (): boolean => found !== undefined || answersOf(inquiry) >= needed();
    const inquiry: Inquiry<unknown> = this.#begin(
      { ...question, attempt },
      () => isDecided() || answersOf(inquiry) + finalsOf(inquiry) === this.count,
    );
    await Promise.race([this.#queue.admit(inquiry), inquiry.wait()]);
    this.#askEach(inquiry);
    await inquiry.wait();
    this.#end(inquiry);
    if (!isDecided() || this.#stopped !== undefined) throw this.#failure(inquiry);
    return found;
  }

  /**
   * Asks members until f+1 of them have signed the same claim. See `Voting`.
   * @throws ClientError
   */
  async vote<Value>(
    question: Omit<Question<never>, 'attempt'>,
    ballot: Ballot<Value>,
    suggested: number | undefined,
  ): Promise<{ value: Value; signers: string[] }> {
    const inquiry: Inquiry<unknown> = this.#begin(
      { ...question, attempt: (source) => ballot(source, undefined), isSubscription: true },
      () => this.count - finalsOf(inquiry) <= this.fSigners,
    );
    try {
      await Promise.race([this.#voteQueue.admit(inquiry), inquiry.wait()]);
      const members = [
        ...new Set([
          ...this.#lastWinners.filter(({ hasLied, isListed }) => isListed && !hasLied),
          ...this.#members,
        ]),
      ];
      const voting = new Voting({ inquiry, members, ballot, f: () => this.fSigners });
      this.#open.set(inquiry, (member) => voting.propose(member));
      await voting.run(suggested, this.#options.patienceMs);
      const votes = [...(voting.winners?.values() ?? [])];
      if (votes[0] === undefined || this.#stopped !== undefined) throw this.#failure(inquiry);
      for (const member of voting.dissenters) this.#passOver(member, dissent());
      this.#lastWinners = members.filter((member) => voting.winners?.has(member));
      return { value: votes[0].value, signers: [...new Set(votes.map(({ signer }) => signer))] };
    } finally {
      this.#end(inquiry);
    }
  }

  /** Ends all questions, present and future, with this error. */
  stop(error: ClientError): void {
    this.#stopped ??= error;
    for (const inquiry of this.#open.keys()) inquiry.stop();
  }

  /** The number of answers to wait for: all but f of the members, and more than f if there are that many. */
  get most(): number {
    return Math.min(this.count, Math.max(this.f + 1, this.count - this.f));
  }

  #askEach(inquiry: Inquiry<unknown>): void {
    const ask = (member: Member): void => void keepAsking(inquiry, member);
    this.#open.set(inquiry, ask);
    for (const member of this.#members) ask(member);
  }

  /** Looks for new members for as long as an inquiry gets no answer. */
  async #relocateDuring(inquiry: Inquiry<unknown>): Promise<void> {
    for (let waitMs = RETRY_MS_MAX; !inquiry.isOver; waitMs = Math.min(2 * waitMs, DOUBT_MS_MAX)) {
      await inquiry.wait(waitMs);
      this.#doubt(inquiry);
    }
  }

  #doubt({ question, signal }: Inquiry<unknown>): void {
    // The inquiry reports its own failure.
    if (!question.isSurvey && !signal.aborted) this.relocate?.(signal, true).catch(() => undefined);
  }

  #begin<Value>(question: Question<Value>, isEnough: () => boolean): Inquiry<Value> {
    /**
     * The members whose failure this subscription has reported. A subscription keeps retrying while it waits, and
     * should report an unreachable member only once.
     */
    const reported = new Set<Member>();
    const inquiry: Inquiry<Value> = new Inquiry(question, this.#options.timeoutMs, (member, miss) => {
      if (question.signed !== undefined && miss !== undefined) this.#queue.adapt(false);
      if (miss !== undefined && isOwnFault(miss) && this.#stopped === undefined) {
        if (miss.isLie || !reported.has(member)) this.#passOver(member, miss);
        if (question.isSubscription === true) reported.add(member);
      }
      // Any one member may be the only correct one in the list, so the question fails early only if all have declined
      // it.
      const isDeclined = finalsOf(inquiry) === this.count && !(question.isSurvey && this.#scouts.length > 0);
      if (isEnough() || isDeclined || this.#isRecovered(inquiry)) inquiry.stop();
      else if (inquiry.misses.size > this.f) this.#doubt(inquiry);
    });
    this.#open.set(inquiry, undefined);
    if (this.learnsUrls) void this.#relocateDuring(inquiry);
    if (this.#stopped !== undefined) inquiry.stop();
    return inquiry;
  }

  #end(inquiry: Inquiry<unknown>): void {
    inquiry.end();
    this.#open.delete(inquiry);
    this.#outage.leave(inquiry);
    this.#queue.leave(inquiry);
    this.#voteQueue.leave(inquiry);
  }

  #startingWith(wanted: Member | 'in-turn' | undefined, isSubscription = false): readonly Member[] {
    if (wanted === 'in-turn') this.#turn += 1;
    const sinceMs = isSubscription ? performance.now() - SKIPPED_MS : Number.POSITIVE_INFINITY;
    const trusted = this.#members.filter(
      ({ hasLied, failedMs }) => !hasLied && (failedMs === undefined || failedMs < sinceMs),
    );
    const first = wanted === 'in-turn' ? trusted[this.#turn % trusted.length] : wanted;
    return first === undefined || first.hasLied || !first.isListed
      ? this.#members
      : [first, ...this.#members.filter((other) => other !== first)];
  }

  #reachesNobody({ misses }: Inquiry<unknown>): boolean {
    return this.#members.every((member) => misses.get(member)?.isUnserved || misses.get(member)?.isLie);
  }

  #isRecovered({ misses }: Inquiry<unknown>): boolean {
    const claimsOf = (members: readonly Member[]): number =>
      members.filter((member) => misses.get(member)?.isRecovery).length;
    // If a recovery has replaced all members, only the scouts can tell of it.
    const areGone = this.#members.every((member) => misses.has(member));
    if (areGone && claimsOf(this.#scouts) > faultsAmong(this.#scouts.length)) return true;
    const claims = claimsOf(this.#members);
    // Believe that the cluster was recovered only if more than f members say so. The known definition may be an old one
    // whose f is too small, so f is also estimated from the number of URLs.
    return claims > Math.max(this.f, faultsAmong(this.count)) || claims === this.count;
  }

  #moveBack(member: Member): void {
    if (member.isListed) this.#members = [...this.#members.filter((other) => other !== member), member];
  }

  #passOver(member: Member, { kind, message, isLie }: Miss): void {
    member.hasLied ||= isLie;
    member.failedMs = performance.now();
    this.#moveBack(member);
    this.#members = [...this.#members].sort((a, b) => Number(a.hasLied) - Number(b.hasLied));
    // It is no fault that a removed member is gone.
    if (!member.isListed && !isLie) return;
    // The listener runs in its own promise, so its exception is reported as unhandled and cannot fail a call that
    // succeeded.
    void Promise.resolve({ member: member.name, kind, detail: message }).then(this.#options.onFault);
  }

  #failure(inquiry: Inquiry<unknown>): ClientError {
    const { what, signal, signed, isAboutTime, isUnproven } = inquiry.question;
    if (this.#stopped !== undefined) return signed ? afterSending(this.#stopped, signed) : this.#stopped;
    if (signal?.aborted === true) return aborted(signal.reason, signed);
    const misses = inquiry.lastMisses();
    const faults = misses.map(([{ name }, { kind, message }]) => ({ member: name, kind, detail: message }));
    const list = faults.map(({ member, kind, detail }) => `\n  ${member} (${kind}): ${detail}`).join('');
    const count = (kind: FaultKind): number => faults.filter((fault) => fault.kind === kind).length;
    const cause = misses.find(([, miss]) => miss.isRecovery)?.[1].cause;
    const isRecovered = this.#isRecovered(inquiry);
    // The request counts as permanently declined once all but f members have declined it: the other f may never answer.
    const isTurnedDown = finalsOf(inquiry) >= this.most;
    const isStale = isAboutTime === true || 2 * count('stale') > faults.length;
    const isUnreachable = faults.length > 0 && count('unreachable') === faults.length;
    const [code, hint] = diagnose({ isRecovered, isTurnedDown, isUnreachable, isStale });
    return new ClientError(code, `no member has ${isUnproven ? 'answered' : 'proven'} ${what}${list}`, {
      hint: signed === undefined ? hint : undecided(hint),
      retryable: !isTurnedDown && !isRecovered,
      ...(isRecovered && { cause }),
      faults,
      signed,
    });
  }
}

async function keepAsking(inquiry: Inquiry<unknown>, member: Member): Promise<void> {
  const isWanted = (): boolean => member.isListed || inquiry.question.needsGiven === true;
  for (let retryMs = RETRY_MS_MIN; isWanted() && inquiry.mayAsk(member); retryMs = longer(retryMs)) {
    await inquiry.start(member);
    await inquiry.wait(retryMs);
  }
}

function faultsAmong(count: number): number {
  return Math.floor(Math.max(0, count - 1) / 3);
}

function longer(retryMs: number): number {
  return Math.min(2 * retryMs, RETRY_MS_MAX);
}

function answersOf({ answered }: Inquiry<unknown>): number {
  return [...answered].filter(({ isListed }) => isListed).length;
}

function finalsOf({ misses }: Inquiry<unknown>): number {
  return [...misses].filter(([{ isListed }, { isFinal }]) => isListed && isFinal).length;
}

function diagnose({
  isRecovered,
  isTurnedDown,
  isUnreachable,
  isStale,
}: Record<'isRecovered' | 'isTurnedDown' | 'isUnreachable' | 'isStale', boolean>): [
  QuorumcastErrorCode,
  hint: string,
] {
  if (isRecovered)
    return [
      'ERR_UNVERIFIED',
      'the cluster was recovered, which breaks the chain of signatures: get its new digest from members that you trust',
    ];
  if (isTurnedDown)
    return [
      'ERR_UNVERIFIED',
      'check the digest, the name of the machine, and what these members show to the public',
    ];
  if (isUnreachable)
    return [
      'ERR_UNREACHABLE',
      'check the URLs with their paths, and the network; in a browser, also that the members allow the origin of this page',
    ];
  if (isStale)
    return [
      'ERR_TIMEOUT',
      "the cluster has stalled, or this device's clock is ahead and too few members respond to show that",
    ];
  return ['ERR_TIMEOUT', 'the cluster may lack a quorum: try again later'];
}

/**
 * Returns whether a failure is blamed on the member at once. Other failures may be caused by the whole cluster or by
 * the client, so they count only after another member has answered.
 */
function isOwnFault({ kind, isLie }: Miss): boolean {
  return isLie || kind === 'unreachable';
}
