export type { NodeId } from './base/committee/committee.ts';
export { type BuiltRules, buildRules } from './clusters/host/bundler/build-rules.ts';
export {
  approveCluster,
  requireSuccessor,
  verifyApprovals,
} from './clusters/host/membership/definition/approvals.ts';
export {
  ClusterDefinition,
  type ClusterMember,
  loadClusterDefinition,
  parseClusterDefinition,
  serializeClusterDefinition,
} from './clusters/host/membership/definition/definition.ts';
export { initCluster } from './clusters/host/membership/definition/init.ts';
export { type NextClusterOptions, nextCluster } from './clusters/host/membership/definition/next.ts';
export { signCluster, verifySignatures } from './clusters/host/membership/definition/signatures.ts';
export { type Card, loadCard, makeCard, writeCard } from './clusters/host/membership/identity/card.ts';
export {
  generateIdentity,
  Identity,
  loadIdentity,
  writeIdentity,
} from './clusters/host/membership/identity/identity.ts';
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
  CodedReason,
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
} from './clusters/host/options/api.ts';
export type { RulesFiles } from './clusters/machine/deployment/rules-option.ts';
export { Refusal } from './clusters/machine/executor/model/refusal.ts';
export {
  type ClientQueries,
  type ClientQueryContext,
  type CommandContext,
  type CommandOf,
  type CommandSchema,
  type DryRun,
  defineRules,
  type HandlerRules,
  type MigrationContext,
  type Queries,
  type QueriesOf,
  type QueryArguments,
  type QueryResult,
  type RangeOptions,
  type ResultOf,
  type ResultsOf,
  type RulesVersion,
  type StateEntry,
  type StateMachine,
  type StateView,
  type TransactContext,
  type Transaction,
  type TransactRules,
  type VersionedRules,
  type WakeContext,
} from './clusters/machine/executor/rules/rules.ts';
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
} from './clusters/machine/types.ts';
export {
  type RecoveredCluster,
  type RecoverOptions,
  type RecoverySource,
  recoverCluster,
} from './clusters/member/backup/recover.ts';
export { createNode } from './clusters/member/create-node/create-node.ts';
export type {
  ChangingNode,
  EpochLink,
  EpochMemberView,
  EpochsView,
  ProposalsView,
  ProposalView,
  ProposeOptions,
  RecordedMessage,
  RecordedOptions,
  VoteOptions,
} from './clusters/member/epochs/changing-node.ts';
export {
  type AnyMachine,
  machinesOf,
  openMachine,
  replicate,
  rulesFileOf,
} from './clusters/member/replicate.ts';
export { type AdmissionOptions, awaitAdmission } from './clusters/member/votes/admission.ts';
export type { PublicServer } from './clusters/server/http/public/server.ts';
export type { PublicSettings } from './clusters/server/http/public/settings.ts';
export type { HttpServer } from './clusters/server/http/server.ts';
export {
  type ServeHttpOptions,
  type ServePublicOptions,
  serveHttp,
  servePublic,
} from './clusters/server/serve.ts';
export type { SignInSettings } from './clusters/server/sign-in/settings.ts';
export { ERROR_CODES, QuorumcastError, type QuorumcastErrorCode } from './host/platform/errors.ts';
export type { SignedRecordKey } from './node/calls/epochs.ts';
export type { FetchProgress } from './node/calls/machines.ts';
export { VERSION } from './node/calls/node.ts';
export type { PublicAccess } from './node/loaded-rules.ts';
export type { AgreedRules } from './proof/agreed-rules.ts';
export type { ApprovalReport } from './proof/definition.ts';
export type { SignedCommand, UnsignedCommand } from './proof/signed-command.ts';
export type { Key, KeyPart } from './proof/trie/key.ts';
export type { ProvenValue } from './proof/trie/proven-value.ts';
export type { EventsOptions, TopicEvent } from './proof/trie/topic.ts';
export type { FaultCode } from './protocol/protocol.ts';
