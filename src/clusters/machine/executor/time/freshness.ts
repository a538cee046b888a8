import type { EpochMembers } from '../model/steps.ts';

/** Ticks whose clock readings differ by at most this much count as sent at the same time. */
const SPREAD_MS = 5_000;
/** How many consecutive ticks of a member are remembered. Members tick once a second. */
const TICKS_KEPT = 6;

/** The last clock report of a member. */
interface Report {
  readonly ms: number;
  /**
   * The indexes in the order of the member's last consecutive clock reports (ticks), oldest first; empty if it has
   * stopped reporting.
   */
  readonly ticks: readonly number[];
}

/** `Freshness` as JSON, with members in the order of their names. */
export interface SavedFreshness {
  readonly freshness?: {
    readonly epoch: number;
    readonly reports: readonly (readonly [string, Report])[];
    readonly heard?: readonly string[] | undefined;
  };
}

type Interval = readonly [from: number, to: number];

/**
 * Decides from the members' clock reports whether the agreed time is recent enough for commands. It is part of the
 * replicated state from revision 3 on. See src/clusters/machine/executor/README.md#time-on-demand.
 */
export class Freshness {
  #epoch: number;
  readonly #reports: Map<string, Report>;
  /** Set after `interrupt`: the members whose first report since then has arrived and was ignored. */
  #heard: Set<string> | undefined;
  /** The cached result of `#countAwake`, which is needed for every command and changes only with the reports. */
  #awake: number | undefined;

  constructor({ freshness }: SavedFreshness = {}) {
    this.#epoch = freshness?.epoch ?? 0;
    this.#reports = new Map(freshness?.reports);
    this.#heard = freshness?.heard && new Set(freshness.heard);
  }

  save(): SavedFreshness {
    if (this.#epoch === 0 && this.#heard === undefined) return {};
    const reports = [...this.#reports].sort(([a], [b]) => (a < b ? -1 : 1));
    return { freshness: { epoch: this.#epoch, reports, heard: this.#heard && [...this.#heard].sort() } };
  }

  /**
   * Forgets all reports, because the members may have been unable to report for a long time. Each member's next report
   * may have been in flight all that time, so it does not count either.
   */
  interrupt(): void {
    this.#reports.clear();
    this.#awake = undefined;
    this.#heard = new Set();
  }

  /**
   * Records a clock reading that was ordered at this index. `isTicking` is true if the sender promises further reports.
   */
  record(from: string, ms: number, isTicking: boolean, index: number, epoch: EpochMembers): void {
    if (epoch.number !== this.#epoch && this.#epoch !== 0) this.interrupt();
    this.#epoch = epoch.number;
    if (this.#heard?.has(from) === false) {
      this.#heard.add(from);
      return;
    }
    this.#awake = undefined;
    const earlier = this.#reports.get(from)?.ticks ?? [];
    this.#reports.set(from, { ms, ticks: isTicking ? [...earlier, index].slice(-TICKS_KEPT) : [] });
  }

  hasReported(member: string, epoch: EpochMembers): boolean {
    return epoch.number === this.#epoch && this.#reports.has(member);
  }

  isTicking(member: string, epoch: EpochMembers): boolean {
    return epoch.number === this.#epoch && (this.#reports.get(member)?.ticks.length ?? 0) > 0;
  }

  /**
   * For rules with a fixed tick interval: whether 2f+1 members, and so f+1 correct ones, have reported their clocks
   * since `interrupt` last discarded the reports.
   */
  hasQuorumReported({ number, f }: EpochMembers): boolean {
    return number === this.#epoch && this.#reports.size > 2 * f;
  }

  /** Whether f+1 members, and so one correct member, have reported since `interrupt` last discarded the reports. */
  hasCorrectReport({ number, f }: EpochMembers): boolean {
    return number === this.#epoch && this.#reports.size > f;
  }

  /**
   * For time on demand: whether 2f+1 members are sending ticks during the same period. A member that went offline while
   * ticking cannot be among them, unless all correct members among them went offline too. Simultaneity is shown either
   * by the clock readings or, if clocks are wrong, by the positions of the ticks in the order.
   */
  isAwake({ number, f }: EpochMembers): boolean {
    this.#awake ??= this.#countAwake();
    return number === this.#epoch && this.#awake > 2 * f;
  }

  #countAwake(): number {
    const ticking = [...this.#reports.values()].filter(({ ticks }) => ticks.length > 0);
    const byClock = largestOverlap(ticking.map(({ ms }) => [ms, ms + SPREAD_MS]));
    // The clocks may be wrong, so compare the ticks' indexes in the total order too. Each member was online between
    // its first remembered tick and its second-to-last. The last tick may have been delayed, but was sent only after
    // the one before it had been ordered.
    const spans = ticking.map(({ ticks }): Interval => [ticks[0] as number, ticks.at(-2) ?? -1]);
    return Math.max(byClock, largestOverlap(spans));
  }
}

/** The largest number of these intervals that have a point in common. */
function largestOverlap(intervals: readonly Interval[]): number {
  const containing = (point: number): number =>
    intervals.filter(([from, to]) => from <= point && point <= to).length;
  return Math.max(0, ...intervals.map(([from]) => containing(from)));
}
