import { BucketCursor, leavesOf, type StoredLeaf } from './bucket.ts';
import { type ByteString, type HashBytes, textOf } from './byte-string.ts';
import {
  type Branch,
  BUCKET_KEYS_MAX,
  childAt,
  childrenAt,
  DIGITS,
  decodeBranch,
  digitAt,
  isUnder,
  nibbleAt,
  type Path,
  pathOf,
  prefixOf,
  type Subtree,
  seekChild,
  subtreeHash,
} from './nodes.ts';
import { type Head, readBranch, readBucket, readHead, readValue, type Table } from './records.ts';

/** A reader keeps at most this many branches in memory, whatever the size of the state. */
const CACHED_MAX = 32_768;

/** A subtree with the path at which its parent has it. */
export interface Located extends Subtree {
  readonly path: Path;
}

/** An encoded branch, with those of its children that are kept in memory too, by `nibbleAt`. */
interface CachedBranch {
  readonly bytes: ByteString;
  readonly prefix: Path;
  /** The length of the prefix. */
  readonly depth: number;
  below: (CachedBranch | undefined)[] | undefined;
}

/** Reads the trie in a table that does not change. */
export class Trie {
  readonly head: Head;
  readonly hash: HashBytes;
  readonly #table: Table;
  #top: CachedBranch | undefined;
  #cached = 0;

  constructor(table: Table, hash: HashBytes) {
    this.#table = table;
    this.hash = hash;
    this.head = readHead(table);
  }

  /** Returns the value of a key as text. */
  get(key: ByteString): string | undefined {
    let subtree: Subtree = this.head;
    let path = '';
    let branch = this.#top ?? this.#load(undefined, 0, path, subtree);
    while (branch !== undefined) {
      const nibble = nibbleAt(key, branch.depth);
      const cached = branch.below?.[nibble];
      if (cached === undefined) {
        const digit = digitAt(key, branch.depth);
        const at = seekChild(branch.bytes, childrenAt(branch.prefix), digit);
        if (branch.bytes[at] !== digit) return undefined;
        subtree = childAt(branch.bytes, at);
        path = branch.prefix + digit;
      }
      branch = cached ?? this.#load(branch, nibble, path, subtree);
    }
    const cursor = new BucketCursor(readBucket(this.#table, path, subtree));
    const leaf = cursor.seek(key, path.length >> 1) ? cursor.take() : undefined;
    // No prefix was compared on the way down, so the key may have reached the bucket of others.
    return leaf?.key === key ? textOf(this.value(leaf)) : undefined;
  }

  /** Frees the branches that it keeps in memory. */
  forget(): void {
    this.#top = undefined;
    this.#cached = 0;
  }

  /** Yields the leaves under `path` in order; with `after` only those with a greater key; none under `except`. */
  *leaves(path: Path, after?: ByteString, except: readonly Path[] = []): Generator<StoredLeaf> {
    const start = this.locate(path);
    const afterPath = after === undefined ? '' : pathOf(after);
    const stack = start === undefined ? [] : [start];
    for (let node = stack.pop(); node !== undefined; node = stack.pop()) {
      const here = node.path;
      if ((here < afterPath && !afterPath.startsWith(here)) || except.some((other) => here.startsWith(other)))
        continue;
      if (node.count > BUCKET_KEYS_MAX) {
        stack.push(...childrenOf(this.branch(node)).reverse());
        continue;
      }
      const isInside = node.path.length >= path.length;
      for (const leaf of this.bucket(node)) {
        const isWanted = (isInside || isUnder(leaf.key, path)) && (after === undefined || leaf.key > after);
        if (isWanted && !except.some((other) => isUnder(leaf.key, other))) yield leaf;
      }
    }
  }

  /** Returns the subtree of exactly the keys under `path`, whether or not a node stands there. */
  subtree(path: Path): Subtree {
    const node = this.locate(path);
    if (node !== undefined && (node.count > BUCKET_KEYS_MAX || node.path === path)) return node;
    const leaves = [...this.leaves(path)];
    return { hash: subtreeHash(this.hash, leaves), count: leaves.length };
  }

  /** Finds the branch that holds exactly the keys under `path`, or else the bucket that would hold them all. */
  locate(path: Path): Located | undefined {
    let node: Located | undefined = this.root;
    while (node !== undefined && node.count > BUCKET_KEYS_MAX && node.path !== path) {
      const branch = this.branch(node);
      if (branch.prefix.startsWith(path)) break;
      node = childrenOf(branch).find((child) => path.startsWith(child.path));
    }
    return node;
  }

  /** Where it is stored, for error messages. */
  get place(): string {
    return this.#table.place;
  }

  get root(): Located {
    return { path: '', hash: this.head.hash, count: this.head.count };
  }

  branch(node: Located): Branch {
    return decodeBranch(readBranch(this.#table, node.path, node));
  }

  bucket(node: Located): StoredLeaf[] {
    return leavesOf(readBucket(this.#table, node.path, node));
  }

  /** Returns the value of a leaf in UTF-8. */
  value(leaf: StoredLeaf): ByteString {
    return readValue(this.#table, leaf);
  }

  /** Returns undefined for a bucket. */
  #load(
    parent: CachedBranch | undefined,
    nibble: number,
    path: Path,
    subtree: Subtree,
  ): CachedBranch | undefined {
    if (subtree.count <= BUCKET_KEYS_MAX) return undefined;
    const bytes = readBranch(this.#table, path, subtree);
    const prefix = prefixOf(bytes);
    const branch = { bytes, prefix, depth: prefix.length, below: undefined };
    // Large subtrees are few, and most reads pass them.
    if (this.#cached >= CACHED_MAX || subtree.count * CACHED_MAX < 2 * this.head.count) return branch;
    this.#cached += 1;
    if (parent === undefined) this.#top = branch;
    else {
      parent.below ??= new Array(DIGITS.length).fill(undefined);
      parent.below[nibble] = branch;
    }
    return branch;
  }
}

/** Lists the children of a branch with their paths. */
export function childrenOf({ prefix, children }: Branch): Located[] {
  return children.map(({ digit, hash, count }) => ({ path: prefix + digit, hash, count }));
}
