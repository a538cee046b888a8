// Receipts: c2sp.org/tlog-proof, with the entry as its extra data.

import { fromBase64, toBase64 } from '../base/base64.ts';
import { bytesEqual } from '../base/bytes.ts';
import type { Sha256 } from '../base/crypto/digest.ts';
import { formatCheckpoint, readCheckpoint, type SignedCheckpoint } from './checkpoint.ts';
import { ProofError } from './error.ts';
import { excerpt, Lines, parseCount, parseHash, type TextInput } from './lines.ts';
import { leafHash, pathToRoot } from './tree.ts';

/** The proof that one entry is in a log, not verified. */
export interface ReceiptParts {
  readonly entry: Uint8Array;
  /** The number of the leaf, from 0. The format calls it `index`; a message's index in the order counts from 1. */
  readonly leaf: number;
  /** The hashes from the leaf's sibling upwards. */
  readonly proof: readonly Uint8Array[];
  readonly checkpoint: SignedCheckpoint;
}

const HEADER = 'c2sp.org/tlog-proof@v1';
const ANY_HEADER = /c2sp\.org\/tlog-proof@/;

/** `formatted` is the text of the checkpoint, for callers that write many receipts under one. */
export function formatReceipt(
  { entry, leaf, proof, checkpoint }: ReceiptParts,
  formatted = formatCheckpoint(checkpoint),
): string {
  const hashes = proof.map((hash) => `${toBase64(hash)}\n`).join('');
  return `${HEADER}\nextra ${toBase64(entry)}\nindex ${leaf}\n${hashes}\n${formatted}`;
}

/**
 * Reads a receipt, also amid the text of a mail, and verifies nothing. `known` is a checkpoint that the caller has cut
 * off the end of the input. It counts only if it directly follows the proof, so the result is that of the whole text.
 * @throws ProofError
 */
export function parseReceipt(input: TextInput, known?: SignedCheckpoint): ReceiptParts {
  const lines = new Lines(input, 'receipt');
  if (!lines.seek(/^c2sp\.org\/tlog-proof@/))
    throw new ProofError(
      'malformed',
      `this is not a valid receipt: it begins with ${excerpt(lines.peek() ?? '')}, and no line is "${HEADER}"`,
      'a receipt is made by `quorumcast record receipt INDEX`',
    );
  const header = lines.take('its first line');
  if (/@v(?:[2-9]|[1-9]\d+)$/.test(header))
    throw new ProofError(
      'unknown-version',
      `the receipt has the format ${excerpt(header)}`,
      'use a newer quorumcast',
    );
  if (header !== HEADER) throw lines.wrong(`should be "${HEADER}" alone`);
  const entry = readEntry(lines);
  const leaf = parseCount(/^index (\d+)$/.exec(lines.take('the line "index"'))?.[1] ?? '');
  if (leaf === undefined) throw lines.wrong('should be "index" and a number');
  const proof: Uint8Array[] = [];
  while (/^[A-Za-z0-9+/]+=$/.test(lines.peek() ?? '')) {
    const hash = parseHash(lines.take('a hash'));
    if (hash === undefined) throw lines.wrong('should be a hash, 44 characters of base64');
    proof.push(hash);
  }
  const checkpoint = known && lines.peek() === undefined ? known : readCheckpoint(lines);
  if (lines.seek(ANY_HEADER)) {
    lines.take('a second receipt');
    throw lines.wrong('begins a second receipt, which needs a file of its own');
  }
  return { entry, leaf, proof, checkpoint };
}

function readEntry(lines: Lines): Uint8Array {
  const line = lines.take('the line "extra"');
  if (!/^extra(?: |$)/.test(line)) throw lines.wrong('should be "extra" and the entry');
  let encoded = line.slice('extra '.length);
  // Mail programs wrap long lines.
  while (/^[A-Za-z0-9+/=]+$/.test(lines.peek() ?? '')) encoded += lines.take('the rest of the entry');
  const entry = fromBase64(encoded);
  if (entry === undefined || entry.length === 0) throw lines.wrong('is an entry that was cut off or changed');
  return entry;
}

/** Returns the hashes from the entry's leaf to the root of the receipt's checkpoint. @throws ProofError if they lead elsewhere. */
export function requireIncluded(
  sha256: Sha256,
  { entry, leaf, proof, checkpoint }: ReceiptParts,
): Uint8Array[] {
  const path = pathToRoot(sha256, leaf, checkpoint.size, leafHash(sha256, entry), proof);
  const root = path?.at(-1);
  if (path !== undefined && root !== undefined && bytesEqual(root, checkpoint.root)) return path;
  throw new ProofError(
    'not-included',
    'the entry is not at this place of the record that was signed: the entry, its index or a hash was changed',
  );
}
