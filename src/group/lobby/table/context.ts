import { QuorumcastError } from '../../../base/quorumcast-error.ts';
import { reasonOf } from '../../../base/reason.ts';
import type { GroupClock } from '../../member/clock.ts';
import { forGroups, type Hints } from '../../member/errors.ts';
import type { GroupPlatform } from '../../platforms/platform.ts';
import type { Invitation } from '../invitation.ts';
import type { WithChecks } from './checks.ts';
import type { TableStore } from './table-store.ts';
import type { TableOptions } from './types.ts';

/** The seat has been read by then, so the damage is in the storage of a sitting's group. */
const HINTS: Hints = {
  ERR_STORAGE_CORRUPT:
    'this member keeps its seat, and returns by itself after the next game or change of seats. If the others cannot do without it, begin a new table',
};

/** The options of a table, checked and completed. */
export type TablePlan = TableOptions &
  WithChecks<boolean> & { readonly unanimousUpTo: number; readonly seatsMin: number };

/** What all parts of a table share. */
export interface TableContext {
  readonly options: TablePlan;
  readonly invitation: Invitation;
  readonly platform: GroupPlatform;
  readonly clock: GroupClock;
  readonly store: TableStore;
  /** Runs a task after those that wait, unless the table has ended by then. An error ends the table. */
  enqueue(task: () => unknown): void;
  /** Tells the developer of a failure that does not end the table. */
  log(what: string, error: unknown): void;
}

export function usage(message: string, hint = ''): QuorumcastError {
  return new QuorumcastError('ERR_USAGE', message, { hint });
}

export function errorOf(cause: unknown): QuorumcastError {
  if (cause instanceof QuorumcastError) return forGroups(cause, HINTS);
  // The storage wraps its errors, so this one comes from `play`, `confirm` or a transport.
  return new QuorumcastError('ERR_USAGE', `a function of the program threw: ${reasonOf(cause)}`, { cause });
}
