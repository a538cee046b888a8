import { type ByteString, type HashBytes, textOf } from './byte-string.ts';
import {
  type Branch,
  BUCKET_KEYS_MAX,
  digitAt,
  isUnder,
  type Path,
  pathOf,
  type Subtree,
  subtreeHash,
} from './nodes.ts';
import {
  findInBucket,
  type Head,
  readBranch,
  readBucket,
  readHead,
  readValue,
  type StoredLeaf,
  type Table,
} from './records.ts';

/** A reader keeps at most this many branches decoded, whatever the size of the state. */
const CACHED_MAX = 1_024;

/** A subtree with the path at which its parent has it. */
export interface Located extends Subtree {
  readonly path: Path;
}

/** A decoded branch, with those of its children that are kept decoded too. */
interface CachedBranch extends Branch {
  readonly below: (CachedBranch | undefined)[];
}

/** Reads the trie in a table that does not change. */
export class Trie {
  readonly head: Head;
  readonly hash: HashBytes;
  readonly #table: Table;
  readonly #top: (CachedBranch | undefined)[] = [];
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
    let siblings = this.#top;
    let position = 0;
    while (subtree.count > BUCKET_KEYS_MAX) {
      const branch = siblings[position] ?? this.#load(path, subtree, siblings, position);
      // The prefix is not compared: a key that leaves it is missing from whichever bucket it reaches.
      const digit = digitAt(key, branch.prefix.length);
      position = branch.children.findIndex((child) => child.digit === digit);
      if (position < 0) return undefined;
      subtree = branch.children[position] as Subtree;
      path = branch.prefix + digit;
      siblings = branch.below;
    }
    const value = findInBucket(this.#table, path, subtree, key);
    return value === undefined ? undefined : textOf(value);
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
    return readBranch(this.#table, node.path, node);
  }

  bucket(node: Located): StoredLeaf[] {
    return readBucket(this.#table, node.path, node);
  }

  /** Returns the value of a leaf in UTF-8. */
  value(leaf: StoredLeaf): ByteString {
    return readValue(this.#table, leaf);
  }

  #load(
    path: Path,
    subtree: Subtree,
    siblings: (CachedBranch | undefined)[],
    position: number,
  ): CachedBranch {
    const { prefix, children } = readBranch(this.#table, path, subtree);
    const branch = { prefix, children, below: [] };
    // Large subtrees are few, and most reads pass them.
    if (this.#cached < CACHED_MAX && subtree.count * CACHED_MAX >= 2 * this.head.count) {
      this.#cached += 1;
      siblings[position] = branch;
    }
    return branch;
  }
}

/** Lists the children of a branch with their paths. */
export function childrenOf({ prefix, children }: Branch): Located[] {
  return children.map(({ digit, hash, count }) => ({ path: prefix + digit, hash, count }));
}
