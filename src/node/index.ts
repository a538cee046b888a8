export type { FetchProgress } from '../api/index.ts';
export { VERSION } from '../api/index.ts';
export {
  agreementsBoundBytes,
  bitAgreementsBoundBytes,
  memoryBoundBytes,
  valueAgreementsBoundBytes,
} from '../engine/index.ts';
export type { SignedCommand, UnsignedCommand } from '../proof/index.ts';
export {
  type ClientAccess,
  type CommandContext,
  type CommandOf,
  type CommandSchema,
  defineRules,
  type MigrationContext,
  type OutcomeReceipt,
  type ProvenSeal,
  type Queries,
  type QueriesOf,
  type QueryArguments,
  type QueryResult,
  type RangeOptions,
  Refusal,
  type RelayOptions,
  type Replicated,
  type ReplicatedKeys,
  type ReplicatedMachine,
  type ReplicateOptions,
  type ResultOf,
  type RulesVersion,
  type SealOptions,
  type SignedOutcome,
  type StateDifference,
  type StateEntry,
  type StateMachine,
  type StateView,
  type SubmitOptions,
  type TransactContext,
  type Transaction,
  type TransactRules,
  type VersionedRules,
} from '../replica/index.ts';
export type { Key, KeyPart, ProvenValue } from '../state/index.ts';
export {
  type Backup,
  type BackupSource,
  type BackupState,
  type BackupWork,
  backupMessages,
  backupOf,
  blockPath,
  checkRecord,
  folderSource,
  formatManifest,
  type ListedState,
  listState,
  MANIFEST_PATH,
  type MachineSource,
  type Manifest,
  openBackup,
  parseManifest,
  pieceIn,
  piecePath,
  piecesFolder,
  REPAIR_HINT,
  reportProgress,
  restoreBackup,
  verifyBackup,
  walkState,
} from './backup/index.ts';
export type { AgreementJson, AgreementViewJson } from './client/agreement-json.ts';
export type {
  AgreeingNode,
  Agreement,
  AgreementCounts,
  AgreementProposal,
  AgreementValue,
  AgreementView,
  AgreeOptions,
  AnyAgreement,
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
  ProofDocument,
  QuorumcastNode,
  Receipt,
  RecordView,
  RetentionLimits,
} from './client/api.ts';
export type { ClosableLogger, LogFormat, LoggerOptions, LogLevel } from './client/log/index.ts';
export { NODE_LIMITS_DEFAULT } from './client/options.ts';
export { indexBoundBytes, keepsAll, retentionOf } from './client/store-notices.ts';
export { checkProof, type ProofVerdict, parseProof } from './evidence/index.ts';
export {
  type ApprovalReport,
  approveCluster,
  type Ballot,
  ClusterDefinition,
  type ClusterMember,
  describeChanges,
  diffClusters,
  follows,
  initCluster,
  joinCluster,
  loadClusterDefinition,
  missingRecordKeys,
  type NextClusterOptions,
  namesDigest,
  nextCluster,
  noteApproval,
  noteVote,
  parseClusterDefinition,
  plainDigest,
  requireMember,
  requireSignatures,
  requireSuccessor,
  serializeClusterDefinition,
  shortDigest,
  signBallot,
  signCluster,
  verifyApprovals,
  verifySignatures,
} from './membership/cluster/index.ts';
export {
  type CoinDeal,
  type CoinKeyShare,
  dealCoin,
  loadCoinKeyShare,
  openCoin,
  writeCoinKeyShare,
} from './membership/coin/index.ts';
export {
  type Card,
  generateIdentity,
  Identity,
  loadCard,
  loadIdentity,
  makeCard,
  nativeCrypto,
  parseCard,
  type SignedRecordKey,
  serializeCard,
  writeCard,
  writeIdentity,
} from './membership/identity/index.ts';
export {
  type Address,
  addressProblem,
  formatAddress,
  listenHost,
  parseAddress,
  reachOf,
} from './platform/address.ts';
export { CLOCK } from './platform/clock.ts';
export { makeFolder, syncData, syncFile, syncFolder } from './platform/durable-file.ts';
export {
  ERROR_CODES,
  type ErrorDetails,
  QuorumcastError,
  type QuorumcastErrorCode,
} from './platform/errors.ts';
export { MACHINE_PLATFORM } from './platform/machine.ts';
export { messageDigest, nativeSha256 } from './platform/sha256.ts';
export { listenAddress } from './ports/links.ts';
export { coinToss, NODE_PLATFORM } from './ports/platform.ts';
export { diskBoundOf, diskStorage } from './ports/storage.ts';
export {
  type AdmissionOptions,
  awaitAdmission,
  type ChangingNode,
  type ClusterNode,
  checkDataDir,
  checkLogs,
  createNode,
  type EpochLink,
  type EpochMemberView,
  type EpochsOnDisk,
  type EpochsView,
  JOIN_HINT,
  type NodeInternals,
  openStoppedMember,
  type ProposalsView,
  type ProposalView,
  type RecordedMessage,
  type RecordedOptions,
  readEpochsOnDisk,
  readRecordKeys,
  refuseJoiningInMemory,
  type StartingMember,
  startingMember,
  startNode,
  unknownProposal,
  type VoteOptions,
} from './reconfiguration/index.ts';
export { type AnyMachine, hostMachine, machinesOf, replicate } from './replicate/index.ts';
export {
  CONFIG_FILE_NAME,
  type Config,
  type ConfigSources,
  configJsonSchema,
  type EffectiveSetting,
  type LoadedConfig,
  loadConfig,
  requireIdentity,
  SETTINGS,
  type Setting,
  type SettingValue,
} from './server/config/index.ts';
export type { HttpOptions, HttpServer } from './server/http/index.ts';
export type { PublicServer } from './server/http/public/server.ts';
export type { PublicSettings } from './server/http/public/settings.ts';
export type { NodeMetrics } from './server/metrics/index.ts';
export { type ServeHttpOptions, type ServePublicOptions, serveHttp, servePublic } from './server/serve.ts';
export { loadNodeService, type NodeService } from './server/service.ts';
export { readToken } from './server/token.ts';
export { checkState, storedMachines } from './state/check.ts';
export {
  checkOrderFile,
  DISK,
  type Disk,
  DiskFolder,
  FileStore,
  type FileStoreOptions,
  type ReadableFile,
} from './storage/index.ts';
export { type PeerProbe, probePeer } from './transport/probe.ts';
