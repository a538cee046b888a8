export type { SignedRecordKey } from './api/epochs.ts';
export type { FetchProgress } from './api/machines.ts';
export { VERSION } from './api/node.ts';
export type { NodeId } from './committee/committee.ts';
export {
  type RecoveredCluster,
  type RecoverOptions,
  type RecoverySource,
  recoverCluster,
} from './node/backup/recover.ts';
export type {
  AgreeingNode,
  Agreement,
  AgreementCounts,
  AgreementValue,
  AgreementView,
  AgreeOptions,
  Broadcast,
  BroadcastManyOptions,
  BroadcastOptions,
  BroadcastRange,
  CloseReport,
  ClusterInfo,
  ConsumerView,
  Cursor,
  DeliveriesOptions,
  Delivery,
  DeliveryBatch,
  DeliveryGap,
  Divergence,
  Evidence,
  InstanceRef,
  InstanceView,
  Logger,
  MachineState,
  MachineStatus,
  MachineWait,
  NodeEvents,
  NodeLimits,
  NodeOptions,
  NodeState,
  NodeStatus,
  OrderedDelivery,
  OrderView,
  OrderWait,
  PeerLimit,
  PeerView,
  QuorumcastNode,
  Receipt,
  RecordView,
  RetentionLimits,
} from './node/client/api.ts';
export { approveCluster, requireSuccessor, verifyApprovals } from './node/membership/cluster/approvals.ts';
export {
  ClusterDefinition,
  type ClusterMember,
  loadClusterDefinition,
  parseClusterDefinition,
  serializeClusterDefinition,
} from './node/membership/cluster/definition.ts';
export { initCluster } from './node/membership/cluster/init.ts';
export { type NextClusterOptions, nextCluster } from './node/membership/cluster/next.ts';
export { signCluster, verifySignatures } from './node/membership/cluster/signatures.ts';
export { type Card, loadCard, makeCard, writeCard } from './node/membership/identity/card.ts';
export {
  generateIdentity,
  Identity,
  loadIdentity,
  writeIdentity,
} from './node/membership/identity/identity.ts';
export { ERROR_CODES, QuorumcastError, type QuorumcastErrorCode } from './node/platform/errors.ts';
export type {
  ChangingNode,
  EpochLink,
  EpochMemberView,
  EpochsView,
  ProposalsView,
  ProposalView,
  RecordedMessage,
  RecordedOptions,
  VoteOptions,
} from './node/reconfiguration/api.ts';
export { createNode } from './node/reconfiguration/start.ts';
export { type AdmissionOptions, awaitAdmission } from './node/reconfiguration/votes/admission.ts';
export { type AnyMachine, machinesOf, replicate } from './node/replicate/index.ts';
export type { PublicServer } from './node/server/http/public/server.ts';
export type { PublicSettings } from './node/server/http/public/settings.ts';
export type { HttpServer } from './node/server/http/server.ts';
export {
  type ServeHttpOptions,
  type ServePublicOptions,
  serveHttp,
  servePublic,
} from './node/server/serve.ts';
export type { ApprovalReport } from './proof/definition.ts';
export type { SignedCommand, UnsignedCommand } from './proof/signed-command.ts';
export type { FaultCode } from './protocol/protocol.ts';
export { Refusal } from './replica/machine/refusal.ts';
export {
  type CommandContext,
  type CommandOf,
  type CommandSchema,
  defineRules,
  type MigrationContext,
  type Queries,
  type QueriesOf,
  type QueryArguments,
  type QueryResult,
  type RangeOptions,
  type ResultOf,
  type RulesVersion,
  type StateEntry,
  type StateMachine,
  type StateView,
  type TransactContext,
  type Transaction,
  type TransactRules,
  type VersionedRules,
} from './replica/machine/rules.ts';
export type {
  ClientAccess,
  OutcomeReceipt,
  ProvenSeal,
  RelayOptions,
  Replicated,
  ReplicatedKeys,
  ReplicatedMachine,
  ReplicateOptions,
  SealOptions,
  SignedOutcome,
  StateDifference,
  SubmitOptions,
} from './replica/types.ts';
export type { Key, KeyPart } from './state/key.ts';
export type { ProvenValue } from './state/proven-value.ts';
