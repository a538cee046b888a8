// Disaster recovery: the point from which a cluster continues after it has lost more than f members. See
// src/clusters/member/epochs/README.md, "Recovery".

import { fromBase64 } from '../base/base64.ts';
import { bytesEqual } from '../base/bytes.ts';
import type { Sha256 } from '../base/crypto/digest.ts';
import type { ReceiptParts } from './receipt.ts';
import { edgeSubtrees, isCount, leafHash, pathToRoot, TreeEdge, type TreeHead } from './tree.ts';

/** The part of the record that a recovered definition keeps. */
export interface RecoveredRecord extends TreeHead {
  /** The index in the total order of the last message that is kept. */
  readonly ordered: number;
  /** The roots of the complete Merkle subtrees that make up the kept part, the largest first. */
  readonly edge: readonly Uint8Array[];
}

/** The state from which a machine continues after a recovery. The messages after `index` are applied to it again. */
export interface RecoveredState {
  readonly name: string;
  /** The index in the total order as of which the state was saved; 0 stands for the initial state. */
  readonly index: number;
  /** The Merkle root of the state, in base64; absent for the initial state. */
  readonly root?: string | undefined;
  /**
   * The machine's outcome log at `index`, without the entry for `seal`: the index after which the log starts, its size,
   * and the right edge of its Merkle tree.
   */
  readonly log?: { readonly base: number; readonly size: number; readonly edge: string } | undefined;
  /**
   * Present if the state is that of a seal: the version of the rules and the agreed time there.
   */
  readonly seal?: { readonly version: number; readonly now: number } | undefined;
}

/**
 * All that a definition written by a disaster recovery says about the past: what is kept of the record, streams and
 * machines.
 */
export interface Recovery extends RecoveredRecord {
  /** By the name of a member: the number of its last message that is kept. */
  readonly streams: ReadonlyMap<string, number>;
  readonly machines: readonly RecoveredState[];
  /**
   * The number of the topics that `agree` has used, and the SHA-256 of their hashes in hexadecimal. `more` has those hashes that the
   * source lacks. Absent if there are no topics.
   */
  readonly topics?:
    | { readonly count: number; readonly digest: string; readonly more?: readonly string[] | undefined }
    | undefined;
}

/** A break in the chain of signatures: a disaster recovery created this epoch, and no earlier member approved it. */
export interface ChainBreak {
  /** The epoch that was recovered. */
  readonly epoch: number;
  /** The last index that the recovery kept. Messages that had higher indexes before the recovery are void. */
  readonly index: number;
}

/**
 * Parses `size`, `ordered` and `edge` of the field `recovered` in a cluster file, which describe the part of the record
 * that a disaster recovery kept. Returns undefined if they are inconsistent.
 */
export function recoveredRecordOf(
  sha256: Sha256,
  { size, ordered, edge }: { readonly size?: unknown; readonly ordered?: unknown; readonly edge?: unknown },
): RecoveredRecord | undefined {
  const bytes = typeof edge === 'string' ? fromBase64(edge) : undefined;
  if (!isCount(size) || !isCount(ordered) || size > ordered || bytes === undefined) return undefined;
  const tree = TreeEdge.fromBytes(sha256, size, bytes);
  return tree && { ...tree.head(), ordered, edge: tree.hashes };
}

/**
 * Returns the hashes from a receipt's entry up to one of the complete subtrees that a recovery kept; undefined if they
 * lead to none. A complete subtree is identical in every tree that contains it, so this works with any checkpoint in
 * the receipt, and does not rely on its signatures.
 */
export function pathToEdge(
  sha256: Sha256,
  { size, edge }: RecoveredRecord,
  { entry, leaf, proof, checkpoint }: ReceiptParts,
): Uint8Array[] | undefined {
  const subtrees = edgeSubtrees(size);
  const at = subtrees.findIndex(({ level, index }) => leaf < (index + 1) * 2 ** level);
  const subtree = subtrees[at];
  if (subtree === undefined) return undefined;
  const whole = pathToRoot(sha256, leaf, checkpoint.size, leafHash(sha256, entry), proof);
  const { level, index } = subtree;
  const top = whole?.[level];
  const isInside = checkpoint.size >= (index + 1) * 2 ** level;
  return isInside && top !== undefined && bytesEqual(top, edge[at] as Uint8Array)
    ? whole?.slice(0, level + 1)
    : undefined;
}

/** Returns one sentence that explains a break in the chain of signatures to a verifier. */
export function breakText({ epoch, index }: ChainBreak): string {
  return `the chain of signatures is broken at epoch ${epoch}: the cluster was recovered at index ${index}, and only the digest that you trust vouches for that`;
}
