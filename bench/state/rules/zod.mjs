import * as z from 'zod';
import bank from './bank.mjs';

const account = z.number().int().min(0);
const command = z.union([
  z.object({ from: account, to: account }),
  z.object({ open: account, until: account }),
]);

export default { ...bank, command };
