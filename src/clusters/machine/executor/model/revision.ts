// A revision is a version of the machine's own behaviour, as opposed to that of the rules: src/clusters/machine/executor/README.md#revisions.

import { quirksOf } from '../../../../protocol/order/versions.ts';

/** Limits on what one call of the rules reads. Lengths count the characters of keys and values. */
export interface ReadLimits {
  /** Each `get`, each `range` and each entry of a range is one read. */
  readonly reads: number;
  readonly length: number;
  readonly rangeLength: number;
  /**
   * The limit on the characters `[`, `{` and `,` in the values of one range. Parsed JSON can take twenty times the
   * memory of its text.
   */
  readonly rangeParts: number;
}

const MIB = 1_048_576;

/**
 * The behaviour that a revision defines. Never change a released revision, since that would change the outcomes of
 * stored machines. Add a new one instead.
 */
export interface Revision {
  readonly number: number;
  readonly limits: ReadLimits;
  /** Whether the determinism guard also refuses unusual dates, unusual URLs and the clock of `Temporal`. */
  readonly hasStrictGuard: boolean;
  /**
   * The maximum call depth at which rules passed as functions may use `tx`. If there is a limit, rules also cannot
   * catch a stack overflow inside `tx`.
   */
  readonly depthMax: number | undefined;
  /**
   * How `context.log` appears to rules passed as functions: `hidden` is not enumerable, and `unstored` is enumerable
   * but is omitted when the context is stored in a value or result.
   */
  readonly log: 'hidden' | 'enumerable' | 'unstored';
  /**
   * Whether an `onTick` that declares this many parameters receives a context. Existing rules may use the third
   * parameter for another purpose.
   */
  readonly givesTickContext: (length: number) => boolean;
  /**
   * Whether each member's work is capped, however many bytes it sends, until f+1 members renew the allowances. See
   * `Debts`.
   */
  readonly hasRenewals: boolean;
  /** Whether commands wait until the clock reports show that the agreed time is recent. */
  readonly checksFreshness: boolean;
  /**
   * Whether new agreed rules are first checked against the existing state, so that their `migrate` runs only on the
   * state that it was written for.
   */
  readonly plansMigrations: boolean;
  /** Whether rules with a leftover `migrate` take effect without running it, instead of being refused. */
  readonly skipsLeftovers: boolean;
  /** Whether f+1 members can waive the 2f+1 clock reports that rules with regular ticks need. */
  readonly hasClockWaivers: boolean;
  /** Returns the cost to charge for a call that was cut short at a point that may differ between processes. */
  readonly costOf: (cost: Cost, cutBy: Cut) => Cost;
}

/**
 * The cost of a call of the rules. `work` counts towards the next seal and towards the sender's work
 * limit (see `Debts`); `readWork` counts only towards that limit.
 */
export interface Cost {
  readonly work: number;
  readonly readWork: number;
}

/**
 * The reason why a call ended early: a limit on reads or writes, or a stack overflow inside or outside a method of
 * `tx`.
 */
export type Cut = 'limit' | 'stack-in-tx' | 'stack';

/**
 * The revision of a machine that has never switched to a later one. Earlier releases run it without read limits, and
 * charge a call that overflows the stack for all its work. This implementation differs from them only where they hang,
 * run out of memory or disagree with each other. They do agree on the cost of a recursion that does not use the state,
 * so that cost is unchanged.
 */
export const FIRST_REVISION: Revision = {
  number: 1,
  hasStrictGuard: false,
  depthMax: undefined,
  log: 'hidden',
  givesTickContext: (length) => length > 2,
  hasRenewals: false,
  checksFreshness: false,
  plansMigrations: false,
  skipsLeftovers: false,
  hasClockWaivers: false,
  limits: {
    reads: 5_000_000,
    length: 1_024 * MIB,
    rangeLength: 128 * MIB,
    rangeParts: Number.POSITIVE_INFINITY,
  },
  costOf: (cost, cutBy) =>
    cutBy === 'stack-in-tx' ? { work: levelled(cost.work), readWork: levelled(cost.readWork) } : cost,
};

/**
 * Replaces a large cost with a flat amount, so that a call that overflows the stack costs the same at members with
 * different stack sizes. A recursion that reads or writes at each level exceeds the threshold at any stack size, and
 * typically costs about the flat amount.
 */
function levelled(work: number): number {
  return work > 32_768 ? 262_144 : work;
}

/** Agreed rules need at least this revision. */
export const SECOND_REVISION: Revision = {
  number: 2,
  hasStrictGuard: true,
  depthMax: undefined,
  log: 'enumerable',
  givesTickContext: () => true,
  hasRenewals: false,
  checksFreshness: false,
  plansMigrations: false,
  skipsLeftovers: false,
  hasClockWaivers: false,
  limits: { reads: 200_000, length: 64 * MIB, rangeLength: 64 * MIB, rangeParts: 4_000_000 },
  // Charge a flat cost for any call that was cut short. The same recursion can hit the limit in one process and
  // overflow the stack in another, and both must cost the same.
  costOf: () => ({ work: 2 * MIB, readWork: 0 }),
};

export const THIRD_REVISION: Revision = {
  ...SECOND_REVISION,
  number: 3,
  depthMax: 1_000,
  log: 'unstored',
  givesTickContext: (length) => length !== 2,
  hasRenewals: true,
  checksFreshness: true,
  plansMigrations: true,
};

/**
 * Accepts two things that revision 3 refuses. Earlier releases cannot run it, so a machine takes it only when it meets
 * one of them: see `SKIPS_LEFTOVER_MARK` and `CLOCK_WAIVER`.
 */
export const FOURTH_REVISION: Revision = {
  ...THIRD_REVISION,
  number: 4,
  skipsLeftovers: true,
  hasClockWaivers: true,
};

const REVISIONS = [FIRST_REVISION, SECOND_REVISION, THIRD_REVISION, FOURTH_REVISION];

/**
 * Returns the revision that a change of rules switches to under this version of the ordering protocol; undefined if the
 * revision stays. Order version 6 was released with revision 3, so every member of such an epoch can run that revision.
 */
export function revisionFor({
  orderVersion = 1,
}: {
  readonly orderVersion?: number | undefined;
}): Revision | undefined {
  return quirksOf(orderVersion).keepsMachineRevision ? undefined : THIRD_REVISION;
}

/** Returns the revision of a machine after a change of rules in this epoch. A revision never decreases. */
export function revisionAfter(present: Revision, epoch: Parameters<typeof revisionFor>[0]): Revision {
  const offered = revisionFor(epoch) ?? present;
  return offered.number > present.number ? offered : present;
}

/** Returns undefined if this program does not know the revision. */
export function revisionNumbered(number: number): Revision | undefined {
  return REVISIONS.find((revision) => revision.number === number);
}

/**
 * Members of release 0.4.0 vote for revision 2 by sending `ready` with this fingerprint. This release sends no such
 * vote, but counts those in stored orders and in mixed clusters.
 */
export const REVISION_VOTE = '5e715105e715105e715105e715100002';

/**
 * The build writes this comment into rules that have a `migrate` and no `stateVersion`. It lets a machine take revision
 * 4 where revision 3 would refuse them. No file in the stored orders of earlier releases has it, so those replay as before.
 */
export const SKIPS_LEFTOVER_MARK = '// quorumcast: a migration that has run is skipped (revision 4)';

/**
 * The revisions that a rules file names in comments of that form. A later revision must come with such a comment or with a
 * version of the order, so that a replay which does not know it can refuse.
 */
export function markedRevisions(file: string): number[] {
  return [...file.matchAll(/^\/\/ quorumcast: .{0,200} \(revision (\d{1,9})\)$/gm)].map(([, number]) =>
    Number(number),
  );
}

/**
 * A `ready` with this fingerprint says that fewer than 2f+1 members run the machine, so that commands should not wait for
 * that many clock reports. Until f+1 members have sent it, it is stored like any other `ready`, as earlier releases do.
 */
export const CLOCK_WAIVER = '5e715105e715105e715105e715100004';
