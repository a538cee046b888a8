import { ProofError } from '../../proof/index.ts';
import type { Ports } from '../../runtime/index.ts';
import { type Backup, openBackup, seedStates } from '../backup/index.ts';
import type { NodeOptions } from '../client/api.ts';
import { loggerOf, pathOf } from '../client/options.ts';
import type { ClusterDefinition } from '../membership/cluster/index.ts';
import { QuorumcastError } from '../platform/errors.ts';
import type { Host } from './surroundings.ts';

const REPORT_MS = 5_000;

/**
 * Gives a member the states of its `fromBackup` before its first start. The record is read from there while it runs.
 * @throws QuorumcastError ERR_CONFIG if the backup is damaged or of another cluster
 */
export async function startFromBackup(
  options: NodeOptions,
  { definition, name }: { readonly definition: ClusterDefinition; readonly name: string },
  storage: Ports<ClusterDefinition>['storage'],
  { disk, clock }: Host,
): Promise<void> {
  if (options.fromBackup === undefined) return;
  const dir = pathOf(options.fromBackup);
  const logger = loggerOf(options);
  let reportedMs = clock.nowMs();
  try {
    const backup = await openBackup(dir, { origin: definition.record?.origin ?? 'none', disk });
    refuseReturn(backup, definition, name);
    const machines = await seedStates(backup, {
      storage,
      definition,
      signal: options.signal,
      onProgress: ({ what, done, total }) => {
        if (clock.nowMs() - reportedMs < REPORT_MS) return;
        reportedMs = clock.nowMs();
        logger?.info('backup.loading', { reason: `${done} of ${total} ${what}` });
      },
    });
    if (machines.length > 0) logger?.info('backup.loaded', { dir, index: backup.end.index, machines });
  } catch (cause) {
    if (!(cause instanceof ProofError)) throw cause;
    throw new QuorumcastError('ERR_CONFIG', `this member cannot start from ${dir}: ${cause.message}`, {
      hint: 'name another backup of this cluster, or start without one: the peers then give all',
      cause,
    });
  }
}

/** With an empty log such a member would say other things than before, and a quorum of them would fork the record. */
function refuseReturn(backup: Backup, { epoch }: ClusterDefinition, name: string): void {
  const last = backup.definition.epoch;
  if (last < epoch || (last === epoch && !backup.signers.some((signer) => signer.name === name))) return;
  const shows = last > epoch ? `that epoch ${epoch} is over` : `that ${name} has run in epoch ${epoch}`;
  throw new QuorumcastError('ERR_STATE_LOST', `the backup shows ${shows}, and this data directory is empty`, {
    hint:
      'a backup has no votes, so nobody goes on with it in the same epoch. One member returns in the next epoch ' +
      '(docs/operations.md, "A member lost its disk"); if too few are left for that, use `quorumcast cluster recover`',
  });
}
