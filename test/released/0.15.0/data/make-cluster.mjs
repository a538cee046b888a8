// Writes `cluster`: a cluster of one under version 9 of the order. All keys here were made for these checks.
//
// anna    her data directory in epoch 2, with a topic of epoch 1. She has stopped between two seals, so her plain object has a base
// backup  of epoch 2, with that topic
import { mkdirSync, writeFileSync } from 'node:fs';
import { generateIdentity, initCluster, makeCard, serializeClusterDefinition, serveHttp, signCluster, writeIdentity } from 'quorumcast';
import { cli, stored, until } from '../programs/kit.mjs';
import { openSolo } from '../programs/solo.mjs';
import { upTo } from './views.mjs';

const at = (path) => stored(`cluster/${path}`);
mkdirSync(at(''));
const identity = generateIdentity('anna');
await writeIdentity(identity, at('anna.key'));
const definition = initCluster([makeCard(identity, ['127.0.0.1:26996'])], { name: 'solo', ordered: true });
writeFileSync(at('cluster.json'), serializeClusterDefinition(signCluster(definition, identity)));
const { node, tally } = await openSolo(stored('cluster'));

await node.agree('leader', 'anna');
await tally.submit(['ben', 5], { idempotencyKey: 'five' });
await node.propose({ limits: { window: 128 } });
await until('epoch 2 has begun', () => node.epochs().epoch === 2);
for (const text of ['first', 'second']) await node.broadcast(text, { waitFor: 'ordered' });
const cursors = {};
for (const reader of ['deliveries', 'ordered']) cursors[reader] = (await upTo(node[reader]({ from: 'start' }), 'first')).at(-1).cursor;

const server = await serveHttp(node, { listen: '127.0.0.1:26997' });
const { code, stderr } = await cli(['backup', at('backup'), '--http', server.address, '--token-file', at('anna/http/token')]);
if (code !== 0) throw new Error(stderr);
await server.close();
writeFileSync(at('facts.json'), JSON.stringify({ cursors }));
await tally.submit(['zoë', 2]);
await node.close();
process.exit();
