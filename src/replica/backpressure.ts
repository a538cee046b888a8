/** A replica that has not reached within this time what was ordered is behind. */
const BEHIND_MS = 500;

/** How far a replica and its member have come. Only the changes of the bytes mean something. */
export interface Pace {
  readonly index: number;
  readonly ordered: number;
  readonly appliedBytes: number;
  readonly deliveredBytes: number;
}

/** By how much the log may grow while a replica migrates or fetches a state. A log in memory holds less for a pin than a disk. */
export function pinnedBytesMax(isDurable: boolean): number {
  return isDurable ? 2 ** 30 : 2 ** 27;
}

/**
 * Slows a member down to the pace of its replica. While the replica is behind, the member may take half as much as is applied,
 * in messages and in bytes: else a liar could pay for long messages with empty ones. So the backlog shrinks under any load, and
 * a member with a long backlog still takes part.
 */
export class Backpressure {
  /** What was ordered at some time. The replica is on time if it gets there soon. */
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

  /** Whether the member must wait. It never does once the replica has applied all that is ordered. */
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
