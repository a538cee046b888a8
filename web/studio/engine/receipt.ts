import { toHex } from '../../../src/base/bytes.ts';
import { portableCrypto } from '../../../src/base/crypto/ed25519.ts';
import { QuorumcastError } from '../../../src/base/quorumcast-error.ts';
import { allEpochs, requireInRecord } from '../../../src/proof/audit-receipt.ts';
import { decodeEntry } from '../../../src/proof/entry.ts';
import { EpochChain, parseDefinition, type VerifiedEpochs } from '../../../src/proof/epochs.ts';
import { ProofError } from '../../../src/proof/error.ts';
import type { TextInput } from '../../../src/proof/lines.ts';
import { parsePolicy } from '../../../src/proof/policy.ts';
import type { FetchPath } from '../../../src/proof/reader.ts';
import { parseReceipt, type ReceiptParts, requireIncluded } from '../../../src/proof/receipt.ts';
import { inclusionPlan } from '../../../src/proof/tree.ts';
import {
  PROOF_FILE_BYTES_MAX,
  parseProofFile,
  type VerifiedFile,
  verifyProofFile,
} from '../../../src/proof/trie/proof-file.ts';

/** What a user has given to the view. `trust` is a cluster file or a policy. */
export interface ReceiptFiles {
  readonly receipt?: TextInput;
  readonly trust?: Uint8Array;
  readonly payload?: Uint8Array;
}

/** The digest that the user trusts, empty if none, and the record of the node that has served the page. */
export interface DigestTrust {
  readonly digest: string;
  readonly fetch: FetchPath;
}

/** One step from an entry towards the root: the receipt's `sibling` is hashed with what is below, and gives `parent`. */
export interface PathStep {
  readonly side: 'left' | 'right';
  readonly sibling: string;
  /** The entries under the sibling, counted from 1. */
  readonly first: number;
  readonly last: number;
  readonly parent: string;
}

/** What a receipt claims. Its hashes fit together, which says nothing about who has signed. */
export interface Claim {
  readonly origin: string;
  /** Counted from 1. */
  readonly entry: number;
  readonly size: number;
  readonly leafHash: string;
  /** Undefined if the entry is no message of the order. */
  readonly message: { readonly from: string; readonly seq: number; readonly digest: string } | undefined;
  /** From the entry upwards. */
  readonly steps: readonly PathStep[];
  /** The names on its signature lines. */
  readonly names: readonly string[];
}

export type Examination =
  | { readonly verdict: 'unchecked'; readonly claim: Claim }
  | {
      readonly verdict: 'verified';
      readonly claim: Claim;
      readonly verified: VerifiedFile;
      /** All members of the epoch that signed, and the digest of its definition unless a policy was given. */
      readonly members: readonly string[];
      readonly digest: string | undefined;
    }
  | { readonly verdict: 'refused'; readonly why: string; readonly hint: string };

/** Checks a receipt, an outcome or a proof as far as what is given allows. */
export async function examine(
  given: TextInput,
  { trust, payload }: ReceiptFiles,
  byDigest: DigestTrust,
): Promise<Examination> {
  try {
    const file = parseProofFile(given);
    const claim = claimOf(parseReceipt(file.receipt));
    if (trust === undefined && byDigest.digest === '') return { verdict: 'unchecked', claim };
    if (trust !== undefined && byDigest.digest === '' && kindOf(trust) === 'policy') {
      const verified = verifyProofFile(portableCrypto, file, { policy: trust, payload });
      const members = parsePolicy(portableCrypto, trust).members.map(({ name }) => name);
      return { verdict: 'verified', claim, verified, members, digest: undefined };
    }
    const epochs = await epochsOf(trust, byDigest);
    // The record can confirm what retired keys have signed only for messages.
    const refuseRetired = file.kind !== 'message';
    const verified = verifyProofFile(portableCrypto, file, { epochs, payload, refuseRetired });
    if (verified.facts.isRetired) await requireInRecord(portableCrypto, file.receipt, epochs, byDigest.fetch);
    const epoch = epochs.epochs.find(({ number }) => number === verified.facts.epoch);
    const members = epoch?.policy.members.map(({ name }) => name) ?? [];
    return { verdict: 'verified', claim, verified, members, digest: epoch?.digest };
  } catch (error) {
    if (!(error instanceof QuorumcastError)) throw error;
    return { verdict: 'refused', why: error.message, hint: error.hint };
  }
}

async function epochsOf(
  cluster: Uint8Array | undefined,
  { digest, fetch }: DigestTrust,
): Promise<VerifiedEpochs> {
  if (cluster === undefined) return allEpochs(portableCrypto, { digest, fetch });
  const definition = parseDefinition(portableCrypto, cluster);
  const found = toHex(definition.digest);
  if (digest === '' || digest === found) return new EpochChain(portableCrypto, definition);
  throw new ProofError('other-record', `the cluster file has another digest: ${found}`);
}

/** Guesses what a file is for. Whatever is none of the others may be the message. */
export function kindOf(file: Uint8Array): 'receipt' | 'cluster' | 'policy' | 'payload' {
  // Without its zero bytes, UTF-16 reads like ASCII.
  const text = new TextDecoder().decode(file.subarray(0, PROOF_FILE_BYTES_MAX).filter((byte) => byte !== 0));
  if (text.includes('c2sp.org/tlog-proof@')) return 'receipt';
  if (/"quorumcast"\s*:\s*"cluster"/.test(text)) return 'cluster';
  return /^witness \S+ \S/m.test(text) ? 'policy' : 'payload';
}

function claimOf(parts: ReceiptParts): Claim {
  const { checkpoint, leaf, proof } = parts;
  const { origin, size, signatures } = checkpoint;
  const [leafHash = '', ...parents] = requireIncluded(portableCrypto.sha256, parts).map(toHex);
  const steps = inclusionPlan(leaf, size).map((subtrees, at): PathStep => {
    const first = Math.min(...subtrees.map(({ level, index }) => index * 2 ** level)) + 1;
    const last = Math.max(...subtrees.map(({ level, index }) => (index + 1) * 2 ** level));
    const sibling = toHex(proof[at] ?? new Uint8Array(0));
    return { side: last <= leaf ? 'left' : 'right', sibling, first, last, parent: parents[at] ?? '' };
  });
  const entry = decodeEntry(parts.entry);
  const message = entry.ok ? { ...entry.value, digest: toHex(entry.value.digest) } : undefined;
  const names = signatures.flatMap(({ name }) => (name === origin ? [] : name.replace(`${origin}/`, '')));
  return { origin, entry: leaf + 1, size, leafHash, message, steps, names };
}
