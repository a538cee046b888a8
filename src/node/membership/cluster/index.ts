export {
  type ApprovalReport,
  CLUSTER_BYTES_MAX,
  follows,
  type SignatureReport,
} from '../../../proof/index.ts';
export {
  approveCluster,
  requireFollows,
  requireSuccessor,
  verifyApprovals,
} from './approvals.ts';
export { noteApproval, noteVote } from './approved.ts';
export { type Ballot, ballotBytes, isShortDigest, namesDigest, plainDigest, signBallot } from './ballot.ts';
export { describeChanges } from './changes.ts';
export {
  type BroadcastForm,
  ClusterDefinition,
  type ClusterMember,
  loadClusterDefinition,
  parseClusterDefinition,
  requireClusterBytes,
  serializeClusterDefinition,
  shortDigest,
} from './definition.ts';
export { type InitClusterOptions, initCluster } from './init.ts';
export {
  changesLimits,
  diffClusters,
  joinCluster,
  missingRecordKeys,
  type NextClusterOptions,
  nextCluster,
  supersedes,
} from './next.ts';
export {
  notAMember,
  requireMember,
  requireSignatures,
  signCluster,
  verifySignatures,
  withoutWeakSignatures,
} from './signatures.ts';
