import { QuorumcastError } from '../../../base/quorumcast-error.ts';
import { reasonOf } from '../../../base/reason.ts';
import type { GroupClock } from '../../member/clock.ts';
import { forGroups } from '../../member/errors.ts';
import type { GroupPlatform } from '../../platforms/platform.ts';
import type { Invitation } from '../invitation.ts';
import type { TableStore } from './table-store.ts';
import type { TableOptions } from './types.ts';

/** The options of a table, checked and completed. */
export type TablePlan = TableOptions & { readonly unanimousUpTo: number; readonly seatsMin: number };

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
  if (cause instanceof QuorumcastError) return forGroups(cause);
  // The storage wraps its errors, so this one comes from `play`, `confirm` or a transport.
  return new QuorumcastError('ERR_USAGE', `a function of the program threw: ${reasonOf(cause)}`, { cause });
}
