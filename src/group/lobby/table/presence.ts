/** Who is at the table, as people should see it. While members move to the next group they have no links, and are not absent. */

import type { TableContext } from './context.ts';
import type { HelloCheck } from './hello.ts';
import { type Holder, seatOf } from './sitting.ts';
import type { SittingGroup } from './sitting-group.ts';

/** How long the members of a new group have to connect. */
const ARRIVAL_MS = 5_000;
/** A person who is asked about a list says so this often, and is believed for four times as long. */
export const CONFIRMING_EVERY_MS = 2_000;
const CONFIRMING_MS = 4 * CONFIRMING_EVERY_MS;

export class Presence {
  readonly #context: TableContext;
  /** The keys of the absent seats. */
  #absent: readonly string[] = [];
  /** By the key of a seat without a link: when it has last said that its person is asked about the list. */
  readonly #confirmingAtMs = new Map<string, number>();
  #over: { readonly number: number; readonly atMs: number } | undefined;

  constructor(context: TableContext) {
    this.#context = context;
  }

  isPresent({ publicKey }: Holder): boolean {
    return !this.#absent.includes(publicKey);
  }

  isConfirming({ publicKey }: Holder): boolean {
    return this.#confirmingAtMs.has(publicKey);
  }

  /** Called for a seat of the current list. */
  async hearConfirming(publicKey: string, isAuthentic: HelloCheck): Promise<void> {
    const nowMs = this.#context.clock.nowMs();
    const isKnown =
      nowMs - (this.#confirmingAtMs.get(publicKey) ?? Number.NEGATIVE_INFINITY) < CONFIRMING_EVERY_MS / 2;
    if (!isKnown && (await isAuthentic('presence'))) this.#confirmingAtMs.set(publicKey, nowMs);
  }

  update(group: SittingGroup | undefined): void {
    const { clock, store } = this.#context;
    const connected = group?.connected() ?? new Set();
    for (const [publicKey, atMs] of this.#confirmingAtMs) {
      const seat = seatOf(store.seatedAt, publicKey);
      if (seat === undefined || connected.has(seat.name) || clock.nowMs() - atMs >= CONFIRMING_MS)
        this.#confirmingAtMs.delete(publicKey);
    }
    if (group === undefined) {
      this.#absent = this.#absent.filter((publicKey) => seatOf(store.seatedAt, publicKey) !== undefined);
      return;
    }
    const isArriving = clock.nowMs() - group.startedAtMs < ARRIVAL_MS;
    const isMoving = isArriving || (group.tally.isOver && clock.nowMs() - this.#overAtMs(group) < ARRIVAL_MS);
    const isAbsent = (seat: Holder): boolean =>
      !connected.has(seat.name) && !(isMoving && this.isPresent(seat));
    this.#absent = group.sitting.seats.filter(isAbsent).map(({ publicKey }) => publicKey);
  }

  /** When this member has first seen that the sitting is over. */
  #overAtMs({ sitting: { number } }: SittingGroup): number {
    if (this.#over?.number !== number) this.#over = { number, atMs: this.#context.clock.nowMs() };
    return this.#over.atMs;
  }
}
