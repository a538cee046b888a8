/** A spell of lagging: the time that a peer has lost for one cause, with its short pauses. */

/** A peer lags if it has not reported what this member had delivered so long ago. */
export const LAG_MS = 1_000;
/** A peer that reaches its goal is not seen to lag behind the next one for up to this long. */
export const GAP_MS = 2 * LAG_MS;

export class Spell {
  /** When the peer last lagged. */
  lastAt: number;
  lostMs: number;

  constructor(lastAt: number, lostMs: number) {
    this.lastAt = lastAt;
    this.lostMs = lostMs;
  }

  /** A spell is forgotten after a pause as long as itself. */
  isForgotten(now: number): boolean {
    return now - this.lastAt > this.lostMs + GAP_MS;
  }

  /** Call it while the peer lags. */
  extend(now: number): void {
    this.lostMs = this.isForgotten(now) ? LAG_MS : this.lostMs + Math.min(now - this.lastAt, GAP_MS);
    this.lastAt = now;
  }

  /** Negative if the spell ended before that time. */
  lostSince(time: number): number {
    return Math.min(this.lostMs, this.lastAt - time);
  }
}
