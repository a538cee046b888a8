import { readdir, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { filesIn } from '../../../host/storage/files.ts';
import { refuseForeignLog } from '../../../host/storage/recovery.ts';
import type { ClusterDefinition } from '../../host/membership/definition/definition.ts';
import type { Identity } from '../../host/membership/identity/identity.ts';
import { checkLog, type LogProgress } from '../../host/storage/check-log.ts';
import { EpochDirectory, SEGMENT } from './epoch-directory.ts';
import { EpochKeys } from './epoch-keys.ts';
import { HOST } from './internals.ts';
import { checkPast, findPastLogs, historyFolder } from './past-epochs.ts';
import { readPastIndex } from './past-index.ts';
import { startPointOf } from './start-point.ts';

/** The epochs in a data directory whose node is not running. */
export interface EpochsOnDisk {
  /** The latest epoch with a log; undefined if there is none. */
  readonly present: EpochOnDisk | undefined;
  /** The epoch that the node is switching to. */
  readonly next: EpochOnDisk | undefined;
  /** Whether the others have begun that epoch without this member. */
  readonly left: boolean;
  /** Size of the logs of earlier epochs, bytes. */
  readonly earlierBytes: number;
  /** Whether retention applies to those logs when the option `pastEpochs` is not set. */
  readonly dropsEarlier: boolean;
}

export interface EpochOnDisk {
  /** The version of the total order; undefined without one. */
  readonly orderVersion: number | undefined;
  readonly epoch: number;
  /** The short digest of the definition, for display. */
  readonly digest: string;
  /** When this node received its definition, wall clock, ISO 8601. */
  readonly since: string;
}

/** Reads a data directory without changing it. @throws QuorumcastError ERR_DATA_DIR for a damaged file */
export async function readEpochsOnDisk(dataDir: string): Promise<EpochsOnDisk> {
  const directory = await EpochDirectory.open(dataDir, HOST);
  const { records } = directory;
  const begun = await Promise.all(records.map((record) => directory.hasBegun(record)));
  const at = begun.lastIndexOf(true);
  const now = records[at];
  const after = now === undefined ? undefined : directory.after(now).at(-1);
  const [present, next] = [now, after].map((record) => {
    if (record === undefined) return undefined;
    const { epoch, shortDigest: digest, ordered, orderVersion } = record.cluster;
    return { epoch, digest, since: record.since, orderVersion: ordered ? orderVersion : undefined };
  });
  const downloaded = await EpochDirectory.open(historyFolder(dataDir), HOST);
  let earlierBytes = 0;
  for (const { dir } of [...downloaded.records, ...records.slice(0, Math.max(at, 0))])
    earlierBytes += await logBytes(dir);
  const index = await readPastIndex(filesIn(dataDir, HOST.disk));
  const left = after !== undefined && directory.hasLeft(after.cluster);
  return { present, next, left, earlierBytes, dropsEarlier: typeof index === 'object' && index.drops };
}

/** The definition and the key with which a member would start. */
export interface StartingMember {
  /** The definition of the epoch in the data directory; the given one if there is none. */
  readonly cluster: ClusterDefinition;
  /** This member's key in that epoch. */
  readonly identity: Identity;
  /** Whether the member is new and has to join a later epoch, which may not have begun yet. */
  readonly joins: boolean;
}

/**
 * Determines the epoch and the key with which a member would start, given this definition and key file. Changes
 * nothing.
 * @throws QuorumcastError ERR_IDENTITY, ERR_NOT_A_MEMBER
 */
export async function startingMember(
  dataDir: string | false,
  given: ClusterDefinition,
  identity: string,
): Promise<StartingMember> {
  const keys = await EpochKeys.load({ identity });
  // `checkLogs` reports a directory that cannot be used.
  const place = dataDir === false ? undefined : await placeOf(dataDir, given).catch(() => undefined);
  const cluster = place?.now.cluster ?? given;
  const key = await keys.of(cluster);
  if (key === undefined) throw keys.missing(cluster);
  return { cluster, identity: key, joins: place?.joins === true };
}

async function placeOf(
  dataDir: string,
  given: ClusterDefinition,
  name?: string,
): ReturnType<typeof startPointOf> {
  const directory = await EpochDirectory.open(dataDir, HOST, name);
  const error = await directory.otherMember();
  if (error !== undefined) throw error;
  return startPointOf(directory, given, dataDir);
}

/**
 * Checks whether this member could start with this data directory and definition, without changing anything.
 * @throws QuorumcastError as a start would
 */
export async function checkDataDir(dataDir: string, given: ClusterDefinition, name: string): Promise<void> {
  const { now } = await placeOf(dataDir, given, name);
  const self = now.cluster.memberNamed(name)?.id;
  if (self !== undefined) await refuseForeignLog(now.dir, { cluster: now.cluster.digest, self });
}

/**
 * Reads all logs as a start does, without changing them. Returns the number of deliveries until now; undefined if the present
 * epoch has no log.
 * @throws QuorumcastError as a start would
 */
export async function checkLogs(
  dataDir: string,
  given: ClusterDefinition,
  name: string,
  onProgress: LogProgress = () => undefined,
): Promise<number | undefined> {
  const place = await placeOf(dataDir, given, name);
  const { cluster, dir } = place.now;
  const self = cluster.memberNamed(name)?.id;
  if (self === undefined) return undefined;
  const index = await readPastIndex(filesIn(dataDir, HOST.disk));
  // A crash may have left a part of these logs, which the next start deletes.
  const deleting = typeof index === 'object' ? index.deleting : [];
  for (const log of await findPastLogs(dataDir, place, name, HOST))
    if (!deleting.includes(log.cluster.epoch)) await checkPast(log, onProgress);
  return checkLog(dir, { cluster: cluster.digest, committee: cluster.committee, self }, onProgress);
}

async function logBytes(dir: string): Promise<number> {
  const names = (await readdir(dir).catch(() => [])).filter((name) => SEGMENT.test(name));
  const sizes = await Promise.all(names.map(async (name) => (await stat(join(dir, name))).size));
  return sizes.reduce((sum, size) => sum + size, 0);
}
