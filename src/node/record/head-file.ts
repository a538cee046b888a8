import { concatBytes } from '../../base/bytes.ts';
import { ByteReader } from '../../base/codec/byte-reader.ts';
import { ByteWriter } from '../../base/codec/byte-writer.ts';
import { DIGEST_BYTES, type Sha256 } from '../../base/crypto/digest.ts';
import { QuorumcastError } from '../../base/quorumcast-error.ts';
import { edgeSubtrees, type Subtree, TreeEdge } from '../../proof/tree.ts';
import { type Coroutine, wait } from '../engine/coroutine.ts';
import { CHECKSUM_BYTES, checked, withChecksum } from './checksum.ts';
import { EntryTile } from './entry-tile.ts';
import type { Folder } from './folder.ts';
import type { LeafRange } from './ranges.ts';
import type { TextHash } from './text-hash.ts';

/**
 * The head (the Merkle log's size and its last, incomplete tile) is written to both files, one after the other, so a
 * crash or a damaged file spoils at most one copy.
 */
export const HEAD_FILES = ['head-a.qct', 'head-b.qct'] as const;
/** The magic number at the start of a head file: `QCTH` in ASCII. */
const TAG = 0x51435448;
const VERSION = 1;
/**
 * The tag, the version, and the length of the body without the checksum. Every version of the format begins this way.
 */
const PREFIX_BYTES = 12;
const BODY_BYTES_MAX = 67_108_864;

/** A stored root of a Merkle subtree next to a range of missing entries. With it, proofs do not need those entries. */
export interface Anchor extends Subtree {
  readonly hash: Uint8Array;
}

/** The part of a Merkle log that is not stored in complete tiles. */
export interface Head {
  readonly edge: TreeEdge;
  /** The last, incomplete tile, which receives the next entry. */
  readonly tail: EntryTile;
  /** The entries before this leaf have been pruned. */
  readonly first: number;
  readonly missing: readonly LeafRange[];
  readonly anchors: readonly Anchor[];
  readonly note: Uint8Array | undefined;
}

/**
 * Stores the head of a Merkle log in two copies, see `docs/clusters/formats/record.md`. Call `read` once, and then `prepare` for each
 * write.
 */
export class HeadFile {
  readonly #folder: Folder;
  readonly #sha256: Sha256;
  readonly #textHash: TextHash;
  #generation = 0;
  #isWritten = false;

  constructor(folder: Folder, sha256: Sha256, textHash: TextHash) {
    this.#textHash = textHash;
    this.#folder = folder;
    this.#sha256 = sha256;
  }

  /** Whether a valid head has been read from disk or durably written. */
  get isWritten(): boolean {
    return this.#isWritten;
  }

  /** Returns the newest valid copy. @throws QuorumcastError ERR_DATA_DIR for a later version */
  *read(): Coroutine<Head | undefined> {
    let newest: Head | undefined;
    for (const name of HEAD_FILES) {
      const reader = yield* this.#open(name);
      const generation = reader?.u64() ?? 0;
      const head = reader && generation > this.#generation ? this.#decode(reader) : undefined;
      if (head !== undefined) [newest, this.#generation] = [head, generation];
    }
    this.#isWritten = newest !== undefined;
    return newest;
  }

  /** Takes a snapshot of the head, and returns a function that writes it. The log may grow in the meantime. */
  prepare({ edge, tail, first, missing, anchors, note }: Head): () => Promise<void> {
    this.#generation += 1;
    const body = new ByteWriter().u64(this.#generation).u64(first).u64(edge.size).raw(edge.toBytes());
    body.u32(missing.length);
    for (const { from, until } of missing) body.u64(from).u64(until);
    body.u32(anchors.length);
    for (const { level, index, hash } of anchors) body.u8(level).u64(index).raw(hash);
    for (const part of [tail.encode(), note ?? new Uint8Array(0)]) body.u32(part.length).raw(part);
    const prefix = new ByteWriter().u32(TAG).u32(VERSION).u32(body.length).take();
    const bytes = withChecksum(this.#sha256, 'head', concatBytes(prefix, body.take()));
    return async () => {
      for (const name of HEAD_FILES) await this.#folder.write(name, [{ position: 0, bytes }]);
      this.#isWritten = true;
    };
  }

  *#open(name: string): Coroutine<ByteReader | undefined> {
    const prefix = new ByteReader(yield* wait(this.#folder.read(name, 0, PREFIX_BYTES)));
    const [tag, version, length] = [prefix.u32(), prefix.u32(), prefix.u32()];
    if (tag !== TAG || length > BODY_BYTES_MAX) return undefined;
    const stored = yield* wait(this.#folder.read(name, 0, PREFIX_BYTES + length + CHECKSUM_BYTES));
    const bytes = checked(this.#sha256, 'head', stored);
    if (bytes !== undefined && version > VERSION) {
      throw new QuorumcastError(
        'ERR_DATA_DIR',
        `${this.#folder.path} has format version ${version}; this program knows versions up to ${VERSION}`,
        { hint: 'run the version of quorumcast that wrote it, or a later one' },
      );
    }
    return bytes && new ByteReader(bytes, PREFIX_BYTES);
  }

  #decode(reader: ByteReader): Head | undefined {
    const [first, size] = [reader.u64(), reader.u64()];
    const edge = TreeEdge.fromBytes(
      this.#sha256,
      size,
      reader.view(edgeSubtrees(size).length * DIGEST_BYTES),
    );
    const list = <Item>(read: () => Item): Item[] =>
      Array.from({ length: Math.min(reader.u32(), reader.remaining) }, read);
    const missing = list(() => ({ from: reader.u64(), until: reader.u64() }));
    const anchors = list(() => ({
      level: reader.u8(),
      index: reader.u64(),
      hash: reader.copy(DIGEST_BYTES),
    }));
    const tail = EntryTile.decode(this.#textHash, reader.view(reader.u32()));
    const note = reader.copy(reader.u32());
    if (reader.end() !== undefined || edge === undefined || tail === undefined) return undefined;
    return { edge, tail, first, missing, anchors, note: note.length === 0 ? undefined : note };
  }
}
