import { OPENING_BALANCE } from './rules.mjs';

/** The balances that the accepted payments must have left. */
export class Book {
  #balances = new Map();

  /** `payments` has the sender and the recipient of each payment. Every amount is 1. */
  record(payments) {
    for (const [from, to] of payments) {
      this.#add(from, -1);
      this.#add(to, 1);
    }
  }

  /** Throws unless `found`, a map from accounts to balances, has exactly these balances. */
  check(found) {
    for (const [account, balance] of this.#balances)
      if (found.get(account) !== balance)
        throw new Error(`the balance of ${account} is ${found.get(account)} instead of ${balance}`);
    if (found.size !== this.#balances.size)
      throw new Error(`there are ${found.size} accounts instead of ${this.#balances.size}`);
  }

  #add(account, amount) {
    this.#balances.set(account, (this.#balances.get(account) ?? OPENING_BALANCE) + amount);
  }
}
