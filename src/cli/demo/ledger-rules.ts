import * as v from 'valibot';
import { Refusal } from '../../clusters/machine/executor/model/refusal.ts';
import { defineRules, type StateView } from '../../clusters/machine/executor/rules/rules.ts';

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

/** The rules of a ledger that refuses unfunded payments. */
export function ledgerOf(names: readonly string[]) {
  const count = (view: StateView, kind: keyof Accounts, name: string): number => view.get([kind, name]) ?? 0;
  const all = (view: StateView, kind: keyof Accounts): Record<string, number> =>
    Object.fromEntries(names.map((name) => [name, count(view, kind, name)]));
  return defineRules({
    name: 'ledger',
    command: v.object({ to: v.picklist(names), amount: v.pipe(v.number(), v.safeInteger(), v.minValue(1)) }),
    initial(tx) {
      for (const name of names) tx.put(['balances', name], BEGINNING);
    },
    transact(tx, { to, amount }, { from }) {
      const left = count(tx, 'balances', from) - amount;
      if (left < 0) throw new Refusal('no-funds');
      tx.put(['balances', from], left);
      tx.put(['balances', to], count(tx, 'balances', to) + amount);
      tx.put(['payments', from], count(tx, 'payments', from) + 1);
    },
    queries: {
      accounts: (view): Accounts => ({ balances: all(view, 'balances'), payments: all(view, 'payments') }),
    },
  });
}
