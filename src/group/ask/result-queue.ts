/**
 * Hands out the results of `ask` in the sequence in which their rounds closed. It hands out one in each task, so that the calls
 * which follow from one result are known before the next is chosen.
 *
 * Invariants:
 * - A result waits for every called round that has closed earlier, even if that still lacks its keys or its draw. An open round will
 *   close at a higher index, and so holds up nothing.
 * - A result comes before its round has closed only while no other call waits. Two calls may be in a race, which only the order decides.
 */

import { codeOf } from '../../base/realm.ts';
import type { NodeClock } from '../../node/clock.ts';

/** These can arise after a race was decided, and a liar can cause a conflict at any time. After a reload they must not win it. */
const REFUSALS: readonly unknown[] = [
  'ERR_IDEMPOTENCY_CONFLICT',
  'ERR_BACKLOG_FULL',
  'ERR_PAYLOAD_TOO_LARGE',
];

interface WaitingCall {
  /** Returns the index at which the round has closed; undefined if it has not. */
  readonly closedAt: () => number | undefined;
  index?: number | undefined;
  /** Set once the result is known. */
  release?: () => void;
  /** Set if the result is known before the close. */
  releaseEarly?: () => void;
}

export class ResultQueue {
  readonly #soon: NodeClock['soon'];
  /** The oldest first, which decides between calls of one round. */
  readonly #calls = new Set<WaitingCall>();
  #isScheduled = false;

  /** `soon` must not be a timer, since a hidden tab delays those. */
  constructor(soon: NodeClock['soon']) {
    this.#soon = soon;
  }

  /** Whether exactly one call waits. */
  get hasOneCall(): boolean {
    return this.#calls.size === 1;
  }

  /**
   * Settles like `work`, once it is its turn. The refusal of an open round follows all closed ones; other errors do not wait.
   * `early` may resolve to the same result, without an index, before the close, and never rejects.
   */
  async inTurn<Result extends { readonly index: number }, Early = never>(
    work: Promise<Result>,
    closedAt: WaitingCall['closedAt'],
    early?: Promise<Early>,
  ): Promise<Result | Early> {
    const call: WaitingCall = { closedAt };
    this.#calls.add(call);
    const ordered = work.then(async (result) => {
      await this.#turnOf(call, result.index);
      return result;
    });
    try {
      return await (early === undefined ? ordered : Promise.race([ordered, this.#whenAlone(call, early)]));
    } catch (error) {
      if (REFUSALS.includes(codeOf(error))) await this.#turnOf(call, closedAt() ?? Number.MAX_SAFE_INTEGER);
      throw error;
    } finally {
      this.#calls.delete(call);
      this.#schedule();
    }
  }

  #turnOf(call: WaitingCall, index: number): Promise<void> {
    return new Promise((release) => {
      Object.assign(call, { index, release });
      this.#schedule();
    });
  }

  async #whenAlone<Result>(call: WaitingCall, early: Promise<Result>): Promise<Result> {
    const result = await early;
    return new Promise((release) => {
      call.releaseEarly = () => release(result);
      this.#schedule();
    });
  }

  #schedule(): void {
    if (this.#isScheduled || this.#calls.size === 0) return;
    this.#isScheduled = true;
    this.#soon(() => {
      this.#isScheduled = false;
      const [only] = this.hasOneCall ? this.#calls : [];
      (this.#earliest()?.release ?? only?.releaseEarly)?.();
    });
  }

  #earliest(): WaitingCall | undefined {
    let earliest: WaitingCall | undefined;
    for (const call of this.#calls) {
      call.index ??= call.closedAt();
      if (call.index !== undefined && call.index < (earliest?.index ?? Number.POSITIVE_INFINITY))
        earliest = call;
    }
    return earliest;
  }
}
