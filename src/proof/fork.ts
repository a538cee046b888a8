// Evidence that members signed two records which cannot both be true: docs/clusters/formats/evidence.md#forks.

import { toBase64 } from '../base/base64.ts';
import { bytesEqual } from '../base/bytes.ts';
import type { ProofCrypto } from '../base/crypto/ed25519.ts';
import {
  checkCosignatures,
  formatCheckpoint,
  type Policy,
  parseCheckpoint,
  requireOrigin,
  type SignedCheckpoint,
} from './checkpoint.ts';
import { ProofError } from './error.ts';
import { parseHash, parseObject, type TextInput } from './lines.ts';
import { verifyConsistency } from './tree.ts';

/** Two checkpoints of one record that contradict each other. */
export interface Fork {
  /** The second is at least as large as the first. */
  readonly checkpoints: readonly [SignedCheckpoint, SignedCheckpoint];
  /** Present if the sizes differ: the root of the larger tree at the smaller size, with a consistency proof for it. */
  readonly prefix?: { readonly root: Uint8Array; readonly proof: readonly Uint8Array[] } | undefined;
}

/** The contents of a fork evidence file. Hashes are in base64. The file needs no checksum, because it is signed. */
export interface ForkDocument {
  quorumcast: 'fork';
  version: 1;
  checkpoints: [string, string];
  prefix?: { root: string; proof: string[] } | undefined;
}

/** An audit met a record that contradicts the checkpoint seen last. Its reason is 'fork'. */
export class ForkError extends ProofError {
  /** The evidence. Write it to a file as JSON to check it with `quorumcast evidence verify`. */
  readonly evidence: ForkDocument;
  /** The members whose keys signed both checkpoints. */
  readonly accused: readonly string[];

  constructor(evidence: ForkDocument, accused: readonly string[], size: number) {
    const who = accused.length === 0 ? 'no member signed both' : `${accused.join(', ')} signed both`;
    super(
      'fork',
      `the record has forked: its first ${size} entries are not those of the checkpoint seen last, and ${who}`,
      'keep the evidence and show it to all members: `quorumcast evidence verify` checks it',
    );
    this.evidence = evidence;
    this.accused = accused;
  }
}

export function forkDocument({ checkpoints: [first, second], prefix }: Fork): ForkDocument {
  return {
    quorumcast: 'fork',
    version: 1,
    checkpoints: [formatCheckpoint(first), formatCheckpoint(second)],
    ...(prefix && { prefix: { root: toBase64(prefix.root), proof: prefix.proof.map(toBase64) } }),
  };
}

/** Reads a file with a fork, and verifies nothing. @throws ProofError */
export function parseFork(input: TextInput): Fork {
  const { checkpoints, prefix } = parseObject(input, 'fork');
  if (
    !Array.isArray(checkpoints) ||
    checkpoints.length !== 2 ||
    checkpoints.some((text) => typeof text !== 'string')
  )
    throw new ProofError('malformed', 'the fork evidence does not have two "checkpoints"');
  const pair = [parseCheckpoint(checkpoints[0]), parseCheckpoint(checkpoints[1])] as const;
  if (prefix === undefined) return { checkpoints: pair };
  const { root, proof } = (prefix ?? {}) as { root?: unknown; proof?: unknown };
  return {
    checkpoints: pair,
    prefix: { root: hashOf(root), proof: (Array.isArray(proof) ? proof : [undefined]).map(hashOf) },
  };
}

function hashOf(text: unknown): Uint8Array {
  const hash = typeof text === 'string' ? parseHash(text) : undefined;
  if (hash === undefined) throw new ProofError('malformed', 'the fork evidence has no valid "prefix"');
  return hash;
}

/** The members that a fork incriminates. */
export interface ForkVerdict {
  /**
   * The members that signed both checkpoints. No quorum is needed to prove them faulty: a correct member signs only
   * what is final.
   */
  readonly authors: readonly string[];
  /**
   * If exactly one checkpoint has a quorum: the members that signed only the other one. These members are faulty,
   * unless that whole quorum is.
   */
  readonly dissenters: readonly string[];
}

/** @throws ProofError if the checkpoints are of another record, or are not shown to contradict each other. */
export function judgeFork(crypto: ProofCrypto, { checkpoints, prefix }: Fork, policy: Policy): ForkVerdict {
  const [first, second] = checkpoints;
  for (const checkpoint of checkpoints) requireOrigin(checkpoint, policy.origin);
  const { root, proof } = prefix ?? { root: second.root, proof: [] };
  const isShown = verifyConsistency(crypto.sha256, { size: first.size, root }, second, proof);
  if (!isShown || bytesEqual(root, first.root))
    throw new ProofError(
      'malformed',
      'invalid fork evidence: nothing shows that the two checkpoints contradict each other',
    );
  const [fewer = [], more = []] = checkpoints
    .map((checkpoint) => checkCosignatures(crypto, checkpoint, policy).valid.map(({ name }) => name))
    .sort((a, b) => a.length - b.length);
  const isDecided = more.length >= policy.quorum && fewer.length < policy.quorum;
  return {
    authors: fewer.filter((name) => more.includes(name)),
    dissenters: isDecided ? fewer.filter((name) => !more.includes(name)) : [],
  };
}
