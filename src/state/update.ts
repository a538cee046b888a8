import { assert } from '../base/index.ts';
import { type ByteString, type HashBytes, utf8Of } from './byte-string.ts';
import { KEY_BYTES_MAX } from './key.ts';
import {
  type Branch,
  BUCKET_KEYS_MAX,
  bucketHash,
  byDigit,
  type Child,
  commonPath,
  countOf,
  encodeBranch,
  leafHash,
  type Path,
  type Subtree,
  sharedDigits,
} from './nodes.ts';
import {
  encodeEntries,
  INLINE_BYTES_MAX,
  nodeName,
  readBranch,
  readBucket,
  readHead,
  type StoredLeaf,
  valueName,
  type WritableTable,
  writeHead,
} from './records.ts';
import { VALUE_BYTES_MAX } from './value.ts';

/** A new value for a key, as text; undefined deletes the key. */
export interface Write {
  readonly key: ByteString;
  readonly value: string | undefined;
}

const NOTHING: Subtree = { hash: '', count: 0 };

/** Lists writes in the order of their keys, as `TrieWriter.write` takes them. */
export function sortWrites(writes: ReadonlyMap<ByteString, string | undefined>): Write[] {
  return [...writes.keys()].sort().map((key) => ({ key, value: writes.get(key) }));
}

/** Changes the trie in a table. Its shape afterwards depends on the contents alone. */
export class TrieWriter {
  readonly #table: WritableTable;
  readonly #hash: HashBytes;

  constructor(table: WritableTable, hash: HashBytes) {
    this.#table = table;
    this.#hash = hash;
  }

  /** Makes the empty state in a new table. */
  create(): void {
    writeHead(this.#table, { hash: bucketHash(this.#hash, ''), count: 0, partial: false, meta: '' });
  }

  /** Applies writes, which are sorted by key and distinct, and replaces the head. */
  write(writes: readonly Write[], meta: string, partial: boolean): void {
    const before = readHead(this.#table);
    const { hash, count } = writes.length === 0 ? before : this.#update('', before, writes);
    const root = count === 0 ? bucketHash(this.#hash, '') : hash;
    writeHead(this.#table, { hash: root, count, partial, meta: utf8Of(meta) });
  }

  #update(path: Path, old: Subtree, writes: readonly Write[]): Subtree {
    const now =
      old.count > BUCKET_KEYS_MAX
        ? this.#updateBranch(path, old, writes)
        : this.#build(path, this.#merge(readBucket(this.#table, path, old), writes));
    const wasReplaced = now.count > 0 && now.count > BUCKET_KEYS_MAX === old.count > BUCKET_KEYS_MAX;
    if (old.count > 0 && !wasReplaced) this.#table.set(nodeName(path, old.count), undefined);
    return now;
  }

  #updateBranch(path: Path, old: Subtree, writes: readonly Write[]): Subtree {
    let branch = readBranch(this.#table, path, old);
    // The writes are sorted, so none leaves the prefix earlier than the first or the last.
    const shared = Math.min(
      sharedDigits((writes[0] as Write).key, branch.prefix, path.length),
      sharedDigits((writes.at(-1) as Write).key, branch.prefix, path.length),
    );
    if (shared < branch.prefix.length) {
      const moved = this.#putBranch(branch.prefix.slice(0, shared + 1), branch);
      const child = { digit: branch.prefix[shared] as string, hash: moved.hash, count: moved.count };
      branch = { prefix: branch.prefix.slice(0, shared), children: [child] };
    }
    const { prefix, children: before } = branch;
    const children: Child[] = [];
    let next = 0;
    for (const [digit, group] of byDigit(writes, prefix.length)) {
      while (next < before.length && (before[next] as Child).digit < digit)
        children.push(before[next++] as Child);
      const child = before[next]?.digit === digit ? (before[next++] as Child) : NOTHING;
      const { hash, count } = this.#update(prefix + digit, child, group);
      if (count > 0) children.push({ digit, hash, count });
    }
    while (next < before.length) children.push(before[next++] as Child);
    return this.#join(path, { prefix, children });
  }

  /** Stores a branch, or what takes its place if it has become too small or has only one child. */
  #join(path: Path, branch: Branch): Subtree {
    const { prefix, children } = branch;
    if (countOf(children) <= BUCKET_KEYS_MAX) {
      const leaves = children.flatMap((child) => {
        const found = readBucket(this.#table, prefix + child.digit, child);
        this.#table.set(nodeName(prefix + child.digit, child.count), undefined);
        return found;
      });
      return this.#build(path, leaves);
    }
    if (children.length > 1) return this.#putBranch(path, branch);
    const only = children[0] as Child;
    const lifted = readBranch(this.#table, prefix + only.digit, only);
    this.#table.set(nodeName(prefix + only.digit, only.count), undefined);
    return this.#putBranch(path, lifted);
  }

  #merge(before: readonly StoredLeaf[], writes: readonly Write[]): StoredLeaf[] {
    const leaves: StoredLeaf[] = [];
    let next = 0;
    for (const { key, value } of writes) {
      while (next < before.length && (before[next] as StoredLeaf).key < key)
        leaves.push(before[next++] as StoredLeaf);
      const old = before[next]?.key === key ? before[next++] : undefined;
      if (old !== undefined && old.value === undefined) this.#table.set(valueName(key), undefined);
      if (value !== undefined) leaves.push(this.#leaf(key, utf8Of(value)));
    }
    while (next < before.length) leaves.push(before[next++] as StoredLeaf);
    return leaves;
  }

  #leaf(key: ByteString, value: ByteString): StoredLeaf {
    assert(key.length <= KEY_BYTES_MAX && value.length <= VALUE_BYTES_MAX, 'a key or a value is too long');
    const hash = leafHash(this.#hash, key, this.#hash(value));
    if (value.length <= INLINE_BYTES_MAX) return { key, hash, value };
    this.#table.set(valueName(key), hash + value);
    return { key, hash, value: undefined };
  }

  /** Stores a new subtree. */
  #build(path: Path, leaves: readonly StoredLeaf[]): Subtree {
    const count = leaves.length;
    if (count === 0) return NOTHING;
    if (count <= BUCKET_KEYS_MAX) {
      let hashes = '';
      for (const leaf of leaves) hashes += leaf.hash;
      const hash = bucketHash(this.#hash, hashes);
      this.#table.set(nodeName(path, count), hash + hashes + encodeEntries(leaves));
      return { hash, count };
    }
    const prefix = commonPath((leaves[0] as StoredLeaf).key, (leaves.at(-1) as StoredLeaf).key);
    const children = byDigit(leaves, prefix.length).map(([digit, group]) => ({
      digit,
      hash: this.#build(prefix + digit, group).hash,
      count: group.length,
    }));
    return this.#putBranch(path, { prefix, children });
  }

  #putBranch(path: Path, branch: Branch): Subtree {
    const bytes = encodeBranch(branch);
    const subtree = { hash: this.#hash(bytes), count: countOf(branch.children) };
    this.#table.set(nodeName(path, subtree.count), subtree.hash + bytes);
    return subtree;
  }
}
