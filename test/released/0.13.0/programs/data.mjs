// Stored games with secrets go on with the same hands and roles, and end. `data/make.mjs` tells what they are.
import { createMemoryRelay, joinGroup, loadKey } from 'quorumcast/group';
import { runGame } from 'quorumcast/screens';
import { withSecrets } from 'quorumcast/secrets';
import { alike, closeAll, copyOf, jsonOf, say } from './kit.mjs';
import { sayWolves } from './members.mjs';

for (const kind of ['ordinary', 'unanimous']) {
  const { options, keys, views } = jsonOf(`${kind}/facts.json`);
  const [transport, storage] = [createMemoryRelay(), copyOf(`${kind}/members`, kind)];
  const all = await Promise.all(keys.map((key) => joinGroup({ ...options, key: loadKey(key), transport, storage })));
  const last = await sayWolves(kind, all, all.map(() => ({ runGame, withSecrets })));
  say(`${kind}, each sees what it saw`, last.map(({ vote, end, ...view }, i) => alike([view, views[i]])));
  say(`${kind}, nobody is accused`, all.flatMap((member) => member.evidence()).length);
  await closeAll(all);
}
process.exit();
