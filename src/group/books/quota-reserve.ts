/** The room that a member keeps in its quota for the rest of its open questions and draws. */

export class QuotaReserve {
  readonly #owed: () => readonly number[];
  #isInUse = false;

  /** `owed` returns the greatest lengths of the messages that this member may still have to send. */
  constructor(owed: () => readonly number[]) {
    this.#owed = owed;
  }

  /** The lengths of the messages for which a new one must leave room. */
  lengths(): readonly number[] {
    return this.#isInUse ? [] : this.#owed();
  }

  /** Runs `send`. If `isOwed`, its message may use the reserve, which can exceed what is left since it assumes the worst. */
  spend<Result>(isOwed: boolean, send: () => Result): Result {
    this.#isInUse = isOwed;
    try {
      return send();
    } finally {
      this.#isInUse = false;
    }
  }
}
