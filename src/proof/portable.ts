// The functions of `quorumcast/verify`, with cryptography that runs anywhere.
import { portableCrypto } from '../base/crypto/ed25519.ts';
import { type AuditOptions, type AuditReport, auditWith } from './audit.ts';
import { type AuditReceiptOptions, auditReceiptWith } from './audit-receipt.ts';
import { type FollowOptions, followEpochsWith, type VerifiedEpochs } from './epochs.ts';
import type { TextInput } from './lines.ts';
import {
  type MachineTrust,
  type VerifiedOutcome,
  type VerifiedSeal,
  type VerifyOutcomeOptions,
  verifyOutcomeWith,
  verifySealWith,
} from './verify-outcome.ts';
import { type VerifiedReceipt, type VerifyReceiptOptions, verifyReceiptWith } from './verify-receipt.ts';

/**
 * Verifies, without a node or a network, that a quorum of members gave a message its place in the order.
 * @throws ProofError if the receipt does not prove that.
 */
export function verifyReceipt(receipt: TextInput, options: VerifyReceiptOptions): VerifiedReceipt {
  return verifyReceiptWith(portableCrypto, receipt, options);
}

/**
 * Follows a cluster from the digest of one definition through later definitions, their approvals and handovers. With the result
 * `verifyReceipt` refuses what the keys of an epoch signed beyond its end, and tells whether they are retired.
 * @throws ProofError if a step is missing or not signed.
 */
export function followEpochs(options: FollowOptions): VerifiedEpochs {
  return followEpochsWith(portableCrypto, options);
}

/**
 * Verifies all that an exported folder or a member serves, and that it extends what was seen last.
 * @throws ProofError at the first fault; ForkError, with evidence, if the record contradicts `last`; errors of `fetch`.
 */
export function audit(options: AuditOptions): Promise<AuditReport> {
  return auditWith(portableCrypto, options);
}

/**
 * Verifies a receipt of any epoch with a few files of an exported folder or a member. If its keys are retired, the record that the
 * keys in force have signed must confirm it.
 * @throws ProofError if the receipt proves nothing; errors of `fetch`.
 */
export function auditReceipt(receipt: TextInput, options: AuditReceiptOptions): Promise<VerifiedReceipt> {
  return auditReceiptWith(portableCrypto, receipt, options);
}

/**
 * Verifies that a command of a state machine had this result, or was refused with this code.
 * @throws ProofError if the receipt does not prove that.
 */
export function verifyOutcome(receipt: TextInput, options: VerifyOutcomeOptions): VerifiedOutcome {
  return verifyOutcomeWith(portableCrypto, receipt, options);
}

/**
 * Verifies the receipt of a seal, which tells a machine's outcome log, the version of its rules and its agreed time.
 * @throws ProofError if the receipt does not prove that.
 */
export function verifySeal(receipt: TextInput, trust: MachineTrust): VerifiedSeal {
  return verifySealWith(portableCrypto, receipt, trust);
}
