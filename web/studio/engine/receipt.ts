import { QuorumcastError, toHex } from '../../../src/base/index.ts';
import { portableCrypto } from '../../../src/crypto/index.ts';
import {
  decodeEntry,
  inclusionPlan,
  type Policy,
  ProofError,
  parseDefinition,
  parsePolicy,
  parseReceipt,
  policyOf,
  type ReceiptParts,
  requireIncluded,
  type TextInput,
  type VerifiedReceipt,
  verifyReceipt,
} from '../../../src/proof/index.ts';

/** What a user has given to the view. `trust` is a cluster file or a policy. */
export interface ReceiptFiles {
  readonly receipt?: TextInput;
  readonly trust?: Uint8Array;
  readonly payload?: Uint8Array;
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
      readonly verified: VerifiedReceipt;
      /** All members, and the digest of the cluster file if one was given. */
      readonly members: readonly string[];
      readonly digest: string | undefined;
    }
  | { readonly verdict: 'refused'; readonly why: string; readonly hint: string };

/** Checks a receipt as far as the given files allow. */
export function examine(receipt: TextInput, { trust, payload }: ReceiptFiles): Examination {
  try {
    const claim = claimOf(parseReceipt(receipt));
    if (trust === undefined) return { verdict: 'unchecked', claim };
    const definition = kindOf(trust) === 'policy' ? undefined : parseDefinition(portableCrypto, trust);
    const trusted = definition === undefined ? { policy: trust } : { cluster: trust };
    const verified = verifyReceipt(receipt, { ...trusted, ...(payload && { payload }) });
    const policy: Policy | undefined = definition ? policyOf(definition) : parsePolicy(portableCrypto, trust);
    const members = policy?.members.map(({ name }) => name) ?? [];
    return { verdict: 'verified', claim, verified, members, digest: definition && toHex(definition.digest) };
  } catch (error) {
    if (!(error instanceof QuorumcastError)) throw error;
    return { verdict: 'refused', why: error.message, hint: error.hint };
  }
}

/** Guesses what a file is for. Whatever is none of the others may be the message. */
export function kindOf(file: Uint8Array): 'receipt' | 'cluster' | 'policy' | 'payload' {
  // Without its zero bytes, UTF-16 reads like ASCII.
  const text = new TextDecoder().decode(file.subarray(0, 65_536).filter((byte) => byte !== 0));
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
  if (/\/[0-9a-f]{32}\/state\//.test(origin))
    throw new ProofError(
      'other-record',
      'this receipt is for the outcome of a command, not for a message',
      '`quorumcast state verify` checks it',
    );
  const entry = decodeEntry(parts.entry);
  const message = entry.ok ? { ...entry.value, digest: toHex(entry.value.digest) } : undefined;
  const names = signatures.flatMap(({ name }) => (name === origin ? [] : name.replace(`${origin}/`, '')));
  return { origin, entry: leaf + 1, size, leafHash, message, steps, names };
}
