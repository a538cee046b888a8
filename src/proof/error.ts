import { QuorumcastError } from '../base/quorumcast-error.ts';

/** Why a receipt, checkpoint, tile, policy or handover was refused. `docs/clusters/guides/receipts.md#the-verifier` explains each. */
export const PROOF_REASONS = [
  'malformed',
  'too-large',
  'unknown-version',
  'missing',
  'other-record',
  'no-record',
  'bad-signature',
  'too-few-signatures',
  'not-included',
  'other-payload',
  'broken-chain',
  'beyond-epoch',
  'damaged',
  'rolled-back',
  'fork',
  'recovered',
  'retired',
] as const;

/** One of `PROOF_REASONS`. */
export type ProofReason = (typeof PROOF_REASONS)[number];

/** A receipt, checkpoint or other proof failed verification. The error code is ERR_UNVERIFIED. */
export class ProofError extends QuorumcastError {
  readonly reason: ProofReason;

  constructor(reason: ProofReason, message: string, hint = '') {
    super('ERR_UNVERIFIED', message, { hint });
    this.reason = reason;
  }
}

/** The error for an entry that members have signed, and that this version cannot read. */
export function unknownEntry(): ProofError {
  return new ProofError(
    'unknown-version',
    'an entry is of a kind that this version does not know',
    'use a newer quorumcast',
  );
}
