// Plays a turn at every table for each message from its parent, and ends if one fails. It is a process of its own, because Node reads
// further certificate authorities only at its start.
import { openTable } from '../../relay/table.mjs';

const { sizes, relays } = JSON.parse(process.argv[2]);
process.on('disconnect', () => process.exit());
const tables = [];
for (const size of sizes) tables.push(await openTable(size, () => ({ relays })));
process.on('message', async () => {
  await Promise.all(tables.map((table) => table.playTurn()));
  process.send('played');
});
process.send('seated');
