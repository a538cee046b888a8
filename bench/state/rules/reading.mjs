// The rules of the bank, except that a transfer only reads its accounts. A seal then has no account to hash or to store.
import bank, { keyOf } from './bank.mjs';

export default {
  name: 'bank',
  transact(tx, command) {
    if (command.open !== undefined) return bank.transact(tx, command);
    tx.get(keyOf(command.from));
    tx.get(keyOf(command.to));
  },
};
