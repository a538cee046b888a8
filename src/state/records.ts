// How a trie lies in a table. Every record but the head begins with the hash that its parent has for it, so a record that is
// missing or stale is noticed by whoever reads it.
import { type ByteString, u16, u16At, u32, u32At } from './byte-string.ts';
import { damagedState } from './errors.ts';
import {
  type Branch,
  BUCKET_KEYS_MAX,
  decodeBranch,
  HASH_BYTES,
  type Leaf,
  type Path,
  type Subtree,
} from './nodes.ts';

/** Records by name. A table on a disk verifies their checksums. */
export interface Table {
  /** Where it is, for error messages. */
  readonly place: string;
  /** @throws QuorumcastError ERR_STORAGE_CORRUPT */
  get(name: ByteString): ByteString | undefined;
}

/** A table inside a transaction. It reads its own writes. */
export interface WritableTable extends Table {
  /** Undefined deletes the record. */
  set(name: ByteString, record: ByteString | undefined): void;
}

/** The record that a commit replaces last. */
export interface Head extends Subtree {
  readonly partial: boolean;
  /** In UTF-8; empty if there is none. */
  readonly meta: ByteString;
}

/** A key as it lies in a bucket. */
export interface StoredLeaf extends Leaf {
  /** Undefined if the value is long, and has a record of its own. */
  readonly value: ByteString | undefined;
}

/** Longer values stay out of their bucket, which is written anew whenever one of its keys changes. */
export const INLINE_BYTES_MAX = 128;

const HEAD = 'h';
/** Stands for the length of a value that is not in the bucket. */
const OUTSIDE = 255;

/** Names the record of a node. Branches lie apart from buckets, so that a commit finds them on few pages. */
export function nodeName(path: Path, count: number): ByteString {
  return (count > BUCKET_KEYS_MAX ? 'b' : 'k') + path;
}

/** Names the record of a long value. */
export function valueName(key: ByteString): ByteString {
  return `v${key}`;
}

/** Reads the head, which every table has from its creation on. */
export function readHead(table: Table): Head {
  const record = table.get(HEAD);
  if (record === undefined) throw damagedState(table.place, 'its head is missing');
  return {
    hash: record.slice(0, HASH_BYTES),
    count: u32At(record, HASH_BYTES),
    partial: record[HASH_BYTES + 4] === '\x01',
    meta: record.slice(HASH_BYTES + 5),
  };
}

/** Replaces the head. */
export function writeHead(table: WritableTable, { hash, count, partial, meta }: Head): void {
  table.set(HEAD, hash + u32(count) + (partial ? '\x01' : '\x00') + meta);
}

/** Reads the branch that its parent has at `path`. */
export function readBranch(table: Table, path: Path, subtree: Subtree): Branch {
  return decodeBranch(read(table, nodeName(path, subtree.count), subtree.hash), HASH_BYTES);
}

/** Reads the bucket that its parent has at `path`. */
export function readBucket(table: Table, path: Path, { hash, count }: Subtree): StoredLeaf[] {
  if (count === 0) return [];
  const record = read(table, nodeName(path, count), hash);
  const leaves: StoredLeaf[] = [];
  for (let i = 1, at = HASH_BYTES * (count + 1); i <= count; i += 1) {
    const keyEnd = at + 3 + u16At(record, at);
    const length = record.charCodeAt(at + 2);
    const end = length === OUTSIDE ? keyEnd : keyEnd + length;
    leaves.push({
      key: record.slice(at + 3, keyEnd),
      hash: record.slice(HASH_BYTES * i, HASH_BYTES * (i + 1)),
      value: length === OUTSIDE ? undefined : record.slice(keyEnd, end),
    });
    at = end;
  }
  return leaves;
}

/** Finds one value in a bucket without decoding the others. */
export function findInBucket(
  table: Table,
  path: Path,
  { hash, count }: Subtree,
  key: ByteString,
): ByteString | undefined {
  if (count === 0) return undefined;
  const record = read(table, nodeName(path, count), hash);
  const lastByte = key.charCodeAt(key.length - 2);
  for (let i = 1, at = HASH_BYTES * (count + 1); i <= count; i += 1) {
    const keyBytes = u16At(record, at);
    const keyEnd = at + 3 + keyBytes;
    const length = record.charCodeAt(at + 2);
    // Neighbours begin alike, so a byte near the end tells them apart sooner.
    const mayMatch = keyBytes === key.length && (keyBytes < 2 || record.charCodeAt(keyEnd - 2) === lastByte);
    if (mayMatch && record.slice(at + 3, keyEnd) === key) {
      if (length !== OUTSIDE) return record.slice(keyEnd, keyEnd + length);
      return readValue(table, {
        key,
        hash: record.slice(HASH_BYTES * i, HASH_BYTES * (i + 1)),
        value: undefined,
      });
    }
    at = length === OUTSIDE ? keyEnd : keyEnd + length;
  }
  return undefined;
}

/** Returns the part of a bucket's record that follows the hashes. */
export function encodeEntries(leaves: readonly StoredLeaf[]): ByteString {
  let bytes = '';
  for (const { key, value } of leaves) {
    bytes += u16(key.length) + String.fromCharCode(value?.length ?? OUTSIDE) + key + (value ?? '');
  }
  return bytes;
}

/** Returns the value of a leaf, wherever it lies. */
export function readValue(table: Table, { key, hash, value }: StoredLeaf): ByteString {
  return value ?? read(table, valueName(key), hash).slice(HASH_BYTES);
}

function read(table: Table, name: ByteString, hash: ByteString): ByteString {
  const record = table.get(name);
  if (record?.slice(0, HASH_BYTES) === hash) return record;
  const what = record === undefined ? 'is missing' : 'is not the one that was written last';
  throw damagedState(table.place, `the record ${JSON.stringify(name)} ${what}`);
}
