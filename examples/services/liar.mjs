// A service that has been taken over. It tells one peer other reports than the rest, sends nonsense, and floods without a quota.
import { cpSync } from 'node:fs';
import { join } from 'node:path';
import { joinGroup } from 'quorumcast/group';
import { readDatabase } from './database.mjs';
import { groupOptions } from './settings.mjs';

const [folder, self] = process.argv.slice(2);
const { keepMs: _, transport, storage, ...options } = groupOptions(folder, self);
const victim = Object.keys(options.members).find((name) => name !== self);
const next = Math.max(0, ...readDatabase(join(folder, self, 'database')).sent.values()) + 1;
process.on('disconnect', () => process.exit());

const listeners = [];
transport.listen((packet) => {
  for (const onPacket of listeners) onPacket(packet);
});

function face(name, isHeardBy) {
  cpSync(storage, `${storage}-${name}`, {
    recursive: true,
    filter: (path) => !/lock/.test(path.slice(storage.length)),
  });
  return joinGroup({
    ...options,
    storage: `${storage}-${name}`,
    quotaBytes: Infinity,
    transport: {
      send: (to, packet) => isHeardBy(to) && transport.send(to, packet),
      listen(onPacket) {
        listeners.push(onPacket);
        return () => {};
      },
    },
  });
}

const loud = await face('loud', (name) => name !== victim);
const quiet = await face('quiet', (name) => name === victim);
await quiet.broadcast(JSON.stringify({ number: next, text: 'price 1' }));
await loud.broadcast(JSON.stringify({ number: next, text: 'price 1000000' }));
process.send('started');
for (;;) await loud.broadcast('null'.padEnd(3_000), { waitFor: 'delivered' });
