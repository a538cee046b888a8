/**
 * Decides when a leaver may delete its data.
 *
 * Invariant: a leaver may hold the only copy of the sitting without it. So it stays until it sees a later sitting, or until f+1 seats
 * of the new list have said that they have it. In a unanimous list one is enough, since a liar could stop that list anyway.
 */

import { type Certificate, follows } from './certificate.ts';
import type { TableContext } from './context.ts';
import type { Hello, HelloCheck } from './hello.ts';
import { seatOf, thresholdsAt } from './sitting.ts';

export class Leaving {
  readonly #context: TableContext;
  /** By key: the number of the latest sitting that a seat has stored. */
  readonly #reached = new Map<string, number>();
  #hasSeenLater = false;

  constructor(context: TableContext) {
    this.#context = context;
  }

  /** Whether this person is leaving, and nobody needs it any more. */
  get isDone(): boolean {
    const { record, ownSeat, latest } = this.#context.store;
    if (!record.isLeaving || ownSeat !== undefined) return false;
    if (latest === undefined || latest.seats.length === 0 || this.#hasSeenLater) return true;
    // A newcomer cannot check the signatures, so its copy may be of no use to the others.
    const former = latest.seats.filter(({ isAwaited }) => !isAwaited);
    const witnesses = (former.length > 0 ? former : latest.seats).filter(
      ({ publicKey }) => (this.#reached.get(publicKey) ?? 0) >= latest.number,
    );
    const { isUnanimous, liars } = thresholdsAt(latest);
    return witnesses.length > (isUnanimous ? 0 : liars);
  }

  /** A faster member may greet from the next sitting, and be gone before this one has stored it. So a seated leaver listens too. */
  async hear({ number, publicKey }: Hello, isAuthentic: HelloCheck): Promise<void> {
    const { record, latest, ownSeat } = this.#context.store;
    if ((ownSeat !== undefined && !record.isLeaving) || seatOf(latest, publicKey) === undefined) return;
    const isNews = number > (this.#reached.get(publicKey) ?? 0);
    if (isNews && (await isAuthentic('known'))) this.#reached.set(publicKey, number);
  }

  /** Weighs a sitting from the door, for a leaver that has no seat any more. */
  async consider(certificate: Certificate, mayCheck: () => boolean): Promise<void> {
    const { invitation, store } = this.#context;
    const { latest } = store;
    if (latest && (await follows(invitation, latest, certificate, mayCheck))) this.#hasSeenLater = true;
  }
}
