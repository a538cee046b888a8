// Connects a receipt with a replay. A quorum that colludes could sign one outcome log for auditors, and another for a victim.
import { bytesEqual } from '../../base/bytes.ts';
import type { VerifiedEpochs } from '../../proof/epochs.ts';
import { ProofError } from '../../proof/error.ts';
import type { FetchPath } from '../../proof/reader.ts';
import type { ReceiptParts } from '../../proof/receipt.ts';
import { type LogName, logInFolder } from './outcomes.ts';
import { SignedLog } from './replay/signed-log.ts';

/**
 * Returns whether the signed outcome log of an export or a backup has the entry of this receipt.
 * @throws ProofError if it has another one in that place
 */
export async function isInLog(
  fetch: FetchPath,
  epochs: VerifiedEpochs,
  name: LogName,
  { entry, leaf }: ReceiptParts,
): Promise<boolean> {
  const found = await signedEntry(fetch, epochs, name, leaf).catch((error: unknown) => {
    // A damaged log says nothing against the receipt.
    if (!(error instanceof ProofError)) throw error;
  });
  if (found === undefined) return false;
  if (bytesEqual(found, entry)) return true;
  throw new ProofError(
    'fork',
    `a quorum has signed this, and also an outcome log of "${name.machine}" that has another entry in its place`,
    'more than f members have lied: keep this file and that folder, which prove it together',
  );
}

async function signedEntry(
  fetch: FetchPath,
  epochs: VerifiedEpochs,
  name: LogName,
  leaf: number,
): Promise<Uint8Array | undefined> {
  const claimed = await logInFolder(fetch, name);
  const signed = claimed && (await SignedLog.open(claimed, name.machine, epochs));
  if (signed?.vouched.beginning !== name.base || signed.vouched.isRetired) return undefined;
  return (await signed.receiptAt(leaf))?.entry;
}
