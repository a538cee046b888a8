/** Who is at the table, as people should see it. While members move to the next group they have no links, and are not absent. */

import type { TableContext } from './context.ts';
import { type Holder, seatOf } from './sitting.ts';
import type { SittingGroup } from './sitting-group.ts';

/** How long the members of a new group have to connect. */
const ARRIVAL_MS = 5_000;

export class Presence {
  readonly #context: TableContext;
  /** The keys of the absent seats. */
  #absent: readonly string[] = [];
  #over: { readonly number: number; readonly atMs: number } | undefined;

  constructor(context: TableContext) {
    this.#context = context;
  }

  isPresent({ publicKey }: Holder): boolean {
    return !this.#absent.includes(publicKey);
  }

  update(group: SittingGroup | undefined): void {
    const { clock, store } = this.#context;
    if (group === undefined) {
      this.#absent = this.#absent.filter((publicKey) => seatOf(store.seatedAt, publicKey) !== undefined);
      return;
    }
    const connected = group.connected();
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
