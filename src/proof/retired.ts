// Detects proofs that rely on retired keys. Nobody protects a key once it has left the cluster, so a quorum of such
// keys may sign anything: docs/design/guarantees.md.
import { bytesEqual } from '../base/bytes.ts';
import type { Signer } from './checkpoint.ts';
import { newestEpoch, type RecordEpoch, type VerifiedEpochs } from './epochs.ts';
import { ProofError } from './error.ts';

/** The verified signers of a checkpoint, and the epoch whose keys they used. */
export interface Signing {
  readonly epoch: RecordEpoch;
  readonly signers: readonly Signer[];
}

/**
 * Whether a checkpoint relies on retired keys. It does not if every quorum of the newest epoch contains one of the
 * signing keys: then more than f of them are still in force, so one belongs to a correct member.
 */
export function restsOnRetiredKeys({ epoch, signers }: Signing, known: VerifiedEpochs): boolean {
  const { members, quorum } = newestEpoch(known).policy;
  const inForce = epoch.policy.members.filter(
    ({ name, publicKey }) =>
      signers.some((signer) => signer.name === name) &&
      members.some((member) => bytesEqual(member.publicKey, publicKey)),
  );
  return inForce.length <= members.length - quorum;
}

/**
 * Returns `{ isRetired: true }` if the signatures rely on retired keys, otherwise `{}`. Meant to be spread into a
 * result.
 * @throws ProofError unless the caller accepts retired keys
 */
export function retiredMark(
  signing: Signing,
  known: VerifiedEpochs,
  { refuseRetired }: { readonly refuseRetired?: boolean | undefined },
): { readonly isRetired?: true } {
  if (!restsOnRetiredKeys(signing, known)) return {};
  if (!(refuseRetired ?? true)) return { isRetired: true };
  throw new ProofError(
    'retired',
    `the keys of epoch ${signing.epoch.number} that signed this are retired in epoch ${newestEpoch(known).number}, and whoever has them now can sign anything`,
    'ask a member for a new proof, or have this one confirmed: by `quorumcast verify --epochs`, or for a message by `auditReceipt`',
  );
}

/**
 * The error for a source that shows a later epoch, but whose checkpoint is signed only by the retired keys of an
 * earlier one.
 */
export function retiredCheckpoint(size: number, epoch: number, known: VerifiedEpochs): ProofError {
  return new ProofError(
    'rolled-back',
    `only retired keys of epoch ${epoch} have signed this record of ${size} entries, and the source itself shows that epoch ${newestEpoch(known).number} has begun`,
    'this source is behind, or its record is forged: retry, or use another source',
  );
}
