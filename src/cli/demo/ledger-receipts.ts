import { nativeSha256 } from '../../host/platform/sha256.ts';
import { nativeCrypto } from '../../host/signatures/signature.ts';
import { decodeEntry, encodeEntry } from '../../proof/entry.ts';
import { ProofError } from '../../proof/error.ts';
import { formatReceipt, parseReceipt } from '../../proof/receipt.ts';
import { verifyReceiptWith } from '../../proof/verify-receipt.ts';
import type { Terminal } from '../shell/terminal.ts';
import type { PaymentReceipt } from './ledger-books.ts';

/** Checks a payment's receipt as an outsider would, and then a forgery of it. Returns whether both verdicts are right. */
export function showReceipts(
  terminal: Terminal,
  cluster: string,
  { receipt, payload, payment }: PaymentReceipt,
): boolean {
  const { from, index, signers } = verifyReceiptWith(nativeCrypto, receipt, {
    cluster,
    payload: Buffer.from(payload, 'latin1'),
  });
  const names = signers.map(({ name }) => name);
  terminal.emit(
    { event: 'receipt', verified: true, from, index, ...payment, signers: names, receipt },
    `\na receipt of ${Buffer.byteLength(receipt)} bytes, checked with cluster.json alone\n` +
      `  verified: ${from} asked to pay ${payment.amount} to ${payment.to}, at index ${index}; signed by ${names.join(', ')}`,
  );
  const amount = 100 * payment.amount;
  const forged = Buffer.from(payload.replace(`"amount":${payment.amount}`, `"amount":${amount}`), 'latin1');
  const refusal = refusalOf(withPayload(receipt, forged), cluster, forged);
  terminal.emit(
    { event: 'forgery', verified: refusal === undefined, amount, reason: refusal?.reason },
    `the same receipt, rewritten for a payment of ${amount}\n  ${refusal === undefined ? 'ACCEPTED' : `refused: ${refusal.message}`}`,
  );
  return refusal !== undefined;
}

/** Forges a receipt: replaces the payload digest in its entry, and keeps the genuine signatures. */
function withPayload(receipt: string, payload: Uint8Array): string {
  const parts = parseReceipt(receipt);
  const entry = decodeEntry(parts.entry);
  if (!entry.ok) return receipt;
  return formatReceipt({
    ...parts,
    entry: encodeEntry({ ...entry.value, digest: nativeSha256(payload) }),
  });
}

function refusalOf(receipt: string, cluster: string, payload: Uint8Array): ProofError | undefined {
  try {
    verifyReceiptWith(nativeCrypto, receipt, { cluster, payload });
    return undefined;
  } catch (error) {
    if (error instanceof ProofError) return error;
    throw error;
  }
}
