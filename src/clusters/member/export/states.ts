// Copies the state of one machine into a backup, and removes what no state needs any more.
import { readdir, rm } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { fromBase64 } from '../../../base/base64.ts';
import { QuorumcastError } from '../../../host/platform/errors.ts';
import { nativeSha256 } from '../../../host/platform/sha256.ts';
import { ProofError } from '../../../proof/error.ts';
import { TreeEdge } from '../../../proof/tree.ts';
import {
  BLOCK_ENTRIES,
  checkBlock,
  encodeBlock,
  type OutcomeBlock,
} from '../../machine/outcomes/outcome-block.ts';
import { type BackupWork, pieceIn, reportProgress, walkState } from '../backup/contents.ts';
import { hasLink } from '../backup/folder-source.ts';
import { blockPath, type ListedState, piecePath, piecesFolder } from '../backup/layout.ts';
import type { MachineSource } from '../backup/source.ts';
import type { ExportFolder } from './folder.ts';

/**
 * Interval of keep-alive requests while the pieces already in the folder are checked. A member drops a snapshot that
 * nobody has requested for 30 seconds, and the check may take longer.
 */
const REMIND_MS = 5_000;

/** The inputs for copying one machine's state from a member into a backup folder. */
export interface StateCopy {
  readonly folder: ExportFolder;
  readonly source: MachineSource;
  readonly state: ListedState;
  /** The state of that machine in the backup so far. */
  readonly before: ListedState | undefined;
  readonly isRepair: boolean;
  readonly work: BackupWork;
}

/** The subset of `StateCopy` that is needed to copy only a machine's outcome log. */
interface LogCopy extends Omit<StateCopy, 'source' | 'before'> {
  readonly source: Pick<MachineSource, 'outcomes'>;
  readonly before:
    | { readonly log: { readonly base: number; readonly size: number }; readonly firstOutcome: number }
    | undefined;
}

/** A state whose files are all in the folder. */
export interface CopiedState {
  readonly state: ListedState;
  /** The files that this copy wrote or reused: pieces of the state, and blocks of its outcome log. */
  readonly paths: ReadonlySet<string>;
  /** The bytes that came from the member. */
  readonly bytes: number;
}

/**
 * Copies a machine's state (in pieces) and its outcome log (in blocks) from the member. Only files that are missing
 * from the folder, or damaged, are fetched. @throws ProofError, QuorumcastError
 */
export async function copyState(copy: StateCopy): Promise<CopiedState> {
  const { folder, source, state, work } = copy;
  const tally = { paths: new Set<string>(), bytes: 0 };
  let askedMs = performance.now();
  await walkState(
    state,
    async (subtree) => {
      const path = piecePath(state.machine, subtree.hash);
      tally.paths.add(path);
      const stored = await folder.readUnlessDamaged(path);
      const known = stored && pieceIn(stored, subtree);
      if (known !== undefined) {
        folder.keep(path);
        if (performance.now() - askedMs < REMIND_MS) return known;
        askedMs = performance.now();
        await source.piece(state.root, '');
        return known;
      }
      const bytes = await source.piece(state.root, subtree.path);
      if (bytes === undefined) throw dropped(state.machine);
      const piece = pieceIn(bytes, subtree);
      if (piece === undefined) throw wrong(`a wrong part of the state "${state.machine}"`);
      await folder.write(path, bytes);
      tally.bytes += bytes.length;
      return piece;
    },
    work,
  );
  return { state: { ...state, firstOutcome: await copyOutcomes(copy, tally) }, ...tally };
}

/**
 * Copies a machine's outcome log block by block, from its end backwards, until the backup already has the rest or no
 * earlier block is available. Returns the number of the first entry that the backup has.
 */
export async function copyOutcomes(
  copy: LogCopy,
  tally: { paths: Set<string>; bytes: number },
): Promise<number> {
  const { folder, source, state, isRepair, work } = copy;
  const { machine, log } = state;
  const before = copy.before?.log.base === log.base ? copy.before : undefined;
  let edge = TreeEdge.fromBytes(nativeSha256, log.size, fromBase64(log.edge) ?? Uint8Array.of(0));
  if (edge === undefined) throw wrong(`a wrong outcome log of "${machine}"`);
  while (edge.size > 0) {
    const until: number = edge.size;
    let block: OutcomeBlock | undefined = await storedBlock(copy, edge);
    const isListed = before !== undefined && until > before.firstOutcome && until <= before.log.size;
    if (block !== undefined && isListed && until % BLOCK_ENTRIES === 0 && !isRepair)
      return before.firstOutcome;
    if (block === undefined) {
      const bytes = await source.outcomes(until);
      if (bytes === undefined) break;
      block = checkBlock(nativeSha256, bytes, edge);
      if (block === undefined) throw wrong(`a wrong part of the outcome log of "${machine}"`);
      tally.bytes += bytes.length;
    }
    await folder.write(blockPath(state, until), encodeBlock(block));
    tally.paths.add(blockPath(state, until));
    ({ edge } = block);
    reportProgress(work, `outcomes of "${machine}"`, log.size - edge.size, log.size);
  }
  return edge.size;
}

/**
 * Looks in the folder for the block of outcomes that ends at `after`. A member that joined later may lack the start of
 * a block, which an earlier backup of another member may have saved.
 */
async function storedBlock(
  { folder, state, before }: LogCopy,
  after: TreeEdge,
): Promise<OutcomeBlock | undefined> {
  const full = Math.ceil(after.size / BLOCK_ENTRIES) * BLOCK_ENTRIES;
  for (const until of new Set([after.size, Math.min(full, before?.log.size ?? full)])) {
    const bytes = await folder.readUnlessDamaged(blockPath(state, until));
    const block = bytes && checkBlock(nativeSha256, bytes, after);
    if (block !== undefined) return block;
  }
  return undefined;
}

/**
 * Deletes the files that only the machine's previous state needed. Call it once the manifest names the new state. Files
 * that a failure leaves behind are deleted by the next backup.
 */
export async function removeUnused(
  dir: string,
  { state, paths }: CopiedState,
  before: ListedState | undefined,
): Promise<void> {
  const pieces = piecesFolder(state.machine);
  const names = (folder: string): Promise<string[]> => readdir(join(dir, folder)).catch(() => []);
  const remove = async (path: string): Promise<void> => {
    // A backup folder from someone else may contain symbolic links to other folders, where nothing must be removed.
    if (paths.has(path) || (await hasLink(dir, dirname(path)))) return;
    await rm(join(dir, path), { force: true }).catch(() => undefined);
  };
  for (const group of await names(pieces))
    for (const name of await names(`${pieces}/${group}`))
      if (OWN_FILE.test(name)) await remove(`${pieces}/${group}/${name}`);
  const isSuperseded = before?.log.base === state.log.base && before.log.size > state.firstOutcome;
  if (isSuperseded && before.log.size % BLOCK_ENTRIES !== 0) await remove(blockPath(before, before.log.size));
}

/** Matches the name of a file with a piece of a state, or of the temporary file from which one is renamed. */
const OWN_FILE = /^(?:[0-9a-f]{62}|\.[0-9a-f]{12}\.tmp)$/;

function dropped(machine: string): QuorumcastError {
  return new QuorumcastError(
    'ERR_RETENTION',
    `the member has dropped the state "${machine}" that was being copied`,
    {
      hint: 'run it again: what was copied and has not changed is kept',
      retryable: true,
    },
  );
}

function wrong(what: string): ProofError {
  return new ProofError(
    'damaged',
    `the member has sent ${what}`,
    'back up another member, and run `quorumcast doctor` at this one',
  );
}
