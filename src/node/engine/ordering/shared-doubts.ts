/**
 * Decides which senders a member of a group doubts because a round has waited for them, whoever led it. Otherwise a faulty sender
 * could hold up one round of each leader. `docs/design/waits.md` has the reasons and the limits.
 *
 * A leader *accuses* a sender by expecting an instance that does not arrive in time. Either of the two may be the liar.
 *
 * Invariants, until accusations expire:
 * - A sender that this member or f+1 leaders have accused stays doubted, however many rounds pass.
 * - Any other sender is doubted only while at most a third of its messages miss a round.
 * - A leader accuses each sender at most once.
 */

import { at } from '../../../base/assert.ts';
import type { NodeId } from '../../../base/committee/committee.ts';
import type { TotalOrder } from '../../../protocol/order/total-order.ts';

/** An expected instance is in time for this fraction of the deadline after the proposal. */
const WAIT_SHARE = 0.5;
/** Accusations expire with time and not with rounds, which liars can use up. */
const EXPIRY_MS = 600_000;
/** A message that misses a round uses up the credit of this many that do not. */
const MISS_COST = 2;

/** What is known against one sender. All but `accusers` begins anew with each accusation. */
interface Suspect {
  readonly accusers: readonly NodeId[];
  readonly untilMs: number;
  /** The sender's last instance that is counted in `credit`. */
  counted: number;
  /** One for each message that has not missed a round, less `MISS_COST` for each that has. Once negative, it stays so. */
  credit: number;
}

export class SharedDoubts {
  readonly #f: number;
  readonly #self: NodeId;
  readonly #suspects = new Map<NodeId, Suspect>();
  /** The last round whose proposal is counted in the credits. */
  #countedRound = 0;
  /** The senders that the proposal of `round` waits for, and since when. */
  #wait:
    | {
        readonly round: number;
        readonly leader: NodeId;
        readonly senders: readonly NodeId[];
        readonly sinceMs: number;
      }
    | undefined;

  constructor(f: number, self: NodeId) {
    this.#f = f;
    this.#self = self;
  }

  /** Whether this member, as leader, proposes only delivered instances of this sender. */
  readonly has = (sender: NodeId): boolean => {
    const suspect = this.#suspects.get(sender);
    if (suspect === undefined) return false;
    const { credit, accusers } = suspect;
    return credit >= 0 || accusers.length > this.#f || accusers.includes(this.#self);
  };

  /** Call it in each turn, after the turn's deliveries have been passed to `order`. */
  observe(order: TotalOrder, nowMs: number, deadlineMs: number): void {
    for (const [sender, { untilMs }] of this.#suspects) if (nowMs >= untilMs) this.#suspects.delete(sender);
    this.#countMisses(order);
    const { round } = order;
    const wait = this.#wait;
    if (wait !== undefined && nowMs - wait.sinceMs > WAIT_SHARE * deadlineMs)
      for (const sender of wait.senders) this.#accuse(wait.leader, sender, order.next(sender), nowMs);
    const senders = order.allLacking();
    const sinceMs = wait?.round === round ? wait.sinceMs : nowMs;
    this.#wait = senders.length === 0 ? undefined : { round, leader: order.leader(round), senders, sinceMs };
  }

  /** A message *misses* a round if it is delivered here before a proposal that leaves it out. */
  #countMisses(order: TotalOrder): void {
    const { round, decided } = order;
    if (this.#suspects.size === 0 || round === this.#countedRound) return;
    const cut = round <= decided.round ? decided.cut : order.proposedCut(round);
    if (cut === undefined) return;
    this.#countedRound = round;
    for (const [sender, suspect] of this.#suspects) {
      const instance = order.spoken(sender);
      if (instance <= suspect.counted || suspect.credit < 0) continue;
      suspect.counted = instance;
      suspect.credit += instance > at(cut, sender) ? -MISS_COST : 1;
    }
  }

  /** `counted` is the instance that is late, which is no fault of the doubt. */
  #accuse(leader: NodeId, sender: NodeId, counted: number, nowMs: number): void {
    const before = this.#suspects.get(sender)?.accusers ?? [];
    if (before.includes(leader)) return;
    this.#suspects.set(sender, {
      accusers: [...before, leader],
      untilMs: nowMs + EXPIRY_MS,
      counted,
      credit: 0,
    });
  }
}
