import { toHex } from '../../../base/bytes.ts';
import { checkCall } from '../../../base/call-options.ts';
import { QuorumcastError } from '../../../host/platform/errors.ts';
import type { ProposalsView, ProposalView, VoteOptions } from '../../../node/calls/epochs.ts';
import { Condition } from '../../../node/calls/wait.ts';
import type { Channel } from '../../../node/channels.ts';
import { within } from '../../../node/clock.ts';
import type { Votes } from '../../../node/epochs.ts';
import { noteVote } from '../../host/membership/definition/approved.ts';
import { type Ballot, namesDigest, signBallot } from '../../host/membership/definition/ballot.ts';
import type { ClusterDefinition } from '../../host/membership/definition/definition.ts';
import { nextCluster } from '../../host/membership/definition/next.ts';
import type { Logger } from '../../host/options/api.ts';
import type { EpochListener, EpochManager } from '../change/epoch-manager.ts';
import type { PresentVotes } from '../change/quorum/epoch-ending.ts';
import type { ProposeOptions } from '../epochs/changing-node.ts';
import type { EpochKeys } from '../epochs/epoch-keys.ts';
import type { ClusterNode } from '../epochs/internals.ts';
import type { EarlierTopics } from '../sync/earlier-topics.ts';
import { rivalWonError, unknownProposal } from './explain.ts';
import { formerMembers, lastSeqsOf } from './former-members.ts';
import { JoinRequests } from './join-requests.ts';
import { refuseLastHolders } from './last-holders.ts';
import { knownMachines, machinesToName } from './machine-list.ts';
import { withVersions } from './proposed-rules.ts';
import { proposalNamed } from './short-digests.ts';
import { parseProposal, proposalText } from './stance.ts';
import { Voting } from './voting.ts';

/** How long a vote waits for a proposal that may still be on its way to this member. */
const PROPOSAL_WAIT_MS = 2_000;
/** How long a call waits for the vote of an epoch that the node has just begun. */
const OPENING_WAIT_MS = 30_000;

/** Options of `Governance`. */
export interface GovernanceOptions {
  readonly node: ClusterNode;
  readonly keys: EpochKeys;
  readonly epochs: EpochManager;
  readonly topics?: EarlierTopics | undefined;
  readonly logger: Logger | undefined;
}

/**
 * The entry point for proposals and votes, for the whole life of a node.
 *
 * `beginEpoch` replaces the `Voting` and the `JoinRequests` of the previous epoch; the other methods delegate to the
 * present ones. The old `Voting` has finished writing before the new one opens. Only a member of an ordered cluster
 * that has a data directory can vote.
 */
export class Governance implements Votes, EpochListener {
  readonly #options: GovernanceOptions;
  readonly #channel: Channel;
  readonly #inbox = new Map<string, Uint8Array>();
  /** Notified after each step of the vote, and when the vote is replaced or stopped. */
  readonly #changed = new Condition();
  #voting: Voting | undefined;
  #joinRequests: JoinRequests;
  #opening: Promise<void> = Promise.resolve();
  #isStopped = false;

  constructor(options: GovernanceOptions) {
    this.#options = options;
    this.#joinRequests = new JoinRequests({ node: options.node, voting: () => undefined });
    this.#channel = options.node.channels.open('votes', {
      linked: (peer) => this.#voting?.linked(peer),
      receive: (from, body) => {
        const isWaiting = this.#inbox.has(from);
        this.#inbox.set(from, body.slice());
        if (!isWaiting) this.#voting?.scheduleStep();
      },
    });
  }

  /** Opens the vote of the node's present epoch. Call it once that epoch has begun and is stored. */
  beginEpoch(): Promise<void> {
    const { node, keys, epochs } = this.#options;
    const { cluster } = epochs;
    const { files } = node.ports.storage;
    // The closures below live as long as the new `Voting`. They must not refer to the old one, or no epoch could ever
    // be garbage-collected.
    const stopped = this.#voting?.stop();
    this.#voting = undefined;
    this.#opening = (async () => {
      await stopped;
      if (!cluster.ordered || files === undefined || this.#isStopped) return;
      const identity = await keys.require(cluster);
      const joinRequests = new JoinRequests({ node, voting: () => this.#voting });
      const parts = { cluster, identity, files, channel: this.#channel, inbox: this.#inbox };
      this.#joinRequests = joinRequests;
      this.#voting = await Voting.open({
        ...this.#options,
        ...parts,
        visits: () => joinRequests.visits,
        claims: () => joinRequests.claims,
        onStep: () => this.#changed.notify(),
      });
      if (this.#isStopped) await this.#voting.stop();
      else this.#voting.scheduleStep();
    })();
    const opened = this.#opening;
    this.#opening = opened.catch(() => undefined);
    this.#changed.notify();
    return opened;
  }

  checkFile(next: ClusterDefinition): void {
    refuseLastHolders(this.#options.node, this.#options.epochs.cluster, next);
    this.#options.topics?.check(next);
  }

  onAccepted(): void {
    // Continue the vote only after a delay. This method is also called when the winning definition could not be stored,
    // and trying to store it again at once would cause a busy loop.
    this.#voting?.retryLater();
  }

  /** Stops the vote. Resolves when the last write has finished. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    this.#changed.notify();
    void this.#voting?.stop();
    await this.#opening;
    await this.#voting?.stop();
  }

  /** Answers a visitor: a node that is not a member, and has proved that it owns this key. */
  visit(key: Uint8Array, question: Uint8Array, network: string): Uint8Array | undefined {
    try {
      return this.#joinRequests.answer(key, question, network);
    } catch (cause) {
      // Nothing that a stranger sends may stop the node.
      this.#options.logger?.error('proposal.trouble', { cause });
      return undefined;
    }
  }

  find(digest: string): ReturnType<Votes['find']> {
    return this.#voting?.find(digest);
  }

  /** Returns undefined until the vote on the successor `next` is open. */
  votesFor(next: ClusterDefinition): PresentVotes | undefined {
    return this.#voting?.cluster.epoch === next.epoch - 1 ? this.#voting.votesFor(next) : undefined;
  }

  view(): ProposalsView {
    const { epoch, digest, committee } = this.#options.epochs.cluster;
    if (this.#voting?.cluster.epoch === epoch) return this.#voting.view();
    return { epoch, digest: toHex(digest), votesNeeded: committee.quorums.approve, serial: 0, proposals: [] };
  }

  /** @throws QuorumcastError */
  async cast(ballot: Ballot): Promise<void> {
    const isInForce = (): boolean => ballot.action === 'vote' && ballot.digest === this.view().digest;
    const voting = await this.#present();
    await voting.cast(ballot).catch((error: unknown) => {
      if (!isInForce()) throw error;
    });
  }

  async propose(changes: ProposeOptions): Promise<ProposalView> {
    const voting = await this.#present();
    const { cluster } = voting;
    const { node } = this.#options;
    const rules = changes?.rules;
    const machines = machinesToName(knownMachines(node), changes);
    const made = nextCluster(cluster, {
      recordKeys: node.recordKeys(),
      ...(machines && { machines }),
      lastSeqs: changes?.lastSeqs ?? lastSeqsOf(cluster, formerMembers(node), { ...changes }),
      ...changes,
      ...(rules !== undefined && { rules: withVersions(node, rules) }),
    });
    const definition = parseProposal(proposalText(made), cluster);
    await this.#castOwn(voting, 'propose', made);
    const tally = voting.find(toHex(definition.digest));
    if (tally === undefined) throw unknownProposal(definition.shortDigest, cluster.epoch);
    return voting.viewOf(tally);
  }

  async vote(digest: string, options: VoteOptions = {}): Promise<void> {
    checkCall('vote', options, ['withdraw']);
    const { clock } = this.#options.node.ports;
    const action = options.withdraw === true ? 'withdraw' : 'vote';
    let untilMs: number | undefined;
    for (;;) {
      const changed = this.#changed.wait();
      const voting = await this.#present();
      if (action === 'vote' && namesDigest(digest, voting.cluster.digest)) return;
      const open = proposalNamed(digest, voting.view().proposals, action);
      // Search `tallies`, which unlike the view also has the proposals that have lost. A vote for one of those then
      // fails with an error that names the winner, and not as unknown.
      const tally = voting.tallies.find(({ definition }) =>
        namesDigest(open?.digest ?? digest, definition.digest),
      );
      if (tally !== undefined) return this.#castOwn(voting, action, tally.definition);
      untilMs ??= clock.nowMs() + PROPOSAL_WAIT_MS;
      if (clock.nowMs() >= untilMs) throw unknownProposal(digest, voting.cluster.epoch);
      await within(clock, changed, untilMs - clock.nowMs(), undefined);
    }
  }

  async #castOwn(voting: Voting, action: Ballot['action'], next: ClusterDefinition): Promise<void> {
    const { keys } = this.#options;
    const { cluster } = voting;
    const rival = action === 'withdraw' ? undefined : voting.rivalOf(next);
    if (rival !== undefined) throw rivalWonError(next, rival);
    if (keys.path !== undefined && action !== 'withdraw') await noteVote(keys.path, cluster, next, false);
    const identity = await keys.require(cluster);
    const ballot = { action, digest: toHex(next.digest), serial: voting.view().serial };
    await this.cast(signBallot({ ...ballot, definition: JSON.stringify(next) }, identity));
  }

  /** @throws QuorumcastError ERR_USAGE if this node cannot vote, ERR_NOT_READY, ERR_CLOSED */
  async #present(): Promise<Voting> {
    const { node } = this.#options;
    const { clock } = node.ports;
    // The node shows its next epoch before `beginEpoch` is called. What the old vote took meanwhile would be lost.
    const isOutdated = (): boolean =>
      this.#voting !== undefined && this.#voting.cluster.epoch < node.cluster.epoch;
    await this.#opening;
    for (
      const untilMs = clock.nowMs() + OPENING_WAIT_MS;
      isOutdated() && !this.#isStopped;
      await this.#opening
    ) {
      if (clock.nowMs() >= untilMs)
        throw new QuorumcastError('ERR_NOT_READY', 'this node is still beginning its epoch', {
          retryable: true,
        });
      await within(clock, this.#changed.wait(), untilMs - clock.nowMs(), undefined);
    }
    if (this.#isStopped) throw new QuorumcastError('ERR_CLOSED', 'this node is closed');
    if (this.#voting !== undefined) return this.#voting;
    if (!node.current.definition.ordered) {
      throw new QuorumcastError(
        'ERR_USAGE',
        'votes need a total order of all messages, and this cluster has none',
        {
          hint: 'make changes with files; `quorumcast cluster next --ordered` enables the total order',
        },
      );
    }
    if (node.ports.storage.files !== undefined)
      throw new QuorumcastError('ERR_NOT_READY', 'this node is still starting', { retryable: true });
    throw new QuorumcastError('ERR_USAGE', 'this node has no data directory, and cannot change epochs', {
      hint: 'the others can give it up; it returns with a new key and a data directory',
    });
  }
}
