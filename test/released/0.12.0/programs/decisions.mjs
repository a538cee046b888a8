// Stored members vote in no old topic again. `data/make-decisions.mjs` tells what they are.
import { chmodSync } from 'node:fs';
import { createNode } from 'quorumcast';
import { createMemoryRelay, joinGroup, loadKey } from 'quorumcast/group';
import { bounded, copyOf, ends, jsonOf, say } from './kit.mjs';

const folder = copyOf('decisions', 'decisions');
chmodSync(`${folder}/anna.key`, 0o600);
const node = await createNode({ cluster: `${folder}/cluster.json`, identity: `${folder}/anna.key`, dataDir: `${folder}/anna` });
say('a cluster, its first value', new TextDecoder().decode((await node.agree('price', 'nine', bounded())).value));
say('a cluster, its first bit and a new one', [(await node.agree('topic 0', false, bounded())).value, (await node.agree('new', false, bounded())).value]);
await ends('a cluster, an old topic as another kind', () => node.agree('topic 1', 'a text', bounded()));
await node.close();

const { members, ...keys } = jsonOf('decisions/group.json');
for (const [name, label] of [['anna', 'a dropped topic'], ['dan', 'a closed topic']]) {
  const group = await joinGroup({ name: 'decisions', members, key: loadKey(keys[name]), transport: createMemoryRelay(), storage: `${folder}/group`, retentionBytes: 8 * 2 ** 20 });
  await ends(`a group, ${label}`, () => group.agree('topic 0', false, bounded()));
  await group.close({ timeoutMs: 1_000 });
}
process.exit();
