// The rules of the bank. `valibot.mjs` and `zod.mjs` add a schema.

export const BALANCE = 1_000;

export const keyOf = (account) => [`account-${account}`];

export default {
  name: 'bank',
  transact(tx, { open, until, from, to }) {
    if (open !== undefined) {
      for (let account = open; account < until; account += 1) tx.put(keyOf(account), BALANCE);
      return;
    }
    tx.put(keyOf(from), tx.get(keyOf(from)) - 1);
    tx.put(keyOf(to), tx.get(keyOf(to)) + 1);
  },
};
