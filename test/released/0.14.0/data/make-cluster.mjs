// Writes `cluster`: a cluster of one under version 8 of the order. All keys here were made for these checks.
//
// anna    her data directory in epoch 2. The keys of `PAYMENTS` have left their window, and the last of them is released. The log of
//         epoch 1, with a broadcast under a key and a decided topic, is dropped. Her own token is left, as after a kill
// backup  of epoch 1, with a release, and a retry whose result was gone
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { buildRules, generateIdentity, initCluster, makeCard, serializeClusterDefinition, serveHttp, signCluster, writeIdentity } from 'quorumcast';
import { cli, stored, take, until } from '../programs/kit.mjs';
import { BANK, openSolo, PAYMENTS, RETENTION_BYTES } from '../programs/solo.mjs';
import { endOf } from './views.mjs';

const at = (path) => stored(`cluster/${path}`);
mkdirSync(at(''));
const identity = generateIdentity('anna');
await writeIdentity(identity, at('anna.key'));
writeFileSync('bank.mjs', BANK);
const definition = initCluster([makeCard(identity, ['127.0.0.1:26994'])], { name: 'solo', ordered: true, rules: { bank: (await buildRules('bank.mjs')).file } });
writeFileSync(at('cluster.json'), serializeClusterDefinition(signCluster(definition, identity)));
const { node, bank, tally, pay } = await openSolo(stored('cluster'));
const server = await serveHttp(node, { listen: '127.0.0.1:26995' });
const token = readFileSync(at('anna/http/token'));

const { seq } = await node.broadcast('an order', { idempotencyKey: 'order 1' });
await node.agree('leader', 'anna');
for (const key of Object.keys(PAYMENTS)) await pay(key);
const released = await fetch(`http://127.0.0.1:26995/v1/machines/bank/outcome?id=temporary-1`, { method: 'DELETE', headers: { authorization: `Bearer ${server.token}` } });
if (!released.ok) throw new Error(await released.text());
// A window has 4 MiB of results.
for (let i = 0; i < 71; i += 1) await bank.submit({ length: 60_000 }, { idempotencyKey: `filler ${i}` });
if ((await endOf(pay('long'))) !== 'ERR_ALREADY_APPLIED') throw new Error('the window still has the payments');
await tally.submit(5, { idempotencyKey: 'five' });
await endOf(tally.submit(-1));
await tally.submit(2);
const { code, stderr } = await cli(['backup', at('backup'), '--http', server.address, '--token-file', at('anna/http/token')]);
if (code !== 0) throw new Error(stderr);

await node.propose({ limits: { window: 128 } });
await until('epoch 2 has begun', () => node.epochs().epoch === 2);
for (let bytes = 0; bytes < 2 * RETENTION_BYTES; bytes += 500_000) await node.broadcast(new Uint8Array(500_000), { waitFor: 'ordered' });
await until('the first message is dropped', async () => (await take(node.ordered({ from: 'start' }), 1))[0].payload.length === 500_000);
writeFileSync(at('facts.json'), JSON.stringify({ seq }));
await server.close();
await node.close();
mkdirSync(at('anna/http'), { mode: 0o700 });
writeFileSync(at('anna/http/token'), token, { mode: 0o600 });
process.exit();
