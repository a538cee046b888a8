import { toHex } from '../../../base/bytes.ts';
import { QuorumcastError } from '../../../host/platform/errors.ts';
import type { Ports } from '../../../node/ports.ts';
import { ProofError } from '../../../proof/error.ts';
import type { ClusterDefinition } from '../../host/membership/definition/definition.ts';
import type { NodeOptions } from '../../host/options/api.ts';
import { loggerOf, pathOf } from '../../host/options/options.ts';
import type { EpochDirectory } from '../epochs/epoch-directory.ts';
import type { Host } from '../epochs/internals.ts';
import { type Backup, openBackup } from './backup.ts';
import { readPiece, walkState } from './contents.ts';
import { folderSource } from './folder-source.ts';
import { MANIFEST_PATH, parseManifest } from './layout.ts';
import { restoreFromSource } from './recovered-source.ts';
import { type RestoreOptions, seedStates } from './restore.ts';
import { readTopics } from './topics.ts';

const REPORT_MS = 5_000;

/** The member that is starting, and the state of its data directory. */
interface Starting {
  readonly definition: ClusterDefinition;
  readonly name: string;
  readonly directory: EpochDirectory | undefined;
  /** Whether the member has no log yet. */
  readonly isEmpty: boolean;
}

/**
 * Loads the states of machines from the backup in the option `fromBackup`. This happens before a member's first start,
 * and in a recovered epoch also at later starts. The running member reads the record from the same backup.
 * @throws QuorumcastError ERR_CONFIG if the backup is damaged or belongs to another cluster
 */
export async function startFromBackup(
  options: NodeOptions,
  { definition, name, directory, isEmpty }: Starting,
  storage: Ports<ClusterDefinition>['storage'],
  { disk, clock }: Host,
): Promise<void> {
  const { recovered } = definition;
  if (options.fromBackup === undefined || (!isEmpty && recovered === undefined)) return;
  const dir = pathOf(options.fromBackup);
  const logger = loggerOf(options);
  let reportedMs = clock.nowMs();
  const work: RestoreOptions = {
    storage,
    definition,
    signal: options.signal,
    onProgress: ({ what, done, total }) => {
      if (clock.nowMs() - reportedMs < REPORT_MS) return;
      reportedMs = clock.nowMs();
      logger?.info('backup.loading', { reason: `${done} of ${total} ${what}` });
    },
  };
  try {
    const backup = await openBackup(dir, { origin: definition.record?.origin ?? 'none', disk });
    const isEarlier = backup.epochs.epochs.every(({ digest }) => digest !== toHex(definition.digest));
    let machines: readonly string[] = [];
    if (recovered !== undefined && directory !== undefined && isEarlier)
      machines = await restoreFromSource(backup, recovered, { ...work, directory, isEmpty });
    else if (isEmpty) {
      refuseReturn(backup, definition, name);
      machines = await seedStates(backup, work);
    }
    if (machines.length > 0) logger?.info('backup.loaded', { dir, index: backup.end.index, machines });
  } catch (cause) {
    if (!(cause instanceof ProofError)) throw cause;
    // For a member that already has a log the backup is only an archive, so a bad one does not prevent the start.
    if (!isEmpty) return logger?.warn('record.archive-unusable', { dir, message: cause.message });
    throw unusable(dir, definition, cause);
  }
}

/**
 * Reads all of a backup that a member loads when it joins this epoch, so that it can refuse before the others count on it.
 * @throws QuorumcastError as `startFromBackup` would
 */
export async function checkBackupToJoin(
  dir: string,
  definition: ClusterDefinition,
  name: string,
): Promise<void> {
  try {
    const backup = await openBackup(dir, { origin: definition.record?.origin ?? 'none' });
    refuseReturn(backup, definition, name);
    for (const state of backup.states)
      await walkState(state, async (subtree) => (await readPiece(backup, state, subtree)).piece, {});
  } catch (cause) {
    throw cause instanceof ProofError ? unusable(dir, definition, cause) : cause;
  }
}

/** The topics of a backup, unverified; none if it cannot be read, since peers may have them. */
export async function topicsOfBackup(dir: NodeOptions['fromBackup'], { disk }: Host): Promise<Uint8Array[]> {
  if (dir === undefined) return [];
  try {
    const files = folderSource(pathOf(dir), disk);
    const manifest = await files(MANIFEST_PATH);
    return manifest === undefined ? [] : await readTopics(files, parseManifest(manifest).topics);
  } catch (error) {
    if (error instanceof ProofError || error instanceof QuorumcastError) return [];
    throw error;
  }
}

function unusable(dir: string, { recovered }: ClusterDefinition, cause: ProofError): QuorumcastError {
  const remedy =
    recovered === undefined
      ? 'name another backup of this cluster, or start without one: the member then gets its state from its peers'
      : 'name the source that `quorumcast cluster recover` used, or start without one if another member has it';
  return new QuorumcastError('ERR_CONFIG', `this member cannot start from ${dir}: ${cause.message}`, {
    hint: cause.reason === 'missing' ? `${remedy}. A service of systemd may not see /home and /tmp` : remedy,
    cause,
  });
}

/**
 * Refuses an empty member if the backup shows that it has already run in this epoch, or that the epoch is over. It
 * could contradict its earlier messages, and a quorum of such members would fork the record.
 */
function refuseReturn(backup: Backup, { epoch }: ClusterDefinition, name: string): void {
  const last = backup.definition.epoch;
  if (last < epoch || (last === epoch && !backup.signers.some((signer) => signer.name === name))) return;
  const shows = last > epoch ? `that epoch ${epoch} is over` : `that ${name} has run in epoch ${epoch}`;
  throw new QuorumcastError('ERR_STATE_LOST', `the backup shows ${shows}, and this data directory is empty`, {
    hint:
      'a backup lacks the votes that a member has sent, so no member can resume from it in the same epoch. One member returns in the next epoch ' +
      '(docs/clusters/guides/operations.md, "A member lost its disk"); if too few are left for that, use `quorumcast cluster recover`',
  });
}
