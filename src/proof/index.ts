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
} from './audit.ts';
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
export { PROOF_BYTES_MAX, parseObject, type TextInput } from './lines.ts';
export {
  type CallEntry,
  type ClaimedOutcome,
  decodeOutcomeEntry,
  encodeSealEntry,
  entrySays,
  jsonInOrder,
  OUTCOME_KIND,
  OUTCOME_STATUS,
  type OutcomeEntry,
  type SealEntry,
  sortedJson,
} from './outcome.ts';
export { formatPolicy, parsePolicy } from './policy.ts';
export { audit, followEpochs, verifyOutcome, verifyReceipt } from './portable.ts';
export { type FetchPath, RecordReader } from './reader.ts';
export { formatReceipt, parseReceipt, type ReceiptParts, requireIncluded } from './receipt.ts';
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
  type VerifyOutcomeOptions,
  type Vouched,
  verifyOutcomeEntry,
} from './verify-outcome.ts';
export {
  type Trust,
  type VerifiedReceipt,
  type VerifyReceiptOptions,
  verifyReceiptWith,
} from './verify-receipt.ts';
