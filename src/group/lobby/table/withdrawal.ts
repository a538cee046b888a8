/**
 * Decides when a leaver who has asked for a seat can be sure that it gets none. If it gets one first, it takes it and gives it up.
 *
 * Invariants:
 * - Silence ends the wait only for a person whom neither a host nor a table has ever answered. Anybody else may have a seat by now.
 * - Unless every seat has sent a final receipt, the wait outlasts the knock, so that the approvals of the other seats have lapsed.
 *
 * Such a person can check no list. So this protects the table from honest people's timing, and not from whoever forges the door's answers.
 */

import type { TableContext } from './context.ts';
import type { Hello, HelloCheck } from './hello.ts';
import type { Joining } from './joining.ts';
import { type Holder, type Sitting, seatOf, thresholdsAt } from './sitting.ts';

/** Longer than a knock lasts. Ticks are counted in place of time, since a device that has slept has heard nothing. */
const PATIENCE_TICKS = 15;

/** What the door has said about one list. Seats are named by their keys. */
interface Heard {
  readonly list: Sitting;
  /** The seats that have sent a final receipt. */
  readonly finals: Set<string>;
}

export class Withdrawal {
  readonly #context: TableContext;
  readonly #joining: Joining;
  #heard: Heard | undefined;
  #ticks = 0;
  /** The latest ticks in a row at which the door was connected. */
  #connectedTicks = 0;

  constructor(context: TableContext, joining: Joining) {
    this.#context = context;
    this.#joining = joining;
  }

  /** True also for a person who is not withdrawing. */
  get isDone(): boolean {
    if (this.#context.store.record.isWithdrawing !== true) return true;
    const { shown, mayHaveSeat, hasLeftLobby } = this.#joining;
    if (!mayHaveSeat)
      return hasLeftLobby || this.#joining.hasSeenEnd || this.#connectedTicks >= PATIENCE_TICKS;
    if (shown === undefined) return false;
    const { finals } = this.#heardOf(shown);
    if (finals.size === shown.seats.length) return true;
    const { isUnanimous, quorum } = thresholdsAt(shown);
    return finals.size >= (isUnanimous ? 1 : quorum) && this.#ticks >= PATIENCE_TICKS;
  }

  /** The seats whose final receipt is missing. */
  get awaited(): readonly Holder[] {
    const { shown } = this.#joining;
    return shown?.seats.filter(({ publicKey }) => !this.#heardOf(shown).finals.has(publicKey)) ?? [];
  }

  /** Called about once a second while this person is withdrawing. */
  tick(isConnected: boolean): void {
    this.#ticks += 1;
    this.#connectedTicks = isConnected ? this.#connectedTicks + 1 : 0;
  }

  async hear(
    { publicKey, listNumber, leaver, isFinal }: Hello & { kind: 'receipt' },
    isAuthentic: HelloCheck,
  ): Promise<void> {
    const { shown } = this.#joining;
    if (leaver !== this.#context.store.publicKey || listNumber !== shown?.number || !seatOf(shown, publicKey))
      return;
    const { finals } = this.#heardOf(shown);
    if (isFinal && !finals.has(publicKey) && (await isAuthentic('known'))) finals.add(publicKey);
  }

  #heardOf(list: Sitting): Heard {
    if (this.#heard?.list !== list) this.#heard = { list, finals: new Set() };
    return this.#heard;
  }
}
