import type {
  EpochLink,
  EpochsView,
  ProposalsView,
  ProposalView,
  RecordedMessage,
  RecordedOptions,
  SignedRecordKey,
  VoteOptions,
} from '../../../node/calls/epochs.ts';
import type { ClusterDefinition } from '../../host/membership/definition/definition.ts';
import type { NextClusterOptions } from '../../host/membership/definition/next.ts';

export type {
  EpochLink,
  EpochMemberView,
  EpochsView,
  ProposalsView,
  ProposalView,
  RecordedMessage,
  RecordedOptions,
  VoteOptions,
} from '../../../node/calls/epochs.ts';

/** How a proposed epoch differs from the present one. */
export interface ProposeOptions extends NextClusterOptions {
  /**
   * Whether a name that `cards` admits again numbers its messages from 1. Readers must then identify messages by their index.
   * Default: false, so its numbers continue, and a name whose numbers cannot is refused.
   */
  readonly restartNumbers?: boolean;
}

/** The part of a node that changes epochs. */
export interface ChangingNode {
  /**
   * Starts the change to the next epoch, whose definition is signed by all its members and approved by a quorum of the
   * present ones. The node informs its peers, ends its stream, and switches once all members have. Resolves once the change
   * has begun, durably; broadcasts wait meanwhile. Passing the same definition again has no effect; one that gives up more
   * members replaces the pending one.
   * @throws QuorumcastError ERR_CLUSTER_MISMATCH, ERR_CLUSTER_UNSIGNED, ERR_NOT_A_MEMBER, ERR_USAGE without a data directory
   */
  changeEpoch(next: ClusterDefinition): Promise<void>;
  epochs(): EpochsView;
  /**
   * Proposes the next epoch to the members of a cluster with a total order, and votes for it. That withdraws this
   * member's earlier proposal. Resolves once it is durable. The first proposal with enough votes takes effect by
   * itself.
   * @throws QuorumcastError as `nextCluster`; ERR_CLUSTER_MISMATCH if another one has won, or this key has approved a
   * file
   */
  propose(changes: ProposeOptions): Promise<ProposalView>;
  proposals(): ProposalsView;
  /**
   * Votes for the proposal with this digest. A short digest is refused if the proposal brings a new key, or if two
   * proposals have had the same short digest. A member may vote for several proposals; its node approves only the
   * winner. A program that passes its key as an `Identity` must not also approve another successor with
   * `approveCluster`.
   * @throws QuorumcastError ERR_NOT_FOUND for an unknown proposal, ERR_CLUSTER_MISMATCH as `propose`
   */
  vote(digest: string, options?: VoteOptions): Promise<void>;
  /**
   * In an ordered cluster that has no record yet: the public keys for signing a record that members
   * have announced to this node, its own included. Once all members' keys are known, `nextCluster(current, { recordKeys
   * })` gives the cluster a record.
   */
  recordKeys(): readonly SignedRecordKey[];
  /**
   * The cluster definitions that lead to the present one, oldest first, with their handovers (signed statements of
   * where an epoch ended). A verifier needs them to follow the record across epochs. A member that joined later gets
   * them from its peers just after its start.
   */
  chain(): readonly EpochLink<ClusterDefinition>[];
  /**
   * Returns messages of the record from this index on: at least one, and about a mebibyte at most. Messages that this
   * member's log lacks are fetched from its `archive` or from a peer. They are checked against the record, and are not
   * stored. A peer that is busy, slow or reconnecting is waited for.
   * @throws QuorumcastError ERR_NOT_FOUND for an index outside the record, ERR_RETENTION if nobody gives the message
   * now
   */
  recorded(index: number, options?: RecordedOptions): Promise<readonly RecordedMessage[]>;
}
