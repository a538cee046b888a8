/**
 * An *attempt* is a round that this page has joined. A liar sees its digits first, and can then abandon it. So each is one guess.
 *
 * Invariant: attempts are stored, and counted for each *era*, which is the list that this person has stored. Neither a reload nor an
 * offered list changes the era, eras never return, and the attempts of the current one are never dropped.
 */

import type { Holder } from '../sitting.ts';
import type { TableStore } from '../table-store.ts';

/** For a member. Without a seat, each but the first takes a tap. */
export const ATTEMPTS_PER_ERA = 4;
const KEPT_MAX = 2 * ATTEMPTS_PER_ERA;

export interface Attempt {
  /** The id of the list that this person had stored; empty if none. */
  readonly era: string;
  readonly subject: string;
  /** By place in the round. */
  readonly names: readonly string[];
  readonly commitments: readonly string[];
  /** The own nonce, and together with `digits` all. */
  readonly nonces: readonly string[];
  readonly digits?: string;
  readonly knock?: Holder;
  /** For the own knock: the encoded sitting under whose list it was made, hexadecimal. */
  readonly list?: string;
}

export class Attempts {
  readonly #store: Pick<TableStore, 'seat' | 'saveSeat'>;

  constructor(store: Pick<TableStore, 'seat' | 'saveSeat'>) {
    this.#store = store;
  }

  /** The oldest first. */
  get all(): readonly Attempt[] {
    return (this.#store.seat.record.attempts ?? []) as readonly Attempt[];
  }

  at(subject: string): Attempt | undefined {
    return this.all.find((attempt) => attempt.subject === subject);
  }

  countIn(era: string): number {
    return this.all.filter((attempt) => attempt.era === era).length;
  }

  add(attempt: Attempt): Promise<void> {
    return this.#store.saveSeat({ attempts: [...this.all, attempt].slice(-KEPT_MAX) });
  }

  replace(attempt: Attempt): Promise<void> {
    const attempts = this.all.map((one) => (one.subject === attempt.subject ? attempt : one));
    return this.#store.saveSeat({ attempts });
  }

  /** Drops those of earlier eras for which `isSettled`. */
  async prune(era: string, isSettled: (attempt: Attempt) => boolean): Promise<void> {
    const attempts = this.all.filter((attempt) => attempt.era === era || !isSettled(attempt));
    if (attempts.length < this.all.length) await this.#store.saveSeat({ attempts });
  }
}
