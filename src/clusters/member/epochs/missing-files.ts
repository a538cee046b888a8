// An epoch that has begun has two parts in a data directory: its file `epoch-N.json`, and its log. These functions
// detect the loss of either. Without them, a start would mistake such an epoch for one that has not begun.
import { join } from 'node:path';
import { bytesEqual } from '../../../base/bytes.ts';
import { QuorumcastError } from '../../../host/platform/errors.ts';
import { lastOrderedEpoch } from '../../../host/storage/order-file.ts';
import { identityOfLog } from '../../../host/storage/recovery.ts';
import type { ClusterDefinition } from '../../host/membership/definition/definition.ts';
import { EpochDirectory, type EpochRecord } from './epoch-directory.ts';
import type { Host } from './internals.ts';

const LOG_FOLDER = /^epoch-(\d+)(-\d+)?$/;

/**
 * Opens the data directory of a member that starts. If the log of the given definition is there and its file is not, it writes
 * that file again. @throws QuorumcastError ERR_DATA_DIR, ERR_STORAGE_FAILED
 */
export async function openAndRepair(
  dir: string,
  host: Host,
  member: string,
  given: ClusterDefinition,
): Promise<EpochDirectory> {
  const directory = await EpochDirectory.open(dir, host, member, 'recent');
  if (directory.recordOf(given) !== undefined) return directory;
  const places = (await foldersWithoutFile(directory))
    .filter(({ epoch }) => epoch === given.epoch)
    .map(({ name }) => ({ name, folder: name }));
  // Also look in the data directory itself, which holds the log of a member's first epoch. A founding member's first
  // start needs no repair, because it always writes the epoch's file after creating the log.
  if (given.epoch < directory.oldest && (directory.records.length > 0 || given.previous !== undefined))
    places.push({ name: `epoch-${given.epoch}`, folder: '.' });
  for (const { name, folder } of places) {
    const log = await identityOfLog(join(dir, folder), host.disk);
    if (log === undefined || !bytesEqual(log.cluster, given.digest)) continue;
    if (log.self !== given.memberNamed(member)?.id) continue;
    await directory.write(name, folder, given, log);
    return EpochDirectory.open(dir, host, member, 'recent');
  }
  return directory;
}

/**
 * Refuses a directory in which a later epoch than `now` has begun, and has lost its file or its log since.
 * @throws QuorumcastError ERR_DATA_DIR, ERR_STATE_LOST
 */
export async function refuseMissingFiles(
  directory: EpochDirectory,
  now: EpochRecord | undefined,
): Promise<void> {
  const { dir, host, records } = directory;
  const present = now?.cluster.epoch ?? 0;
  for (const { name, epoch } of await foldersWithoutFile(directory)) {
    if (epoch <= present || !(await directory.hasBegun({ dir: join(dir, name) }))) continue;
    throw new QuorumcastError('ERR_DATA_DIR', `${join(dir, name)}.json is missing, but its log exists`, {
      hint: `start with the definition of epoch ${epoch}, which \`quorumcast cluster fetch\` gets from another member: the node writes the file again`,
    });
  }
  const last = records.at(-1);
  if (last === undefined || last.cluster.epoch <= present) return;
  // Decide whether an epoch that has a file but no log had begun. The cluster's first epoch had, because its file is
  // written after its log. A later epoch had if the order's log shows it.
  const ordered = await lastOrderedEpoch(dir, last.member, host.disk);
  const lost = records.findLast(
    ({ cluster: { epoch, previous } }) => epoch > present && (previous === undefined || epoch === ordered),
  );
  if (lost === undefined) return;
  throw new QuorumcastError(
    'ERR_STATE_LOST',
    `${join(lost.dir, 'log-*.qcl')} is missing: this member has had a log of epoch ${lost.cluster.epoch}`,
    {
      hint: 'if these files were moved, move them back; do not restore an older copy. Otherwise the member returns with a new key and an empty data directory (docs/clusters/guides/operations.md, "A member lost its disk")',
    },
  );
}

async function foldersWithoutFile({ dir, host }: EpochDirectory): Promise<{ name: string; epoch: number }[]> {
  const names = new Set(await host.disk.list(dir).catch((): string[] => []));
  return [...names].flatMap((name) => {
    const epoch = LOG_FOLDER.exec(name)?.[1];
    return epoch === undefined || names.has(`${name}.json`) ? [] : [{ name, epoch: Number(epoch) }];
  });
}
