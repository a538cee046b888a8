// One ledger of four organisations, without a server in the middle: node examples/clusters/shared-ledger.mjs [FIRST_PORT]
import { defineRules, Refusal, replicate } from 'quorumcast';
import * as v from 'valibot';
import { fourMembers } from '../kit/four-members.mjs';

const NAMES = ['acme', 'globex', 'initech', 'umbrella'];
const nodes = await fourMembers(Number(process.argv[2] ?? 7450), { names: NAMES });

/** @type {(view: import('quorumcast').StateView, name: string) => number} */
const balance = (view, name) => view.get(['balance', name]) ?? 0;

// Every member runs the same rules, and gets the commands of all in the same order.
const rules = defineRules({
  // A faulty member can send any JSON: what does not fit this is refused.
  command: v.object({ to: v.picklist(NAMES), amount: v.pipe(v.number(), v.safeInteger(), v.minValue(1)) }),
  initial(tx) {
    for (const name of NAMES) tx.put(['balance', name], 100);
  },
  transact(tx, { to, amount }, { from }) {
    if (balance(tx, from) < amount) throw new Refusal('no-funds', `${from} cannot pay ${amount} to ${to}`);
    tx.put(['balance', from], balance(tx, from) - amount);
    tx.put(['balance', to], balance(tx, to) + amount);
    return balance(tx, from);
  },
  queries: { balances: (view) => Object.fromEntries(NAMES.map((name) => [name, balance(view, name)])) },
});
const [acme, globex, ...others] = await Promise.all(nodes.map((node) => replicate(node, rules)));

// acme pays globex what globex needs to pay initech. Whether that works depends on who comes first, and all see it alike.
const results = await Promise.allSettled([
  acme?.submit({ to: 'globex', amount: 80 }, { idempotencyKey: 'invoice-1' }),
  globex?.submit({ to: 'initech', amount: 150 }, { idempotencyKey: 'invoice-2' }),
]);
for (const result of results)
  console.log(result.status === 'fulfilled' ? `paid, ${result.value} left` : result.reason.message);

for (const ledger of [acme, globex, ...others]) {
  await ledger?.sync();
  console.log(JSON.stringify(ledger?.query('balances')));
}
await Promise.all(nodes.map((node) => node.close()));
