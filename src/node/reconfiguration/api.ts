import type { EpochsView, SignedRecordKey } from '../../api/index.ts';
import type { ClusterDefinition } from '../membership/cluster/index.ts';

export type { EpochMemberView, EpochsView } from '../../api/index.ts';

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
}
