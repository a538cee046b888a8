import type { ClusterDefinition } from '../membership/cluster/index.ts';

/** One member during the change to the next epoch, as this node sees it. */
export interface EpochMemberView {
  readonly name: string;
  /** Whether its END was delivered here, and hence all of its messages in this epoch. */
  readonly ended: boolean;
  /** Whether it has delivered the whole epoch itself, as far as this node knows. */
  readonly drained: boolean;
  /** Whether it was given up. */
  readonly givenUp: boolean;
}

/** The present epoch, and the one that this node is switching to. */
export interface EpochsView {
  readonly epoch: number;
  /** Short form for people. */
  readonly digest: string;
  /** Set once this member has left with the next epoch, and no peer needs it any more. */
  readonly left?: boolean;
  /** Undefined if no change is pending. */
  readonly next:
    | {
        readonly epoch: number;
        readonly digest: string;
        /** When the change began here, wall clock, ISO 8601. */
        readonly since: string;
        /** Names of the members that were given up. */
        readonly givenUp: readonly string[];
        readonly members: readonly EpochMemberView[];
        /** What the change waits for, one sentence each. */
        readonly reasons: readonly string[];
      }
    | undefined;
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
}
