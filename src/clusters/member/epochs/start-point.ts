import { bytesEqual } from '../../../base/bytes.ts';
import type { NodeId } from '../../../base/committee/committee.ts';
import { QuorumcastError } from '../../../host/platform/errors.ts';
import type { LogSummary } from '../../../node/log/log-summary.ts';
import { follows } from '../../../proof/definition.ts';
import type { ClusterDefinition } from '../../host/membership/definition/definition.ts';
import { supersedes } from '../../host/membership/definition/next.ts';
import type { EpochDirectory, EpochRecord } from './epoch-directory.ts';
import { refuseMissingFiles } from './missing-files.ts';
import { usedBeforeRecovery } from './refusals.ts';

interface StartPoint {
  readonly past: readonly EpochRecord[];
  readonly now: Pick<EpochRecord, 'cluster' | 'dir'>;
  /** The stored candidates for the next epoch. The last one evicts the most members, and replaces the others. */
  readonly next: readonly EpochRecord[];
  /** Whether the member must join: it has no log, and the epoch is not the first. */
  readonly joins: boolean;
}

/** Determines the epoch of a member from its data directory and the given definition. @throws QuorumcastError ERR_DATA_DIR */
export async function startPointOf(
  directory: EpochDirectory,
  given: ClusterDefinition,
  root: string,
): Promise<StartPoint> {
  const { records } = directory;
  const begun = await Promise.all(records.map((record) => directory.hasBegun(record)));
  const at = begun.lastIndexOf(true);
  const now = records[at];
  await refuseMissingFiles(directory, now);
  if (now === undefined) {
    const fresh = { cluster: given, dir: root };
    const [first] = records;
    if (first !== undefined && !isSameDefinition(first.cluster, given))
      throw foreign(root, first.cluster, given);
    const empty = !(await directory.hasBegun(fresh));
    return { past: [], now: fresh, next: [], joins: given.previous !== undefined && empty };
  }
  const known = directory.recordOf(given) !== undefined;
  const next = directory.after(now);
  const last = next.at(-1)?.cluster;
  const taken = last !== undefined && !supersedes(given, last);
  // If epoch changes need only a quorum, a member learns the current epoch from its peers. The given definition may
  // then be that of any epoch of the same cluster.
  const isAfterAdoption = last?.changes === 'quorum' && given.epoch > last.epoch;
  const findsItsWay =
    (now.cluster.changes === 'quorum' || isAfterAdoption) &&
    given.recovered === undefined &&
    given.record?.origin === now.cluster.record?.origin;
  if (!known && !findsItsWay && (taken || !follows(now.cluster, given)))
    throw foreign(root, now.cluster, given);
  return { past: records.slice(0, at).filter((_, i) => begun[i]), now, next, joins: false };
}

function foreign(dir: string, found: ClusterDefinition, given: ClusterDefinition): QuorumcastError {
  if (given.recovered !== undefined) return usedBeforeRecovery(dir, found, given);
  return new QuorumcastError(
    'ERR_DATA_DIR',
    `${dir} belongs to epoch ${found.epoch} (${found.shortDigest}), and the given definition is for epoch ` +
      `${given.epoch} (${given.shortDigest}), which does not follow it`,
    {
      hint: 'use the definition in force, or the one that follows it, and keep this data directory. Only another cluster takes an empty one',
    },
  );
}

/** By sender: the number of its first message in an epoch. `streams` has the last ones of the epoch before, by name. */
export function startsAfter(
  streams: ReadonlyMap<string, number> | undefined,
  { members, lastSeqs }: ClusterDefinition,
): readonly number[] {
  return members.map(({ name }) => (streams?.get(name) ?? lastSeqs.get(name) ?? 0) + 1);
}

/** Returns the initial state of the log for an epoch whose streams begin with these message numbers. */
export function firstLogStart(starts: readonly number[], self: NodeId, atMs: number): LogSummary {
  return {
    atMs,
    deliveredCount: 0,
    own: { nextInstance: 1, nextSeq: starts[self] ?? 1 },
    streams: starts.map((nextSeq) => ({ base: 1, nextSeq })),
    peers: [],
    cursors: [],
    keys: [],
    gaps: [],
    open: [],
    agreements: { open: [], settled: [] },
  };
}

/** Whether two definitions are equal except for their signatures. */
export function isSameDefinition(a: ClusterDefinition, b: ClusterDefinition): boolean {
  return bytesEqual(a.digest, b.digest);
}
