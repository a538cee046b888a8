export {
  type AuditMemory,
  type AuditOptions,
  type AuditReport,
  auditWith,
  type CheckedBundle,
  checkedBundles,
  fetchEpochs,
  firstDefinition,
  type OpenRecord,
  openRecord,
  ownDefinition,
  requireExtends,
  requireInForce,
  trustedDefinition,
} from './audit.ts';
export { type AuditReceiptOptions, allEpochs, requireInRecord } from './audit-receipt.ts';
export {
  type Checkpoint,
  type Cosignature,
  type CosignatureReport,
  type Cosigner,
  checkCosignatures,
  cosign,
  formatCheckpoint,
  type Policy,
  parseCheckpoint,
  type SignedCheckpoint,
  type Signer,
  signedCheckpoint,
  verifyCheckpoint,
  verifyCosignature,
} from './checkpoint.ts';
export {
  type ApprovalReport,
  approvedBytes,
  CLUSTER_BYTES_MAX,
  canonicalDefinition,
  canonicalDocument,
  checkApprovals,
  checkSignatures,
  definitionDigest,
  follows,
  isOriginOf,
  type RecordDefinition,
  readDefinition,
  recordOf,
  type SignatureReport,
  type SignedDefinition,
  signedBytes,
  whyNotNext,
} from './definition.ts';
export { decodeEntry, type Entry, encodeEntry } from './entry.ts';
export {
  EpochChain,
  type FollowOptions,
  newestEpoch,
  parseDefinition,
  policyOf,
  type RecordEpoch,
  type VerifiedEpochs,
  verifyInEpochs,
} from './epochs.ts';
export { PROOF_REASONS, ProofError, type ProofReason } from './error.ts';
export { type Fork, type ForkDocument, ForkError, forkDocument, judgeFork, parseFork } from './fork.ts';
export {
  type EpochEnd,
  epochEndBytes,
  formatHandover,
  type Handover,
  handoverCounts,
  handoverSigners,
  parseHandover,
  sameEnd,
} from './handover.ts';
export {
  BUNDLED_BYTES_MAX,
  type BundledPayload,
  CHECKPOINT_PATH,
  CONTENTS_PATH,
  decodePayloads,
  type EpochFile,
  encodePayloads,
  epochPath,
  fileBytesMax,
  formatContents,
  longPayloadPath,
  PAYLOAD_BYTES_MAX,
  parseContents,
  parseLongPayloadPath,
  parsePayloadsPath,
  payloadsPath,
  RECORD_FILE_BYTES_MAX,
} from './layout.ts';
export { excerpt, isObject, PROOF_BYTES_MAX, parseObject, type TextInput, textOf } from './lines.ts';
export { checkedLinks, type Link } from './links.ts';
export {
  type CallEntry,
  type ClaimedOutcome,
  type CommandSigner,
  decodeOutcomeEntry,
  encodeSealEntry,
  entrySays,
  jsonInOrder,
  OUTCOME_KIND,
  OUTCOME_STATUS,
  type OutcomeEntry,
  parseOutcomeOrigin,
  readSigner,
  type SealEntry,
  SIGNER_BYTES,
  sortedJson,
} from './outcome.ts';
export { formatPolicy, parsePolicy } from './policy.ts';
export { audit, auditReceipt, followEpochs, verifyOutcome, verifyReceipt, verifySeal } from './portable.ts';
export { type FetchPath, missing, RecordReader } from './reader.ts';
export { formatReceipt, parseReceipt, type ReceiptParts, requireIncluded } from './receipt.ts';
export {
  breakText,
  type ChainBreak,
  type RecoveredRecord,
  type RecoveredState,
  type Recovery,
  recoveredRecordOf,
} from './recovery.ts';
export {
  COMMAND_GRACE_MS,
  COMMAND_LIFE_MS_MAX,
  commandBytes,
  commandPrefix,
  hexField,
  type SignedCommand,
  signedFields,
  type UnsignedCommand,
} from './signed-command.ts';
export {
  decodeBundle,
  encodeBundle,
  parseTilePath,
  rootOver,
  spanOf,
  TILE_HEIGHT,
  TILE_WIDTH,
  type Tile,
  type TileSpan,
  tileAt,
  tileLevels,
  tilePath,
  tilesAdded,
} from './tile.ts';
export {
  consistencyPlan,
  edgeSubtrees,
  foldSubtrees,
  inclusionPlan,
  isCount,
  leafHash,
  makeProof,
  nodeHash,
  type ProofPlan,
  type Subtree,
  sameHead,
  splitHashes,
  TreeEdge,
  type TreeHead,
  verifyConsistency,
  verifyInclusion,
} from './tree.ts';
export {
  type MachineTrust,
  type VerifiedOutcome,
  type VerifiedSeal,
  type VerifyOutcomeOptions,
  type Vouched,
  verifyOutcomeEntry,
  verifyOutcomeWith,
  verifySealWith,
} from './verify-outcome.ts';
export {
  type Trust,
  type VerifiedReceipt,
  type VerifyReceiptOptions,
  verifyReceiptWith,
} from './verify-receipt.ts';
