import type { Sha256 } from '../crypto/index.ts';
import { decodeBundle, encodeBundle, leafHash, nodeHash, TILE_WIDTH } from '../proof/index.ts';

export const ENTRY_BYTES_MAX = 1_024;

/** Stands for an entry that this member lacks. No real one is empty. */
const ABSENT = new Uint8Array(0);

/** Up to 256 consecutive entries, some of which may be absent, and the hashes above them as far as they were needed. */
export class EntryTile {
  readonly #sha256: Sha256;
  readonly #entries: Uint8Array[];
  /** As in a binary heap: the root at 1, the leaves from 256 on. */
  readonly #nodes = new Array<Uint8Array | undefined>(2 * TILE_WIDTH).fill(undefined);

  constructor(sha256: Sha256, entries = new Array<Uint8Array>(TILE_WIDTH).fill(ABSENT)) {
    this.#sha256 = sha256;
    this.#entries = entries;
  }

  /** Reads what `encode` gave; undefined for other bytes. */
  static decode(sha256: Sha256, bundle: Uint8Array): EntryTile | undefined {
    const decoded = decodeBundle(bundle, TILE_WIDTH);
    return decoded.ok ? new EntryTile(sha256, decoded.value) : undefined;
  }

  encode(): Uint8Array {
    return encodeBundle(this.#entries);
  }

  /** Copies the first `count` entries. */
  copy(count = TILE_WIDTH): EntryTile {
    return new EntryTile(this.#sha256, this.#entries.slice().fill(ABSENT, count));
  }

  entry(column: number): Uint8Array | undefined {
    const entry = this.#entries[column];
    return entry?.length === 0 ? undefined : entry;
  }

  setEntry(column: number, entry: Uint8Array): void {
    this.#entries[column] = entry;
  }

  /** Returns the root of a subtree of level 0 to 8, by its index in the whole tree; undefined if an entry below it is absent. */
  node(level: number, index: number): Uint8Array | undefined {
    return this.#nodeAt(positionOf(level, index));
  }

  setNode(level: number, index: number, hash: Uint8Array): void {
    this.#nodes[positionOf(level, index)] = hash;
  }

  #nodeAt(at: number): Uint8Array | undefined {
    this.#nodes[at] ??= this.#compute(at);
    return this.#nodes[at];
  }

  #compute(at: number): Uint8Array | undefined {
    if (at >= TILE_WIDTH) {
      const entry = this.entry(at - TILE_WIDTH);
      return entry && leafHash(this.#sha256, entry);
    }
    const left = this.#nodeAt(2 * at);
    const right = left && this.#nodeAt(2 * at + 1);
    return left && right && nodeHash(this.#sha256, left, right);
  }
}

function positionOf(level: number, index: number): number {
  const width = TILE_WIDTH >> level;
  return width + (index % width);
}
