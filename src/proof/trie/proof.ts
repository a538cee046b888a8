import { fromByteString, toByteString } from '../../base/bytes.ts';
import { portableSha256, type Sha256 } from '../../base/crypto/digest.ts';
import type { StoredLeaf } from './bucket.ts';
import { type ByteString, hashBytesWith, u16, u16At, utf8Of } from './byte-string.ts';
import {
  type Branch,
  BUCKET_KEYS_MAX,
  bucketHash,
  decodeBranch,
  encodeBranch,
  HASH_BYTES,
  isBranch,
  isUnder,
  leafHash,
  pathOf,
} from './nodes.ts';
import { childrenOf, type Located, type Trie } from './trie.ts';

const VERSION = '\x01';

/**
 * Proves the value of a key, or its absence. The proof is a version byte and a list of parts, each with its length
 * (u16): the branches from the root down and, if the path ends in a bucket, the hashes of its leaves. If the key is not
 * in the bucket, the two adjacent leaves follow, each as the hash of its value and its key.
 */
export function proveKey(trie: Trie, key: ByteString): Uint8Array {
  const { branches, leaves, neighbours } = wayTo(trie, key);
  const parts = branches.map(encodeBranch);
  if (leaves !== undefined) parts.push(leaves.map((leaf) => leaf.hash).join(''));
  for (const leaf of neighbours) parts.push(trie.hash(trie.value(leaf)) + leaf.key);
  return fromByteString(VERSION + parts.map((part) => u16(part.length) + part).join(''));
}

/**
 * Whether the proof of a key reveals only keys that begin with one of these encoded prefixes. A proof of absence
 * reveals whole adjacent keys, or the common prefix of the keys under its last branch.
 */
export function proofStaysWithin(trie: Trie, key: ByteString, prefixes: readonly ByteString[]): boolean {
  const { branches, neighbours } = wayTo(trie, key);
  const allowed = prefixes.map((prefix) => pathOf(prefix, 2 * prefix.length));
  const spelled = [branches.at(-1)?.prefix ?? '', ...neighbours.map((leaf) => pathOf(leaf.key))];
  return spelled.every((path) => allowed.some((other) => path.startsWith(other) || other.startsWith(path)));
}

/** The nodes on the path to a key. `leaves` is undefined if the path ends at a branch. */
interface Way {
  readonly branches: readonly Branch[];
  readonly leaves: readonly StoredLeaf[] | undefined;
  readonly neighbours: readonly StoredLeaf[];
}

function wayTo(trie: Trie, key: ByteString): Way {
  const branches: Branch[] = [];
  let node: Located | undefined = trie.root;
  while (node !== undefined && node.count > BUCKET_KEYS_MAX) {
    const branch = trie.branch(node);
    branches.push(branch);
    node = childrenOf(branch).find(({ path }) => isUnder(key, path));
  }
  if (node === undefined) return { branches, leaves: undefined, neighbours: [] };
  const leaves = trie.bucket(node);
  const place = leaves.filter((leaf) => leaf.key < key).length;
  const neighbours = leaves[place]?.key === key ? [] : leaves.slice(Math.max(0, place - 1), place + 1);
  return { branches, leaves, neighbours };
}

/**
 * Tells whether `proof` shows that, in the state with this root, the encoded key has this encoded value; or none, if `value` is
 * undefined. Never throws.
 */
export function checkKeyProof(
  root: Uint8Array,
  key: ByteString,
  value: string | undefined,
  proof: Uint8Array,
  sha256: Sha256 = portableSha256,
): boolean {
  const hash = hashBytesWith(sha256);
  const parts = partsOf(toByteString(proof));
  let wanted = toByteString(root);
  let part = parts.shift();
  for (; part !== undefined && isBranch(part) && hash(part) === wanted; part = parts.shift()) {
    const child = childrenOf(decodeBranch(part)).find(({ path }) => isUnder(key, path));
    if (child === undefined) return value === undefined && parts.length === 0;
    wanted = child.hash;
  }
  if (part === undefined || bucketHash(hash, part) !== wanted) return false;
  const leaves: ByteString[] = [];
  for (let at = 0; at < part.length; at += HASH_BYTES) leaves.push(part.slice(at, at + HASH_BYTES));
  if (value !== undefined) {
    if (/\p{Surrogate}/u.test(value)) return false;
    return parts.length === 0 && leaves.includes(leafHash(hash, key, hash(utf8Of(value))));
  }
  // The key is absent if its two neighbours are adjacent in the bucket, or if its only neighbour is at an end of the
  // bucket.
  let [before, after] = [-1, leaves.length];
  for (const neighbour of parts) {
    const other = neighbour.slice(HASH_BYTES);
    const position = leaves.indexOf(leafHash(hash, other, neighbour.slice(0, HASH_BYTES)));
    if (position < 0 || other === key) return false;
    if (other < key) before = position;
    else after = position;
  }
  return parts.length <= 2 && after === before + 1;
}

/** Returns no parts if the proof is malformed. */
function partsOf(proof: ByteString): ByteString[] {
  const parts: ByteString[] = [];
  let at = 1;
  for (; at < proof.length; at += 2 + u16At(proof, at))
    parts.push(proof.slice(at + 2, at + 2 + u16At(proof, at)));
  return proof.startsWith(VERSION) && at === proof.length ? parts : [];
}
