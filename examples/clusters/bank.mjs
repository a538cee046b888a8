// Rules that need no program around them: quorumcast dev --rules examples/clusters/bank.mjs
import { Refusal } from 'quorumcast';

// Only these get an account, so a faulty member cannot fill the state with made-up ones.
const MEMBERS = ['p0', 'p1', 'p2', 'p3'];

/** @type {(view: import('quorumcast').StateView, name: string) => number} */
const balance = (view, name) => view.get(['balance', name]) ?? 0;

/** @type {import('quorumcast').TransactRules} */
export default {
  name: 'bank',
  initial(tx) {
    for (const name of MEMBERS) tx.put(['balance', name], 100);
  },
  transact(tx, command, { from }) {
    // A faulty member can send any JSON. A schema as `command` would check it, too.
    const { to, amount } = Object(command);
    if (!MEMBERS.includes(to)) throw new Refusal('no-account', `"to" is one of ${MEMBERS.join(', ')}`);
    if (!Number.isSafeInteger(amount) || amount < 1)
      throw new Refusal('bad-amount', '"amount" is a whole number above 0');
    if (balance(tx, from) < amount) throw new Refusal('no-funds', `${from} has only ${balance(tx, from)}`);
    tx.put(['balance', from], balance(tx, from) - amount);
    tx.put(['balance', to], balance(tx, to) + amount);
    return { left: balance(tx, from) };
  },
  queries: {
    balance,
    total: (view) => MEMBERS.reduce((sum, name) => sum + balance(view, name), 0),
  },
};
