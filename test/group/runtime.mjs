// A group in whichever runtime starts this file: node runtime.mjs RELAY_URL FOLDER. It must end by itself.
import { generateKey, joinGroup, webSocketTransport } from 'quorumcast/group';

const [url, storage] = process.argv.slice(2);
const keys = Array.from({ length: 4 }, generateKey);
const members = Object.fromEntries(keys.map(({ publicKey }, id) => [`p${id}`, publicKey]));
const join = (key) =>
  joinGroup({
    name: 'runtime',
    members,
    key,
    transport: webSocketTransport(url),
    storage: storage ?? 'memory',
    quotaBytes: Number.POSITIVE_INFINITY,
    payloadBytes: 2 ** 20,
  });

async function expectFirst(reader, expected) {
  const found = (await reader.next()).value.text();
  if (found !== expected) throw new Error(`expected "${expected}", and read "${found}"`);
}

const groups = await Promise.all(keys.map(join));
await groups[0].broadcast('Zoë', { waitFor: 'ordered' });
await groups[0].close();
await groups[1].broadcast('x'.repeat(100_000), { waitFor: 'ordered' });
groups[0] = await join(keys[0]);
await groups[1].sendPrivate('p0', 'a secret');
await expectFirst(groups[0].privateMessages(), 'a secret');
for (const group of groups) await expectFirst(group.ordered(), 'Zoë');
await Promise.all(groups.map((group) => group.agree('again', true)));
await Promise.all(groups.map((group) => group.close()));
