// A user's copies of the recipes find the commitments and dice that they have stored, and open them. `data/make-secrets.mjs` tells what they are.
import { createMemoryRelay, joinGroup, loadKey } from 'quorumcast/group';
import { commit } from '../data/secrets/commit.mjs';
import { rollHidden } from '../data/secrets/hidden-dice.mjs';
import { alike, closeAll, copyOf, jsonOf, say } from './kit.mjs';

const { options, keys, dice } = jsonOf('secrets/facts.json');
const [transport, storage] = [createMemoryRelay(), copyOf('secrets/members', 'secrets')];
const all = await Promise.all(keys.map((key) => joinGroup({ ...options, key: loadKey(key), transport, storage })));
const openAll = (secrets) => Promise.all(secrets.map(async ({ open }) => [...(await open())]));
for (const topic of ['opened', 'closed']) {
  const fleets = await Promise.all(all.map((member) => commit(member, topic, 600_000, () => {})));
  const cups = await Promise.all(all.map((member) => rollHidden(member, topic, new Map([['anna', 20], ['ben', 5]]))));
  say(`${topic}, each has its own value`, fleets.map(({ own }) => own));
  say(`${topic}, each has its own dice`, cups.map(({ own }, i) => [own.length, alike([own, dice[i][topic]])]));
  const values = await openAll(fleets);
  say(`${topic}, the values`, [alike(values), ...values[0]]);
  say(`${topic}, all see those dice`, alike([all.map(({ name }, i) => [name, dice[i][topic]]), ...(await openAll(cups))]));
}
await closeAll(all);
process.exit();
