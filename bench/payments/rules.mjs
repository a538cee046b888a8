// The job: a signed payment changes two balances and emits one event. cometbft/ledger.go does the same.
import * as v from 'valibot';

export const OPENING_BALANCE = 1_000_000;

export default {
  name: 'ledger',
  clients: true,
  command: v.strictObject({ to: v.string(), amount: v.pipe(v.number(), v.safeInteger(), v.minValue(1)) }),
  transact(tx, { to, amount }, { client }) {
    const left = (tx.get(['balance', client]) ?? OPENING_BALANCE) - amount;
    tx.put(['balance', client], left);
    tx.put(['balance', to], (tx.get(['balance', to]) ?? OPENING_BALANCE) + amount);
    tx.emit('payments', { from: client, to, amount });
    return { left };
  },
};
