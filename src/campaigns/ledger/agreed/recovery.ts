// Simulates the loss of all founding members, and the recovery of the cluster from a backup by new members.

import { readdir, readFile } from 'node:fs/promises';
import { join, relative, sep } from 'node:path';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { reasonOf } from '../../../base/reason.ts';
import type { ClusterDefinition } from '../../../clusters/host/membership/definition/definition.ts';
import { signCluster } from '../../../clusters/host/membership/definition/signatures.ts';
import { recoverCluster } from '../../../clusters/member/backup/recover.ts';
import { openStoppedMember } from '../../../clusters/member/backup/stopped-member.ts';
import { makeBackup } from '../../../clusters/member/export/make-backup.ts';
import { inTemporaryFolder } from '../../../host/platform/temporary-folder.ts';
import type { DiskCalls } from '../../../lab/virtual/disk.ts';
import { cardOf } from '../../cluster.ts';
import type { VirtualServer } from '../../server.ts';
import type { MemberView, Stage } from '../stage.ts';

/** The directory on the first new member's virtual disk into which the backup is copied. */
export const BACKUP_DIR = '/backup';
/** Matches the errors of a member that cannot be backed up yet, for example because it has no saved checkpoint. */
const TOO_EARLY =
  /has no checkpoint|before it had the handover|not the data directory of a member that has run/;

/**
 * Kills one correct member and backs up its disk, then kills all others and copies the backup to the first new member.
 * Virtual time stands still meanwhile. Returns the signed recovery definition and the last index that it keeps;
 * undefined if the member cannot be backed up yet, in which case the others keep running.
 */
export async function recover(
  { cluster, cast, prng, correct }: Pick<Stage, 'cluster' | 'cast' | 'prng' | 'correct'>,
  trusted: ClusterDefinition,
): Promise<{ readonly definition: ClusterDefinition; readonly index: number } | undefined> {
  const survivor = prng.pick(correct().filter(({ role }) => !role.joins));
  const heir = correct().find(({ role }) => role.joins) as MemberView;
  const keys = cast.roles.flatMap(({ joins, identity }) => (joins ? [identity] : []));
  survivor.server.kill('before', prng.chance(1, 2));
  return inTemporaryFolder('ledger', async (dir) => {
    try {
      await onDisk(survivor.server, async (disk) => {
        const host = { clock: cluster.clock, disk, random: (length: number) => prng.bytes(length) };
        const source = await openStoppedMember(`/${survivor.name}`, host);
        await makeBackup(dir, source, { signal: new AbortController().signal, withTail: true });
        await source.close();
      });
    } catch (error) {
      if (TOO_EARLY.test(reasonOf(error))) return undefined;
      throw error;
    }
    for (const server of cluster.servers) server.kill('before', false);
    const cards = keys.map((key) => cardOf(key));
    const { definition, index } = await recoverCluster(trusted, {
      backups: [dir],
      cards,
      trustUnsigned: true,
    });
    await onDisk(heir.server, (disk) => copy(dir, disk));
    return { definition: keys.reduce((signed, key) => signCluster(signed, key), definition), index };
  });
}

async function copy(dir: string, disk: DiskCalls): Promise<void> {
  const entries = await readdir(dir, { recursive: true, withFileTypes: true });
  const paths = entries.flatMap((entry) => (entry.isFile() ? [join(entry.parentPath, entry.name)] : []));
  for (const path of paths.sort()) {
    const file = await disk.open([BACKUP_DIR, ...relative(dir, path).split(sep)].join('/'), 'new');
    await disk.write(file, [await readFile(path)], 0);
    await disk.sync(file);
  }
  await disk.syncDirectory(BACKUP_DIR);
}

/** Runs `work` on the disk of a stopped server, completing each disk call as soon as it is made. */
async function onDisk(server: VirtualServer, work: (disk: DiskCalls) => Promise<void>): Promise<void> {
  const calls = server.disk.open();
  let isOver = false;
  const done = work(calls);
  const end = (): void => {
    isOver = true;
  };
  done.then(end, end);
  for (; !isOver; await nextTurn()) if (calls.waiting > 0) calls.step();
  calls.end('before');
  return done;
}
