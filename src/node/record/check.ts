import type { Sha256 } from '../../base/crypto/digest.ts';
import { QuorumcastError } from '../../base/quorumcast-error.ts';
import { TILE_WIDTH } from '../../proof/tile.ts';
import type { Folder } from './folder.ts';
import { MerkleLog } from './merkle-log.ts';
import { type LeafRange, withRange } from './ranges.ts';

/** The check reports its progress after this many entries. */
const STEP_ENTRIES = 1_048_576;

/** The result of checking a Merkle log. */
export interface CheckedLog {
  readonly size: number;
  /** The paths of the files that are damaged or missing. */
  readonly damaged: readonly string[];
  /** The entries that this damage has destroyed. */
  readonly lost: readonly LeafRange[];
}

/**
 * Verifies the checksum of every entry of a Merkle log, without changing any file.
 * @throws QuorumcastError ERR_DATA_DIR
 */
export async function checkMerkleLog(
  folder: Folder,
  sha256: Sha256,
  onProgress: (entries: number, total: number) => void,
): Promise<CheckedLog> {
  let lost: readonly LeafRange[] = [];
  const damaged = new Set<string>();
  const log = await MerkleLog.open({
    // A log repairs the damage that it finds. This folder discards writes, so the repairs stay in memory.
    folder: {
      path: folder.path,
      list: () => folder.list(),
      read: (...place) => folder.read(...place),
      write: () => undefined,
      remove: () => undefined,
    },
    sha256,
    onDamage: (ranges, path) => {
      damaged.add(path);
      lost = ranges.reduce(withRange, lost);
    },
  });
  for (let leaf = log.first; leaf < log.size; leaf += TILE_WIDTH) {
    if (leaf % STEP_ENTRIES === 0 && leaf > 0) onProgress(leaf, log.size);
    // Reading one entry loads its whole tile. Entries that this member never had do not count as damage.
    await log.entry(leaf).catch((error: unknown) => {
      if (!(error instanceof QuorumcastError && error.code === 'ERR_RETENTION')) throw error;
    });
  }
  await log.close();
  return { size: log.size, damaged: [...damaged], lost };
}
