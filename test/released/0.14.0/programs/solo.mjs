// The member of a cluster of one, with the agreed rules `bank` and a plain object.
import { chmodSync } from 'node:fs';
import { createNode, openMachine, replicate } from 'quorumcast';

/** A command credits an account, and gets a result of the length that it names. */
export const BANK = `export default {
  name: 'bank',
  transact(tx, { to, length }) {
    if (to) tx.put(['balance', to], (tx.get(['balance', to]) ?? 0) + 1);
    return 'x'.repeat(length);
  },
};`;
/** Its state holds one object twice, and has values that JSON lacks. It throws only after a change. */
const TALLY = {
  name: 'tally',
  initial() {
    const shared = { sum: 0 };
    return { first: shared, second: shared, zero: -0, absent: undefined };
  },
  apply(state, amount) {
    state.first.sum += amount;
    if (amount < 0) throw new Error('that is negative');
    return state.second.sum;
  },
};
/** By idempotency key. Only the result of the first is short enough to be kept for good. */
export const PAYMENTS = { short: { to: 'short', length: 3 }, long: { to: 'long', length: 300 }, 'temporary-1': { to: 'released', length: 3 } };
export const RETENTION_BYTES = 8 * 2 ** 20;

export async function openSolo(folder) {
  chmodSync(`${folder}/anna.key`, 0o600);
  const node = await createNode({ cluster: `${folder}/cluster.json`, identity: `${folder}/anna.key`, dataDir: `${folder}/anna`, retention: { bytes: RETENTION_BYTES } });
  const [bank, tally] = await Promise.all([openMachine(node, 'bank'), replicate(node, TALLY)]);
  return { node, bank, tally, pay: (idempotencyKey) => bank.submit(PAYMENTS[idempotencyKey], { idempotencyKey }) };
}
