import { assert } from '../../../base/assert.ts';
import { bytesEqual, fromHex, toHex } from '../../../base/bytes.ts';
import { reasonOf } from '../../../base/reason.ts';
import { QuorumcastError } from '../../../host/platform/errors.ts';
import { verifyBytes } from '../../../host/signatures/signature.ts';
import type { ProposalsView, ProposalView } from '../../../node/calls/epochs.ts';
import type { Channel } from '../../../node/channels.ts';
import { TokenBucket } from '../../../node/engine/token-bucket.ts';
import type { Files } from '../../../node/ports.ts';
import { TaskQueue } from '../../../node/promises/task-queue.ts';
import { approvedBytes, votedBytes } from '../../../proof/definition.ts';
import type { Handover } from '../../../proof/handover.ts';
import { requireEnoughStaying } from '../../host/membership/definition/approvals.ts';
import { type Ballot, ballotBytes } from '../../host/membership/definition/ballot.ts';
import type { ClusterDefinition } from '../../host/membership/definition/definition.ts';
import { parseClusterDefinition } from '../../host/membership/definition/definition.ts';
import { newRulesIn } from '../../host/membership/definition/machines.ts';
import { supersedes } from '../../host/membership/definition/next.ts';
import { signCluster } from '../../host/membership/definition/signatures.ts';
import type { Identity } from '../../host/membership/identity/identity.ts';
import type { Logger } from '../../host/options/api.ts';
import type { EpochManager } from '../change/epoch-manager.ts';
import type { PresentVotes } from '../change/quorum/epoch-ending.ts';
import { Alarm } from '../epochs/alarm.ts';
import type { EpochKeys } from '../epochs/epoch-keys.ts';
import type { ClusterNode } from '../epochs/internals.ts';
import { unupgradedError } from '../epochs/refusals.ts';
import type { EarlierTopics } from '../sync/earlier-topics.ts';
import type { Support } from './claims.ts';
import { Decisions } from './decisions.ts';
import { proposalView, rivalWonError, unknownProposal, votesLostError } from './explain.ts';
import { requireTrueLastSeqs } from './former-members.ts';
import { refuseLastHolders } from './last-holders.ts';
import { requireAllMachines } from './machine-list.ts';
import { checkAndStoreProposedRules, holdsProposedRules, requireNewMachines } from './proposed-rules.ts';
import {
  isSafeToSend,
  markVotesSaved,
  NO_VOTES,
  readSavedVotes,
  type SavedVotes,
  VOTES_FILE,
  writeSavedVotes,
} from './saved-votes.ts';
import { ShownDigests } from './short-digests.ts';
import {
  decodeStance,
  encodeStance,
  parseProposal,
  READY_MAX,
  type Signed,
  type Stance,
  VOTES_MAX,
} from './stance.ts';
import { Tally } from './tally.ts';

/** The delay before something that has failed or was postponed is tried again. */
const RETRY_MS = 500;
/**
 * The rate limit for reading one peer's stances (its whole voting state), with a burst of four seconds' worth. Only the
 * newest unread stance is kept.
 */
const STANCES_PER_SECOND = 2;
/** The most log lines that one peer can cause in one epoch. */
const LINES_MAX = 16;
/** If a proposal has had enough votes for this long, its status names the members that delay it. */
const OVERDUE_MS = 3_000;
/** How often a member that waits for a decision saves its read position in the order. */
const SAVE_MS = 60_000;

/**
 * What joining members have sent to this member as visitors.
 * Visitors repeat these messages, so they need not be durable.
 */
export interface VisitorInput {
  readonly request: ClusterDefinition | undefined;
  readonly signatures: readonly Signed[];
  /** The time until a request to replace a lost member may expire, which can change `request`. */
  readonly lapsesInMs: number | undefined;
}

/** Options of `Voting`. */
export interface VotingOptions {
  readonly node: ClusterNode;
  readonly cluster: ClusterDefinition;
  readonly identity: Identity;
  readonly keys: EpochKeys;
  readonly files: Files;
  readonly channel: Channel;
  /** The newest unread stance of each peer. A stance may arrive before its epoch begins here. */
  readonly inbox: Map<string, Uint8Array>;
  readonly visits: () => VisitorInput;
  /**
   * Returns all definitions that visitors request in order to replace a lost
   * member. Peers are told of only one of them, `VisitorInput.request`.
   */
  readonly claims: () => readonly ClusterDefinition[];
  readonly epochs: EpochManager;
  readonly topics?: EarlierTopics | undefined;
  /** Called after each step, which may have learned of a proposal. */
  readonly onStep: () => void;
  readonly logger: Logger | undefined;
}

/**
 * Runs this member's part of the vote on the successor of one epoch (`src/clusters/member/epochs/README.md`, "Votes").
 *
 * `open` loads the saved votes, `cast` applies a ballot of the operator, and `stop` ends the vote. Members send each
 * other their whole voting state, called a stance. After each change, `#step` advances every proposal as far as it can.
 * With a quorum of votes and the signatures of its new members, this member signs it and is ready. When all remaining
 * members are ready, the first of them (the caller) broadcasts its digest, and the first such call in the total order
 * wins. Members that voted for the winner then approve it, and with a quorum of approvals it goes to
 * `EpochManager.accept`. An epoch that ends at a cut needs no call: votes are signed, and a proposal with a quorum of them
 * goes to `EpochManager.accept` once enough of its members are running.
 *
 * A step runs when a stance, a ballot, a visitor or a call arrives, when a peer connects, and when the node accepts a
 * definition. A timer is set only to retry a failure, to keep a rate limit, to let a claim lapse and to save the read
 * position.
 *
 * Steps run one at a time. This member's votes, signatures and winner are durable before a peer hears of them. A winner
 * is replaced only by a proposal that gives up more members.
 */
export class Voting {
  readonly cluster: ClusterDefinition;
  readonly #options: VotingOptions;
  readonly #epoch: string;
  readonly #name: string;
  readonly #decisions: Decisions;
  /** The latest stance of each member by name, including this member's own. */
  readonly #stances = new Map<string, Stance>();
  readonly #peers = new Map<string, { readonly rate: TokenBucket; lines: number }>();
  /** By digest: the signature of this member's vote. */
  readonly #ballots = new Map<string, string>();
  readonly #shown = new ShownDigests();
  readonly #alarm: Alarm;
  #saved: SavedVotes;
  #savedMs = 0;
  #isSaving = false;
  /** The encoded stance that was last sent to the peers; undefined until there is something to send. */
  #sentStance: Uint8Array | undefined;
  /** By digest: the error that keeps this node from advancing the proposal. */
  #troubles = new Map<string, string>();
  /** By digest: since when the proposal has had a quorum of votes and the signatures of all new members. */
  #carriedMs = new Map<string, number>();
  /** Steps run one at a time, because each builds on the votes that the previous one saved. */
  readonly #queue = new TaskQueue();
  #isStepScheduled = false;
  #isStopped = false;

  private constructor(options: VotingOptions, saved: SavedVotes) {
    const { node, cluster, identity } = options;
    this.cluster = cluster;
    this.#options = options;
    this.#epoch = toHex(cluster.digest);
    this.#name = identity.name;
    this.#saved = saved;
    this.#decisions = new Decisions({
      node,
      mayCall: (sender, digest) => this.#saved.ready.includes(digest) && this.find(digest)?.caller === sender,
      onChange: () => this.scheduleStep(),
      onFailure: () => this.retryLater(),
    });
    this.#alarm = new Alarm(node.ports.clock, () => this.scheduleStep());
    this.#sendStance();
  }

  /**
   * Loads the saved votes and starts the vote. Never rejects: a member that cannot read its file keeps running, but
   * does not vote in this epoch.
   */
  static async open(options: VotingOptions): Promise<Voting> {
    const { files, cluster, logger } = options;
    const epoch = toHex(cluster.digest);
    const saved = await readSavedVotes(files, epoch).catch(() => undefined);
    // Earlier releases wrote no marker file. If writing it fails here, the next save tries again.
    if (saved !== undefined && saved !== NO_VOTES) await markVotesSaved(files, epoch).catch(() => undefined);
    if (saved !== undefined) return new Voting(options, saved);
    const { message, hint } = votesLostError(cluster);
    logger?.warn('proposal.trouble', { file: VOTES_FILE, message, hint });
    const empty = { ...NO_VOTES, isSpoilt: true };
    return new Voting(options, await writeSavedVotes(files, epoch, empty).catch(() => empty));
  }

  /** Stops the vote. Resolves when the last write has finished. */
  stop(): Promise<unknown> {
    this.#isStopped = true;
    this.#alarm.stop();
    this.#decisions.stop();
    return this.#queue.idle;
  }

  linked(peer: string): void {
    if (this.#sentStance === undefined) return;
    this.#options.channel.send(peer, this.#sentStance);
    // The new link may unblock a decision, which is broadcast only while every remaining member is connected.
    this.scheduleStep();
  }

  /** Queues a step, unless one is already queued. Call it after any change that may let a proposal advance. */
  scheduleStep(): void {
    if (this.#isStepScheduled) return;
    this.#isStepScheduled = true;
    this.#queue
      .run(async () => {
        this.#isStepScheduled = false;
        if (!this.#isStopped) await this.#step();
      })
      .catch((cause: unknown) => this.#options.logger?.error('proposal.trouble', { cause }));
  }

  /** Queues a step after `RETRY_MS`, unless one is due earlier. */
  retryLater(): void {
    this.#alarm.within(RETRY_MS);
  }

  /** The definition that the node is switching to from this epoch. */
  get accepted(): ClusterDefinition | undefined {
    const { accepted } = this.#options.epochs;
    return accepted?.epoch === this.cluster.epoch + 1 ? accepted : undefined;
  }

  /**
   * With `changes: 'quorum'`: the next definitions that have a quorum's votes or approvals. Several can exist at once,
   * and the total order chooses among them.
   */
  get #carried(): readonly ClusterDefinition[] {
    return this.#options.epochs.quorum.carried.filter(({ epoch }) => epoch === this.cluster.epoch + 1);
  }

  /** Notes that the new member with this key is running. */
  hear(key: Uint8Array): void {
    this.#options.epochs.quorum.hear(key);
  }

  /**
   * Returns the handover that leads to the definition `next`, if this member has
   * it. Applies to clusters with `changes: 'quorum'`.
   */
  handoverTo(next: ClusterDefinition): Handover | undefined {
    return this.#options.epochs.quorum.handoverTo(next);
  }

  /** All proposals that members have made or pass on, and those that this member has voted for or signed. */
  get sharedDefinitions(): readonly ClusterDefinition[] {
    const told = [...this.#stances.values()].flatMap(({ proposal, request }) => [proposal, request]);
    const carried = this.#carried.map((definition) => definition.unsigned());
    return [this.accepted?.unsigned(), ...carried, ...this.#saved.definitions, ...told].flatMap(
      (one) => one ?? [],
    );
  }

  /**
   * The vote counts of all `sharedDefinitions`, and of the requests to replace a lost member that only this node knows.
   */
  get tallies(): readonly Tally[] {
    const all = [...this.sharedDefinitions, ...this.#options.claims()];
    const byDigest = new Map(all.map((one) => [toHex(one.digest), one]));
    return [...byDigest.values()].map((definition) => new Tally(this.cluster, definition, this.#stances));
  }

  find(digest: string): Tally | undefined {
    return this.tallies.find((tally) => tally.digest === digest);
  }

  votesFor(definition: ClusterDefinition): PresentVotes {
    const { digest, votes: voters } = new Tally(this.cluster, definition, this.#stances);
    const { serial, votes } = this.#saved;
    return { voters, mayHaveWithdrawn: serial > 0 && !votes.includes(digest) };
  }

  supportOf(definition: ClusterDefinition): Support {
    const { digest, votes } = new Tally(this.cluster, definition, this.#stances);
    const isBeaten = this.rivalOf(definition) !== undefined;
    return { isOwn: this.#saved.votes.includes(digest), votes: votes.length, isBeaten };
  }

  /**
   * Whether this key belongs to a member of a proposed definition that has at least one vote. Proposing counts as a
   * vote, and requests to replace a lost member (`claims`) count as proposals.
   */
  expectsKey(key: Uint8Array): boolean {
    return [...this.sharedDefinitions, ...this.#options.claims()].some(
      (one) => one.memberWithKey(key) !== undefined && this.supportOf(one).votes > 0,
    );
  }

  /**
   * The next definitions that this node has settled on: the vote's winner, and the one that it is switching to, which
   * may have come as a signed file without a vote.
   */
  get #winners(): readonly ClusterDefinition[] {
    const { winner, definitions } = this.#saved;
    const own = definitions.filter(({ digest }) => toHex(digest) === winner);
    return [...own, ...[this.accepted ?? []].flat()];
  }

  /**
   * The members that the next definitions chosen so far evict. Another proposal can replace those definitions only if
   * it evicts these members and at least one more.
   */
  get givenUp(): readonly string[] {
    return this.#winners.flatMap(({ givenUp }) => givenUp);
  }

  /**
   * Returns another next definition that has already been chosen, and that `definition` cannot replace; undefined if
   * there is none.
   */
  rivalOf(definition: ClusterDefinition): ClusterDefinition | undefined {
    const accepted = this.accepted;
    if (accepted !== undefined && bytesEqual(accepted.digest, definition.digest)) return undefined;
    const isRival = (winner: ClusterDefinition): boolean =>
      !bytesEqual(winner.digest, definition.digest) && !supersedes(definition, winner);
    return this.#winners.findLast(isRival);
  }

  #hasWon({ definition }: Pick<Tally, 'definition'>): boolean {
    return [...this.#winners, ...this.#carried].some(({ digest }) => bytesEqual(digest, definition.digest));
  }

  view(): ProposalsView {
    const { epoch, committee } = this.cluster;
    const views = this.tallies
      .filter(({ definition }) => this.rivalOf(definition) === undefined)
      .map((tally) => this.viewOf(tally))
      .sort((a, b) => b.votes.length - a.votes.length || (a.digest < b.digest ? -1 : 1));
    for (const proposal of views) this.#shown.add(proposal);
    const proposals = views.map((one) =>
      this.#shown.isUnique(one) ? one : { ...one, isShortDigestAmbiguous: true },
    );
    const { serial } = this.#saved;
    return { epoch, digest: this.#epoch, votesNeeded: committee.quorums.approve, serial, proposals };
  }

  viewOf(tally: Tally): ProposalView {
    const { node } = this.#options;
    const nowMs = node.ports.clock.nowMs();
    const isAccepted = toHex(this.accepted?.digest ?? new Uint8Array(0)) === tally.digest;
    return proposalView(tally, {
      present: this.cluster,
      state: isAccepted ? 'switching' : this.#hasWon(tally) ? 'won' : 'open',
      trouble: this.#troubles.get(tally.digest),
      isOverdue: nowMs - (this.#carriedMs.get(tally.digest) ?? nowMs) >= OVERDUE_MS,
      unviable: this.#options.epochs.quorum.whyNotViable(tally.definition),
      heard: new Set(this.#stances.keys()),
      isClaimed: this.#options.claims().some(({ digest }) => bytesEqual(digest, tally.definition.digest)),
      node,
    });
  }

  /** Carries out a ballot of this member's operator, durably. @throws QuorumcastError */
  async cast(ballot: Ballot): Promise<void> {
    // Fetch and check proposed rules before entering the queue: the download may take seconds, and would block the
    // vote.
    const withRules = this.#withNewRules(ballot);
    if (withRules !== undefined) await checkAndStoreProposedRules(this.#options.node, withRules);
    return this.#queue.run(async () => {
      if (this.#isStopped)
        throw new QuorumcastError('ERR_CLOSED', `epoch ${this.cluster.epoch} has ended here`, {
          retryable: true,
        });
      this.#requireKey(ballot);
      const { action, digest, definition: text } = ballot;
      const definition =
        action === 'propose' ? parseProposal(text ?? '', this.cluster) : this.find(digest)?.definition;
      if (definition === undefined) throw unknownProposal(digest, this.cluster.epoch);
      if (toHex(definition.digest) !== digest)
        throw new QuorumcastError('ERR_USAGE', 'the digest in the ballot does not match its definition');
      await this.#save(action === 'withdraw' ? this.#withdrawn(definition) : this.#voted(definition, action));
      this.#options.logger?.info('proposal.voted', { action, digest: definition.shortDigest });
      await this.#step();
    });
  }

  /** Returns the definition that a valid ballot votes for, if it names new rules and has yet to win. */
  #withNewRules(ballot: Ballot): ClusterDefinition | undefined {
    const { action, digest, definition: text = '' } = ballot;
    if (this.#isStopped || action === 'withdraw' || digest === this.#saved.winner) return undefined;
    this.#requireKey(ballot);
    const definition =
      action === 'propose' ? parseProposal(text, this.cluster) : this.find(digest)?.definition;
    if (definition === undefined) throw unknownProposal(digest, this.cluster.epoch);
    if (toHex(definition.digest) !== digest || newRulesIn(definition).length === 0) return undefined;
    return action === 'propose' ? parseClusterDefinition(text, 'the proposal') : definition;
  }

  #requireKey(ballot: Ballot): void {
    const signature = fromHex(ballot.signature) ?? new Uint8Array(0);
    if (!verifyBytes(this.#options.identity.publicKey, ballotBytes(ballot), signature)) {
      throw new QuorumcastError('ERR_FORBIDDEN', `the ballot is not signed with the key of ${this.#name}`, {
        hint: 'each member votes at its own node, with the key that the epoch in force names',
      });
    }
    if (ballot.serial === this.#saved.serial) return;
    throw new QuorumcastError('ERR_FORBIDDEN', 'the ballot is older than a vote that was withdrawn', {
      hint: 'sign a new ballot',
    });
  }

  #voted(definition: ClusterDefinition, action: Ballot['action']): SavedVotes {
    const digest = toHex(definition.digest);
    const rival = this.rivalOf(definition);
    if (rival !== undefined) throw rivalWonError(definition, rival);
    if (this.#saved.isSpoilt) throw votesLostError(this.cluster);
    if (definition.givenUp.includes(this.#name)) {
      throw new QuorumcastError('ERR_USAGE', `${this.#name} cannot vote for being given up`, {
        hint: 'the others decide that; a running member leaves with --without',
      });
    }
    const { proposal, winner } = this.#saved;
    if (digest !== winner) requireEnoughStaying(this.cluster, definition);
    if (digest !== winner) this.#options.topics?.check(definition);
    if (digest !== winner) requireAllMachines(this.#options.node, definition);
    if (digest !== winner) refuseLastHolders(this.#options.node, this.cluster, definition);
    requireTrueLastSeqs(this.#options.node, definition);
    const refusal = digest === winner ? undefined : unupgradedError(this.#options.node, definition);
    if (refusal !== undefined) throw refusal;
    const replaces =
      action === 'propose' && proposal !== undefined && proposal !== digest && proposal !== winner;
    const saved = replaces ? this.#without(proposal) : this.#saved;
    const isOpen = (one: string): boolean => {
      const held = this.find(one)?.definition;
      return one === winner || (held !== undefined && this.rivalOf(held) === undefined);
    };
    const votes = [...saved.votes.filter((one) => one !== digest && isOpen(one)), digest];
    if (votes.length > VOTES_MAX) {
      throw new QuorumcastError('ERR_USAGE', `a member votes for at most ${VOTES_MAX} proposals at a time`, {
        hint: 'withdraw one with `quorumcast cluster vote DIGEST --withdraw`',
      });
    }
    const definitions = [...saved.definitions, definition];
    return { ...saved, votes, definitions, proposal: action === 'propose' ? digest : saved.proposal };
  }

  #withdrawn(definition: ClusterDefinition): SavedVotes {
    if (!this.#hasWon({ definition })) return this.#without(toHex(definition.digest));
    throw new QuorumcastError(
      'ERR_CLUSTER_MISMATCH',
      `${definition.shortDigest} has won: its votes can no longer be withdrawn`,
      {
        hint: 'to undo the change, propose the reverse in the next epoch',
      },
    );
  }

  #without(digest: string): SavedVotes {
    const { serial, votes, proposal } = this.#saved;
    return {
      ...this.#saved,
      serial: serial + 1,
      votes: votes.filter((one) => one !== digest),
      proposal: proposal === digest ? undefined : proposal,
    };
  }

  async #step(): Promise<void> {
    const sentBefore = this.#sentStance;
    let isSettled = false;
    try {
      await this.#advanceAll();
      // A change of this member's stance may let another proposal advance, so another step is
      // needed. That step is delayed, because every step changes the stance while more than `READY_MAX` proposals have
      // enough votes.
      isSettled = this.#troubles.size === 0 && this.#sentStance === sentBefore;
    } finally {
      if (!isSettled) this.retryLater();
      this.#options.onStep();
    }
  }

  async #advanceAll(): Promise<void> {
    this.#readInbox();
    this.#sendStance();
    const nowMs = this.#options.node.ports.clock.nowMs();
    const carried = this.tallies.filter(({ isCarried }) => isCarried);
    this.#carriedMs = new Map(carried.map(({ digest }) => [digest, this.#carriedMs.get(digest) ?? nowMs]));
    const troubles = new Map<string, string>();
    for (const tally of this.tallies) {
      if (this.#isStopped || !tally.remaining.includes(this.#name)) continue;
      try {
        await this.#advance(tally);
      } catch (cause) {
        const hint = cause instanceof QuorumcastError ? cause.hint : '';
        const message = [reasonOf(cause), hint].filter((part) => part !== '').join(': ');
        troubles.set(tally.digest, message);
        if (this.#troubles.get(tally.digest) !== message)
          this.#options.logger?.warn('proposal.trouble', { digest: tally.definition.shortDigest, message });
      }
    }
    this.#troubles = troubles;
    if (!this.#isStopped && this.cluster.changes === 'all') await this.#watchOrder();
  }

  async #advance(tally: Tally): Promise<void> {
    const { definition, digest } = tally;
    const { epochs, logger } = this.#options;
    if (this.rivalOf(definition) !== undefined) return;
    if (!this.#hasWon(tally) && !this.#saved.ready.includes(digest) && tally.isCarried)
      await this.#sign(tally);
    if (this.cluster.changes === 'quorum') return this.#offer(tally);
    if (!this.#hasWon(tally) && this.#saved.ready.includes(digest) && this.#isDecided(tally)) {
      const isOrdered = this.#decisions.first === digest;
      await this.#save({ ...this.#saved, winner: digest, isOrdered });
      logger?.info('proposal.won', { digest: definition.shortDigest, votes: tally.votes });
    }
    const pending = this.accepted;
    const complete = pending === undefined || supersedes(definition, pending) ? tally.complete() : undefined;
    if (complete !== undefined) await epochs.accept(complete, false);
  }

  /**
   * With `changes: 'quorum'`: passes a proposal that has enough votes, and that this member has checked, to the total
   * order, which chooses the next definition. Waits until enough members of the proposed definition are running; until
   * then, votes can be withdrawn.
   */
  async #offer(tally: Tally): Promise<void> {
    const { epochs } = this.#options;
    const isOpen = !this.#hasWon(tally) && this.#saved.ready.includes(tally.digest);
    const carried = isOpen && epochs.cluster === this.cluster ? tally.carried() : undefined;
    if (carried === undefined) return;
    if (epochs.quorum.whyNotViable(carried) === undefined) return epochs.accept(carried, false);
    epochs.quorum.noteUnviable(carried);
    this.retryLater();
  }

  /**
   * Signs a proposal that has enough votes, and marks this member as ready for it. A member may sign several proposals.
   */
  async #sign(tally: Tally): Promise<void> {
    const { definition, digest } = tally;
    const name = this.#name;
    requireAllMachines(this.#options.node, definition);
    requireNewMachines(this.#options.node, definition);
    if (!(await holdsProposedRules(this.#options.node, definition))) return this.retryLater();
    const key = definition.memberNamed(name) && (await this.#options.keys.require(definition));
    const own = key && signCluster(definition, key).signatures.get(name);
    const saved = this.#saved;
    // Start watching the order at its present end: the deciding broadcast is sent only after this member is ready, so
    // it cannot be earlier.
    const index = saved.ready.length > 0 || this.#winners.length > 0 ? saved.index : this.#decisions.length;
    // A member that has skipped ahead does not know the length of the order yet. Retry once its peers have told it.
    if (index === undefined) return this.retryLater();
    const newcomers = definition.members.filter((member) => !tally.remaining.includes(member.name));
    await this.#save({
      ...saved,
      index,
      ready: [digest, ...saved.ready]
        .sort((a, b) => Number(b === saved.winner) - Number(a === saved.winner))
        .slice(0, READY_MAX),
      definitions: [...saved.definitions, definition],
      signatures: [
        ...(own === undefined ? [] : [{ digest, name, signature: toHex(own) }]),
        ...newcomers.flatMap((member) => tally.signatureOf(member.name) ?? []),
        ...saved.signatures,
      ],
    });
  }

  /**
   * Whether this proposal has won. As a side effect, if this member is the proposal's `caller`, it broadcasts the
   * deciding message once all remaining members are ready.
   */
  #isDecided(tally: Tally): boolean {
    const decisions = this.#decisions;
    const { caller = '', followers } = tally;
    if (decisions.first === tally.digest || followers.length >= this.cluster.committee.quorums.adopt)
      return true;
    // Nothing is ordered during an epoch change, so the order cannot choose a proposal that replaces an earlier winner.
    // The proposal's `caller`, the member that announces its win, then decides alone.
    const isAlone = this.#winners.length > 0;
    if (caller !== this.#name) {
      const isTold =
        isAlone || decisions.position?.hasGap === true || !this.#stances.get(caller)?.winner?.isOrdered;
      return followers.includes(caller) && isTold;
    }
    // Do not decide while a remaining member is disconnected: once the change begins, all broadcasts wait until it is
    // back.
    const peers = this.#options.node.peers();
    const isAway = peers.some(({ name, connected }) => !connected && tally.remaining.includes(name));
    if (!tally.isCarried || tally.unready.length > 0 || isAway) return false;
    if (isAlone || decisions.isRefused) return true;
    if (decisions.first !== undefined) return false;
    // Check again that the proposal names all machines: one may have started since this member signed.
    requireAllMachines(this.#options.node, tally.definition);
    decisions.call(tally.definition);
    return false;
  }

  async #watchOrder(): Promise<void> {
    const decisions = this.#decisions;
    const saved = this.#saved;
    if (this.#winners.length > 0) return decisions.stop();
    if (saved.ready.length === 0) return;
    decisions.read(saved);
    const { position = saved } = decisions;
    const leftMs = this.#savedMs + SAVE_MS - this.#options.node.ports.clock.nowMs();
    this.#alarm.within(leftMs > 0 ? leftMs : SAVE_MS);
    // If this save fails, the member only has to reread more of the order after a restart.
    if (leftMs <= 0 && position.index > saved.index)
      await this.#save({ ...saved, ...position }).catch(() => undefined);
  }

  async #save(saved: SavedVotes): Promise<void> {
    const { files, node } = this.#options;
    this.#savedMs = node.ports.clock.nowMs();
    assert(!this.#isSaving, 'votes are saved one step at a time');
    assertKeepsCommitments(this.#saved, saved);
    this.#isSaving = true;
    try {
      this.#saved = await writeSavedVotes(files, this.#epoch, saved);
    } finally {
      this.#isSaving = false;
    }
    this.#sendStance();
  }

  #readInbox(): void {
    const { inbox, node, logger } = this.#options;
    // Once the next epoch has begun, the stances in the shared inbox belong to that epoch's `Voting`.
    if (node.cluster.epoch !== this.cluster.epoch) return;
    const nowMs = node.ports.clock.nowMs();
    for (const [name, body] of inbox) {
      const peer = this.#peers.get(name) ?? { rate: new TokenBucket(STANCES_PER_SECOND), lines: 0 };
      this.#peers.set(name, peer);
      if (peer.rate.isOver(nowMs)) {
        this.#alarm.within(1_000 / STANCES_PER_SECOND);
        continue;
      }
      peer.rate.spend(1, nowMs);
      inbox.delete(name);
      const mayLog = (): boolean => {
        peer.lines += 1;
        return peer.lines <= LINES_MAX;
      };
      try {
        const stance = decodeStance(body, this.cluster, this.#epoch);
        if (stance === undefined) continue;
        for (const made of [stance.proposal, stance.request]) {
          if (made !== undefined && this.find(toHex(made.digest)) === undefined && mayLog())
            logger?.info('proposal.made', { peer: name, digest: made.shortDigest });
        }
        this.#stances.set(name, stance);
      } catch (error) {
        if (!(error instanceof QuorumcastError)) throw error;
        this.#stances.delete(name);
        if (mayLog()) logger?.warn('proposal.refused', { peer: name, message: error.message.slice(0, 200) });
      }
    }
  }

  #ballotFor(vote: string): string {
    const digest = fromHex(vote) ?? new Uint8Array(0);
    const ballot = this.#ballots.get(vote) ?? toHex(this.#options.identity.sign(votedBytes({ digest })));
    this.#ballots.set(vote, ballot);
    return ballot;
  }

  /** Sends this member's stance if it has changed. A cluster without proposals sends nothing. */
  #sendStance(): void {
    const { channel, identity, visits } = this.#options;
    const { proposal, votes, ready, signatures, winner, isOrdered, definitions, serial } = this.#saved;
    const held = (hex: string | undefined) => definitions.find(({ digest }) => toHex(digest) === hex);
    const won = held(winner);
    const approves = winner !== undefined && won !== undefined && votes.includes(winner);
    const { request, signatures: left, lapsesInMs } = visits();
    if (lapsesInMs !== undefined) this.#alarm.within(lapsesInMs);
    const stance: Stance = {
      proposal: held(proposal),
      request,
      votes,
      ballots: this.cluster.changes === 'quorum' ? votes.map((vote) => this.#ballotFor(vote)) : undefined,
      ready,
      signatures: [...signatures, ...left],
      winner:
        winner === undefined
          ? undefined
          : {
              digest: winner,
              isOrdered,
              approval: approves ? toHex(identity.sign(approvedBytes(won))) : undefined,
            },
    };
    const isQuiet =
      serial === 0 && definitions.length === 0 && request === undefined && this.#stances.size === 0;
    if (isQuiet) return;
    const body = encodeStance(stance, this.#epoch);
    if (this.#sentStance !== undefined && bytesEqual(body, this.#sentStance)) return;
    assert(isSafeToSend(this.#saved), 'a vote is durable before a peer hears of it');
    this.#stances.set(this.#name, stance);
    this.#sentStance = body;
    for (const peer of channel.peers()) channel.send(peer, body);
  }
}

/** Asserts that a change of the saved votes revokes nothing that peers may rely on. */
function assertKeepsCommitments(before: SavedVotes, after: SavedVotes): void {
  assert(after.serial >= before.serial, 'the serial number of ballots never decreases');
  assert(
    !before.isSpoilt || (after.isSpoilt && after.votes.every((one) => before.votes.includes(one))),
    'a member that has lost its votes does not vote again in that epoch',
  );
  const [earlier, later] = [before, after].map(({ winner, definitions }) =>
    definitions.find(({ digest }) => toHex(digest) === winner),
  );
  if (before.winner === undefined || earlier === undefined) return;
  if (after.winner === before.winner) {
    const hadVoted = before.votes.includes(before.winner);
    assert(!hadVoted || after.votes.includes(before.winner), 'a vote for the winner is never withdrawn');
  } else {
    assert(
      after.winner !== undefined && (later === undefined || supersedes(later, earlier)),
      'a winner is replaced only by a proposal that gives up more members',
    );
  }
}
