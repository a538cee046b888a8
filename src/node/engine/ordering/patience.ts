import type { NodeId } from '../../../base/committee/committee.ts';
import type { TotalOrder } from '../../../protocol/order/total-order.ts';

export const TICK_MS = 50;
/** Versions 1 and 2 wait this long for a connected leader. Version 3 does until it has timed a mark. */
export const LEADER_MS = 500;
/** The wait doubles up to this length while rounds pass without a decision. */
const LONGEST_MS = 256 * LEADER_MS;
/** Version 3 times this many recent marks of this member, and goes by their upper quartile. */
const TIMED_MARKS = 16;
/** A round's deadline in broadcast times. A correct leader needs up to two: one to learn of a message, one for its mark. */
const DEADLINE_BROADCASTS = 2.5;
/** Shorter delays than this are the noise of processors and disks. */
const DEADLINE_MS_MIN = 20;
/** A sender is doubted if an expected instance keeps a round waiting for this part of the deadline. */
const EXPECTED_SHARE = 0.2;

/** Decides how long this member waits in a round before it marks it without the leader. Safety never depends on it. */
export interface Patience {
  /** The shortest time that a recent mark of this member took to be delivered, if marks are timed. */
  readonly fastestMs?: number;
  /** Fifty milliseconds have passed. `nowMs`: of a monotonic clock. */
  tick(nowMs: number): void;
  /** A turn has fed the order. */
  observe(order: TotalOrder, nowMs: number): void;
  /** This member sends its mark of this round. */
  said(round: number): void;
  /** This member's mark of this round is delivered here. */
  delivered(round: number): void;
  /** Whether `awaited` has had its time. The first call in a round begins the wait. */
  isOver(order: TotalOrder, awaited: NodeId): boolean;
}

/** Counts completed rounds only: an outage completes none, so the wait is not long after it. */
export function doubled(ms: number, order: TotalOrder, roundsPerDoubling: number): number {
  const passed = Math.max(0, order.round - order.decided.round - 1);
  return Math.min(ms * 2 ** Math.floor(passed / roundsPerDoubling), LONGEST_MS);
}

/**
 * Version 3 has one deadline a round, derived from how long this member's recent marks took to be delivered. Correct members
 * alone can deliver those, so a faulty one cannot stretch the deadline by being late.
 */
export class RoundDeadline implements Patience {
  fastestMs = 0;
  readonly #f: number;
  /** This clock moves by at most one tick between two ticks: a member that was stalled itself does not blame the leader. */
  #nowMs = 0;
  #tickedMs = 0;
  #clockAtTickMs: number | undefined;
  /** The own marks that are not delivered yet, oldest first. */
  readonly #flying: { readonly round: number; readonly sinceMs: number }[] = [];
  readonly #tookMs: number[] = [];
  #deadlineMs = LEADER_MS;
  #wait: { readonly round: number; readonly sinceMs: number } | undefined;
  #lack: { readonly round: number; readonly member: NodeId; readonly sinceMs: number } | undefined;
  /** The last own mark that this turn delivers. It is timed in `observe`, which knows the time of the turn. */
  #deliveredRound = 0;

  constructor(f: number) {
    this.#f = f;
  }

  tick(nowMs: number): void {
    this.#tickedMs += TICK_MS;
    this.#nowMs = this.#tickedMs;
    this.#clockAtTickMs = nowMs;
  }

  observe(order: TotalOrder, nowMs: number): void {
    this.#clockAtTickMs ??= nowMs;
    this.#nowMs = this.#tickedMs + Math.min(TICK_MS, nowMs - this.#clockAtTickMs);
    this.#timeDelivered();
    this.#watchExpected(order);
  }

  said(round: number): void {
    if (this.#flying.length < TIMED_MARKS) this.#flying.push({ round, sinceMs: this.#nowMs });
  }

  delivered(round: number): void {
    this.#deliveredRound = round;
  }

  isOver(order: TotalOrder): boolean {
    const { round } = order;
    if (this.#wait?.round !== round) this.#wait = { round, sinceMs: this.#nowMs };
    return this.#nowMs - this.#wait.sinceMs >= doubled(this.#deadlineMs, order, this.#f + 1);
  }

  #timeDelivered(): void {
    for (
      let mark = this.#flying[0];
      mark !== undefined && mark.round <= this.#deliveredRound;
      mark = this.#flying[0]
    ) {
      this.#flying.shift();
      this.#tookMs.push(this.#nowMs - mark.sinceMs);
      if (this.#tookMs.length > TIMED_MARKS) this.#tookMs.shift();
      const sorted = [...this.#tookMs].sort((a, b) => a - b);
      this.fastestMs = sorted.length < TIMED_MARKS / 4 ? 0 : (sorted[0] ?? 0);
      const usualMs = sorted[Math.floor(((sorted.length - 1) * 3) / 4)] ?? 0;
      const deadlineMs = Math.max(DEADLINE_MS_MIN, DEADLINE_BROADCASTS * usualMs);
      // The first marks may have waited for the other members to start.
      this.#deadlineMs = sorted.length < TIMED_MARKS / 4 ? Math.min(deadlineMs, LEADER_MS) : deadlineMs;
    }
  }

  /** A sender whose instances come just before the deadline would slow down every round, whoever leads. */
  #watchExpected(order: TotalOrder): void {
    const lack = this.#lack;
    if (lack !== undefined && this.#nowMs - lack.sinceMs > EXPECTED_SHARE * this.#deadlineMs)
      order.doubt(lack.member);
    const { round } = order;
    const member = order.lacking();
    if (member === undefined) this.#lack = undefined;
    else if (lack?.round !== round || lack.member !== member)
      this.#lack = { round, member, sinceMs: this.#nowMs };
  }
}
