// One ledger of four organisations, without a server in the middle: node examples/shared-ledger.mjs [FIRST_PORT]
import { replicate } from 'quorumcast';
import { fourMembers } from './four-members.mjs';

const nodes = await fourMembers(Number(process.argv[2] ?? 7450));

/** @typedef {Record<string, number>} Accounts @typedef {{ to: string, amount: number }} Payment */
// Every member runs the same rules, and gets the commands of all in the same order.
/** @type {import('quorumcast').StateMachine<Accounts, Payment, number>} */
const rules = {
  initial: () => ({ acme: 100, globex: 100, initech: 100, umbrella: 100 }),
  apply(accounts, { to, amount }, { from }) {
    // A faulty member can send any JSON, whatever the types say: check all of it before you change anything.
    if (typeof to !== 'string' || !Object.hasOwn(accounts, to)) throw new Error('no such account');
    const left = (accounts[from] ?? 0) - amount;
    const isPossible = Number.isSafeInteger(amount) && amount > 0 && left >= 0;
    if (!isPossible) throw new Error(`${from} cannot pay ${amount} to ${to}`);
    accounts[from] = left;
    accounts[to] = (accounts[to] ?? 0) + amount;
    return left;
  },
};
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
  console.log(JSON.stringify(ledger?.state));
}
await Promise.all(nodes.map((node) => node.close()));
