// Verifies a receipt against a source of the record (an export or a member). The source reveals later epochs, and can
// confirm a receipt whose signing keys have since been retired.
import { bytesEqual } from '../base/bytes.ts';
import type { ProofCrypto } from '../base/crypto/ed25519.ts';
import { type AuditOptions, fetchCheckpoint, fetchEpochs, trustedDefinition } from './audit.ts';
import type { SignedCheckpoint } from './checkpoint.ts';
import { type VerifiedEpochs, verifyInEpochs } from './epochs.ts';
import { ProofError } from './error.ts';
import type { TextInput } from './lines.ts';
import { type FetchPath, RecordReader } from './reader.ts';
import { parseReceipt } from './receipt.ts';
import { restsOnRetiredKeys, retiredCheckpoint } from './retired.ts';
import type { TreeHead } from './tree.ts';
import { type VerifiedReceipt, type VerifyReceiptOptions, verifyReceiptWith } from './verify-receipt.ts';

/** A source of the record, and the definition that the verifier trusts: either `cluster` or `digest`. */
export type SourceTrust = Pick<AuditOptions, 'fetch' | 'cluster' | 'digest'>;

/** Options of `auditReceipt`. */
export interface AuditReceiptOptions extends SourceTrust, Pick<VerifyReceiptOptions, 'payload'> {}

/** Verifies a receipt from any epoch of a source, and rejects receipts forged with retired keys. @throws ProofError */
export async function auditReceiptWith(
  crypto: ProofCrypto,
  receipt: TextInput,
  options: AuditReceiptOptions,
): Promise<VerifiedReceipt> {
  const epochs = await allEpochs(crypto, options);
  const verified = verifyReceiptWith(crypto, receipt, {
    epochs,
    refuseRetired: false,
    ...('payload' in options && { payload: options.payload }),
  });
  if (verified.isRetired === true) await requireInRecord(crypto, receipt, epochs, options.fetch);
  return verified;
}

/**
 * Verifies all epochs of a source: those after the trusted definition, and those before it, which its digest covers.
 * @throws ProofError
 */
export async function allEpochs(crypto: ProofCrypto, trust: SourceTrust): Promise<VerifiedEpochs> {
  return fetchEpochs(crypto, trust.fetch, await trustedDefinition(crypto, trust.fetch, trust), 'all');
}

/** Checks that the record signed by the current keys extends the tree that a receipt refers to. @throws ProofError */
export async function requireInRecord(
  crypto: ProofCrypto,
  receipt: TextInput,
  epochs: VerifiedEpochs,
  fetch: FetchPath,
): Promise<void> {
  const { size, root } = parseReceipt(receipt).checkpoint;
  const tree = treeInForce(crypto, await fetchCheckpoint(fetch), size, epochs);
  const reader = new RecordReader({ sha256: crypto.sha256, fetch, tree });
  if (size <= tree.size && bytesEqual(await reader.rootAt(size), root)) return;
  throw new ProofError(
    'retired',
    `retired keys have signed this receipt, and the record that the keys in force have signed does not begin with its ${size} entries`,
    size <= tree.size
      ? 'the receipt is forged: somebody has a quorum of the old keys'
      : `that record has only ${tree.size} entries here: name a newer export`,
  );
}

/**
 * Returns the tree head that a quorum of the current keys has signed. Just after a disaster recovery the source has
 * only a checkpoint signed by the lost keys, so the tree head in the recovered definition is used.
 * @throws ProofError
 */
function treeInForce(
  crypto: ProofCrypto,
  checkpoint: SignedCheckpoint,
  size: number,
  known: VerifiedEpochs,
): TreeHead {
  for (const { recovered } of known.epochs)
    if (recovered !== undefined && recovered.size >= Math.max(size, checkpoint.size)) return recovered;
  const signing = verifyInEpochs(crypto, checkpoint, known);
  if (restsOnRetiredKeys(signing, known))
    throw retiredCheckpoint(checkpoint.size, signing.epoch.number, known);
  return checkpoint;
}
