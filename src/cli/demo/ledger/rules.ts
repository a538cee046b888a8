import type { StateMachine } from '../../../node/index.ts';

/** A payment requested by a member. A faulty one may request anything. */
export interface Payment {
  readonly to: string;
  readonly amount: number;
}

export interface Accounts {
  readonly balances: Record<string, number>;
  /** By member: number of its payments. */
  readonly payments: Record<string, number>;
}

/** The initial balance of each member. */
export const BEGINNING = 100;

/** The state machine of a ledger that refuses unfunded payments. */
export function ledgerOf(names: readonly string[]): StateMachine<Accounts, Payment, number> {
  const all = (amount: number): Record<string, number> =>
    Object.fromEntries(names.map((name) => [name, amount]));
  return {
    name: 'ledger',
    initial: () => ({ balances: all(BEGINNING), payments: all(0) }),
    apply({ balances, payments }, payment, { from }) {
      const { to, amount } = payment ?? {};
      const left = (balances[from] ?? 0) - amount;
      if (!Number.isSafeInteger(amount) || amount <= 0 || !(left >= 0))
        throw new Error(`${from} cannot pay ${amount}`);
      if (typeof to !== 'string' || to === from || !Object.hasOwn(balances, to))
        throw new Error(`${from} cannot pay ${to}`);
      balances[from] = left;
      balances[to] = (balances[to] ?? 0) + amount;
      payments[from] = (payments[from] ?? 0) + 1;
      return left;
    },
  };
}
