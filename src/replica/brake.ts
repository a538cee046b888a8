/** A replica that has not reached within this time what was ordered is behind. */
const BEHIND_MS = 500;

/**
 * Slows a member down to the pace of its replica. While the replica is behind, the member may order one message for every two
 * that are applied. So the backlog shrinks under any load, and a member with a long backlog still takes part.
 */
export class Brake {
  /** What was ordered at some time. The replica is on time if it gets there soon. */
  #goal: { readonly ordered: number; readonly sinceMs: number } | undefined;
  /** Where the replica and the order stood when it fell behind. */
  #behind: { readonly index: number; readonly ordered: number; readonly sinceMs: number } | undefined;

  /** When the replica fell behind; undefined while it is on time. */
  get behindSinceMs(): number | undefined {
    return this.#behind?.sinceMs;
  }

  /** The replica has applied the order up to `index`. */
  look(index: number, ordered: number, nowMs: number): void {
    const goal = this.#goal;
    if (index >= ordered) this.release();
    else if (goal === undefined || index >= goal.ordered) {
      if (goal !== undefined && nowMs - goal.sinceMs < BEHIND_MS) this.#behind = undefined;
      this.#goal = { ordered, sinceMs: nowMs };
    } else if (nowMs - goal.sinceMs >= BEHIND_MS) this.#behind ??= { index, ordered, sinceMs: nowMs };
  }

  /** Whether the member must wait. It never does once the replica has applied all that is ordered. */
  holds(index: number, ordered: number): boolean {
    const behind = this.#behind;
    return behind !== undefined && index < ordered && 2 * (ordered - behind.ordered) > index - behind.index;
  }

  release(): void {
    this.#goal = undefined;
    this.#behind = undefined;
  }
}
