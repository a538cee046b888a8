/**
 * The one question that `confirm` has open. It may take for ever, so it is asked outside the queue.
 *
 * Invariant: an answer counts only for the very list about which the person was asked, and only while that question is open.
 */

import type { Certificate } from './certificate.ts';
import type { TableContext } from './context.ts';
import { listOf } from './sitting.ts';

export class Confirmation {
  /** The sitting about which the person is asked. */
  offer: Certificate | undefined;
  readonly #context: TableContext;

  constructor(context: TableContext) {
    this.#context = context;
  }

  /** Replaces any open question. `onAnswer` runs in the queue. */
  ask(certificate: Certificate, onAnswer: (isAccepted: boolean) => unknown): void {
    const { options, invitation, clock, enqueue } = this.#context;
    const offer = { ...certificate };
    this.offer = offer;
    const ifOpen = (task: () => unknown): void => enqueue(() => this.offer === offer && task());
    const answer = (isAccepted: boolean): unknown => {
      this.offer = undefined;
      return onAnswer(isAccepted === true);
    };
    const ask = async (): Promise<boolean> => options.confirm(listOf(invitation, offer.sitting));
    // `confirm` may use the table and its status, so it is called after `joinTable` has returned.
    const callConfirm = (): void =>
      void ask().then(
        (isAccepted) => ifOpen(() => answer(isAccepted)),
        (error: unknown) => ifOpen(() => Promise.reject(error ?? new Error('`confirm` has failed'))),
      );
    enqueue(() => clock.soon(() => ifOpen(callConfirm)));
  }

  withdraw(): void {
    this.offer = undefined;
  }
}
