// Rules whose transfers write both accounts and read nothing, as those at etcd do.
import bank, { keyOf } from './bank.mjs';

export default {
  name: 'bank',
  transact(tx, command) {
    if (command.open !== undefined) return bank.transact(tx, command);
    tx.put(keyOf(command.from), command.to % 1_000);
    tx.put(keyOf(command.to), command.from % 1_000);
  },
};
