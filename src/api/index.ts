export type {
  AgreeingNode,
  Agreement,
  AgreementCounts,
  AgreementProposal,
  AgreementValue,
  AgreementView,
  AgreeOptions,
  AnyAgreement,
} from './agreement.ts';
export { AgreementClient } from './agreement-client.ts';
export { misuseWarning, type ProposedValue, Validator, ValueCheck } from './checks.ts';
export { Consumers } from './consumers.ts';
export { cursorOf, namedCursor, numberOf, ownCursor, positionOf, type RecoveryMark } from './cursors.ts';
export { ORDERED_PREFIX, readerState, whyNotKept } from './deliveries.ts';
export type {
  EpochLink,
  EpochMemberView,
  EpochsView,
  ProposalsView,
  ProposalView,
  RecordedMessage,
  RecordedOptions,
  SignedRecordKey,
  VoteOptions,
} from './epochs.ts';
export { EVENT_KINDS, NodeEventTarget, nearName, suggestName } from './events.ts';
export { shownValue } from './explain.ts';
export {
  FEED_FORMAT,
  type FeedCluster,
  type FeedHead,
  type OrderPageHead,
  type StateChanges,
} from './feed.ts';
export {
  describeSlowLink,
  Health,
  LimitViolations,
  PEER_LIMITS,
  STALE_LOG_HINT,
  StallWatch,
  violationsOf,
  violationWarning,
} from './health.ts';
export {
  type CallerRecord,
  type DeliveryLog,
  type Gap,
  NAME_BYTES_MAX,
  type NodeLog,
  type StoredDelivery,
} from './log.ts';
export type { Logger } from './logger.ts';
export {
  CLOCK_HINT,
  type Divergence,
  type FetchProgress,
  MACHINE_STATES,
  type MachineState,
  type MachineStatus,
  type MachineWait,
  needsOtherMembers,
} from './machines.ts';
export type { MemberInfo, Members, Platform } from './members.ts';
export type {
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
  Evidence,
  InstanceRef,
  InstanceView,
  NodeEvents,
  NodeState,
  NodeStatus,
  OrderedDelivery,
  OrderView,
  OrderWait,
  PeerLimit,
  PeerView,
  ProofDocument,
  QuorumcastNode,
} from './node.ts';
export { cannotSkip, skipAfterClose, VERSION } from './node.ts';
export {
  checkBroadcast,
  checkBroadcastMany,
  messageBytes,
  noOrder,
  PENDING_OVERHEAD_BYTES,
  Publisher,
} from './publisher.ts';
export { noRecord, type Receipt, type RecordView } from './record.ts';
export { allowReserved, copyOfMessage, decisionIn, decisionMessage, RESERVED_PREFIX } from './reserved.ts';
export {
  clusterInfo,
  deliveryProblems,
  type Inspectable,
  inspectMessage,
  type LinkState,
  marginOf,
  peerView,
  peerViews,
  streamViews,
  TICK_MS,
  workStatus,
} from './status.ts';
export { abortError, Condition, ignoreUnhandledClose, onSettled, withSignal } from './wait.ts';
