import { assert } from '../../base/assert.ts';
import { fromByteString } from '../../base/bytes.ts';
import { QuorumcastError } from '../../base/quorumcast-error.ts';
import { type ByteString, type HashBytes, textOf } from './byte-string.ts';
import { pathOf } from './nodes.ts';
import { proveKey } from './proof.ts';
import type { Table } from './records.ts';
import { type DamageListener, Trie } from './trie.ts';

/** New values by encoded key; undefined deletes. A value is well-formed text, usually of `encodeValue`. */
export type Writes = ReadonlyMap<ByteString, string | undefined>;

/** Selects encoded keys. */
export interface KeyRange {
  /** Only keys that begin with these bytes. */
  readonly prefix?: ByteString | undefined;
  /** Only keys that are greater. */
  readonly after?: ByteString | undefined;
  /** Only keys that are smaller. */
  readonly before?: ByteString | undefined;
  /** Whether the greatest key comes first. */
  readonly reverse?: boolean | undefined;
  readonly limit: number;
}

/**
 * Returns the part of a range that remains after reading up to the key `last`. Works for encoded and unencoded keys.
 */
export function restOf<Range extends { readonly after?: unknown; readonly reverse?: boolean | undefined }>(
  range: Range,
  last: Range['after'],
): Range {
  if (last === undefined) return range;
  return range.reverse ? { ...range, before: last } : { ...range, after: last };
}

/**
 * Reads the state of one commit. Every call may throw a `QuorumcastError` (ERR_STORAGE_CORRUPT, ERR_CLOSED), which is this
 * member's failure and never the outcome of a command.
 */
export interface StateReader {
  /** The Merkle root: 32 bytes that depend only on the keys and values. */
  readonly root: Uint8Array;
  /** The number of keys. */
  readonly size: number;
  /** The metadata stored with the commit. The root does not cover it. Empty in a new store. */
  readonly meta: string;
  /**
   * True while a state transfer is unfinished. The contents are then a mixture of the old state and the fetched one.
   */
  readonly partial: boolean;
  /** Direct access to the nodes of the Merkle trie, for state transfers and integrity checks. */
  readonly trie: Trie;
  get(key: ByteString): string | undefined;
  /** Returns keys and values in the order of the keys. */
  range(range: KeyRange): [key: ByteString, value: string][];
  /** Proves what `get` returns, for `checkKeyProof`. */
  prove(key: ByteString): Uint8Array;
}

/**
 * A snapshot of one commit that stays readable during later commits. Until it is released, the store cannot reuse the
 * space of the data that they replace.
 */
export interface StateView extends StateReader {
  /** Idempotent. */
  release(): void;
}

/** The state of one machine. It reads the last commit that has resolved, also while the next one runs. */
export interface StateStore extends StateReader {
  /** The size of the store's files; 0 if it has none. */
  readonly diskBytes: number;
  /**
   * Applies the writes and replaces `meta` and `partial`, atomically and durably, and resolves to the new root. Only one commit
   * runs at a time, and `writes` must not change meanwhile.
   * @throws QuorumcastError ERR_STORAGE_FAILED if the disk is full or fails: the store reads as before, and the same commit may
   * be tried again. ERR_STORAGE_CORRUPT, ERR_CLOSED
   */
  commit(writes: Writes, meta: string, options?: { readonly partial?: boolean }): Promise<Uint8Array>;
  view(): StateView;
  /** Sets the listener for every ERR_STORAGE_CORRUPT that a read throws, including reads of a view. */
  onDamage(listener: DamageListener): void;
  /** Waits for a commit that runs, and releases all views. Idempotent. */
  close(): Promise<void>;
}

/** Options of `StoragePort.openState`. */
export interface OpenStateOptions {
  /**
   * Identifies the cluster and the total order that the state belongs to. A stored state of another owner or machine is
   * refused with ERR_DATA_DIR.
   */
  readonly owner: string;
  /** Deletes what is stored, even if it is damaged or foreign, and begins with the empty state. */
  readonly discard?: boolean;
}

/** The records of one commit. */
export interface Snapshot extends Table {
  release(): void;
}

/** Keeps the records of a trie: in memory, in lmdb, or on a simulated disk. */
export interface Backend {
  readonly diskBytes: number;
  /** Returns the records of the last commit. Never called while a commit is running. */
  snapshot(): Snapshot;
  /** Runs a `TrieWriter` in one transaction. */
  commit(writes: Writes, meta: string, partial: boolean): Promise<void>;
  close(): Promise<void>;
}

/** One commit, and the number of its readers. */
interface Version {
  readonly snapshot: Snapshot;
  readonly trie: Trie;
  readers: number;
}

abstract class Reader implements StateReader {
  abstract get trie(): Trie;

  get root(): Uint8Array {
    return fromByteString(this.trie.head.hash);
  }

  get size(): number {
    return this.trie.head.count;
  }

  get meta(): string {
    return textOf(this.trie.head.meta);
  }

  get partial(): boolean {
    return this.trie.head.partial;
  }

  get(key: ByteString): string | undefined {
    return this.trie.get(key);
  }

  range({ prefix = '', after, before, reverse, limit }: KeyRange): [ByteString, string][] {
    const { trie } = this;
    const found: [ByteString, string][] = [];
    if (limit < 1) return found;
    const path = pathOf(prefix, 2 * prefix.length);
    for (const leaf of reverse ? trie.leavesBackwards(path, before) : trie.leaves(path, after)) {
      if ((after !== undefined && leaf.key <= after) || (before !== undefined && leaf.key >= before)) break;
      if (found.push([leaf.key, textOf(trie.value(leaf))]) >= limit) break;
    }
    return found;
  }

  prove(key: ByteString): Uint8Array {
    return proveKey(this.trie, key);
  }
}

class View extends Reader implements StateView {
  #version: Version | undefined;
  readonly #open: Set<View>;

  constructor(version: Version, open: Set<View>) {
    super();
    version.readers += 1;
    this.#version = version;
    this.#open = open.add(this);
  }

  get version(): Version {
    if (this.#version === undefined) throw new QuorumcastError('ERR_CLOSED', 'the state is closed');
    return this.#version;
  }

  get trie(): Trie {
    return this.version.trie;
  }

  release(): void {
    const version = this.#version;
    if (version === undefined) return;
    this.#version = undefined;
    this.#open.delete(this);
    version.readers -= 1;
    if (version.readers === 0) version.snapshot.release();
  }
}

/**
 * The one implementation of `StateStore`: a trie in the records of a backend.
 *
 * Read at any time, call `commit` for one set of writes at a time, and `close` at the end. Reads see the last commit
 * that has resolved. A `view` keeps showing its commit until it is released.
 */
export class TrieStore extends Reader implements StateStore {
  readonly #backend: Backend;
  readonly #hash: HashBytes;
  readonly #views = new Set<View>();
  #current: View;
  #committing: Promise<void> | undefined;
  #closing: Promise<void> | undefined;
  #onDamage: DamageListener | undefined;

  /** @throws QuorumcastError ERR_STORAGE_CORRUPT; the caller then closes the backend */
  constructor(backend: Backend, hash: HashBytes) {
    super();
    this.#backend = backend;
    this.#hash = hash;
    this.#current = this.#latest();
  }

  get trie(): Trie {
    return this.#current.trie;
  }

  get diskBytes(): number {
    return this.#backend.diskBytes;
  }

  async commit(writes: Writes, meta: string, { partial = false } = {}): Promise<Uint8Array> {
    if (this.#closing !== undefined) throw new QuorumcastError('ERR_CLOSED', 'the state is closed');
    assert(this.#committing === undefined, 'the state store must not run two commits at once');
    this.#committing = this.#backend.commit(writes, meta, partial);
    try {
      await this.#committing;
    } finally {
      this.#committing = undefined;
    }
    const before = this.#current;
    this.#current = this.#latest();
    // Free the old version's cache: its views may live long, and are seldom read by key.
    before.trie.forget();
    before.release();
    return this.root;
  }

  view(): StateView {
    return new View(this.#current.version, this.#views);
  }

  onDamage(listener: DamageListener): void {
    this.#onDamage = listener;
  }

  close(): Promise<void> {
    this.#closing ??= this.#close();
    return this.#closing;
  }

  async #close(): Promise<void> {
    // Ignore a failure, which the caller of `commit` receives.
    if (this.#committing !== undefined) await this.#committing.catch(() => undefined);
    for (const view of this.#views) view.release();
    await this.#backend.close();
  }

  #latest(): View {
    const snapshot = this.#backend.snapshot();
    try {
      const trie = new Trie(snapshot, this.#hash, (error) => this.#onDamage?.(error));
      return new View({ snapshot, trie, readers: 0 }, this.#views);
    } catch (error) {
      snapshot.release();
      throw error;
    }
  }
}
