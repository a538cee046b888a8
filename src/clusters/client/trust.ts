import { toHex } from '../../base/bytes.ts';
import type { ProofCrypto } from '../../base/crypto/ed25519.ts';
import type { Signal } from '../../base/signal.ts';
import type { SignedDefinition } from '../../proof/definition.ts';
import { type EpochChain, newestEpoch, parseDefinition, type RecordEpoch } from '../../proof/epochs.ts';
import { ProofError } from '../../proof/error.ts';
import { epochPath } from '../../proof/layout.ts';
import { Branch } from './branch.ts';
import { ClientError } from './errors.ts';
import type { Members } from './members.ts';
import type { KnownEpoch } from './memory.ts';
import { ProofChecks } from './proof-checks.ts';
import { pause } from './requests/pause.ts';
import { SharedTask } from './shared-task.ts';
import { Miss, type Source } from './source.ts';

/** For the checks that `verify` runs. It demands the newest epoch itself, and takes an older one for a lagging member, not a lie. */
export const ANY_EPOCH = { refuseRetired: false } as const;

/**
 * How often all members are asked for later epochs. Signatures alone do not reveal a new epoch that keeps a quorum of
 * the old keys.
 */
const SURVEY_MS = 60_000;
/** The least time between two surveys that begin because members do not answer. */
const RELOCATE_MS = 1_000;

/**
 * Decides whose signatures count, by following the chain of definitions from the user's digest to the newest one that
 * any member has shown.
 *
 * Call `current` before a request, and `verify` or `named` on each answer. `current` periodically *surveys* the members:
 * it asks all of them for their epochs.
 *
 * A quorum of retired keys can sign a second successor of their epoch, and a client cannot tell which successor is
 * genuine. Every member's chain is therefore compared with the known one, and two conflicting chains that both verify
 * stop the client.
 */
export class Trust {
  readonly #checks = new ProofChecks();
  readonly crypto = this.#checks.crypto;
  /** For each member, the verification of its last answer from an unknown epoch. */
  readonly #catchUps = new Map<Source['endpoint'], Promise<unknown>>();
  readonly #members: Members;
  readonly #digest: string;
  readonly #remembered: KnownEpoch | undefined;
  readonly #clock: () => number;
  readonly #refresh = new SharedTask((signal) => this.#learn(signal));
  /**
   * The digests of the cluster definitions that this client has accepted, including one saved by an earlier run, by
   * ascending epoch number.
   */
  readonly #digests = new Map<number, string>();
  #branch: Branch | undefined;
  /** Set once two successors of one epoch were seen. `common` is the last undisputed epoch, if it is known. */
  #fork: { readonly common: KnownEpoch | undefined } | undefined;
  #surveyedAt = Number.NEGATIVE_INFINITY;
  /** The monotonic time at which `#relocate` last began a survey. */
  #relocatedMs = Number.NEGATIVE_INFINITY;
  /**
   * The newest epoch that this client already knew when it last asked all members for their epochs. Every member has
   * had the chance to dispute that epoch.
   */
  #surveyedEpoch = 0;
  /**
   * The largest f of all followed epochs. The newest epoch's f alone is not safe, because a forger may have chosen it.
   */
  #fMost = 0;
  /**
   * True from the time a survey (a request for every member's epoch) has timed out waiting for more than f answers,
   * until a survey gets that many. While it is set, claims of a later epoch cause no wait, so a false claim delays only
   * one call.
   */
  #hasWaitedInVain = false;
  /**
   * True until a given URL has shown its newest epoch, if the client learns URLs and has no memory. The URLs in the
   * definition of the user's digest may all be those of retired members.
   */
  #needsGiven: boolean;

  constructor(members: Members, digest: string, remembered: KnownEpoch | undefined, clock: () => number) {
    this.#members = members;
    this.#digest = digest;
    this.#remembered = remembered;
    this.#clock = clock;
    this.#needsGiven = members.learnsUrls && remembered === undefined;
    if (members.learnsUrls) members.relocate = (signal, isUrgent) => this.#relocate(signal, isUrgent);
    if (remembered === undefined) return;
    const { number, before = [] } = remembered;
    for (const [i, known] of [...before, remembered.digest].entries())
      this.#digests.set(number - before.length + i, known);
  }

  get isForked(): boolean {
    return this.#fork !== undefined;
  }

  /** The epoch to save in the client's memory, from which a later client may start: the newest undisputed one. */
  get known(): KnownEpoch | undefined {
    if (this.#fork !== undefined) return this.#fork.common;
    return this.#branch === undefined || this.#needsGiven ? this.#remembered : this.#knownOf(this.#branch);
  }

  /**
   * Returns the verified chain of epochs, after asking all members for later ones if that is due. Later epochs are
   * added to the same object.
   * @throws ClientError, ProofError if the cluster has no record
   */
  async current(signal: Signal | undefined): Promise<EpochChain> {
    const isRecent = Math.abs(this.#clock() - this.#surveyedAt) < SURVEY_MS && !this.isForked;
    const { chain } = (isRecent ? this.#branch : undefined) ?? (await this.#refresh.join(signal));
    newestEpoch(chain);
    return chain;
  }

  /**
   * Returns the index of the first message in the record. Undefined if the definition that the
   * user trusts is the newest and does not state that index. Client state saved by an earlier release may lack the
   * index: members are then asked for the handover that states it.
   * @throws ClientError
   */
  async firstIndex(signal: Signal): Promise<number | undefined> {
    const chain = await this.current(signal);
    if (chain.firstIndex !== undefined || toHex(chain.newest.digest) === this.#digest)
      return chain.firstIndex;
    const what = 'the index at which the record begins';
    const attempt = async (source: Source): Promise<number> => {
      const { firstIndex } = (await this.#retrace(source, chain.newest.epoch)).chain;
      if (firstIndex !== undefined) return firstIndex;
      throw new Miss('withheld', `it shows no handover that tells ${what}`, true);
    };
    chain.firstIndex = (await this.#members.ask({ what, signal, attempt })).value;
    return chain.firstIndex;
  }

  /**
   * Verifies a member's answer with `check`, which must have no side effects. If too few signatures are from known
   * keys, later epochs are first fetched from that member. Only the keys of the newest epoch count, because nobody
   * protects retired keys. Call this only after `current`.
   */
  async verify<Proven>(
    source: Source,
    check: (crypto: ProofCrypto) => Proven,
    epochOf: (proven: Proven) => number,
  ): Promise<Proven> {
    const checkOr = (onUnknownKeys: () => Promise<Proven>): Promise<Proven> =>
      this.#checks.run(check).catch((error: unknown) => {
        if (error instanceof ProofError && error.reason === 'too-few-signatures') return onUnknownKeys();
        throw error;
      });
    const catchUpAndCheck = async (): Promise<Proven> => {
      await this.#catchUp(source);
      return this.#checks.run(check);
    };
    // The second `checkOr` succeeds if an answer with an earlier turn has fetched the epoch meanwhile.
    const proven = await checkOr(() => this.#inTurn(source, () => checkOr(catchUpAndCheck)));
    await this.#requireNewest(source, epochOf(proven));
    return proven;
  }

  /**
   * Returns the epoch that a member's answer names, which must be the newest. An unknown epoch is first fetched from that
   * member. Call this only after `current`.
   */
  async named(source: Source, epoch: number): Promise<RecordEpoch> {
    const branch = this.#branch as Branch;
    if (epoch > branch.epoch)
      await this.#inTurn(source, async () => epoch > branch.epoch && this.#catchUp(source));
    await this.#requireNewest(source, epoch);
    const found = branch.chain.epochs.find(({ number }) => number === epoch);
    if (found === undefined) throw new Miss('withheld', `it does not prove its epoch ${epoch}`);
    return found;
  }

  /** Rebuilds a verified receipt from the parts that were verified. */
  cleanReceipt(receipt: string, epoch: number): string {
    const { epochs } = (this.#branch as Branch).chain;
    const { policy } = epochs.find(({ number }) => number === epoch) as RecordEpoch;
    return this.#checks.clean(receipt, policy);
  }

  /**
   * Hundreds of answers can show a new epoch at once, and a member would refuse that many requests. The answers of one
   * member take turns, so that only the first one fetches the epochs.
   */
  #inTurn<Value>({ endpoint }: Source, work: () => Promise<Value>): Promise<Value> {
    const turn = Promise.resolve(this.#catchUps.get(endpoint)).then(work, work);
    this.#catchUps.set(endpoint, turn);
    return turn;
  }

  async #catchUp(source: Source): Promise<void> {
    const branch = this.#branch as Branch;
    const claimed = await source.epoch();
    await this.#follow(source, branch, claimed);
    if (claimed < branch.epoch) throw behind(claimed, branch.epoch);
  }

  async #requireNewest(source: Source, epoch: number): Promise<void> {
    const branch = this.#branch as Branch;
    // An epoch that one member has shown counts only once the others have had the chance to contradict it.
    while (this.#surveyedEpoch < branch.epoch) await this.#refresh.join(source.signal);
    if (epoch < branch.epoch) throw behind(epoch, branch.epoch);
  }

  /** Surveys the members if that is due, or else if it `isUrgent`. Urgent calls in quick succession share one later survey. */
  async #relocate(signal: Signal, isUrgent: boolean): Promise<unknown> {
    const lastMs = this.#relocatedMs;
    const leftMs = lastMs + RELOCATE_MS - performance.now();
    if (!isUrgent) return leftMs <= 0 && this.current(signal);
    if (leftMs > 0) await pause(leftMs, signal);
    if (this.#relocatedMs !== lastMs || signal.aborted) return;
    this.#relocatedMs = performance.now();
    return this.#refresh.join(signal);
  }

  async #learn(signal: Signal): Promise<Branch> {
    const members = this.#members;
    if (this.#branch === undefined) {
      const what = 'the definition of the cluster';
      const attempt = (source: Source): Promise<Branch> => this.#begin(source);
      const { value } = await members.ask({ what, signal, attempt, isSurvey: true });
      this.#branch ??= value;
      this.#entered(this.#branch.chain.newest);
    }
    const branch = this.#branch;
    while (!signal.aborted) {
      // One member may still be extending a long chain after the others have answered, so the survey repeats until the
      // chain stops growing.
      const { epoch } = branch;
      members.follow(branch.chain.newest);
      let isNews = epoch > this.#surveyedEpoch && branch.digest !== this.#digest;
      const attempt = async (source: Source): Promise<void> => {
        const claimed = await source.epoch();
        isNews ||= claimed > epoch && !this.#hasWaitedInVain;
        await this.#follow(source, branch, claimed);
      };
      // If a member claims a later epoch, wait for more than f answers or for the timeout, so that the quickest member
      // cannot decide alone which epoch the client follows.
      // A client that learns URLs does that in the next round, since the members of this one may be gone. It also needs
      // one answer to know that they are not.
      const enough = (): number => this.#fMost + members.doubles + 1;
      const wanted = (): number =>
        members.learnsUrls && epoch < branch.epoch ? 0 : isNews ? enough() : Number(members.learnsUrls);
      const question = { what: 'that its keys still count', signal, attempt, isSurvey: true };
      const answers = await members.askAll({ ...question, needsGiven: this.#needsGiven }, wanted, 0);
      this.#needsGiven = false;
      if (epoch < branch.epoch || signal.aborted) continue;
      this.#surveyedEpoch = epoch;
      // With f answers or fewer, all of them may come from faulty members, so the next call asks all members again.
      const isAnswered = answers >= Math.min(enough(), members.count);
      if (isAnswered) this.#surveyedAt = this.#clock();
      this.#hasWaitedInVain = !isAnswered && (isNews || this.#hasWaitedInVain);
      break;
    }
    return branch;
  }

  async #begin(source: Source): Promise<Branch> {
    const remembered = this.#remembered;
    if (remembered === undefined) return Branch.at(this.crypto, source, this.#digest);
    const text = await source.file(epochPath(remembered.number, 'cluster.json'));
    if (text === undefined) throw new Miss('stale', `it does not know epoch ${remembered.number}`);
    const definition = parseDefinition(this.crypto, text);
    // This is not counted as a lie, because the client's saved memory may be what is wrong. If another member shows the
    // remembered epoch, comparing the two members' chains later reveals the fork.
    if (toHex(definition.digest) !== remembered.digest)
      throw new Miss('withheld', `its epoch ${remembered.number} is not the one in the option memory`, true);
    const branch = new Branch(this.crypto, definition, text);
    branch.chain.firstIndex ??= remembered.firstIndex;
    return branch;
  }

  /**
   * Compares a member's epochs with the known ones, and adds those that the member can prove, up to the epoch
   * `claimed`.
   */
  async #follow(source: Source, branch: Branch, claimed: number): Promise<void> {
    for (let agreed = 0; agreed < claimed; ) {
      const epoch = Math.min(claimed, branch.epoch);
      if (agreed < epoch) {
        await this.#compare(source, epoch);
        agreed = epoch;
        continue;
      }
      const added = await branch.extend(source);
      if (added === undefined) return;
      for (const definition of added) this.#entered(definition);
      agreed = added.at(-1)?.epoch ?? agreed;
    }
  }

  /**
   * Compares one epoch with a member's. Each definition names its predecessor, so one equal digest covers all earlier
   * epochs.
   */
  async #compare(source: Source, epoch: number): Promise<void> {
    const ours = this.#digests.get(epoch);
    if (ours === undefined || ours === this.#digest) return;
    const text = await source.file(epochPath(epoch, 'cluster.json'));
    if (text === undefined) throw new ProofError('missing', `it does not show epoch ${epoch}`);
    if (toHex(parseDefinition(this.crypto, text).digest) !== ours) await this.#retrace(source, epoch);
  }

  /**
   * Follows one member's chain from the user's digest up to an epoch. Stops the client if that chain verifies but
   * differs from the known one.
   */
  async #retrace(source: Source, epoch: number): Promise<Branch> {
    const theirs = await Branch.at(this.crypto, source, this.#digest);
    let common: KnownEpoch | undefined;
    while (theirs.epoch < epoch) {
      if (this.#digests.has(theirs.epoch)) common = this.#knownOf(theirs);
      const added = await theirs.extend(source);
      if (added === undefined)
        throw new ProofError('missing', `no handover shows that its epoch ${epoch} began`);
      for (const definition of added) {
        const ours = this.#digests.get(definition.epoch);
        if (ours !== undefined && ours !== toHex(definition.digest))
          throw this.#stop(theirs, definition, common);
      }
    }
    return theirs;
  }

  #stop(theirs: Branch, { epoch, digest }: SignedDefinition, common: KnownEpoch | undefined): ClientError {
    const message = `the cluster has forked: members prove two definitions of epoch ${epoch}, ${this.#digests.get(epoch)} and ${toHex(digest)}`;
    const hint =
      'somebody has a quorum of earlier keys. Show `error.evidence` to the members, and get the digest of the present epoch from those that you trust';
    const error = new ClientError('ERR_UNVERIFIED', message, {
      hint,
      cause: new ProofError('fork', message, hint),
      evidence: [(this.#branch as Branch).files, theirs.files],
    });
    this.#fork ??= { common };
    this.#members.stop(error);
    return error;
  }

  #entered(definition: SignedDefinition): void {
    const { epoch, digest, committee } = definition;
    this.#members.directory.note(definition);
    this.#digests.set(epoch, toHex(digest));
    this.#members.fSigners = committee.f;
    this.#fMost = Math.max(this.#fMost, committee.f);
  }

  #knownOf({ epoch, digest, chain }: Branch): KnownEpoch {
    const before = [...this.#digests].flatMap(([number, known]) => (number < epoch ? [known] : []));
    return { number: epoch, digest, firstIndex: chain.firstIndex, before };
  }
}

function behind(epoch: number, newest: number): Miss {
  return new Miss('stale', `its response is from epoch ${epoch}, and epoch ${newest} has begun`);
}
