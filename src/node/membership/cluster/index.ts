export {
  type ApprovalReport,
  approveCluster,
  follows,
  requireSuccessor,
  verifyApprovals,
} from './approvals.ts';
export {
  type BroadcastForm,
  CLUSTER_BYTES_MAX,
  ClusterDefinition,
  type ClusterMember,
  loadClusterDefinition,
  parseClusterDefinition,
  requireClusterBytes,
  serializeClusterDefinition,
  shortDigest,
} from './definition.ts';
export { type InitClusterOptions, initCluster } from './init.ts';
export { diffClusters, joinCluster, type NextClusterOptions, nextCluster, supersedes } from './next.ts';
export {
  notAMember,
  requireMember,
  requireSignatures,
  type SignatureReport,
  signCluster,
  verifySignatures,
  withoutWeakSignatures,
} from './signatures.ts';
