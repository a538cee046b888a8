// Writes `decisions`: a cluster of one, and two members of a group of four. Anna has decided more topics than her log keeps, in both.
// Dan has closed a topic that his peers had dropped. All keys here were made for these checks.
import { mkdirSync, writeFileSync } from 'node:fs';
import { createNode, generateIdentity, initCluster, makeCard, serializeClusterDefinition, signCluster, writeIdentity } from 'quorumcast';
import { createMemoryRelay, generateKey, joinGroup } from 'quorumcast/group';
import { stored } from '../programs/kit.mjs';

const at = (path) => stored(`decisions/${path}`);
mkdirSync(at(''));

async function decideMany(members, count) {
  for (let from = 0; from < count; from += 30) await Promise.all(members.flatMap((member) => Array.from({ length: 30 }, (_, i) => member.agree(`topic ${from + i}`, true))));
}

const identity = generateIdentity('anna');
await writeIdentity(identity, at('anna.key'));
writeFileSync(at('cluster.json'), serializeClusterDefinition(signCluster(initCluster([makeCard(identity, ['127.0.0.1:26990'])], { name: 'decisions' }), identity)));
const node = await createNode({ cluster: at('cluster.json'), identity: at('anna.key'), dataDir: at('anna'), retention: { bytes: 8 * 2 ** 20 } });
await node.agree('price', 'ten');
await decideMany([node], 9_000);
await node.close();

const keys = { anna: generateKey(), ben: generateKey(), cleo: generateKey(), dan: generateKey() };
const members = Object.fromEntries(Object.entries(keys).map(([name, key]) => [name, key.publicKey]));
writeFileSync(at('group.json'), JSON.stringify({ members, anna: keys.anna.save(), dan: keys.dan.save() }));
const options = { name: 'decisions', members, transport: createMemoryRelay(), retentionBytes: 8 * 2 ** 20 };
const present = await Promise.all(['anna', 'ben', 'cleo'].map((name) => joinGroup({ ...options, key: keys[name], storage: name === 'anna' ? at('group') : 'memory' })));
await decideMany(present, 4_500);
const dan = await joinGroup({ ...options, key: keys.dan, storage: at('group') });
await dan.agree('topic 0', false).catch(() => {});
await Promise.all([dan, ...present].map((member) => member.close({ timeoutMs: 2_000 })));
process.exit();
