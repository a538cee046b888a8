import { concatBytes } from '../../base/bytes.ts';
import { ByteReader } from '../../base/codec/byte-reader.ts';
import { ByteWriter } from '../../base/codec/byte-writer.ts';
import { DIGEST_BYTES, type Sha256 } from '../../base/crypto/digest.ts';
import { TILE_HEIGHT, TILE_WIDTH } from '../../proof/tile.ts';
import { CHECKSUM_BYTES, checked, withChecksum } from './checksum.ts';
import { ENTRY_BYTES_MAX } from './entry-tile.ts';
import type { FilePiece, Folder } from './folder.ts';

/** A file name holds the level of a tile and its number. */
const NAME = /^tile-([1-6])-(\d{1,12})\.qct$/;

/** `QCTL` and the format version. Whether a program may read the folder is decided by the version in the log's head. */
const HEADER = Uint8Array.of(0x51, 0x43, 0x54, 0x4c, 0, 0, 0, 1);
const NODE_BYTES = DIGEST_BYTES + CHECKSUM_BYTES;
/** The size of a table slot that locates a block of entries in the file: its position, its length and a checksum. */
const POINTER_BYTES = 8 + CHECKSUM_BYTES;
const POINTERS_AT = HEADER.length + (2 * TILE_WIDTH - 2) * NODE_BYTES;
const TABLE_BYTES = POINTERS_AT + TILE_WIDTH * POINTER_BYTES;

/**
 * The magic number at the start of each block of entries, `QCEB` in ASCII. `recover` searches a damaged file for it.
 */
const BLOCK_TAG = 0x51434542;
/** The tag, the number of the tile within its file, and the length of its entries. */
const BLOCK_HEAD_BYTES = 9;
const BLOCK_BYTES_MAX = BLOCK_HEAD_BYTES + TILE_WIDTH * (2 + ENTRY_BYTES_MAX) + CHECKSUM_BYTES;
/** A search for blocks reads this much at a time. */
const SEARCH_BYTES = 4 * BLOCK_BYTES_MAX;

/** The number of files whose tables are cached. A table takes 24 KiB. */
const CACHED_MAX = 32;

/** The part of a tile file that is held in memory: its table of hashes, and its unsaved blocks of entries. */
interface TileFile {
  readonly name: string;
  readonly table: Uint8Array;
  /** The position of the next block; undefined until it is needed. */
  end: number | undefined;
  /** Blocks that are not durable yet, in the order of their positions. */
  blocks: FilePiece[];
}

/**
 * Stores the tiles of a Merkle log, see `docs/clusters/formats/record.md`. Each file has a table with all nodes of one tile of level 1
 * or above, so a proof reads one table per level and computes no hashes there. Files of level 1 also hold the entries
 * below them, in one block per tile.
 *
 * `setNode` and `setBundle` change only memory, and `save` makes the changes durable. Data with a wrong checksum counts
 * as absent. Calls must not overlap.
 */
export class TileFiles {
  readonly #folder: Folder;
  readonly #sha256: Sha256;
  /** The cached tile files by name, the most recently used last. */
  readonly #cached = new Map<string, TileFile>();
  readonly #changed = new Set<TileFile>();
  #unsavedBytes = 0;

  constructor(folder: Folder, sha256: Sha256) {
    this.#folder = folder;
    this.#sha256 = sha256;
  }

  /** Returns whether any of these file names is that of a tile file. */
  static areIn(names: readonly string[]): boolean {
    return names.some((name) => NAME.test(name));
  }

  /**
   * Returns the name of the file that stores the root of a subtree of level 8 or more. At level 8 that file also stores
   * the entries.
   */
  static nameOf(level: number, index: number): string {
    return nodeSlot(level, index).name;
  }

  /** Bytes of the blocks that wait for `save`. */
  get unsavedBytes(): number {
    return this.#unsavedBytes;
  }

  /** Returns the stored root hash of a complete subtree of 2^level leaves. Only levels of 8 or more are stored here. */
  async node(level: number, index: number): Promise<Uint8Array | undefined> {
    const { name, at } = nodeSlot(level, index);
    return this.#slot(await this.#file(name), at, NODE_BYTES)?.slice();
  }

  async setNode(level: number, index: number, hash: Uint8Array): Promise<void> {
    const { name, at } = nodeSlot(level, index);
    this.#setSlot(await this.#file(name), at, hash);
  }

  /** Returns the encoded entries of a tile. */
  async bundle(tile: number): Promise<Uint8Array | undefined> {
    const file = await this.#fileOfTile(tile);
    const pointer = this.#pointer(file, tile % TILE_WIDTH);
    if (pointer === undefined) return undefined;
    const unsaved = file.blocks.find(({ position }) => position === pointer.position);
    const bytes = unsaved?.bytes ?? (await this.#folder.read(file.name, pointer.position, pointer.length));
    const block = this.#blockAt(file, bytes, 0);
    return block?.number === tile % TILE_WIDTH ? block.bundle : undefined;
  }

  async setBundle(tile: number, bundle: Uint8Array): Promise<void> {
    const file = await this.#fileOfTile(tile);
    const number = tile % TILE_WIDTH;
    const head = new ByteWriter(BLOCK_HEAD_BYTES).u32(BLOCK_TAG).u8(number).u32(bundle.length).takeWhole();
    const bytes = withChecksum(this.#sha256, file.name, concatBytes(head, bundle));
    const position = file.end ?? this.#endOf(file);
    file.blocks.push({ position, bytes });
    file.end = position + bytes.length;
    this.#unsavedBytes += bytes.length;
    this.#setPointer(file, number, position, bytes.length);
  }

  /** Searches the file of a tile for blocks to which its damaged table no longer points, and keeps those that `isRight` accepts. */
  async recover(
    tile: number,
    isRight: (tile: number, bundle: Uint8Array) => Promise<boolean>,
  ): Promise<void> {
    const file = await this.#fileOfTile(tile);
    const firstTile = tile - (tile % TILE_WIDTH);
    for (let start = TABLE_BYTES; ; start += SEARCH_BYTES) {
      const bytes = await this.#folder.read(file.name, start, SEARCH_BYTES + BLOCK_BYTES_MAX);
      if (bytes.length === 0) return;
      for (let at = 0; at < Math.min(bytes.length, SEARCH_BYTES); at += 1) {
        const block = bytes[at] === BLOCK_TAG >>> 24 ? this.#blockAt(file, bytes, at) : undefined;
        if (block === undefined) continue;
        const { number, bundle, length } = block;
        const isLater = (this.#pointer(file, number)?.position ?? 0) < start + at;
        if (isLater && (await isRight(firstTile + number, bundle)))
          this.#setPointer(file, number, start + at, length);
        if (file.blocks.length === 0) file.end = undefined;
        at += length - 1;
      }
    }
  }

  /** Returns the number of leaves up to the end of the last tile whose hash is stored. */
  async storedSize(): Promise<number> {
    const numbers = (await this.#names()).filter(({ level }) => level === 1).map(({ number }) => number);
    for (const number of numbers.sort((a, b) => b - a))
      for (let tile = (number + 1) * TILE_WIDTH - 1; tile >= number * TILE_WIDTH; tile -= 1)
        if ((await this.node(TILE_HEIGHT, tile)) !== undefined) return (tile + 1) * TILE_WIDTH;
    return 0;
  }

  /** Forgets the nodes and tiles that have leaves from `size` on. */
  async dropFrom(size: number): Promise<void> {
    for (const { name, level, number } of await this.#names()) {
      const span = 2 ** (TILE_HEIGHT * level);
      const kept = Math.floor(size / span) - number * TILE_WIDTH;
      if (kept <= 0) await this.#remove(name);
      else if (kept < TILE_WIDTH) this.#keepFirst(await this.#file(name), kept);
    }
  }

  /** Removes the files that hold only entries below `size`. */
  async dropBelow(size: number): Promise<void> {
    for (const { name, level, number } of await this.#names())
      if (level === 1 && (number + 1) * TILE_WIDTH * TILE_WIDTH <= size) await this.#remove(name);
  }

  /** Makes all changes durable. The call can be repeated after a failure. @throws QuorumcastError ERR_STORAGE_FAILED */
  async save(): Promise<void> {
    for (const file of this.#changed) {
      const [first] = file.blocks;
      const blocks = first && {
        position: first.position,
        bytes: concatBytes(...file.blocks.map(({ bytes }) => bytes)),
      };
      // Slots that were already durable are overwritten with the same bytes, so a torn write cannot harm them.
      await this.#folder.write(file.name, [{ position: 0, bytes: file.table }, ...(blocks ? [blocks] : [])]);
      this.#forgetChanges(file);
    }
  }

  #forgetChanges(file: TileFile): void {
    for (const { bytes } of file.blocks) this.#unsavedBytes -= bytes.length;
    file.blocks = [];
    this.#changed.delete(file);
  }

  /** Clears the slots of all but the first `kept` hashes at the bottom of a table. */
  #keepFirst(file: TileFile, kept: number): void {
    const clear = (from: number, until: number): void => {
      if (file.table.subarray(from, until).some((byte) => byte !== 0)) this.#changed.add(file);
      file.table.fill(0, from, until);
    };
    for (let row = 0; row < TILE_HEIGHT; row += 1)
      clear(nodeAt(row, kept >> row), nodeAt(row, TILE_WIDTH >> row));
    clear(POINTERS_AT + kept * POINTER_BYTES, TABLE_BYTES);
  }

  async #remove(name: string): Promise<void> {
    const file = this.#cached.get(name);
    if (file !== undefined) this.#forgetChanges(file);
    this.#cached.delete(name);
    await this.#folder.remove(name);
  }

  async #names(): Promise<{ name: string; level: number; number: number }[]> {
    const names = new Set([...(await this.#folder.list()), ...this.#cached.keys()]);
    return [...names].flatMap((name) => {
      const match = NAME.exec(name);
      return match === null ? [] : [{ name, level: Number(match[1]), number: Number(match[2]) }];
    });
  }

  #fileOfTile(tile: number): Promise<TileFile> {
    return this.#file(nodeSlot(TILE_HEIGHT, tile).name);
  }

  async #file(name: string): Promise<TileFile> {
    let file = this.#cached.get(name);
    if (file === undefined) {
      const table = new Uint8Array(TABLE_BYTES);
      table.set(await this.#folder.read(name, 0, TABLE_BYTES));
      table.set(HEADER);
      file = { name, table, end: undefined, blocks: [] };
    }
    this.#cached.delete(name);
    for (const old of this.#cached.values()) {
      if (this.#cached.size < CACHED_MAX) break;
      if (!this.#changed.has(old)) this.#cached.delete(old.name);
    }
    this.#cached.set(name, file);
    return file;
  }

  #endOf(file: TileFile): number {
    let end = TABLE_BYTES;
    for (let number = 0; number < TILE_WIDTH; number += 1) {
      const pointer = this.#pointer(file, number);
      if (pointer !== undefined) end = Math.max(end, pointer.position + pointer.length);
    }
    return end;
  }

  #blockAt(
    file: TileFile,
    bytes: Uint8Array,
    at: number,
  ): { readonly number: number; readonly bundle: Uint8Array; readonly length: number } | undefined {
    const reader = new ByteReader(bytes, at);
    const [tag, number, length] = [
      reader.u32(),
      reader.u8(),
      BLOCK_HEAD_BYTES + reader.u32() + CHECKSUM_BYTES,
    ];
    if (tag !== BLOCK_TAG || at + length > bytes.length) return undefined;
    const bundle = checked(this.#sha256, file.name, bytes.subarray(at, at + length))?.subarray(
      BLOCK_HEAD_BYTES,
    );
    return bundle && { number, bundle, length };
  }

  #pointer(
    file: TileFile,
    number: number,
  ): { readonly position: number; readonly length: number } | undefined {
    const slot = this.#slot(file, POINTERS_AT + number * POINTER_BYTES, POINTER_BYTES);
    const reader = slot && new ByteReader(slot);
    return reader && { position: reader.u32(), length: reader.u32() };
  }

  #setPointer(file: TileFile, number: number, position: number, length: number): void {
    const pointer = new ByteWriter(8).u32(position).u32(length).takeWhole();
    this.#setSlot(file, POINTERS_AT + number * POINTER_BYTES, pointer);
  }

  #slot({ name, table }: TileFile, at: number, length: number): Uint8Array | undefined {
    return checked(this.#sha256, `${name}@${at}`, table.subarray(at, at + length));
  }

  #setSlot(file: TileFile, at: number, bytes: Uint8Array): void {
    file.table.set(withChecksum(this.#sha256, `${file.name}@${at}`, bytes), at);
    this.#changed.add(file);
  }
}

function nodeSlot(level: number, index: number): { readonly name: string; readonly at: number } {
  const row = level % TILE_HEIGHT;
  const width = TILE_WIDTH >> row;
  const name = `tile-${Math.floor(level / TILE_HEIGHT)}-${Math.floor(index / width)}.qct`;
  return { name, at: nodeAt(row, index % width) };
}

/** Returns the offset of a hash in a tile file. Row 0 has the tile's 256 hashes, row 1 their 128 parents, and so on. */
function nodeAt(row: number, column: number): number {
  return HEADER.length + (2 * TILE_WIDTH - ((2 * TILE_WIDTH) >> row) + column) * NODE_BYTES;
}
