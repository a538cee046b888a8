import type {
  EpochLink,
  EpochsView,
  RecordedMessage,
  RecordedOptions,
  SignedRecordKey,
} from '../../api/index.ts';
import type { ClusterDefinition } from '../membership/cluster/index.ts';

export type {
  EpochLink,
  EpochMemberView,
  EpochsView,
  RecordedMessage,
  RecordedOptions,
} from '../../api/index.ts';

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
   * In an ordered cluster without a record: the record keys that members have told this node, its own included. With all of
   * them `nextCluster(current, { recordKeys })` gives the cluster a record.
   */
  recordKeys(): readonly SignedRecordKey[];
  /**
   * The definitions that lead to the present one, the oldest first, with their handovers: what a verifier needs to follow the
   * record. A member that joined later gets them from its peers just after its start.
   */
  chain(): readonly EpochLink<ClusterDefinition>[];
  /**
   * Returns messages of the record from this index on: at least one, and about a mebibyte at most. Those that this member's log lacks
   * come from its `archive` or from a peer, are checked against the record, and are not stored.
   * @throws QuorumcastError ERR_NOT_FOUND for an index outside the record, ERR_RETENTION if nobody gives the message now
   */
  recorded(index: number, options?: RecordedOptions): Promise<readonly RecordedMessage[]>;
}
