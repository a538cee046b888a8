import * as v from 'valibot';
import bank from './bank.mjs';

const account = v.pipe(v.number(), v.integer(), v.minValue(0));
const command = v.union([
  v.object({ from: account, to: account }),
  v.object({ open: account, until: account }),
]);

export default { ...bank, command };
