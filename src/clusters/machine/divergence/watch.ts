import { aborter } from '../../../base/abort.ts';
import type { Divergence } from '../../../node/calls/machines.ts';
import type { Applier } from '../apply/applier.ts';
import type { EpochMembers } from '../executor/model/steps.ts';
import type { Peers } from '../messaging/peers.ts';
import type { OutcomeLog } from '../outcomes/outcome-log.ts';
import { LogComparison } from './comparison.ts';
import { investigate, type Sources } from './divergence.ts';

/**
 * A member that diverges again after this many repairs is assumed to run a different program, and is not repaired
 * again.
 */
const REPAIRS_MAX = 3;
/** The count of repairs (fetches of the majority's state after a divergence) is reset after a day without one. */
const REPAIRS_MS = 86_400_000;

/** Counts the repairs of one replica. A restart resets the count, since the operator may have fixed the program. */
export class RepairCounter {
  #count = 0;
  #lastMs = 0;

  count(nowMs: number): number {
    return nowMs - this.#lastMs > REPAIRS_MS ? 0 : this.#count;
  }

  add(nowMs: number): void {
    this.#count = this.count(nowMs) + 1;
    this.#lastMs = nowMs;
  }
}

export interface WatchOptions extends Sources {
  readonly applier: Applier;
  readonly log: OutcomeLog;
  readonly base: number;
  readonly peers: Peers;
  readonly repairs: RepairCounter;
  /** Called once the investigation has found where this member differs. */
  readonly onLocated: (divergence: Divergence) => void;
}

/** The size of a majority: more than half of the members, and more than f. */
export function majorityOf({ names, f }: EpochMembers): number {
  return Math.max(f + 1, Math.floor(names.length / 2) + 1);
}

/**
 * Watches one outcome log for divergence, and decides whether to repair the state. `ApplyingPhase` creates one for
 * each outcome log, and calls `tick` regularly. On a divergence the watch marks the applier as diverged, investigates
 * where the states differ, and then waits for a majority with one state.
 *
 * A diverged member answers no calls, but keeps applying and comparing. That way it notices when a majority agrees with
 * it after all, or offers another state that it can fetch.
 */
export class DivergenceWatch {
  readonly comparison: LogComparison;
  readonly #options: WatchOptions;
  /** The current divergence, recorded by the first `tick` that handles it. */
  #case: { readonly sinceIndex: number; readonly isExhausted: boolean; hasMajority: boolean } | undefined;
  #isInvestigating = false;
  #canBeOutvoted = false;
  readonly #ending = aborter();

  constructor(options: WatchOptions) {
    const { log, base, peers, clock } = options;
    this.#options = options;
    const compared = {
      base,
      get size() {
        return log.base === base ? log.size : 0;
      },
      rootAt: (size: number) => log.rootAt(size),
    };
    this.comparison = new LogComparison(compared, peers, clock);
  }

  /**
   * True if the members that differ from this one form no majority, so no repair is possible. Requesting new seals
   * would not change that.
   */
  get isStalemate(): boolean {
    return !this.#isInvestigating && !this.#canBeOutvoted;
  }

  close(): void {
    this.#ending.abort();
  }

  get remedy(): 'undecided' | 'repairing' | 'exhausted' {
    if (this.#case?.hasMajority !== true) return 'undecided';
    return this.#case.isExhausted ? 'exhausted' : 'repairing';
  }

  /**
   * The lowest index at which the peers' seals are needed to investigate or repair a divergence;
   * undefined if none are needed.
   */
  get wantsSealsFrom(): number | undefined {
    return this.remedy === 'exhausted' && !this.#isInvestigating ? undefined : this.#case?.sinceIndex;
  }

  get isInvestigating(): boolean {
    return this.#isInvestigating;
  }

  /** Returns true if this member must fetch the state of the majority now. */
  tick(epoch: EpochMembers): boolean {
    const { applier, log, search, repairs, clock, onLocated } = this.#options;
    const { comparison } = this;
    comparison.tick(epoch.number);
    const dissent = comparison.judge(epoch.names.length, epoch.f);
    log.review(comparison.differing.length <= epoch.f);
    if (dissent !== undefined && applier.diverged === undefined)
      applier.setDiverged({ ...dissent, index: undefined, at: undefined, keys: [] });
    const { diverged } = applier;
    const majority = majorityOf(epoch);
    this.#canBeOutvoted = (dissent?.members.length ?? 0) >= majority;
    if (diverged === undefined || this.#isInvestigating || !applier.hasReplayed) return false;
    if (dissent === undefined && comparison.agreeing(diverged.size) >= majority) {
      applier.setDiverged(undefined);
      this.#case = undefined;
      return false;
    }
    if (dissent === undefined) return false;
    if (this.#case === undefined) {
      const isExhausted = repairs.count(clock.nowMs()) >= REPAIRS_MAX;
      this.#case = { sinceIndex: applier.index, isExhausted, hasMajority: false };
      if (diverged.at === undefined) {
        this.#isInvestigating = true;
        void investigate({ ...this.#options, comparison, f: epoch.f }, dissent, this.#ending.signal).then(
          (found) => {
            this.#isInvestigating = false;
            if (applier.diverged === undefined || this.#ending.signal.aborted) return;
            applier.setDiverged(found);
            onLocated(found);
          },
        );
        return false;
      }
    }
    if (this.#canBeOutvoted && search.best(this.#case.sinceIndex, majority) !== undefined)
      this.#case.hasMajority = true;
    // Enough peers have offered a seal at one index, but they disagree with each other, so they form no majority.
    else if (search.showing(this.#case.sinceIndex) >= dissent.members.length) this.#canBeOutvoted = false;
    return this.remedy === 'repairing';
  }
}
