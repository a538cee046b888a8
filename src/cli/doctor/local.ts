import { constants } from 'node:fs';
import { access, mkdir, open, readdir, rm, stat, statfs } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { QuorumcastError } from '../../base/quorumcast-error.ts';
import { reasonOf } from '../../base/reason.ts';
import { checkState, storedMachines } from '../../clusters/host/lmdb/check.ts';
import type { ClusterDefinition } from '../../clusters/host/membership/definition/definition.ts';
import { verifySignatures } from '../../clusters/host/membership/definition/signatures.ts';
import { NODE_LIMITS_DEFAULT } from '../../clusters/host/options/defaults.ts';
import { indexBoundBytes, keepsAll, retentionOf } from '../../clusters/host/options/store-notices.ts';
import { diskBoundOf } from '../../clusters/host/ports/storage.ts';
import { outcomesOf } from '../../clusters/machine/outcomes/saved.ts';
import { checkLogs } from '../../clusters/member/epochs/epochs-on-disk.ts';
import { UsedNames } from '../../clusters/member/epochs/used-names.ts';
import type { Config } from '../../clusters/server/config/load.ts';
import { syncData } from '../../host/platform/durable-file.ts';
import { DISK } from '../../host/storage/disk.ts';
import { keptBytesMax } from '../../node/engine/backlog/renewing-quota.ts';
import { memoryBoundBytes } from '../../node/engine/memory-bound.ts';
import { storedEntryBytes } from '../../node/record/recorder.ts';
import { exists } from '../input/files.ts';
import { count, formatBytes, formatDuration, type Terminal } from '../shell/terminal.ts';
import { signatureLine } from '../text/cluster-text.ts';
import { type DoctorFinding, fail, failed, ok, warn } from './finding.ts';

/** Checks that need no other member. */

/** A slower sync delays every vote noticeably. */
const SYNC_SLOW_MS = 25;
const SYNCS = 5;
const SYNC_BYTES = 4_096;

/** Checks the cluster definition, as far as it can be read. */
export function examineCluster(cluster: ClusterDefinition): DoctorFinding {
  const { missing, invalid } = verifySignatures(cluster);
  const text = `${cluster.name}, epoch ${cluster.epoch}, digest ${cluster.shortDigest}, ${signatureLine(cluster)}`;
  if (invalid.length > 0) {
    return fail(
      'cluster',
      text,
      'the file was changed after it was signed: fetch it again, or have it signed again',
    );
  }
  if (missing.length > 0) {
    return fail('cluster', text, `${missing.join(', ')}: run \`quorumcast cluster sign\` on this file`);
  }
  return ok('cluster', text);
}

/** Checks that the log can be written, and measures a sync. */
export async function examineDataDir(dataDir: string | false): Promise<DoctorFinding> {
  if (dataDir === false) {
    return warn(
      'data',
      'in memory only',
      'after a restart this member is refused in the same epoch: name a --data-dir',
    );
  }
  const place = await nearestFolder(dataDir);
  try {
    await access(place, constants.W_OK | constants.X_OK);
    const syncMs = await syncTime(place);
    const text = `${dataDir} ${place === dataDir ? 'writable' : 'can be made'}, a sync takes ${formatDuration(syncMs)}`;
    if (syncMs < SYNC_SLOW_MS) return ok('data', text);
    return warn('data', text, 'every vote waits for a sync: use a faster disk for the data folder');
  } catch (error) {
    return fail(
      'data',
      `${dataDir} cannot be written: ${reasonOf(error)}`,
      'check the owner, permissions and free space of the folder',
    );
  }
}

/** The data directory of a running node does not exist. */
export function missingDataDir(dataDir: string): DoctorFinding {
  return warn(
    'data',
    `${dataDir} does not exist, although the node runs`,
    'unless the node was started with another one, it was removed, and nothing that this member accepts is durable: broadcast through other members, and have it given up (docs/clusters/guides/operations.md, "A member lost its disk")',
  );
}

/** Reading a long log takes as long as a node start, so progress is printed each time this many files have been read. */
const FILES_TOLD = 64;

/**
 * Checks that the log of a member that does not respond can be read at its next start. `isInUse`: whether a process has
 * the log locked, so that the member may be running after all.
 */
export async function examineLog(
  dataDir: string,
  cluster: ClusterDefinition,
  name: string,
  terminal: Terminal,
): Promise<{ readonly finding: DoctorFinding | undefined; readonly isInUse: boolean }> {
  try {
    const deliveries = await checkLogs(dataDir, cluster, name, (files, total) => {
      if (files % FILES_TOLD === 0)
        terminal.talk(`             ${files} of ${total} files of the log are read`);
    });
    if (deliveries === undefined) return { finding: undefined, isInUse: false };
    return { finding: ok('log', `undamaged, ${count(deliveries, 'message')} delivered`), isInUse: false };
  } catch (error) {
    const finding = failed('log', error);
    if (!(error instanceof QuorumcastError) || error.code !== 'ERR_DATA_DIR_LOCKED')
      return { finding, isInUse: false };
    const hint = `if that is this member's node, name its HTTP address with --http. Otherwise: ${finding.hint}`;
    return { finding: { ...finding, hint }, isInUse: true };
  }
}

/** Checks the states of a stopped member's machines, key by key. */
export async function examineStates(dataDir: string, terminal: Terminal): Promise<readonly DoctorFinding[]> {
  const findings: DoctorFinding[] = [];
  for (const machine of await storedMachines(dataDir)) {
    try {
      const { keys, partial, meta } = await checkState(dataDir, machine, (done, total) =>
        terminal.talk(`             ${done} of ${total} keys of the machine ${machine} are checked`),
      );
      const text = `undamaged, ${count(keys, 'key')}`;
      findings.push(ok('state', partial ? `${text}; the next start resumes the download` : text, machine));
      const outcomes = join(dataDir, `${machine}.outcomes`);
      if (!(await exists(outcomes)) && outcomesOf({ partial, meta }) > 0) {
        const hint = 'check the disk; only other members can give the receipts of earlier commands';
        findings.push(warn('entries', `${outcomes} is missing`, hint));
      }
    } catch (error) {
      findings.push(failed('state', error, machine));
    }
  }
  return findings;
}

/** Checks a stopped member's old idempotency keys and topics. */
export async function examineUsedNames(
  dataDir: string,
  terminal: Terminal,
): Promise<readonly DoctorFinding[]> {
  try {
    const names = await new UsedNames(dataDir, DISK, undefined).check((done, total) =>
      terminal.talk(`             ${done} of ${total} old keys and topics are checked`),
    );
    if (names === undefined) return [];
    return [ok('used', `undamaged, ${names} old ${names === 1 ? 'key or topic' : 'keys and topics'}`)];
  } catch (error) {
    return [failed('used', error)];
  }
}

async function nearestFolder(path: string): Promise<string> {
  return (await exists(path)) || dirname(path) === path ? path : nearestFolder(dirname(path));
}

async function syncTime(folder: string): Promise<number> {
  const scratch = join(folder, `.quorumcast-doctor-${process.pid}`);
  await mkdir(scratch);
  try {
    const file = await open(join(scratch, 'sync'), 'w');
    try {
      const times: number[] = [];
      for (let round = 0; round < SYNCS; round += 1) {
        const began = performance.now();
        await file.write(Buffer.alloc(SYNC_BYTES), 0, SYNC_BYTES, round * SYNC_BYTES);
        await syncData(file.fd);
        times.push(performance.now() - began);
      }
      return times.toSorted((a, b) => a - b)[Math.floor(SYNCS / 2)] ?? 0;
    } finally {
      await file.close();
    }
  } finally {
    await rm(scratch, { recursive: true, force: true });
  }
}

/** Reports the upper bound for the log under the present limits, and whether the disk has room for it. */
export async function examineDisk(
  cluster: ClusterDefinition,
  config: Config,
  dataDir: string,
): Promise<DoctorFinding> {
  const retention = retentionOf(config.retention);
  const young = config.quotaBytes === undefined ? 0 : keptBytesMax(cluster, config.quotaBytes);
  const index = indexBoundBytes({ ...retention, bytes: retention.bytes + young });
  const free = await freeBytes(dataDir);
  const room = free === undefined ? '' : `; ${formatBytes(free)} of the disk are free`;
  if (keepsAll(retention))
    return ok(
      'disk',
      `everything is kept: the log grows with all that is delivered, and so does its index in memory${room}`,
    );
  const bound = diskBoundOf(cluster, retention) + young;
  const text = `the log takes at most ${formatBytes(bound)}, its index in memory at most ${formatBytes(index)}${room}`;
  if (free === undefined || free + (await fileBytes(dataDir, '.qcl')) >= bound) return ok('disk', text);
  return warn('disk', text, 'a member stops when the disk is full: free some space, or lower `retention`');
}

/** Reports the size and growth of the record, which retention does not limit. */
export async function examineRecord(cluster: ClusterDefinition, dataDir: string): Promise<DoctorFinding> {
  const taken = await fileBytes(join(dataDir, 'record'), '.qct');
  const perMillion = formatBytes(storedEntryBytes(cluster) * 1_000_000);
  return ok(
    'record',
    `takes ${formatBytes(taken)} and is kept for ever: each million messages add ${perMillion}`,
  );
}

/** Returns the free disk space; undefined if the system does not report it. */
async function freeBytes(dataDir: string): Promise<number | undefined> {
  try {
    const { bavail, bsize } = await statfs(await nearestFolder(dataDir));
    return bavail * bsize;
  } catch {
    return undefined;
  }
}

/** The total size of the files with this suffix, in all subfolders. */
async function fileBytes(dataDir: string, ending: string): Promise<number> {
  const names = await readdir(dataDir, { recursive: true }).catch(() => []);
  const files = names.filter((name) => name.endsWith(ending));
  const sizes = await Promise.all(
    files.map((name) =>
      stat(join(dataDir, name)).then(
        ({ size }) => size,
        () => 0,
      ),
    ),
  );
  return sizes.reduce((sum, size) => sum + size, 0);
}

/** Reports the upper bound of the memory that peers can make this node hold under the present limits. */
export function examineMemory(cluster: ClusterDefinition, config: Config): DoctorFinding {
  const limits = { ...NODE_LIMITS_DEFAULT, ...config.limits };
  const bound = memoryBoundBytes(cluster.committee, cluster.limits, limits);
  return ok('memory', `protocol memory at most ${formatBytes(bound)}`);
}
