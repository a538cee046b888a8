/** The version of the ordering protocol, as the cluster definition names it. */
export type OrderVersion = 1 | 2 | 3 | 4 | 5 | 6 | 7 | 8 | 9;

/** The version that new clusters get. */
export const ORDER_VERSION = 9;

/**
 * How an older version differs from today's. Under `ORDER_VERSION` every flag is false, so a reader of today's order
 * skips what they guard. Members must agree on all of them, so a released row never changes.
 */
export interface OrderQuirks {
  /** Leaders propose only delivered instances, and a mark that expects others is ignored. */
  readonly expectsNothing: boolean;
  /** Timeouts are fixed, and do not follow the links. */
  readonly hasFixedTimeouts: boolean;
  /** Members do not report their rounds, so one whose order stands still votes for marks of any round. */
  readonly reportsNoRounds: boolean;
  /** The suspension of a leader moves the turns of all members. */
  readonly shiftsAllTurns: boolean;
  /** A cut does not depend on the marks of the round before: they suspend no late leader, and choose no successor. */
  readonly cutsWithoutBasis: boolean;
  /** A member waits for the leader's mark even in a round that is decided. */
  readonly awaitsDecidedLeader: boolean;
  /** Members limit only what they leave unordered themselves, so faulty ones can fill the logs. */
  readonly limitsOnlyOwnBacklog: boolean;
  /** A cut has two parts: what f+1 marks have seen, and then the rest without the leader's own instances. */
  readonly ordersWitnessedFirst: boolean;
  /** All members doubt a sender on the leader's word, for a fixed number of rounds. */
  readonly doubtsOnHearsay: boolean;
  /** Leaders expect instances also after a round without a cut. */
  readonly expectsAfterFailedRound: boolean;
  /** A member with nothing to order does not mark a round that is decided. */
  readonly leavesDecidedRoundOpen: boolean;
  /** Leaders do not wait for a message that is about to arrive. */
  readonly neverLingers: boolean;
  /** The order receives the first END of each stream. */
  readonly ordersFirstEnd: boolean;
  /** A change of rules leaves a machine at its revision. */
  readonly keepsMachineRevision: boolean;
  /** A member may run a release that keeps histories beyond their age limit. */
  readonly mayKeepExpiredHistory: boolean;
  /** Machines have a quarter of the memory for the ids of signed commands. */
  readonly hasLessMemoryForIds: boolean;
  /** Machines remember only each member's latest idempotency keys. */
  readonly forgetsKeys: boolean;
  /** A plain object keeps what a command has changed before it threw, and is saved as JSON would have it. */
  readonly undoesNoThrow: boolean;
  /** A plain object is saved even if it does not load as it was, and an `apply` that returns a promise has succeeded. */
  readonly savesLossily: boolean;
}

const TODAY = flagsOf(ORDER_VERSION);

/** The differences of this version from today's. No other code decides how a version behaves. */
export function quirksOf(version: number): OrderQuirks {
  return version === ORDER_VERSION ? TODAY : flagsOf(version);
}

function flagsOf(version: number): OrderQuirks {
  return {
    expectsNothing: version < 2,
    hasFixedTimeouts: version < 3,
    reportsNoRounds: version < 3,
    shiftsAllTurns: version < 3,
    cutsWithoutBasis: version < 3,
    awaitsDecidedLeader: version < 3,
    limitsOnlyOwnBacklog: version < 4,
    ordersWitnessedFirst: version === 3 || version === 4,
    doubtsOnHearsay: version < 5,
    expectsAfterFailedRound: version < 5,
    leavesDecidedRoundOpen: version < 5,
    neverLingers: version < 5,
    ordersFirstEnd: version < 6,
    keepsMachineRevision: version < 6,
    mayKeepExpiredHistory: version < 6,
    hasLessMemoryForIds: version < 7,
    forgetsKeys: version < 8,
    undoesNoThrow: version < 8,
    savesLossily: version < 9,
  };
}
