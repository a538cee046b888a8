// The pieces of a record that fill its gaps: how a holder makes them, and how the member that asked checks them.
import { bytesEqual } from '../../../base/bytes.ts';
import { ByteReader } from '../../../base/codec/byte-reader.ts';
import { ByteWriter } from '../../../base/codec/byte-writer.ts';
import { DIGEST_BYTES } from '../../../base/crypto/digest.ts';
import { nativeSha256 } from '../../../host/platform/sha256.ts';
import type { LeafRange } from '../../../node/record/ranges.ts';
import { decodeEntry } from '../../../proof/entry.ts';
import { TILE_WIDTH } from '../../../proof/tile.ts';
import {
  consistencyPlan,
  edgeSubtrees,
  foldSubtrees,
  leafHash,
  type Subtree,
  splitHashes,
  TreeEdge,
  type TreeHead,
  verifyConsistency,
} from '../../../proof/tree.ts';

/** Entries in one piece: about 200 KiB, which take some milliseconds to check. */
export const PIECE_ENTRIES = 16 * TILE_WIDTH;
/** An upper bound on the size of a Merkle tree's right edge, or of a proof in the tree. */
export const HASHES_BYTES_MAX = 64 * DIGEST_BYTES;
/** The size limit of an encoded piece of the record. An entry has at most 74 bytes, plus 2 for its length. */
export const PIECE_BYTES_MAX = 16 + 2 * HASHES_BYTES_MAX + 76 * PIECE_ENTRIES;

const VERSION = 1;

/** A copy of the record, or of parts of it: a member's own, or an exported one. */
export interface RecordCopy {
  readonly size: number;
  /** The copy has no entries before `first`, and none in the sorted ranges of `missing`. */
  readonly first: number;
  readonly missing: readonly LeafRange[];
  hashes(subtrees: readonly Subtree[]): Promise<Uint8Array[]>;
  entries(from: number, count: number): Promise<Uint8Array[]>;
}

/** A verified run of record entries, with the right edge of the Merkle tree just before the first of them. */
export interface Piece {
  readonly edge: TreeEdge;
  readonly entries: readonly Uint8Array[];
}

/**
 * Encodes the first entries of a range that the holder has, with the edge before them and the proof that the tree of
 * `size` begins with them. Returns undefined if it has none.
 * @throws the error of the `RecordCopy` if it lacks a part
 */
export async function makePiece(
  copy: RecordCopy,
  range: LeafRange,
  size: number,
): Promise<Uint8Array | undefined> {
  let from = Math.max(range.from, copy.first);
  for (const gap of copy.missing) if (gap.from <= from && from < gap.until) from = gap.until;
  const nextGap = copy.missing.find((gap) => gap.from > from)?.from ?? size;
  const until = Math.min(range.until, size, nextGap, pieceEnd(from));
  if (from >= until || size > copy.size) return undefined;
  const writer = new ByteWriter()
    .u8(VERSION)
    .u64(from)
    .u16(until - from);
  for (const hash of await copy.hashes(edgeSubtrees(from))) writer.raw(hash);
  for (const entry of await copy.entries(from, until - from)) writer.u16(entry.length).raw(entry);
  for (const subtrees of consistencyPlan(until, size))
    writer.raw(foldSubtrees(nativeSha256, await copy.hashes(subtrees)));
  return writer.take();
}

/**
 * Returns where a full-size piece from this leaf on ends. It ends at the
 * boundary of a tile, the log's unit of storage, so that each tile is written once.
 */
export function pieceEnd(from: number): number {
  return from - (from % TILE_WIDTH) + PIECE_ENTRIES;
}

/**
 * Decodes and verifies a piece. Returns undefined unless it lies within the
 * range and belongs to the trusted Merkle tree.
 */
export function checkPiece(bytes: Uint8Array, range: LeafRange, trusted: TreeHead): Piece | undefined {
  const reader = new ByteReader(bytes);
  const [version, from, count] = [reader.u8(), reader.u64(), reader.u16()];
  const isInside = count > 0 && from >= range.from && from + count <= Math.min(range.until, pieceEnd(from));
  if (version !== VERSION || !isInside) return undefined;
  const edge = TreeEdge.fromBytes(nativeSha256, from, reader.view(edgeSubtrees(from).length * DIGEST_BYTES));
  const entries = Array.from({ length: count }, () => reader.view(reader.u16()));
  const proof = reader.view(reader.remaining);
  if (edge === undefined || reader.error !== undefined || proof.length % DIGEST_BYTES !== 0) return undefined;
  const grown = edge.copy();
  for (const entry of entries) grown.append(leafHash(nativeSha256, entry));
  return verifyConsistency(nativeSha256, grown.head(), trusted, splitHashes(proof))
    ? { edge, entries }
    : undefined;
}

export function encodeEdge(edge: TreeEdge): Uint8Array {
  return new ByteWriter().u8(VERSION).raw(edge.toBytes()).take();
}

/** Decodes the right edge of a Merkle tree. Returns undefined unless it hashes to the trusted root. */
export function checkEdge(bytes: Uint8Array, { size, root }: TreeHead): TreeEdge | undefined {
  const edge = bytes[0] === VERSION ? TreeEdge.fromBytes(nativeSha256, size, bytes.subarray(1)) : undefined;
  return edge !== undefined && bytesEqual(edge.root(), root) ? edge : undefined;
}

export function encodeMessages(payloads: readonly Uint8Array[]): Uint8Array {
  const writer = new ByteWriter().u8(VERSION);
  for (const payload of payloads) writer.u32(payload.length).raw(payload);
  return writer.take();
}

/** Encodes how many of the requested payloads precede the first one that this member has. No list of payloads is this short. */
export function encodeSkip(count: number): Uint8Array {
  return new ByteWriter().u8(VERSION).u16(count).take();
}

/** Returns undefined for any other answer. */
export function decodeSkip(bytes: Uint8Array): number | undefined {
  const reader = new ByteReader(bytes);
  const [version, count] = [reader.u8(), reader.u16()];
  return version === VERSION && count > 0 && reader.end() === undefined ? count : undefined;
}

/**
 * Decodes payloads from a peer, and checks them against the digests in these record entries. Returns undefined unless
 * they match a non-empty prefix of the entries.
 */
export function checkMessages(bytes: Uint8Array, entries: readonly Uint8Array[]): Uint8Array[] | undefined {
  const reader = new ByteReader(bytes);
  const payloads: Uint8Array[] = [];
  if (reader.u8() !== VERSION) return undefined;
  for (const entry of entries) {
    if (reader.remaining === 0) break;
    const payload = reader.copy(reader.u32());
    const decoded = decodeEntry(entry);
    if (!decoded.ok || !bytesEqual(nativeSha256(payload), decoded.value.digest)) return undefined;
    payloads.push(payload);
  }
  return payloads.length > 0 && reader.end() === undefined ? payloads : undefined;
}

/**
 * A copy of the record in a folder. Its answers have the same format as a peer's, and callers must verify them in the
 * same way.
 */
export interface Archive {
  readonly dir: string;
  /** The number of entries in the folder when it was last read. */
  readonly size: number;
  /** Encodes a piece from the archive, as `makePiece` does. Never rejects. */
  piece(range: LeafRange, size: number): Promise<Uint8Array | undefined>;
  /**
   * Encodes the payloads for a prefix of these entries, which begin with leaf `from`; undefined if the archive lacks
   * the first. Stops at the first entry that differs in the archive: the source of a recovery may end with discarded
   * messages, whose indexes the cluster has reused. Never rejects.
   */
  messages(from: number, entries: readonly Uint8Array[]): Promise<Uint8Array | undefined>;
  /** Returns how many of these entries precede the next one in the same tile whose payload the archive has. Never rejects. */
  skip(from: number, entries: readonly Uint8Array[]): Promise<number | undefined>;
  /** Logs a problem with the folder, unless it is the same as the last one. */
  complain(message: string): void;
}
