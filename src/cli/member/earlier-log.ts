// `cluster recover` reads a member's earlier log if `--cluster` names a definition from before a recovery. That corrects a
// mistaken recovery. But the installed definition is always that old, so the choice may also be an accident.

import { bytesEqual } from '../../base/bytes.ts';
import { visible } from '../../base/visible.ts';
import type { ClusterDefinition } from '../../clusters/host/membership/definition/definition.ts';
import { reachOfLog } from '../../clusters/member/backup/stopped-member.ts';
import { logBeforeRecovery, logsIn, type MemberLog } from '../service/logs.ts';

/** A data directory whose newest log is not read. */
export interface EarlierLog {
  /** The data directory. */
  readonly root: string;
  /** The log that is read. */
  readonly log: MemberLog;
  /** The log in which the member has run last. */
  readonly newest: MemberLog;
  /** The recovery through which the newest log continues the one that is read. */
  readonly recovery: ClusterDefinition | undefined;
}

/** Returns undefined if no recovery came after `chosen` in this data directory. @throws QuorumcastError ERR_DATA_DIR */
export async function earlierLogIn(root: string, chosen: ClusterDefinition): Promise<EarlierLog | undefined> {
  const logs = await logsIn(root);
  const [log, newest] = [logBeforeRecovery(logs, chosen), logs.at(-1)];
  if (log === undefined || newest === undefined) return undefined;
  const recoveries = logs.slice(logs.indexOf(log) + 1).flatMap(({ recovery }) => recovery ?? []);
  // Of several recoveries from one log, the last has replaced the others.
  const last = recoveries.findLast(({ previous }) =>
    log.definitions.some(({ digest }) => previous !== undefined && bytesEqual(digest, previous)),
  );
  return { root, log, newest, recovery: last ?? recoveries[0] };
}

/** What a recovery changes, compared with the log in which a member has run last. */
export interface Trade {
  /** The messages of that log that become void. */
  readonly lost: number;
  /** The messages that the recovery keeps, and that log lacks. */
  readonly regained: number;
  /** Whether it keeps a machine that an earlier recovery has dropped. */
  readonly regainsMachine?: boolean;
}

/** @throws QuorumcastError */
export async function tradeOf({ newest, recovery }: EarlierLog, next: ClusterDefinition): Promise<Trade> {
  const [before, now] = [recovery?.recovered, next.recovered];
  if (before === undefined || now === undefined) return { lost: 0, regained: 0 };
  const common = Math.min(before.ordered, now.ordered);
  const regained = now.ordered - common;
  const regainsMachine = now.machines.some(({ name }) => before.machines.every((kept) => kept.name !== name));
  const { index } = await reachOfLog(newest.dir).catch((error: unknown) => {
    // A correction needs nothing from the log that it replaces.
    if (regained > 0 || regainsMachine) return { index: common };
    throw error;
  });
  return { lost: Math.max(0, index - common), regained, regainsMachine };
}

export function unreadText({ root, newest }: EarlierLog): string {
  return `${visible(root)} has a later log, of epoch ${newest.present.epoch}, which is not read: --cluster names a definition from before its recovery`;
}
