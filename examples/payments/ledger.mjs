// The rules that the four members agree on. Users sign their commands, so no member can pay in a user's name.
import { defineRules, Refusal } from 'quorumcast';
import * as v from 'valibot';

const SHOPS = ['bakery', 'bookshop', 'cinema'];
const WELCOME = 100;
// Keys cost nothing to make, so whatever a new key may store needs a bound. A real ledger lets a known key admit users.
const ACCOUNTS_MAX = 10_000;

const Name = v.pipe(v.string(), v.regex(/^[a-z][a-z0-9-]{0,23}$/));
const Amount = v.pipe(v.number(), v.safeInteger(), v.minValue(1));

/** @type {(view: import('quorumcast').StateView, name: string) => number | undefined} */
const balanceOf = (view, name) => view.get(['balance', name]);

export default defineRules({
  name: 'ledger',
  clients: true,
  command: v.variant('type', [
    v.object({ type: v.literal('open'), name: Name }),
    v.object({ type: v.literal('pay'), to: Name, amount: Amount }),
  ]),
  initial(tx) {
    for (const shop of SHOPS) tx.put(['balance', shop], 0);
  },
  transact(tx, command, { client }) {
    if (client === undefined) throw new Refusal('users-only');
    /** @type {string | undefined} */
    const own = tx.get(['account', client]);
    if (command.type === 'open') {
      const accounts = Number(tx.get(['accounts']) ?? 0);
      if (own !== undefined) throw new Refusal('has-account');
      if (balanceOf(tx, command.name) !== undefined) throw new Refusal('name-taken');
      if (accounts >= ACCOUNTS_MAX) throw new Refusal('ledger-full');
      tx.put(['accounts'], accounts + 1);
      tx.put(['account', client], command.name);
      tx.put(['balance', command.name], WELCOME);
      return { balance: WELCOME };
    }
    if (own === undefined) throw new Refusal('no-account');
    if (balanceOf(tx, command.to) === undefined) throw new Refusal('no-such-payee');
    const left = (balanceOf(tx, own) ?? 0) - command.amount;
    if (left < 0) throw new Refusal('no-funds');
    tx.put(['balance', own], left);
    tx.put(['balance', command.to], (balanceOf(tx, command.to) ?? 0) + command.amount);
    return { balance: balanceOf(tx, own) };
  },
});
