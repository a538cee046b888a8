import { assert } from '../assert.ts';
import { bytesEqual } from '../bytes.ts';
import { DIGEST_BYTES, type Digest, type Sha256 } from './digest.ts';

/** Most leaves of a tree: their numbers travel as 16 bits. */
export const LEAVES_MAX = 65_535;

/** Prefixes of the hashes of leaves and inner nodes, which keep the two apart. */
const LEAF = 0;
const NODE = Uint8Array.of(1);
/** The placeholder sibling of the last node in a level with an odd number of nodes. No known hash is all zeros. */
const EMPTY_SIBLING = new Uint8Array(DIGEST_BYTES);

/** Number of hashes in the proof of any leaf in a tree of `count`. */
export function proofHashes(count: number): number {
  return count < 2 ? 0 : 32 - Math.clz32(count - 1);
}

/** A tree over some leaves: its root, and a proof for each leaf, `proofHashes(count)` hashes one after another. */
export interface MerkleTree {
  readonly root: Digest;
  /** The siblings on the path from the leaf to the root, lowest first: in `into`, or a new array. */
  readonly proof: (index: number, into?: Uint8Array) => Uint8Array;
}

/**
 * The tree of these leaves, 1 to `LEAVES_MAX` of them. The hash of a leaf covers its number and the number of leaves, so a
 * proof is valid for one position in trees of one size. [Merkle, A Certified Digital Signature, CRYPTO 1989]
 */
export function merkleTree(sha256: Sha256, leaves: readonly Uint8Array[]): MerkleTree {
  return treeOver(
    sha256,
    leaves.map((leaf, index) => leafHash(sha256, leaf, index, leaves.length)),
  );
}

/** As `merkleTree`, from the `leafHash` of each leaf. */
export function treeOver(sha256: Sha256, leafHashes: readonly Digest[]): MerkleTree {
  const count = leafHashes.length;
  assert(
    count >= 1 && count <= LEAVES_MAX,
    `a Merkle tree must have 1 to ${LEAVES_MAX} leaves, not ${count}`,
  );
  const levels = [leafHashes];
  for (let level = levels[0] ?? []; level.length > 1; level = levels.at(-1) ?? []) {
    const above: Digest[] = [];
    for (let at = 0; at < level.length; at += 2)
      above.push(nodeHash(sha256, level[at] ?? EMPTY_SIBLING, level[at + 1] ?? EMPTY_SIBLING));
    levels.push(above);
  }
  const [root] = levels.pop() ?? [];
  assert(root !== undefined, 'a Merkle tree must have a root');
  return {
    root,
    proof(index, into = new Uint8Array(levels.length * DIGEST_BYTES)) {
      for (let height = 0; height < levels.length; height += 1)
        into.set(levels[height]?.[(index >> height) ^ 1] ?? EMPTY_SIBLING, height * DIGEST_BYTES);
      return into;
    },
  };
}

/**
 * Computes the root from `leaf`, its number `index` of `count`, and its proof; undefined if the length of the proof or the
 * number is invalid. The caller compares the result with the right root.
 */
export function provenRoot(
  sha256: Sha256,
  leaf: Uint8Array,
  index: number,
  count: number,
  proof: Uint8Array,
): Digest | undefined {
  return rootAbove(sha256, leafHash(sha256, leaf, index, count), index, count, proof);
}

/** As `provenRoot`, from the `leafHash` of the leaf. */
export function rootAbove(
  sha256: Sha256,
  leaf: Digest,
  index: number,
  count: number,
  proof: Uint8Array,
): Digest | undefined {
  const hashes = proofHashes(count);
  if (index < 0 || index >= count || count > LEAVES_MAX || proof.length !== hashes * DIGEST_BYTES)
    return undefined;
  let hash = leaf;
  for (let height = 0, width = count; height < hashes; height += 1, width = (width + 1) >> 1) {
    const place = index >> height;
    const beside = proof.subarray(height * DIGEST_BYTES, (height + 1) * DIGEST_BYTES);
    // Allows only one proof per leaf: a missing sibling must be zeros.
    if (place + 1 === width && place % 2 === 0 && !bytesEqual(beside, EMPTY_SIBLING)) return undefined;
    hash = place % 2 === 0 ? nodeHash(sha256, hash, beside) : nodeHash(sha256, beside, hash);
  }
  return hash;
}

export function leafHash(sha256: Sha256, leaf: Uint8Array, index: number, count: number): Digest {
  return sha256(Uint8Array.of(LEAF, index >> 8, index, count >> 8, count), leaf) as Digest;
}

function nodeHash(sha256: Sha256, left: Uint8Array, right: Uint8Array): Digest {
  return sha256(NODE, left, right) as Digest;
}
