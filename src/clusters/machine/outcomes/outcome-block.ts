// A block is a part of an outcome log, as a backup stores it. Blocks are verified from last to first: each is checked
// against the tree edge after it, and contains the edge against which the previous block is checked.
import { bytesEqual } from '../../../base/bytes.ts';
import { ByteReader } from '../../../base/codec/byte-reader.ts';
import { ByteWriter } from '../../../base/codec/byte-writer.ts';
import { DIGEST_BYTES, type Sha256 } from '../../../base/crypto/digest.ts';
import type { MerkleLog } from '../../../node/record/merkle-log.ts';
import { decodeBundle } from '../../../proof/tile.ts';
import { edgeSubtrees, leafHash, TreeEdge } from '../../../proof/tree.ts';

/** Every block except the last ends at a multiple of this. */
export const BLOCK_ENTRIES = 4_096;

/** The start of every block: the ASCII letters "QCOB" and the format version. */
const HEADER = Uint8Array.of(0x51, 0x43, 0x4f, 0x42, 1);

/** Consecutive entries of an outcome log, with the right edge of its Merkle tree just before the first of them. */
export interface OutcomeBlock {
  readonly edge: TreeEdge;
  readonly entries: readonly Uint8Array[];
}

/** Encodes the block that ends before this leaf, as far back as the log has it; undefined if it has none of it. @throws QuorumcastError */
export function blockBefore(log: MerkleLog, until: number): Promise<Uint8Array | undefined> {
  return log.aroundGaps(async () => {
    const afterGap = log.missing.findLast(({ from }) => from < until)?.until ?? 0;
    const from = Math.max(until - 1 - ((until - 1) % BLOCK_ENTRIES), log.first, afterGap);
    if (from >= until || until > log.size) return undefined;
    return encodeBlock({ edge: await log.edgeAt(from), entries: await log.entries(from, until - from) });
  });
}

export function encodeBlock({ edge, entries }: OutcomeBlock): Uint8Array {
  const writer = new ByteWriter().raw(HEADER).u64(edge.size).u16(entries.length).raw(edge.toBytes());
  for (const entry of entries) writer.u16(entry.length).raw(entry);
  return writer.take();
}

/** Decodes a block, and verifies nothing. Returns undefined if the bytes are malformed. */
export function decodeBlock(sha256: Sha256, bytes: Uint8Array): OutcomeBlock | undefined {
  const reader = new ByteReader(bytes);
  const isBlock = bytesEqual(reader.view(HEADER.length), HEADER);
  const [from, count] = [reader.u64(), reader.u16()];
  if (!isBlock || reader.error !== undefined || count > BLOCK_ENTRIES) return undefined;
  const edge = TreeEdge.fromBytes(sha256, from, reader.view(edgeSubtrees(from).length * DIGEST_BYTES));
  const bundle = decodeBundle(reader.view(reader.remaining), count);
  return edge !== undefined && bundle.ok ? { edge, entries: bundle.value } : undefined;
}

/**
 * Decodes untrusted bytes, and returns the entries that lead up to the trusted edge. Returns undefined if they do not
 * match it.
 */
export function checkBlock(sha256: Sha256, bytes: Uint8Array, trusted: TreeEdge): OutcomeBlock | undefined {
  const block = decodeBlock(sha256, bytes);
  if (block === undefined || block.edge.size >= trusted.size) return undefined;
  const { edge } = block;
  const entries = block.entries.slice(0, trusted.size - edge.size);
  const grown = edge.copy();
  for (const entry of entries) grown.append(leafHash(sha256, entry));
  return grown.size === trusted.size && bytesEqual(grown.toBytes(), trusted.toBytes())
    ? { edge, entries }
    : undefined;
}
