// A revision is a version of the machine's own behaviour, as opposed to that of the rules: docs/protocols/machine.md, "Revisions".

/** Limits on what one call of the rules reads. Lengths count the characters of keys and values. */
export interface ReadLimits {
  /** Each `get`, each `range` and each entry of a range is one read. */
  readonly reads: number;
  readonly length: number;
  readonly rangeLength: number;
  /** The characters `[`, `{` and `,` in the values of one range. Parsed JSON can take twenty times the memory of its text. */
  readonly rangeParts: number;
}

const MIB = 1_048_576;

/** What a revision decides. Changing an entry would change the outcomes of stored machines: add a revision instead. */
export interface Revision {
  readonly number: number;
  readonly limits: ReadLimits;
  /** Whether the guard also refuses odd dates, odd URLs and the clock of `Temporal`. */
  readonly hasStrictGuard: boolean;
  /** Returns what counts of a call's cost, if the place where the call ended may differ between processes. */
  readonly costOf: (cost: Cost, cutBy: Cut) => Cost;
}

/** What a call of the rules adds to the next seal, and what else it adds to its member's debt. */
export interface Cost {
  readonly work: number;
  readonly readWork: number;
}

/** What has ended a call early: a limit on reads or writes, or the end of the stack, in a method of `tx` or elsewhere. */
export type Cut = 'limit' | 'stack-in-tx' | 'stack';

/**
 * Every machine begins here. Earlier releases apply this revision without any limit on reads, and charge a stack overflow for
 * whatever it has done. So this departs from them only where they hang, run out of memory or differ among themselves. They agree
 * on the cost of a recursion that does not use the state.
 */
export const FIRST_REVISION: Revision = {
  number: 1,
  hasStrictGuard: false,
  limits: {
    reads: 5_000_000,
    length: 1_024 * MIB,
    rangeLength: 128 * MIB,
    rangeParts: Number.POSITIVE_INFINITY,
  },
  costOf: (cost, cutBy) =>
    cutBy === 'stack-in-tx' ? { work: levelled(cost.work), readWork: levelled(cost.readWork) } : cost,
};

/** Recursion that reads or writes at each level costs more than the threshold on any stack, and typically about the flat amount. */
function levelled(work: number): number {
  return work > 32_768 ? 262_144 : work;
}

export const LATEST_REVISION: Revision = {
  number: 2,
  hasStrictGuard: true,
  limits: { reads: 200_000, length: 64 * MIB, rangeLength: 64 * MIB, rangeParts: 4_000_000 },
  // One recursion can end at the limit in one process and with the stack in another, so both cost the same.
  costOf: () => ({ work: 2 * MIB, readWork: 0 }),
};

/** Undefined if this program does not know it. */
export function revisionNumbered(number: number): Revision | undefined {
  return [FIRST_REVISION, LATEST_REVISION].find((revision) => revision.number === number);
}

/**
 * A member votes for the latest revision by a `ready` with this fingerprint. Earlier releases store that like any other `ready`,
 * so votes leave the same root at all members until they win.
 */
export const REVISION_VOTE = '5e715105e715105e715105e715100002';
