// Applies `retention.ageSeconds` to the command histories in the folders `NAME.history`. It works without a running
// machine, because the folder of a stopped or dropped machine still contains commands.

import { join } from 'node:path';
import * as v from 'valibot';
import { codeOf } from '../../../base/realm.ts';
import { reasonOf } from '../../../base/reason.ts';
import type { Disk } from '../../../host/storage/disk.ts';
import { filesIn } from '../../../host/storage/files.ts';
import { quirksOf } from '../../../protocol/order/versions.ts';
import { JsonFormat } from './json-checksum.ts';

const FILE_NAME = 'expired-history.json';
const FORMAT = new JsonFormat('expired-history', { keeps: v.boolean() });

/**
 * Whether this directory keeps its histories beyond the age limit by default, because a release that limited them by
 * size alone may have written them. The first answer is stored, so a later version of the order deletes nothing.
 * @throws QuorumcastError ERR_STORAGE_FAILED
 */
export async function keepsExpiredHistory(
  dir: string,
  disk: Disk,
  { ordered, orderVersion }: { readonly ordered: boolean; readonly orderVersion: number },
): Promise<boolean> {
  const files = filesIn(dir, disk);
  const text = await files.read(FILE_NAME).catch(() => '');
  // A damaged file must not cause a deletion.
  if (text !== undefined) return FORMAT.parse(text)?.keeps ?? true;
  if (!ordered || !quirksOf(orderVersion).mayKeepExpiredHistory) return false;
  const keeps = (await disk.list(dir)).some((name) => name.endsWith('.history'));
  await files.write(FILE_NAME, FORMAT.format({ keeps }));
  return keeps;
}

/**
 * Removes the files that were last written at or before `untilMs`. It never rejects: it reports what it cannot remove, and
 * goes on with the other files.
 */
export async function removeExpiredHistories(
  dir: string,
  disk: Disk,
  untilMs: number,
  onFailure: (reason: string) => void,
): Promise<void> {
  const report = (error: unknown): undefined => {
    // A running machine may have removed the file first, because its history exceeded the size limit.
    if (codeOf(error) !== 'ENOENT') onFailure(reasonOf(error));
  };
  const pathsIn = async (folder: string, ending: string): Promise<string[]> => {
    const names = (await disk.list(folder).catch(report)) ?? [];
    return names.filter((name) => name.endsWith(ending)).map((name) => join(folder, name));
  };
  for (const folder of await pathsIn(dir, '.history')) {
    let hasChanged = false;
    for (const path of await pathsIn(folder, '.qch')) {
      const modifiedMs = await disk.modifiedMs?.(path).catch(report);
      if (modifiedMs === undefined || modifiedMs > untilMs) continue;
      await disk.remove(path).catch(report);
      hasChanged = true;
    }
    if (hasChanged) await disk.syncDirectory(folder).catch(report);
  }
}
