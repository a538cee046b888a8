/**
 * The lists for which a newcomer's digits vouch: the one under which they were made, and those that follow from it by signatures.
 *
 * Invariant: the chain ends with the first list that loses a key or is weaker. Liars may be a quorum of that one, and the members who
 * have said "same" may never have accepted it.
 */

import { fromHex } from '../../../../base/bytes.ts';
import { ByteReader } from '../../../../base/codec/byte-reader.ts';
import type { Invitation } from '../../invitation.ts';
import { type Certificate, follows } from '../certificate.ts';
import { isWeaker, listIdOf, readSitting, type Sitting, seatOf } from '../sitting.ts';

export class Chain {
  readonly first: Sitting;
  readonly #invitation: Invitation;
  #last: Sitting;
  #hasEnded = false;

  /** `encoded` is the first sitting, hexadecimal. */
  constructor(invitation: Invitation, encoded: string) {
    this.#invitation = invitation;
    this.first = readSitting(new ByteReader(fromHex(encoded) as Uint8Array));
    this.#last = this.first;
  }

  endsWith(list: Sitting): boolean {
    return listIdOf(this.#invitation, list) === listIdOf(this.#invitation, this.#last);
  }

  /** Weighs a change of seats from the door. */
  async consider(change: Certificate, mayCheck: () => boolean): Promise<void> {
    const [last, next] = [this.#last, change.sitting];
    if (this.#hasEnded || !(await follows(this.#invitation, last, change, mayCheck))) return;
    this.#hasEnded = isWeaker(last, next) || last.seats.some(({ publicKey }) => !seatOf(next, publicKey));
    this.#last = next;
  }
}
