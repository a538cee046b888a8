// Opens the members of `main`, and goes on with them: dan returns after three changes. `data/make.mjs` tells what they are.
import { readFileSync } from 'node:fs';
import { createNode, openMachine, serveHttp, servePublic } from 'quorumcast';
import { createClient, loadKey } from 'quorumcast/client';
import { orderOf, stateOf, textsBefore } from '../data/views.mjs';
import { alike, atVersion, connected, copyOf, ends, has, inEpoch, jsonOf, only, PATIENT, running, say, stored, take, textOf, until, vote } from './kit.mjs';

const facts = jsonOf('main/facts.json');
const dir = copyOf('main', 'main');
const start = (name, cluster = 'cluster.json') => createNode({ cluster: `${dir}/${cluster}`, identity: `${dir}/${name}.key`, dataDir: `${dir}/${name}` });
const file = (name) => readFileSync(stored(`built/${name}.rules`));
const get = (url, more) => fetch(url, { headers: { ...more, connection: 'close' } });
async function open(node, name = 'shop') {
  const machine = await openMachine(node, name);
  await running([machine]);
  return machine;
}

// While no other member runs, all that they tell is from their own files.
const ben = await start('ben');
await until('ben has left', () => ben.epochs().left);
say('ben, who was removed', await textsBefore(ben.ordered({ from: 'start' }), 'in epoch 2'));
await ends('he takes no broadcast', () => ben.broadcast('too late'));
await ben.close({ timeoutMs: 100 });

const anna = await start('anna');
const shop = await open(anna);
await until('anna has applied her log', () => shop.index >= facts.last);
say('anna alone, definitions', anna.chain().filter(({ definition }) => definition.epoch <= 4).map(({ definition }) => only(definition, 'epoch orderVersion changes newKeys')));
say('anna alone, as when she ran', [stateOf(shop), stateOf(shop) === facts.state, (await orderOf(anna, facts.last)) === facts.order]);
say('anna alone, the shop', [shop.status().revision, shop.status().rules.migrated, await shop.queryAsync('migrations'), shop.outcome('eleven').result]);
say('anna alone, deliveries of all epochs', await textsBefore(anna.deliveries({ from: 'start' }), 'the last one'));
say('anna alone, results of supplied globals', (await open(anna, 'globals')).list().map(({ key }) => key[1]));

const [cleo, erik] = await Promise.all([start('cleo'), start('erik', 'erik.json')]);
const { token } = await serveHttp(anna, { listen: '127.0.0.1:26810' });
const waiting = await until('the stored change waits', () => anna.status().peers.up === 2 && anna.status().waitingChange?.waitsFor.length === 2 && anna.status().waitingChange);
say('the carried change', [waiting.epoch, [...waiting.waitsFor].sort(), anna.status().blockedBy ?? null]);
has('waitingChange', waiting);
say('its metric', /^quorumcast_change_waiting_seconds\{[^}]*member="dan"/m.test(await (await get('http://127.0.0.1:26810/metrics')).text()));

// dan knows only the first definition. He is the fourth member for whom the change has waited.
const dan = await start('dan');
await inEpoch([anna, cleo, erik, dan], 5);
const finn = await start('finn', 'finn.json');
const nodes = [anna, cleo, erik, dan, finn];
await inEpoch(nodes, 5);
const again = await dan.broadcast('accepted by dan alone', { idempotencyKey: 'alone', waitFor: 'ordered' });
say('the message that dan had accepted', [again.duplicate, again.seq === facts.seq, dan.epochs().dropped ?? []]);
await dan.broadcast('dan is back', { waitFor: 'ordered' });
say('dan has the stored order', (await orderOf(dan, facts.last)) === facts.order);
say('his consumer goes on', await textsBefore(dan.deliveries({ consumer: 'reader' }), 'dan is back'));
say('anna has his message once', await textsBefore(anna.ordered({ from: 'start' }), 'dan is back'));
const shops = await Promise.all(nodes.map((node) => open(node)));
await Promise.all(shops.map((machine) => machine.sync()));
say('all have the stored state', shops.map((machine) => stateOf(machine) === facts.state));

// Two clients, each with the stored memory. Their labels are those of the recorded results.
await Promise.all(nodes.slice(0, 4).map((node, i) => servePublic(node, { listen: `127.0.0.1:${26_811 + i}` })));
const urls = [0, 1, 2, 3].map((i) => `http://127.0.0.1:${26_811 + i}`);
const clients = {};
for (const [which, lot] of [['released', 'lot-14'], ['later', 'lot-15']]) {
  const [states, options] = [[], { digest: facts.digest, urls, machine: 'shop', ...PATIENT }];
  const client = (clients[which] = createClient({ ...options, key: loadKey(textOf('main/client.key')), memory: textOf('main/client.memory'), onConnection: (state) => states.push(state) }));
  const watch = client.watch('mine');
  const first = (await watch.next()).value;
  const [changed, bought] = await Promise.all([watch.next(), until('it is online', () => states.includes('online')).then(() => client.submit({ lot }))]);
  await watch.return();
  say(`the ${which} client watches`, [first.result, only(first, 'version epoch'), first.members.length >= 2, bought.result, changed.value.result.length - first.result.length]);
  say(`the ${which} client asks`, (await client.query('echo', { text: 'ä🌿', list: [1, null] })).result);
  say(`the ${which} client without a key`, await createClient(options).query('mine').catch((error) => [error.code, error.refused, typeof error.index, error.message.includes('only users')]));
  say(`the ${which} client, an absence beside a hidden key`, only(await client.get(['price', 'a']), 'value unproven'));
  say(`the ${which} client sends several`, (await Promise.all([9000, 1, 2, 3].map((length) => client.submit({ note: 'x'.repeat(length) })))).map(({ result }) => result));
  say(`the ${which} client, too long`, await client.submit({ note: 'x'.repeat(17_000) }).catch((error) => [error.code, error.definite]));
  say(`the ${which} client follows events`, (await take(client.events('sold'), 4)).map(({ value }) => value));
}

// The state remembers its rules. cleo is away during the last change.
await cleo.close({ timeoutMs: 100 });
await ends('rules for an earlier stateVersion', () => anna.propose({ rules: { shop: file('shop-1') } }));
async function propose(name) {
  const { digest } = await anna.propose({ rules: { shop: file(name) } });
  say(`effects of ${name}`, only((await (await get(`http://127.0.0.1:26810/v1/proposals/${digest}/effects`, { authorization: `Bearer ${token}` })).json()).effects, 'machine kind makesPublic'));
  return digest;
}
await propose('shop-2');
const digest = await propose('shop-4');
for (const node of [erik, dan, finn]) await vote(node, digest);
await inEpoch([anna, erik, dan, finn], 6);
nodes[1] = await start('cleo');
shops[1] = await openMachine(nodes[1], 'shop');
await connected(nodes);
await atVersion(shops, 4);
say('the next stateVersion', [await shops[1].submit({ lot: 'lot-16' }), await shops[1].queryAsync('migrations'), shops[1].status().rules.migrated]);
say('the released client follows', only(await until('it reads under version 4', () => clients.released.query('mine').then((answer) => answer.version === 4 && answer)), 'version epoch'));

await Promise.all(shops.map((machine) => machine.sync()));
say('all agree', [alike(shops.map(stateOf)), shops.filter((machine) => machine.status().divergence !== undefined).length, nodes.flatMap((node) => node.evidence()).length]);
await Promise.all(nodes.map((node) => node.close({ timeoutMs: 100 })));
process.exit();
