/**
 * The storage of an append-only Merkle log (RFC 6962), which serves entries, roots and proofs.
 *
 * Invariants:
 * - After a crash, the log reopens as it was at its last flush.
 * - Stored data with a wrong checksum counts as missing, and is never served.
 * - The root is always known, even while some entries are missing.
 *
 * Limits: an entry has 1 to 1,024 bytes. Damage is detected only when the damaged part is read.
 */

import { assert } from '../../base/assert.ts';
import { bytesEqual, concatBytes } from '../../base/bytes.ts';
import type { Sha256 } from '../../base/crypto/digest.ts';
import { QuorumcastError } from '../../base/quorumcast-error.ts';
import { encodeBundle, TILE_HEIGHT, TILE_WIDTH, type Tile, tileAt } from '../../proof/tile.ts';
import {
  consistencyPlan,
  edgeSubtrees,
  foldSubtrees,
  inclusionPlan,
  isCount,
  nodeHash,
  type ProofPlan,
  type Subtree,
  TreeEdge,
} from '../../proof/tree.ts';
import { type Coroutine, resultOf, wait } from '../engine/coroutine.ts';
import { TaskQueue } from '../promises/task-queue.ts';
import { ENTRY_BYTES_MAX, EntryTile } from './entry-tile.ts';
import type { Folder } from './folder.ts';
import { type Anchor, HEAD_FILES, type Head, HeadFile } from './head-file.ts';
import { covers, type LeafRange, withoutRange, withRange } from './ranges.ts';
import { type TextHash, textHashWith } from './text-hash.ts';
import { TileFiles } from './tile-files.ts';

/** Complete tiles are written in the background once they take this much memory. */
const UNSAVED_BYTES_MAX = 1_048_576;
/** Tiles of entries that stay in memory with their hashes: about 100 KiB each. */
const RECENT_TILES = 8;
/** The most hashes that are kept for further proofs in the same tree. */
const PROVEN_MAX = 2_048;

export interface MerkleLogOptions {
  readonly folder: Folder;
  readonly sha256: Sha256;
  /** A faster SHA-256, if the platform has one. */
  readonly textHash?: TextHash | undefined;
  /**
   * Called when the file at `path` is damaged or missing. `lost` lists the entries lost with it. Everything else was
   * recomputed.
   */
  readonly onDamage?: (lost: readonly LeafRange[], path: string) => void;
  /** Called when a background write fails. Nothing is lost, because the next `flush` repeats the write. */
  readonly onError?: (error: unknown) => void;
}

/**
 * A tile that no longer receives appends, and the tree nodes of level 8 and above that its
 * last entry completed.
 */
interface ClosedTile {
  readonly tile: EntryTile;
  readonly nodes: readonly Anchor[];
}

/**
 * An append-only log of entries under a Merkle tree (RFC 6962), stored in a folder. Leaves count from 0, and are
 * grouped in *tiles* of 256. The *tail* is the last, incomplete tile. The *edge* of a tree is the list of subtree roots
 * that suffices to compute its root and to append to it.
 *
 * Call `open`, then `append` and read in any order, `flush` to make the entries durable, and finally `close`, which
 * does not flush. Appending is synchronous. All other work runs in the order of the calls, in memory that does not grow
 * with the log.
 *
 * The log may have gaps, because `beginAt` can skip to the edge of a larger tree and because storage can be damaged.
 * Calls that need a missing entry reject with ERR_RETENTION. `fill` supplies missing entries later.
 */
export class MerkleLog {
  readonly #options: MerkleLogOptions;
  readonly #sha256: Sha256;
  readonly #files: TileFiles;
  readonly #headFile: HeadFile;
  readonly #textHash: TextHash;
  #size = 0;
  /**
   * The subtree roots along the right edge of the tree, as far as they cover complete tiles. The last, incomplete
   * tile holds the rest of the edge.
   */
  #upper: TreeEdge;
  #tail: EntryTile;
  #first = 0;
  #missing: readonly LeafRange[] = [];
  /**
   * The subtree roots on both sides of each range of missing entries. With them, proofs do not need the leaves in
   * that range.
   */
  readonly #anchors = new Map<string, Anchor>();
  #note: Uint8Array | undefined;
  /** The tiles that no longer receive appends but have not been handed to `#files` yet, by tile number. */
  readonly #closed = new Map<number, ClosedTile>();
  /** A cache of tiles by number, the most recently used last. */
  readonly #recent = new Map<number, EntryTile>();
  /**
   * The hashes of recent proofs in the tree of `size`, by the position of their subtrees. The receipts under one
   * checkpoint share most of their hashes.
   */
  #proven: { readonly size: number; readonly hashes: Map<string, Uint8Array> } | undefined;
  readonly #queue = new TaskQueue();
  #isChanged = false;
  #isClosed = false;
  #isTruncating = false;
  /** True while a background write is queued, and after its failure until a flush succeeds. */
  #isSaving = false;

  private constructor(options: MerkleLogOptions) {
    const { folder, sha256, textHash = textHashWith(sha256) } = options;
    this.#textHash = textHash;
    this.#options = options;
    this.#sha256 = sha256;
    this.#files = new TileFiles(folder, sha256);
    this.#headFile = new HeadFile(folder, sha256, textHash);
    this.#upper = new TreeEdge(sha256);
    this.#tail = new EntryTile(textHash);
  }

  /** Opens the log as it was at its last flush. Returns a promise only if the folder does. @throws QuorumcastError */
  static open(options: MerkleLogOptions): MerkleLog | Promise<MerkleLog> {
    return resultOf(new MerkleLog(options).#open());
  }

  *#open(): Coroutine<MerkleLog> {
    const head = yield* this.#headFile.read();
    if (head !== undefined) this.#restore(head);
    const hasTiles = TileFiles.areIn(yield* wait(this.#options.folder.list()));
    if (hasTiles && head === undefined) yield* wait(this.#rebuildHead());
    const edge = this.#edge;
    const onError = (error: unknown): void => this.#options.onError?.(error);
    // A crash may have left tile data beyond the size in the head file. Failing to remove it is harmless: nothing
    // reads it before it is overwritten.
    if (hasTiles) this.#enqueue(() => this.#files.dropFrom(edge.size)).catch(onError);
    if (edge.size >= TILE_WIDTH) this.#enqueue(() => this.#restoreEdge(edge)).catch(onError);
    return this;
  }

  /**
   * Copies the subtree roots along the tree's right edge from the head file into any tile file that has lost them.
   * The proof of every future entry needs these hashes, and the head drops them as the log grows.
   */
  async #restoreEdge({ size, hashes }: TreeEdge): Promise<void> {
    for (const [i, { level, index }] of edgeSubtrees(size).entries()) {
      if (level < TILE_HEIGHT) return;
      const hash = hashes[i] as Uint8Array;
      const found = await this.#node(level, index);
      if (found !== undefined && bytesEqual(found, hash)) continue;
      await this.#files.setNode(level, index, hash);
      this.#isChanged = true;
      // An absent hash means that entries are lost, which `#node` has already reported.
      if (found !== undefined) this.#report([], TileFiles.nameOf(level, index));
    }
  }

  #report(lost: readonly LeafRange[], name: string): void {
    this.#options.onDamage?.(lost, `${this.#options.folder.path}/${name}`);
  }

  #restore({ edge, tail, first, missing, anchors, note }: Head): void {
    this.#tail = tail;
    this.#setEdge(edge);
    this.#first = first;
    this.#missing = missing;
    this.#note = note;
    for (const anchor of anchors) this.#anchors.set(keyOf(anchor), anchor);
  }

  /**
   * Rebuilds a lost head file, so that the log continues after the last complete tile. A log with missing entries
   * restarts empty, because the hashes that bridged its gaps were stored in the head file.
   */
  async #rebuildHead(): Promise<void> {
    const size = await this.#files.storedSize();
    this.#size = size;
    const hashes = await this.#nodes(edgeSubtrees(size));
    this.#setEdge(
      hashes === undefined ? new TreeEdge(this.#sha256) : new TreeEdge(this.#sha256, size, hashes),
    );
    this.#missing = withoutRange(this.#missing, { from: this.size, until: Number.POSITIVE_INFINITY });
    await this.#flush();
    this.#report([], HEAD_FILES[0]);
  }

  get size(): number {
    return this.#size;
  }

  /** Computes the right edge of the tree. The tail's entries are hashed only now, and each only once. */
  get #edge(): TreeEdge {
    const lower = edgeSubtrees(this.#size)
      .slice(this.#upper.hashes.length)
      .map(({ level, index }) => this.#tailNode(level, index));
    return new TreeEdge(this.#sha256, this.#size, [...this.#upper.hashes, ...lower]);
  }

  #tailNode(level: number, index: number): Uint8Array {
    const hash = this.#tail.node(level, index);
    assert(
      hash !== undefined,
      'the in-memory tail of the Merkle log must have an entry or a hash for each of its leaves',
    );
    return hash;
  }

  /** Sets the tree's size and right edge. `#tail` must already be the last, incomplete tile of that tree. */
  #setEdge({ size, hashes }: TreeEdge): void {
    this.#size = size;
    this.#upper = new TreeEdge(
      this.#sha256,
      tileOf(size),
      hashes.slice(0, edgeSubtrees(tileOf(size)).length),
    );
    for (const [i, { level, index }] of edgeSubtrees(size).entries())
      if (level < TILE_HEIGHT) this.#tail.setNode(level, index, hashes[i] as Uint8Array);
  }

  /** The first leaf that `prune` has not discarded. */
  get first(): number {
    return this.#first;
  }

  /**
   * The sorted ranges from `first` on that are known to be missing. Damage is noticed only when the damaged part is
   * read.
   */
  get missing(): readonly LeafRange[] {
    return this.#missing;
  }

  /** Runs a read that avoids the entries in `missing`, and repeats it whenever it fails because it has found a new gap. */
  async aroundGaps<Value>(read: () => Promise<Value>): Promise<Value> {
    for (;;) {
      const missing = this.#missing;
      try {
        return await read();
      } catch (error) {
        if (this.#missing === missing) throw error;
      }
    }
  }

  /** The caller's metadata that was last passed to `flush`, and is stored with the log. */
  get note(): Uint8Array | undefined {
    return this.#note;
  }

  root(): Uint8Array {
    return this.#edge.root();
  }

  /** Appends an entry of 1 to 1,024 bytes. The log keeps the array without copying it. */
  append(entry: Uint8Array): void {
    assert(
      isEntry(entry) && !this.#isTruncating,
      'an entry must have 1 to 1,024 bytes, and must not be appended during a truncation',
    );
    const leaf = this.#size;
    this.#tail.setEntry(leaf % TILE_WIDTH, entry);
    this.#size += 1;
    this.#isChanged = true;
    if (this.#size % TILE_WIDTH === 0) this.#completeTail(tileOf(leaf));
  }

  #completeTail(number: number): void {
    const root = this.#tailNode(TILE_HEIGHT, number);
    const nodes = [{ level: TILE_HEIGHT, index: number, hash: root }];
    this.#upper.append(root, (level, index, hash) => nodes.push({ level: TILE_HEIGHT + level, index, hash }));
    this.#closeTail(number, nodes);
  }

  #closeTail(number: number, nodes: readonly Anchor[]): void {
    this.#closed.set(number, { tile: this.#tail, nodes });
    this.#tail = new EntryTile(this.#textHash);
    if (this.#closed.size === 1 && !this.#isClosed)
      this.#enqueue(async () => this.#saveSoon()).catch((error: unknown) => this.#options.onError?.(error));
  }

  #saveSoon(): void {
    if (this.#isSaving || this.#isClosed || this.#files.unsavedBytes < UNSAVED_BYTES_MAX) return;
    this.#isSaving = true;
    this.#enqueue(() => this.#flush()).catch((error: unknown) => this.#options.onError?.(error));
  }

  /**
   * Skips to the edge of a larger tree that extends this one. The caller must have verified that tree's root. The
   * skipped entries become missing.
   */
  beginAt(edge: TreeEdge): void {
    const { size } = this;
    assert(
      edge.size >= size && !this.#isTruncating,
      'the Merkle tree edge (its subtree roots) must not be before the end of the log, and no truncation may be running',
    );
    if (edge.size === size) return;
    this.anchor(this.#edge);
    this.anchor(edge);
    if (tileOf(edge.size) > tileOf(size)) this.#closeTail(tileOf(size), []);
    this.#missing = withRange(this.#missing, { from: size, until: edge.size });
    this.#setEdge(edge);
    this.#isChanged = true;
  }

  /**
   * Stores the subtree roots along the right edge of an earlier tree, so that proofs do not need the missing entries
   * before it. The caller must have verified its root.
   */
  anchor({ size, hashes }: TreeEdge): void {
    this.#isChanged = true;
    for (const [i, subtree] of edgeSubtrees(size).entries())
      this.#anchors.set(keyOf(subtree), { ...subtree, hash: hashes[i] as Uint8Array });
  }

  /**
   * Stores entries that were missing. Gaps may be filled in any order, and the caller must have verified the entries
   * against a root. They are durable after the next flush. If `edge`, the edge before them, is given, they can be
   * proven even while earlier entries are still missing.
   * @throws QuorumcastError ERR_STORAGE_CORRUPT if they contradict a hash that is stored here
   */
  fill(from: number, entries: readonly Uint8Array[], edge?: TreeEdge): Promise<void> {
    assert(
      (edge?.size ?? from) === from,
      'the Merkle tree edge (its subtree roots) must end where the backfilled entries begin',
    );
    const until = from + entries.length;
    assert(
      isCount(from) && until <= this.size && entries.every(isEntry),
      'backfilled entries must be valid and lie within the log',
    );
    return this.#enqueue(async () => {
      for (let leaf = Math.max(from, this.#first); leaf < until; leaf = (tileOf(leaf) + 1) * TILE_WIDTH) {
        const end = Math.min(until, (tileOf(leaf) + 1) * TILE_WIDTH);
        await this.#fillTile(leaf, entries.slice(leaf - from, end - from));
        this.#missing = withoutRange(this.#missing, { from: leaf, until: end });
        this.#isChanged = true;
      }
      if (edge !== undefined) this.anchor(edge);
      if (this.#first === 0) this.#dropAnchors();
      this.#saveSoon();
    });
  }

  /**
   * Drops the stored subtree roots (anchors), except those at the borders of missing ranges. The dropped ones can be
   * recomputed from the rest and from the entries.
   */
  #dropAnchors(): void {
    const borders = this.#missing.flatMap(({ from, until }) => [from, until]);
    const needed = new Set(borders.flatMap(edgeSubtrees).map(keyOf));
    for (const key of this.#anchors.keys()) if (!needed.has(key)) this.#anchors.delete(key);
  }

  async #fillTile(from: number, entries: readonly Uint8Array[]): Promise<void> {
    const number = tileOf(from);
    const isOpen = number === tileOf(this.size) || this.#closed.has(number);
    const known = await this.#tile(number);
    const tile = (isOpen ? known : known?.copy()) ?? new EntryTile(this.#textHash);
    const absent = [...entries.entries()].filter(([i]) => tile.entry((from + i) % TILE_WIDTH) === undefined);
    for (const [i, entry] of absent) tile.setEntry((from + i) % TILE_WIDTH, entry.slice());
    if (isOpen || absent.length === 0) return;
    if (!(await this.#fits(number, tile))) {
      const message = `the entries from ${from} on contradict the hashes in ${this.#options.folder.path}`;
      throw new QuorumcastError('ERR_STORAGE_CORRUPT', message);
    }
    await this.#files.setBundle(number, tile.encode());
    this.#recent.delete(number);
    let hash = tile.node(TILE_HEIGHT, number);
    for (
      let level = TILE_HEIGHT, index = number;
      hash !== undefined;
      level += 1, index = Math.floor(index / 2)
    ) {
      await this.#files.setNode(level, index, hash);
      const isLeft = index % 2 === 0;
      const sibling = await this.#files.node(level, isLeft ? index + 1 : index - 1);
      hash = sibling && nodeHash(this.#sha256, isLeft ? hash : sibling, isLeft ? sibling : hash);
    }
  }

  /**
   * Checks a tile against its stored hash. Returns false only if the tile's root and that hash are both known, and
   * differ.
   */
  async #fits(number: number, tile: EntryTile): Promise<boolean> {
    const stored = await this.#files.node(TILE_HEIGHT, number);
    return stored === undefined || bytesEqual(stored, tile.node(TILE_HEIGHT, number) ?? stored);
  }

  /**
   * Durably removes the entries from `size` on. Do not append until the promise has settled.
   * @throws QuorumcastError
   */
  truncate(size: number): Promise<void> {
    assert(isCount(size) && size <= this.size, 'a log cannot be truncated beyond its size');
    this.#isTruncating = true;
    return this.#enqueue(async () => {
      const edge = await this.#edgeAt(size);
      this.#tail = (await this.#tile(tileOf(size)))?.copy(size % TILE_WIDTH) ?? new EntryTile(this.#textHash);
      this.#setEdge(edge);
      this.#first = Math.min(this.#first, size);
      this.#missing = withoutRange(this.#missing, { from: size, until: Number.POSITIVE_INFINITY });
      this.#recent.clear();
      this.#proven = undefined;
      for (const [key, { level, index }] of this.#anchors)
        if ((index + 1) * 2 ** level > size) this.#anchors.delete(key);
      if (this.#missing.length > 0 || this.#first > 0) this.anchor(edge);
      // Write the shorter head file first: after a crash, `open` then drops the tiles beyond it and so completes the
      // truncation.
      await this.#flush();
      await this.#files.dropFrom(size);
      await this.#files.save();
    }).finally(() => {
      this.#isTruncating = false;
    });
  }

  /**
   * Discards old entries, 65,536 at a time, and keeps at least those from `leaf` on. The kept entries can still be
   * proven.
   */
  prune(leaf: number): Promise<void> {
    const first = leaf - (leaf % (TILE_WIDTH * TILE_WIDTH));
    return this.#enqueue(async () => {
      if (first <= this.#first) return;
      this.#first = first;
      this.#proven = undefined;
      this.#missing = withoutRange(this.#missing, { from: 0, until: first });
      await this.#flush();
      await this.#files.dropBelow(first);
    });
  }

  /**
   * Makes the log durable, together with a short note from the caller. Without `note` the previous note is kept. The
   * call can be repeated after a failure.
   * @throws QuorumcastError ERR_STORAGE_FAILED
   */
  flush(note?: Uint8Array): Promise<void> {
    return this.#enqueue(async () => {
      if (note !== undefined && (this.#note === undefined || !bytesEqual(note, this.#note))) {
        this.#note = note;
        this.#isChanged = true;
      }
      if (this.#isChanged) await this.#flush();
    });
  }

  async #flush(): Promise<void> {
    // Write an empty head file before the first tiles: after a crash, tiles without a head would look like damage.
    if (!this.#headFile.isWritten && this.#files.unsavedBytes > 0) await this.#writeEmptyHead();
    while (this.#closed.size > 0) await this.#handOver();
    const writeHead = this.#headFile.prepare({
      edge: this.#edge,
      tail: this.#tail,
      first: this.#first,
      missing: this.#missing,
      anchors: [...this.#anchors.values()],
      note: this.#note,
    });
    this.#isChanged = false;
    try {
      await this.#files.save();
      await writeHead();
      this.#isSaving = false;
    } catch (error) {
      this.#isChanged = true;
      throw error;
    }
  }

  #writeEmptyHead(): Promise<void> {
    const [edge, tail] = [new TreeEdge(this.#sha256), new EntryTile(this.#textHash)];
    return this.#headFile.prepare({ edge, tail, first: 0, missing: [], anchors: [], note: this.#note })();
  }

  /** Refuses further calls, and resolves when the earlier ones are done. Closing does not flush. */
  async close(): Promise<void> {
    this.#isClosed = true;
    await this.#queue.idle;
  }

  edgeAt(size: number): Promise<TreeEdge> {
    return size === this.size ? Promise.resolve(this.#edge) : this.#read(size, () => this.#edgeAt(size));
  }

  async rootAt(size: number): Promise<Uint8Array> {
    return (await this.edgeAt(size)).root();
  }

  /** Proves that a leaf is in the tree of this size. Do not modify the hashes. */
  inclusion(leaf: number, size: number): Promise<Uint8Array[]> {
    return this.#read(size, () => this.#prove(size, inclusionPlan(leaf, size)));
  }

  /** Proves that the tree of `size` begins with that of `oldSize`. */
  consistency(oldSize: number, size: number): Promise<Uint8Array[]> {
    return this.#read(size, () => this.#prove(size, consistencyPlan(oldSize, size)));
  }

  /** Returns the roots of complete subtrees. */
  hashes(subtrees: readonly Subtree[]): Promise<Uint8Array[]> {
    const size = subtrees.reduce((most, { level, index }) => Math.max(most, (index + 1) * 2 ** level), 0);
    return this.#read(size, () => this.#hashes(subtrees));
  }

  /** Returns `count` entries from the leaf `from` on. Do not modify them. */
  entries(from: number, count: number): Promise<Uint8Array[]> {
    return this.#read(from + count, async () => {
      const entries: Uint8Array[] = [];
      let tile: EntryTile | undefined;
      for (let leaf = from; leaf < from + count; leaf += 1) {
        if (leaf === from || leaf % TILE_WIDTH === 0) tile = await this.#tile(tileOf(leaf));
        const entry = tile?.entry(leaf % TILE_WIDTH);
        if (entry === undefined) throw this.#lacking();
        entries.push(entry);
      }
      return entries;
    });
  }

  async entry(leaf: number): Promise<Uint8Array> {
    return (await this.entries(leaf, 1))[0] as Uint8Array;
  }

  /** Returns a tile as c2sp.org/tlog-tiles serves it; undefined if the log does not reach its end. */
  async tile({ level, index, width }: Tile): Promise<Uint8Array | undefined> {
    if (width > (tileAt(level, index, this.size)?.width ?? 0)) return undefined;
    const first = index * TILE_WIDTH;
    if (level === 'entries') return encodeBundle(await this.entries(first, width));
    const subtrees = Array.from({ length: width }, (_, i) => ({
      level: level * TILE_HEIGHT,
      index: first + i,
    }));
    return concatBytes(...(await this.hashes(subtrees)));
  }

  #read<Value>(size: number, read: () => Promise<Value>): Promise<Value> {
    return this.#enqueue(() => {
      if (isCount(size) && size <= this.size) return read();
      throw new QuorumcastError(
        'ERR_NOT_FOUND',
        `cannot read the Merkle log: this log has ${this.size} entries, not ${size}`,
      );
    });
  }

  #enqueue<Value>(work: () => Promise<Value>): Promise<Value> {
    if (this.#isClosed) return Promise.reject(new QuorumcastError('ERR_CLOSED', 'this log is closed'));
    return this.#queue.run(async () => {
      while (this.#closed.size > 0) await this.#handOver();
      return work();
    });
  }

  /**
   * Passes the tiles that no longer receive appends to `TileFiles`, which keeps them in memory until they are saved.
   */
  async #handOver(): Promise<void> {
    for (const [number, { tile, nodes }] of this.#closed) {
      await this.#files.setBundle(number, tile.encode());
      for (const { level, index, hash } of nodes) await this.#files.setNode(level, index, hash);
      this.#closed.delete(number);
      this.#remember(number, tile);
    }
  }

  async #edgeAt(size: number): Promise<TreeEdge> {
    return new TreeEdge(this.#sha256, size, await this.#hashes(edgeSubtrees(size)));
  }

  async #prove(size: number, plan: ProofPlan): Promise<Uint8Array[]> {
    if (this.#proven?.size !== size || this.#proven.hashes.size >= PROVEN_MAX)
      this.#proven = { size, hashes: new Map() };
    const { hashes } = this.#proven;
    const proof: Uint8Array[] = [];
    for (const subtrees of plan) {
      const key = `${keyOf(subtrees[0] as Subtree)}/${subtrees.length}`;
      const hash = hashes.get(key) ?? foldSubtrees(this.#sha256, await this.#hashes(subtrees));
      hashes.set(key, hash);
      proof.push(hash);
    }
    return proof;
  }

  async #hashes(subtrees: readonly Subtree[]): Promise<Uint8Array[]> {
    const hashes = await this.#nodes(subtrees);
    if (hashes === undefined) throw this.#lacking();
    return hashes;
  }

  async #nodes(subtrees: readonly Subtree[]): Promise<Uint8Array[] | undefined> {
    const hashes: Uint8Array[] = [];
    for (const { level, index } of subtrees) {
      const hash = await this.#node(level, index);
      if (hash === undefined) return undefined;
      hashes.push(hash);
    }
    return hashes;
  }

  /** Finds the root of a complete subtree, or derives it from its halves. */
  async #node(level: number, index: number): Promise<Uint8Array | undefined> {
    const anchor = this.#anchors.size === 0 ? undefined : this.#anchors.get(keyOf({ level, index }));
    if (anchor !== undefined) return anchor.hash;
    const from = index * 2 ** level;
    const isStored = level >= TILE_HEIGHT;
    const known = isStored
      ? await this.#files.node(level, index)
      : (await this.#tile(tileOf(from)))?.node(level, index);
    if (known !== undefined || level === 0) return known;
    const left = await this.#node(level - 1, 2 * index);
    const right = left && (await this.#node(level - 1, 2 * index + 1));
    const hash = left && right && nodeHash(this.#sha256, left, right);
    if (hash !== undefined && isStored) {
      await this.#files.setNode(level, index, hash);
      this.#isChanged = true;
    }
    return hash;
  }

  async #tile(number: number): Promise<EntryTile | undefined> {
    if (number === tileOf(this.size)) return this.#tail;
    const closed = this.#closed.get(number);
    if (closed !== undefined) return closed.tile;
    if (number < tileOf(this.#first) || covers(this.#missing, leavesOf(number))) return undefined;
    const tile = this.#recent.get(number) ?? (await this.#load(number)) ?? (await this.#recover(number));
    if (tile !== undefined) this.#remember(number, tile);
    return tile;
  }

  async #load(number: number): Promise<EntryTile | undefined> {
    const bundle = await this.#files.bundle(number);
    return bundle && EntryTile.decode(this.#textHash, bundle);
  }

  /**
   * Handles a tile that should be stored but cannot be loaded. Damage is seldom confined to one place, so all tiles of
   * the same file are checked.
   */
  async #recover(number: number): Promise<EntryTile | undefined> {
    // Recover only tiles below `end`: the file's later tiles are still in memory, or not complete yet.
    const end = Math.min(tileOf(this.size), ...this.#closed.keys());
    await this.#files.recover(number, async (found, bundle) => {
      const tile = EntryTile.decode(this.#textHash, bundle);
      return found < end && tile !== undefined && (await this.#fits(found, tile));
    });
    let lost: readonly LeafRange[] = [];
    const first = number - (number % TILE_WIDTH);
    for (let each = first; each < Math.min(end, first + TILE_WIDTH); each += 1) {
      const tile = await this.#load(each);
      const { from, until } = leavesOf(each);
      if (tile === undefined) lost = withRange(lost, { from, until });
      for (let leaf = from; tile !== undefined && leaf < until; leaf += 1)
        if (tile.entry(leaf - from) === undefined) lost = withRange(lost, { from: leaf, until: leaf + 1 });
    }
    lost = this.#missing.reduce(withoutRange, lost);
    this.#missing = lost.reduce(withRange, this.#missing);
    this.#isChanged = true;
    this.#report(lost, TileFiles.nameOf(TILE_HEIGHT, number));
    return this.#load(number);
  }

  #remember(number: number, tile: EntryTile): void {
    this.#recent.delete(number);
    this.#recent.set(number, tile);
    const [oldest] = this.#recent.keys();
    if (this.#recent.size > RECENT_TILES && oldest !== undefined) this.#recent.delete(oldest);
  }

  #lacking(): QuorumcastError {
    return new QuorumcastError('ERR_RETENTION', 'this member lacks log entries that the response needs', {
      hint: 'ask another member, or retry when this member has fetched the entries',
      retryable: this.#missing.length > 0,
    });
  }
}

function isEntry(entry: Uint8Array): boolean {
  return entry.length > 0 && entry.length <= ENTRY_BYTES_MAX;
}

function tileOf(leaf: number): number {
  return Math.floor(leaf / TILE_WIDTH);
}

function leavesOf(tile: number): LeafRange {
  return { from: tile * TILE_WIDTH, until: (tile + 1) * TILE_WIDTH };
}

function keyOf({ level, index }: Subtree): string {
  return `${level}/${index}`;
}
