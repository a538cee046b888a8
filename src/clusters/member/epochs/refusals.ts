import { WIRE_VERSION_ORDER_9 } from '../../../base/codec/frame.ts';
import { QuorumcastError } from '../../../host/platform/errors.ts';
import type { Node } from '../../../node/node.ts';
import type { ClusterDefinition } from '../../host/membership/definition/definition.ts';

/** The error for a node that is given the next definition `next` while it is already switching to `before`. */
export function alreadySwitchingError(before: ClusterDefinition, next: ClusterDefinition): QuorumcastError {
  return new QuorumcastError(
    'ERR_CLUSTER_MISMATCH',
    `this node is already switching to ${before.shortDigest}, not to ${next.shortDigest}: a member ends an epoch once, so it cannot accept another next definition`,
    {
      hint:
        'give all members the same file; `quorumcast cluster diff` shows the differences.  ' +
        'Only a definition that gives up more members can replace it',
    },
  );
}

/** The error for a member that took part in the epoch and now starts with an empty data directory. */
export function alreadyJoined(
  cluster: ClusterDefinition,
  names: readonly string[],
  dir: string,
): QuorumcastError {
  return new QuorumcastError(
    'ERR_STATE_LOST',
    `${dir} is empty, but ${names.join(', ')} know a log of this member in epoch ${cluster.epoch}: the data directory is the wrong one, or its data was lost`,
    {
      hint:
        'start it with the data directory that it had (a relative path depends on the folder it is started from); ' +
        'if that is lost, the member needs a new key in the next epoch: docs/clusters/guides/operations.md, "A member lost its disk"',
    },
  );
}

/**
 * The error for a new member whose epoch ended before it had downloaded the history. Past epochs with `changes: 'all'`
 * are downloaded over links to peers, which no longer connect in an ended epoch.
 */
export function overBeforeDownload({ epoch }: ClusterDefinition, dir: string): QuorumcastError {
  return new QuorumcastError(
    'ERR_CLUSTER_MISMATCH',
    `epoch ${epoch} has ended before this member had the history`,
    {
      hint: `this member has sent nothing from ${dir}: start it with an empty data directory and the definition in force, which \`quorumcast cluster fetch\` gets at another member`,
    },
  );
}

/**
 * Refuses to start in a later epoch without a data directory. Only a member with one learns where the streams begin;
 * any other would number messages from 1. Also refuses a cluster that has chosen changes with a quorum, which would leave this
 * member behind. A cluster with agreed rules has those by default, so its members may still run in memory.
 * @throws QuorumcastError ERR_DATA_DIR
 */
export function refuseJoiningInMemory(
  { epoch, previous, changes, agreedRules }: ClusterDefinition,
  dataDir: string | false,
): void {
  if (dataDir !== false) return;
  if (previous === undefined && changes === 'quorum' && agreedRules.length === 0)
    throw new QuorumcastError(
      'ERR_DATA_DIR',
      'a member of a cluster that changes with a quorum needs a data directory',
      {
        hint: 'name one with `dataDir` or --data-dir: a member in memory cannot follow a change',
      },
    );
  if (previous === undefined) return;
  throw new QuorumcastError(
    'ERR_DATA_DIR',
    `a member cannot start in epoch ${epoch} without a data directory`,
    {
      hint: 'name one with `dataDir` or --data-dir: in memory a member can start only in the first epoch of a cluster',
    },
  );
}

/** The error for starting a recovered definition with the data directory of another definition. */
export function usedBeforeRecovery(
  dir: string,
  found: ClusterDefinition,
  given: ClusterDefinition,
): QuorumcastError {
  return new QuorumcastError(
    'ERR_DATA_DIR',
    `${dir} belongs to epoch ${found.epoch} (${found.shortDigest}), and epoch ${given.epoch} (${given.shortDigest}) is a recovered one, which cannot continue an existing log`,
    {
      hint: 'keep that directory, and start with an empty one and --from-backup: docs/clusters/guides/backup.md, "More than f members lost"',
    },
  );
}

/** The error for a member that may not read earlier epochs. `folder` holds its download. */
export function refusedError(
  { committee }: ClusterDefinition,
  names: readonly string[],
  folder: string,
): QuorumcastError {
  const [who, verb, whose] =
    names.length === 1 ? [names[0], 'does', 'its operator'] : [names.join(', '), 'do', 'their operators'];
  return new QuorumcastError(
    'ERR_HISTORY_REFUSED',
    `${who} ${verb} not let this member read earlier epochs, and f+1 = ${committee.quorums.adopt} members must`,
    {
      hint:
        `ask ${whose} to name this member in the setting \`historyFor\` and to restart; ` +
        `to join without the history, remove ${folder} and start without \`history\``,
      retryable: true,
    },
  );
}

/** The error for a member that the next definition gives up, so that the others continue without it. */
export function givenUpError(next: ClusterDefinition, name: string, dir: string): QuorumcastError {
  return new QuorumcastError(
    'ERR_NOT_A_MEMBER',
    `epoch ${next.epoch} (${next.shortDigest}) gives up "${name}" (evicts it): the others continue without this key and this log`,
    {
      hint:
        next.memberNamed(name) === undefined
          ? `stop it; to take part again it joins a later epoch with a new key and an empty data directory`
          : `start it with its new key and an empty data directory instead of ${dir}`,
    },
  );
}

/**
 * Returns an error if `next` adopts a version of the order that some member's release cannot read. A faulty member that
 * claims such a release blocks only this upgrade, and can be removed without it.
 */
export function unupgradedError(node: Node, next: ClusterDefinition): QuorumcastError | undefined {
  if (next.orderVersion < 9 || node.current.definition.orderVersion >= next.orderVersion) return undefined;
  const names = node.machines
    .peersBelow(WIRE_VERSION_ORDER_9)
    .filter(
      (name) => node.current.definition.memberNamed(name) !== undefined && !next.givenUp.includes(name),
    );
  if (names.length === 0) return undefined;
  const [verb, whom] = names.length === 1 ? ['runs', 'it'] : ['run', 'them'];
  return new QuorumcastError(
    'ERR_CLUSTER_MISMATCH',
    `${names.join(', ')} ${verb} an earlier release, which does not know version ${next.orderVersion} of the order`,
    { hint: `upgrade ${whom}; the same definition then works`, retryable: true },
  );
}
