// The nodes of the trie and their hashes. src/clusters/machine/store.md specifies them.
import { type ByteString, type HashBytes, u16, u16At, u32, u32At } from './byte-string.ts';

/** Bytes of a hash. */
export const HASH_BYTES = 32;
/** A subtree with at most this many keys is one bucket. */
export const BUCKET_KEYS_MAX = 32;
/** The digit that marks the end of a key. It sorts before the sixteen hexadecimal digits. */
export const KEY_END = '.';

/** All digits of a path, indexed by the number that `nibbleAt` returns. */
export const DIGITS = `0123456789abcdef${KEY_END}`;

const DIGITS_OF_BYTE = Array.from({ length: 256 }, (_, byte) => byte.toString(16).padStart(2, '0'));

const LEAF = '\x00';
const BUCKET = '\x01';
const BRANCH = '\x02';
/** A child is its digit, its number of keys (u32) and its hash. */
export const CHILD_BYTES = 1 + 4 + HASH_BYTES;

/** A prefix of keys, as digits. The full path of a key is the key in hexadecimal, followed by `KEY_END`. */
export type Path = string;

/** The summary of a subtree that its parent stores: its hash and its number of keys. */
export interface Subtree {
  readonly hash: ByteString;
  /** The number of keys in it. */
  readonly count: number;
}

/** A subtree below a branch. */
export interface Child extends Subtree {
  readonly digit: string;
}

/** An inner node of the trie. A subtree is a branch if it has more than `BUCKET_KEYS_MAX` keys. */
export interface Branch {
  /** The longest path prefix that all keys under the branch share, counted from the root. */
  readonly prefix: Path;
  /** At least two children, sorted by digit. */
  readonly children: readonly Child[];
}

/** A key with the hash that binds it to its value. */
export interface Leaf {
  readonly key: ByteString;
  readonly hash: ByteString;
}

/** Returns one digit of a key's path. */
export function digitAt(key: ByteString, position: number): string {
  return DIGITS[nibbleAt(key, position)] as string;
}

/** Like `digitAt`, but as a number: 16 stands for the end of the key. */
export function nibbleAt(key: ByteString, position: number): number {
  if (position >= 2 * key.length) return 16;
  const byte = key.charCodeAt(position >> 1);
  return position & 1 ? byte & 15 : byte >> 4;
}

/** Returns the first digits of a key's path. */
export function pathOf(key: ByteString, digits = 2 * key.length + 1): Path {
  let path = '';
  const wholeBytes = Math.min(key.length, digits >> 1);
  for (let i = 0; i < wholeBytes; i += 1) path += DIGITS_OF_BYTE[key.charCodeAt(i)];
  for (let i = 2 * wholeBytes; i < digits; i += 1) path += digitAt(key, i);
  return path;
}

/**
 * Returns the length of the common prefix of `path` and the key's path. The first `known` digits are assumed to match.
 */
export function sharedDigits(key: ByteString, path: Path, known = 0): number {
  let shared = known;
  while (shared < path.length && digitAt(key, shared) === path[shared]) shared += 1;
  return shared;
}

/** Tells whether the key lies under `path`. */
export function isUnder(key: ByteString, path: Path, known = 0): boolean {
  return sharedDigits(key, path, known) === path.length;
}

/** Returns the digits that two different keys begin with. */
export function commonPath(a: ByteString, b: ByteString): Path {
  const path = pathOf(a);
  return path.slice(0, sharedDigits(b, path));
}

/** Groups items, which must be sorted by key, by their digit at `position`. */
export function byDigit<Item extends { readonly key: ByteString }>(
  items: readonly Item[],
  position: number,
): [digit: string, items: Item[]][] {
  const groups: [string, Item[]][] = [];
  let last: [string, Item[]] | undefined;
  for (const item of items) {
    const digit = digitAt(item.key, position);
    if (last?.[0] === digit) last[1].push(item);
    else {
      last = [digit, [item]];
      groups.push(last);
    }
  }
  return groups;
}

/** Hashes a key with the hash of its value, so that a proof can show the key alone. */
export function leafHash(hash: HashBytes, key: ByteString, valueHash: ByteString): ByteString {
  return hash(LEAF + valueHash + key);
}

/**
 * Hashes a bucket (a small subtree stored as a flat list of leaves), given the concatenated hashes of its leaves. The
 * empty state is the bucket without leaves.
 */
export function bucketHash(hash: HashBytes, leaves: ByteString): ByteString {
  return hash(BUCKET + leaves);
}

/** Returns the bytes whose hash is that of the branch. */
export function encodeBranch({ prefix, children }: Branch): ByteString {
  return branchHead(prefix) + children.map(encodeChild).join('');
}

/** Returns the bytes of a branch that come before its children. */
export function branchHead(prefix: Path): ByteString {
  return BRANCH + u16(prefix.length) + prefix;
}

/** Returns the bytes of a child in its branch. */
export function encodeChild({ digit, count, hash }: Child): ByteString {
  return digit + u32(count) + hash;
}

/** Decodes a branch. The caller has checked its hash. */
export function decodeBranch(bytes: ByteString): Branch {
  const prefix = prefixOf(bytes);
  const children: Child[] = [];
  for (let at = childrenAt(prefix); at < bytes.length; at += CHILD_BYTES) children.push(childAt(bytes, at));
  return { prefix, children };
}

/** Reads the prefix of an encoded branch. */
export function prefixOf(branch: ByteString): Path {
  return branch.slice(3, 3 + u16At(branch, 1));
}

/** Returns the offset of the first child in a branch with this prefix. */
export function childrenAt(prefix: Path): number {
  return 3 + prefix.length;
}

/** Returns the offset, from `at` on, at which an encoded branch has or would have the child with this digit. */
export function seekChild(branch: ByteString, at: number, digit: string): number {
  const code = digit.charCodeAt(0);
  let found = at;
  while (found < branch.length && branch.charCodeAt(found) < code) found += CHILD_BYTES;
  return found;
}

/** Reads one child of an encoded branch. */
export function childAt(branch: ByteString, at: number): Child {
  return {
    digit: branch[at] as string,
    count: u32At(branch, at + 1),
    hash: branch.slice(at + 5, at + CHILD_BYTES),
  };
}

/** Tells whether bytes with a trusted hash are those of a branch, and not of a bucket or a leaf. */
export function isBranch(bytes: ByteString): boolean {
  return bytes.startsWith(BRANCH);
}

/** Counts the keys below a branch. */
export function countOf(children: readonly Subtree[]): number {
  let count = 0;
  for (const child of children) count += child.count;
  return count;
}

/** Computes the hash of the subtree that holds exactly these leaves, which are sorted by key and distinct. */
export function subtreeHash(hash: HashBytes, leaves: readonly Leaf[]): ByteString {
  if (leaves.length <= BUCKET_KEYS_MAX) return bucketHash(hash, leaves.map((leaf) => leaf.hash).join(''));
  const prefix = commonPath((leaves[0] as Leaf).key, (leaves.at(-1) as Leaf).key);
  const children = byDigit(leaves, prefix.length).map(([digit, group]) => ({
    digit,
    count: group.length,
    hash: subtreeHash(hash, group),
  }));
  return hash(encodeBranch({ prefix, children }));
}
