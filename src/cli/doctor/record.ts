// Checks a stopped member's files: its total order, its record, and its logs of command
// results.
import { join } from 'node:path';
import { storedMachines } from '../../clusters/host/lmdb/check.ts';
import { DiskFolder } from '../../clusters/host/storage/disk-folder.ts';
import { nativeSha256 } from '../../host/platform/sha256.ts';
import { DISK } from '../../host/storage/disk.ts';
import { checkOrderFile } from '../../host/storage/order-file.ts';
import { checkMerkleLog } from '../../node/record/check.ts';
import { exists } from '../input/files.ts';
import type { Terminal } from '../shell/terminal.ts';
import { type DoctorFinding, failed, ok, warn } from './finding.ts';

/** Reads the order, the record and the outcome logs completely, without changing them. Skips those that the member does not have. */
export async function examineOrderAndRecord(
  dataDir: string,
  member: string,
  terminal: Terminal,
): Promise<readonly DoctorFinding[]> {
  const findings = [
    await examineOrder(dataDir, member),
    await examineEntries(
      dataDir,
      'record',
      'the member fetches them from its peers when it needs them',
      terminal,
    ),
  ];
  for (const machine of await storedMachines(dataDir))
    findings.push(
      await examineEntries(
        dataDir,
        `${machine}.outcomes`,
        'only other members can give their receipts',
        terminal,
      ),
    );
  return findings.filter((finding) => finding !== undefined);
}

async function examineOrder(dataDir: string, member: string): Promise<DoctorFinding | undefined> {
  try {
    const found = await checkOrderFile(dataDir, member);
    if (found === undefined) return undefined;
    if (found.damagedAt === undefined) return ok('order', 'undamaged');
    return warn(
      'order',
      `${found.path} is valid only before byte ${found.damagedAt}`,
      'a crash can damage the very end of the file; otherwise check the disk. The next start derives the rest again, as far as the log has it',
    );
  } catch (error) {
    return failed('order', error);
  }
}

async function examineEntries(
  dataDir: string,
  name: string,
  remedy: string,
  terminal: Terminal,
): Promise<DoctorFinding | undefined> {
  const path = join(dataDir, name);
  if (!(await exists(path))) return undefined;
  try {
    const { size, damaged, lost } = await checkMerkleLog(
      new DiskFolder(dataDir, name, DISK),
      nativeSha256,
      (done, total) => terminal.talk(`             ${done} of ${total} entries of ${name} are read`),
    );
    if (damaged.length === 0) return ok('entries', `${name}/ is undamaged, size ${size}`);
    const entries = lost.reduce((sum, { from, until }) => sum + until - from, 0);
    const what = `${damaged.join(', ')} ${damaged.length === 1 ? 'is' : 'are'} damaged or missing`;
    return entries === 0
      ? warn('entries', what, 'check the disk; the member derives what it can from the rest')
      : warn('entries', `${what}: ${entries} of ${size} entries are lost`, `check the disk; ${remedy}`);
  } catch (error) {
    return failed('entries', error);
  }
}
