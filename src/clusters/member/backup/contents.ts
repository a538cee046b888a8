// Reads what a backup holds, and checks each part against the roots that `openBackup` has verified.

import { assert } from '../../../base/assert.ts';
import { fromHex, toByteString } from '../../../base/bytes.ts';
import type { Signal } from '../../../base/signal.ts';
import { QuorumcastError } from '../../../host/platform/errors.ts';
import { nativeHashBytes, nativeSha256 } from '../../../host/platform/sha256.ts';
import type { RecordedMessage } from '../../../node/calls/epochs.ts';
import { checkedBundles } from '../../../proof/audit.ts';
import { decodeEntry } from '../../../proof/entry.ts';
import { ProofError } from '../../../proof/error.ts';
import { parseReceipt } from '../../../proof/receipt.ts';
import { TILE_WIDTH } from '../../../proof/tile.ts';
import type { TreeEdge } from '../../../proof/tree.ts';
import type { ByteString } from '../../../proof/trie/byte-string.ts';
import { checkPiece, type Piece } from '../../../proof/trie/piece.ts';
import type { Located } from '../../../proof/trie/trie.ts';
import { checkBlock, type OutcomeBlock } from '../../machine/outcomes/outcome-block.ts';
import type { Backup, BackupState } from './backup.ts';
import { absent, blockPath, damaged, type ListedState, MANIFEST_PATH, piecePath } from './layout.ts';
import { readTopics } from './topics.ts';

/** The number of pieces that are read concurrently. */
const PIECES_AHEAD = 8;

export type Subtree = Pick<Located, 'path' | 'hash'>;

/** Options shared by all long-running operations on a backup. */
export interface BackupWork {
  readonly signal?: Signal | undefined;
  /** `what` names the unit that is counted, such as `keys of "bank"`. */
  readonly onProgress?: ((progress: { what: string; done: number; total: number }) => void) | undefined;
}

/** @throws QuorumcastError ERR_ABORTED */
export function reportProgress(
  { signal, onProgress }: BackupWork,
  what: string,
  done: number,
  total: number,
): void {
  if (signal?.aborted === true)
    throw new QuorumcastError('ERR_ABORTED', 'interrupted', { cause: signal.reason });
  onProgress?.({ what, done, total });
}

export function rootOf({ root }: ListedState): ByteString {
  return toByteString(fromHex(root) as Uint8Array);
}

/** Decodes untrusted bytes as a piece; undefined unless they match the subtree's hash. */
export function pieceIn(bytes: Uint8Array, subtree: Subtree): Piece | undefined {
  return checkPiece(nativeHashBytes, toByteString(bytes), subtree);
}

/**
 * Visits all pieces of a state, a few at a time.
 * @throws what `read` throws; ProofError if the number of keys differs from the manifest
 */
export async function walkState(
  state: ListedState,
  read: (subtree: Subtree) => Promise<Piece>,
  work: BackupWork,
): Promise<void> {
  const left: Subtree[] = [{ path: '', hash: rootOf(state) }];
  let keys = 0;
  while (left.length > 0 && keys <= state.keys) {
    // Wait for all reads before reporting a failure, because `read` may also write.
    for (const result of await Promise.allSettled(left.splice(-PIECES_AHEAD).map(read))) {
      if (result.status === 'rejected') throw result.reason;
      if ('children' in result.value) left.push(...result.value.children);
      else keys += result.value.entries.length;
    }
    reportProgress(work, `keys of "${state.machine}"`, keys, state.keys);
  }
  if (keys !== state.keys)
    throw damaged(
      MANIFEST_PATH,
      `the state "${state.machine}" does not have ${state.keys} keys, as the backup's manifest claims`,
    );
}

/**
 * Reads the piece of a state that covers this subtree, checks its hash, and returns it decoded and as bytes.
 * @throws ProofError
 */
export async function readPiece(
  { fetch }: Backup,
  { machine }: ListedState,
  subtree: Subtree,
): Promise<{ readonly bytes: Uint8Array; readonly piece: Piece }> {
  const path = piecePath(machine, subtree.hash);
  const bytes = await fetch(path);
  if (bytes === undefined) throw absent(path);
  const piece = pieceIn(bytes, subtree);
  if (piece === undefined) throw damaged(path, `it is not part of the state "${machine}"`);
  return { bytes, piece };
}

/**
 * Reads a block of outcome log entries, and verifies it against `after`, the trusted right edge of the log's Merkle
 * tree at the end of the block. @throws ProofError
 */
export async function readBlock(
  { fetch }: Backup,
  state: ListedState,
  after: TreeEdge,
): Promise<OutcomeBlock> {
  const path = blockPath(state, after.size);
  const bytes = await fetch(path);
  if (bytes === undefined) throw absent(path);
  const block = checkBlock(nativeSha256, bytes, after);
  if (block === undefined) throw damaged(path, `it is not part of the outcome log of "${state.machine}"`);
  return block;
}

/**
 * Verifies a machine's Merkle log of command results block by block, from the last to the first. Returns the tree's
 * right edge at each block boundary, the earliest first.
 */
export async function outcomeEdges(
  backup: Backup,
  state: BackupState,
  work: BackupWork,
): Promise<TreeEdge[]> {
  const { machine, log, firstOutcome } = state;
  const edges = [state.edge];
  for (let { edge } = state; edge.size > firstOutcome; edges.push(edge)) {
    ({ edge } = await readBlock(backup, state, edge));
    reportProgress(work, `outcomes of "${machine}"`, log.size - edge.size, log.size - firstOutcome);
  }
  return edges.reverse();
}

/**
 * Returns the entry at this leaf of a machine's outcome log. Returns undefined if the backup lacks the entry, or if no
 * quorum of current keys has signed that log.
 */
export async function certifiedOutcome(
  backup: Backup,
  {
    machine,
    beginning,
    leaf,
  }: { readonly machine: string; readonly beginning: number; readonly leaf: number },
): Promise<Uint8Array | undefined> {
  const state = backup.states.find((each) => each.machine === machine && each.log.base === beginning);
  if (state?.isCertified !== true || leaf > state.log.size) return undefined;
  if (leaf === state.log.size) return parseReceipt(state.receipt ?? '').entry;
  for (let { edge } = state; edge.size > state.firstOutcome; ) {
    const block = await readBlock(backup, state, edge);
    ({ edge } = block);
    if (leaf >= edge.size) return block.entries[leaf - edge.size];
  }
  return undefined;
}

/** Yields the entries from a leaf on with their payloads, where the backup has them. */
async function* entriesFrom(
  { reader, end }: Backup,
  first: number,
): AsyncGenerator<
  { readonly leaf: number; readonly entry: Uint8Array; readonly payload: Uint8Array | undefined }[]
> {
  for await (const { tile, entries, digests, payloads } of checkedBundles(
    { reader, checkpoint: end },
    first,
    true,
  )) {
    const start = tile.index * TILE_WIDTH;
    let found = [];
    for (let at = Math.max(0, first - start); at < tile.width; at += 1) {
      const [leaf, entry, bundled] = [start + at, entries[at] as Uint8Array, payloads[at]];
      const payload =
        bundled === 'long' ? await reader.longPayload(leaf, digests[at] as Uint8Array) : bundled;
      found.push({ leaf, entry, payload: typeof payload === 'string' ? undefined : payload });
      // Yield at once after a long payload, to bound memory: it can be as large as 64 MiB.
      if (bundled !== 'long') continue;
      yield found;
      found = [];
    }
    yield found;
  }
}

/**
 * Yields the messages from this index to the end of the backup. A backup contains all messages that follow any of its
 * states.
 * @throws ProofError
 */
export async function* backupMessages(backup: Backup, fromIndex: number): AsyncGenerator<RecordedMessage> {
  for await (const found of entriesFrom(backup, fromIndex - backup.firstIndex)) {
    for (const { leaf, entry, payload } of found) {
      const index = backup.firstIndex + leaf;
      if (payload === undefined) throw lacksPayload(index);
      const decoded = decodeEntry(entry);
      assert(decoded.ok, 'a verified bundle of log entries must contain only message entries');
      yield { index, senderName: decoded.value.from, seq: decoded.value.seq, payload };
    }
  }
}

/**
 * Checks the record from a leaf on, and returns the number of its payloads.
 * @throws ProofError, also if a payload that a state has yet to apply is missing
 */
export async function checkRecord(backup: Backup, first: number, work: BackupWork): Promise<number> {
  const { firstIndex, end, states } = backup;
  const needed = Math.min(...states.map(({ index }) => index + 1));
  let [entries, payloads] = [0, 0];
  for await (const found of entriesFrom(backup, first)) {
    for (const { leaf, payload } of found) {
      if (payload !== undefined) payloads += 1;
      else if (firstIndex + leaf >= needed) throw lacksPayload(firstIndex + leaf);
    }
    entries += found.length;
    reportProgress(work, 'entries', entries, end.size - first);
  }
  return payloads;
}

function lacksPayload(index: number): ProofError {
  return new ProofError(
    'missing',
    `the payload with index ${index} is missing, and a state machine in the backup has yet to apply it`,
    'run `quorumcast backup DIR` again, which takes newer states; if the member no longer runs that machine, name a new folder',
  );
}

/** Reads every file of a backup, and returns the number of its payloads. @throws ProofError */
export async function verifyBackup(
  backup: Backup,
  work: BackupWork = {},
): Promise<{ readonly payloads: number }> {
  const payloads = await checkRecord(backup, 0, work);
  await readTopics(backup.fetch, backup.topics);
  for (const state of backup.states) {
    await walkState(state, async (subtree) => (await readPiece(backup, state, subtree)).piece, work);
    await outcomeEdges(backup, state, work);
  }
  return { payloads };
}
