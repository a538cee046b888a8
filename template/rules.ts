// Every member runs these rules, on the same commands in the same order. An exception refuses a command, and undoes its writes.
import { defineRules, Refusal, type StateView } from 'quorumcast';
import * as v from 'valibot';

type Payment = { from: string; to: string; amount: number };

const WELCOME = 100;
// Anybody can make keys, so what a new key may store needs a limit.
const ACCOUNTS_MAX = 10_000;
const RECENT_MAX = 10;

const Name = v.pipe(v.string(), v.regex(/^[a-z][a-z0-9-]{0,23}$/));
const Amount = v.pipe(v.number(), v.safeInteger(), v.minValue(1));

function balanceOf(view: StateView, name: string): number {
  const balance = view.get<number>(['balance', name]);
  if (balance === undefined) throw new Refusal('no-such-account', `nobody is called ${name}`);
  return balance;
}

const recentOf = (view: StateView, name: string) => view.get<Payment[]>(['recent', name]) ?? [];

export default defineRules({
  name: 'ledger',
  // When the shape of keys or values changes, raise this by one and add a `migrate`. It then runs exactly once.
  stateVersion: 1,
  // Users sign their commands. `client` is the signer's public key, or undefined for a command of a member.
  clients: true,
  // No keys and no events are public, so users see only what `clientQueries` return. Tests, `dev` and production all obey this.
  publicAccess: { values: [], topics: [], commandBytes: 1024 },
  // Users and members can send any JSON. Only what fits this schema reaches `transact`.
  command: v.variant('type', [
    v.strictObject({ type: v.literal('open'), name: Name }),
    v.strictObject({ type: v.literal('pay'), to: Name, amount: Amount }),
  ]),
  initial(tx) {
    tx.put(['balance', 'bakery'], 0);
  },
  transact: {
    open(tx, { name }, { client }) {
      if (client === undefined) throw new Refusal('users-only', 'a user has to sign this');
      if (tx.get(['user', client]) !== undefined) throw new Refusal('has-account', 'you have an account');
      if (tx.get(['balance', name]) !== undefined) throw new Refusal('name-taken', `${name} is taken`);
      const accounts = tx.get<number>(['accounts']) ?? 0;
      if (accounts >= ACCOUNTS_MAX) throw new Refusal('full', 'the ledger takes no more accounts');
      tx.put(['accounts'], accounts + 1);
      tx.put(['user', client], name);
      tx.put(['balance', name], WELCOME);
      return { name };
    },
    pay(tx, { to, amount }, context) {
      const from = context.client && tx.get<string>(['user', context.client]);
      if (!from) throw new Refusal('no-account', 'open an account first');
      if (to === from) throw new Refusal('same-account', 'you cannot pay yourself');
      const balance = balanceOf(tx, from);
      if (balance < amount) throw new Refusal('no-funds', `${from} has only ${balance}`);
      tx.put(['balance', from], balance - amount);
      tx.put(['balance', to], balanceOf(tx, to) + amount);
      const payment: Payment = { from, to, amount };
      for (const name of [from, to])
        tx.put(['recent', name], [payment, ...recentOf(tx, name)].slice(0, RECENT_MAX));
      // The members' own programs and reports can follow this topic.
      tx.emit('payments', payment);
      context.log(`${from} pays ${amount} to ${to}`);
      return { left: balance - amount };
    },
  },
  // Anybody can ask these, with any arguments. Only `client` tells who is asking, because the request is signed.
  clientQueries: {
    myAccount(view, _args, { client }) {
      const name = client && view.get<string>(['user', client]);
      return name ? { name, balance: balanceOf(view, name), payments: recentOf(view, name) } : null;
    },
  },
});
