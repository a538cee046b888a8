import { isDeepStrictEqual } from 'node:util';
import { BALANCE, type Books, entriesOf, type Paid, sumOf } from './rules.ts';

/**
 * Records what correct members have computed and what their applications were told, and checks the final state against
 * both.
 */
export class Auditor {
  /** The violated properties, as sentences. */
  readonly violations = new Set<string>();
  /** How often each event, way to fail and lie has occurred. */
  readonly seen: Record<string, number> = {};
  /** The highest index in the total order for which any application has received a result. */
  confirmedIndex = 0;
  /** By payment: the result at the first correct member that applied it. */
  readonly #computed = new Map<string, Paid>();
  /** By payment: the result that the submitting application received. */
  readonly #confirmed = new Map<string, Paid>();
  /** By payment: the code of an error which claimed that the payment had no effect. */
  readonly #denied = new Map<string, string>();

  report(violation: string): void {
    this.violations.add(violation);
  }

  note(event: string): void {
    this.seen[event] = (this.seen[event] ?? 0) + 1;
  }

  /** The rules of `member` have applied a correct member's payment. */
  computed(member: string, payment: string, paid: Paid): void {
    const first = this.#computed.get(payment) ?? paid;
    this.#computed.set(payment, first);
    if (paid.times > 1) this.report(`once: ${member} applies ${payment} again at index ${paid.index}`);
    else if (!isDeepStrictEqual(paid, first))
      this.report(
        `outcomes: ${member} has ${JSON.stringify(paid)} for ${payment}, another ${JSON.stringify(first)}`,
      );
  }

  confirmed(payment: string, paid: Paid): void {
    if (paid.times > 1) this.report(`once: ${payment} is applied again at index ${paid.index}`);
    this.#confirmed.set(payment, paid);
    this.confirmedIndex = Math.max(this.confirmedIndex, paid.index);
  }

  /** The only call for this payment was rejected with `definite: true`. */
  denied(payment: string, code: string): void {
    this.#denied.set(payment, code);
  }

  /** Forgets everything after this index, which a recovery has invalidated. */
  forgetAfter(index: number): void {
    for (const results of [this.#computed, this.#confirmed])
      for (const [payment, paid] of results) if (paid.index > index) results.delete(payment);
    this.confirmedIndex = Math.min(this.confirmedIndex, index);
  }

  /**
   * Checks a state that a member shows to its application. The state must include everything confirmed up to
   * `indexMin`.
   */
  judge(member: string, books: Books, accounts: number, indexMin: number): void {
    const { get } = entriesOf(books);
    if (sumOf(books) !== BALANCE * accounts)
      this.report(`sum: the balances at ${member} add up to ${sumOf(books)}`);
    for (const [payment, paid] of this.#confirmed)
      if (paid.index <= indexMin && !isDeepStrictEqual(get(['paid', payment]), paid))
        this.report(
          `confirmed: ${member} has ${JSON.stringify(get(['paid', payment]))} for ${payment}, not ${JSON.stringify(paid)}`,
        );
    for (const [payment, code] of this.#denied)
      if (get(['paid', payment]) !== undefined)
        this.report(`definite: ${member} has applied ${payment}, which was rejected with ${code}`);
  }
}
