/**
 * Finds the leaders that keep messages waiting much longer than the others do. The deadline of a round must allow for uneven links,
 * so a faulty leader can be slow without missing it. `docs/design/waits.md` has the reasons and the limits.
 *
 * Lateness is counted in *broadcasts*: multiples of the time that this member's marks take to be delivered.
 *
 * Invariants:
 * - At most f leaders are slow, and none becomes slow while all are about equally late.
 * - The messages of f senders cannot clear a leader that is late for those of f+1 others.
 * - This member skips at most 2f rounds after a decision, so progress still rests on the deadline alone.
 * - It skips at most 2f rounds after the last one with an unordered message, so an idle group falls silent.
 */

import { at } from '../../../base/assert.ts';
import type { Committee, NodeId } from '../../../base/committee/committee.ts';
import { thresholdsOf } from '../../../base/committee/thresholds.ts';
import type { TotalOrder } from '../../../protocol/order/total-order.ts';

/** A proposal is due when a message has waited this long in its round. */
const PROPOSAL_BROADCASTS = 1;
/** A proposal without the message was sent before the message reached the leader, so it is due earlier. */
const OMISSION_BROADCASTS = 0.5;
/** One round adds at most this much to a leader's lateness, and a slow leader has more: one outage does not make it slow. */
const ROUND_LATENESS_MAX = 1;
/** The lateness that is tolerated apart from the senders for which a leader was latest. */
const SPREAD_LATENESS_MAX = 0.25;
/** This many times the lateness that f+1 leaders have reached is tolerated on top of that. One of them is correct. */
const USUAL_FACTOR = 2;
/** Lateness fades with time. It does not with the number of rounds, which liars can use up. */
const HALF_LIFE_MS = 600_000;

export class SlowLeaders {
  readonly #committee: Committee;
  readonly #self: NodeId;
  /** Skipping a leader treats it as absent. */
  readonly #slowMax: number;
  /** By leader and sender: the sum of the times by which proposals were late for that sender's messages. */
  #lateness: number[][];
  /** By leader: the same sum for all senders, in which each round counts once. */
  #totals: number[];
  #halvedMs = 0;
  #slow: readonly NodeId[] = [];
  /** The last round in which there was an unordered message. */
  #round = 0;
  /** Since when there has been one in that round. */
  #roundMs = 0;
  /** The leader of `#round` while its proposal is awaited; otherwise undefined. */
  #leader: NodeId | undefined;
  /** By sender: an unordered instance with messages, and since when it waits. */
  readonly #waiting = new Map<NodeId, { readonly instance: number; readonly sinceMs: number }>();

  constructor(committee: Committee, self: NodeId) {
    this.#committee = committee;
    this.#self = self;
    this.#slowMax = thresholdsOf(committee).absent;
    this.#lateness = committee.ids.map(() => committee.ids.map(() => 0));
    this.#totals = committee.ids.map(() => 0);
  }

  /** Whether this member marks the current round without waiting for its leader, or for a message. */
  skips(order: TotalOrder): boolean {
    const { round, decided } = order;
    if (round > Math.min(decided.round, this.#round) + 2 * this.#slowMax) return false;
    const leader = order.leader(round);
    if (leader === this.#self) return false;
    // One member can have the turns of all that are suspended, and only the next cut suspends it for missing the first.
    for (let missed = decided.round + 1; missed < round; missed += 1)
      if (order.leader(missed) === leader) return true;
    return this.#slow.includes(leader);
  }

  /** Call it in each turn, after the turn's deliveries have been passed to `order`. */
  observe(order: TotalOrder, nowMs: number, broadcastMs: number): void {
    if (nowMs - this.#halvedMs >= HALF_LIFE_MS) {
      this.#halvedMs = nowMs;
      this.#lateness = this.#lateness.map((bySender) => bySender.map((sum) => sum / 2));
      this.#totals = this.#totals.map((total) => total / 2);
      this.#rank();
    }
    this.#endWait(order, nowMs, broadcastMs);
    if (order.round > this.#round && order.pending) {
      this.#round = order.round;
      this.#roundMs = nowMs;
      // A leader that is skipped has no chance to be in time.
      this.#leader = this.skips(order) ? undefined : order.leader(order.round);
      this.#endWait(order, nowMs, broadcastMs);
    }
    for (const sender of this.#committee.ids) {
      const ordered = at(order.decided.cut, sender);
      if ((this.#waiting.get(sender)?.instance ?? 0) > ordered) continue;
      const instance = order.spoken(sender);
      if (instance > ordered) this.#waiting.set(sender, { instance, sinceMs: nowMs });
      else this.#waiting.delete(sender);
    }
  }

  /** Counts the leader's lateness once its proposal is here, or its round has passed without one. */
  #endWait(order: TotalOrder, nowMs: number, broadcastMs: number): void {
    if (this.#leader === undefined) return;
    const cut = this.#round <= order.decided.round ? order.decided.cut : order.proposedCut(this.#round);
    if (cut === undefined && order.round === this.#round) return;
    const leader = this.#leader;
    const bySender = at(this.#lateness, leader);
    this.#leader = undefined;
    let latest = 0;
    for (const [sender, { instance, sinceMs }] of this.#waiting) {
      const waited = (nowMs - Math.max(sinceMs, this.#roundMs)) / broadcastMs;
      const due = instance <= (cut?.[sender] ?? 0) ? PROPOSAL_BROADCASTS : OMISSION_BROADCASTS;
      const late = Math.min(Math.max(0, waited - due), ROUND_LATENESS_MAX);
      bySender[sender] = at(bySender, sender) + late;
      latest = Math.max(latest, late);
    }
    this.#totals[leader] = at(this.#totals, leader) + latest;
    if (latest > 0) this.#rank();
  }

  /**
   * A sender can make a correct leader omit its message by withholding it. So leaders are compared without the f senders for which
   * each was latest, then without one fewer, and so on. Those that stand out first take the f places.
   */
  #rank(): void {
    const { ids } = this.#committee;
    const f = this.#slowMax;
    const sorted = this.#lateness.map(descending);
    const slow = new Set<NodeId>();
    for (let ignored = f; ignored >= 0; ignored -= 1) {
      const sums = ids.map((id) => Math.min(at(this.#totals, id), sumOf(at(sorted, id).slice(ignored))));
      const tolerated = ignored === 0 ? ROUND_LATENESS_MAX : SPREAD_LATENESS_MAX;
      const sumMax = tolerated + USUAL_FACTOR * at(descending(sums), f);
      for (const id of ids) if (at(sums, id) > sumMax) slow.add(id);
    }
    // A skipped leader gets no later, while liars can go on making the others late. So it stays until its place is needed.
    for (const id of this.#slow) slow.add(id);
    this.#slow = [...slow].filter((id) => at(this.#totals, id) > ROUND_LATENESS_MAX).slice(0, f);
  }
}

function sumOf(numbers: readonly number[]): number {
  return numbers.reduce((sum, number) => sum + number, 0);
}

function descending(numbers: readonly number[]): readonly number[] {
  return [...numbers].sort((a, b) => b - a);
}
