import type { NodeId } from '../../committee/index.ts';
import type { ClusterDefinition } from '../membership/cluster/index.ts';
import { QuorumcastError } from '../platform/errors.ts';
import { checkLog, FileStore, type LogProgress } from '../storage/index.ts';
import { EpochDirectory, type EpochRecord } from './epoch-directory.ts';
import { historyFolder, ownerOf } from './history/index.ts';
import type { ClosedEpoch } from './multi-epoch-store.ts';
import { HOST, type Host } from './surroundings.ts';

/** The log of an epoch that is over: only readers need it. */
interface PastLog {
  readonly dir: string;
  readonly cluster: ClusterDefinition;
  readonly self: NodeId;
}

/**
 * The logs of past epochs in a data directory, oldest first: those that were downloaded, then those of epochs in which this
 * member took part. Skips removed ones.
 */
export async function pastLogs(
  dataDir: string,
  { past, joins }: { readonly past: readonly EpochRecord[]; readonly joins: boolean },
  name: string,
  host: Host = HOST,
): Promise<readonly PastLog[]> {
  const history = await EpochDirectory.open(historyFolder(dataDir), host);
  const downloaded = joins ? [] : history.records;
  const logs = [
    ...downloaded.map((record) => ({ record, self: ownerOf(record.cluster) })),
    ...past.map((record) => ({ record, self: record.cluster.memberNamed(name)?.id })),
  ];
  const found: PastLog[] = [];
  for (const { record, self } of logs) {
    const { dir, cluster } = record;
    if (self !== undefined && (await history.hasBegun(record))) found.push({ dir, cluster, self });
  }
  return found;
}

/** Opens a log for reading. @throws QuorumcastError ERR_STORAGE_CORRUPT, ERR_DATA_DIR, ERR_DATA_DIR_LOCKED */
export async function openPast({ dir, cluster, self }: PastLog, { disk, clock }: Host): Promise<ClosedEpoch> {
  const { digest, committee } = cluster;
  const opening = FileStore.open({
    dir,
    cluster: digest,
    committee,
    self,
    disk,
    nowMs: clock.wallMs,
    isOver: true,
  });
  return { store: await opening.catch((error: unknown) => dispensable(error, dir, cluster)), cluster };
}

/** Reads a log as `openPast` does, and changes nothing in it. @throws QuorumcastError */
export async function checkPast({ dir, cluster, self }: PastLog, onProgress: LogProgress): Promise<void> {
  const { digest, committee } = cluster;
  const reading = checkLog(dir, { cluster: digest, committee, self }, onProgress);
  await reading.catch((error: unknown) => dispensable(error, dir, cluster));
}

/** A damaged log of the present epoch ends a member, but it can do without those before. */
function dispensable(error: unknown, dir: string, { epoch }: ClusterDefinition): never {
  if (!(error instanceof QuorumcastError) || error.code !== 'ERR_STORAGE_CORRUPT') throw error;
  throw new QuorumcastError(error.code, error.message, {
    hint: `epoch ${epoch} is over, and the member runs without the messages up to its end: move the files log-*.qcl out of ${dir}`,
    cause: error,
  });
}
