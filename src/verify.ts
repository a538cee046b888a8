export { QuorumcastError, UsageError } from './base/quorumcast-error.ts';
export type { AuditMemory, AuditOptions, AuditReport } from './proof/audit.ts';
export type { AuditReceiptOptions } from './proof/audit-receipt.ts';
export type { Signer } from './proof/checkpoint.ts';
export type { FollowOptions, RecordEpoch, VerifiedEpochs } from './proof/epochs.ts';
export { ProofError, type ProofReason } from './proof/error.ts';
export { type ForkDocument, ForkError } from './proof/fork.ts';
export type { TextInput } from './proof/lines.ts';
export {
  audit,
  auditReceipt,
  followEpochs,
  verifyOutcome,
  verifyReceipt,
  verifySeal,
} from './proof/portable.ts';
export type { FetchPath } from './proof/reader.ts';
export type { ChainBreak, RecoveredRecord } from './proof/recovery.ts';
export { type ProvenValue, type VerifiedValue, verifyValue } from './proof/trie/proven-value.ts';
export type {
  MachineTrust,
  VerifiedOutcome,
  VerifiedSeal,
  VerifyOutcomeOptions,
} from './proof/verify-outcome.ts';
export type { Trust, VerifiedReceipt, VerifyReceiptOptions } from './proof/verify-receipt.ts';
