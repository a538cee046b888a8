/** A replica counts as behind if it takes longer than this to apply what has been ordered. */
const BEHIND_MS = 500;

/**
 * The progress of a replica and of its member. The byte counts have no fixed origin, so only their differences matter.
 */
export interface Pace {
  readonly index: number;
  readonly ordered: number;
  readonly appliedBytes: number;
  readonly deliveredBytes: number;
}

/**
 * How much the log may grow while a replica migrates or fetches a state. The limit is lower for a log in memory than on
 * disk.
 */
export function pinnedBytesMax(isDurable: boolean): number {
  return isDurable ? 2 ** 30 : 2 ** 27;
}

/**
 * Slows a member down to the pace of its replica. Call `update` regularly; `holds` then says whether the member must
 * wait.
 *
 * While the replica is behind, the member may take in half as much as the replica applies. So the backlog shrinks under
 * any load, and a member with a long backlog still takes part. The limit counts both messages and bytes, because
 * otherwise a faulty member could offset long messages with empty ones.
 */
export class Backpressure {
  /** The length of the order at `sinceMs`. The replica is on time if it reaches that index within `BEHIND_MS`. */
  #goal: { readonly ordered: number; readonly sinceMs: number } | undefined;
  /** Where the replica and its member stood when it fell behind. */
  #behind: (Pace & { readonly sinceMs: number }) | undefined;

  /** When the replica fell behind; undefined while it is on time. */
  get behindSinceMs(): number | undefined {
    return this.#behind?.sinceMs;
  }

  update(pace: Pace, nowMs: number): void {
    const { index, ordered } = pace;
    const goal = this.#goal;
    if (index >= ordered) this.release();
    else if (goal === undefined || index >= goal.ordered) {
      if (goal !== undefined && nowMs - goal.sinceMs < BEHIND_MS) this.#behind = undefined;
      this.#goal = { ordered, sinceMs: nowMs };
    } else if (nowMs - goal.sinceMs >= BEHIND_MS) this.#behind ??= { ...pace, sinceMs: nowMs };
  }

  /**
   * Whether the member must stop taking in messages for now. That is never the case once the replica has applied all
   * that is ordered.
   */
  holds({ index, ordered, appliedBytes, deliveredBytes }: Pace): boolean {
    const behind = this.#behind;
    if (behind === undefined || index >= ordered) return false;
    return (
      2 * (ordered - behind.ordered) > index - behind.index ||
      2 * (deliveredBytes - behind.deliveredBytes) > appliedBytes - behind.appliedBytes
    );
  }

  release(): void {
    this.#goal = undefined;
    this.#behind = undefined;
  }
}
