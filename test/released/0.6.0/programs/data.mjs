// Opens the members of `main`, two of them as services, and goes on with them. `data/make.mjs` tells what they are.
import { rejects } from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { buildRules, createNode, loadCard, openMachine, replicate, servePublic } from 'quorumcast';
import { createClient, generateKey } from 'quorumcast/client';
import stamps from '../data/rules/stamps.mjs';
import { lineOf, stateOf, summaryOf, upTo } from '../data/views.mjs';
import { atVersion, background, command, copyOf, inEpoch, jsonOf, only, PATIENT, running, say, statusAt, textOf, until } from './kit.mjs';

const facts = jsonOf('main/facts.json');
const dir = copyOf('main', 'main');
const at = (name) => ({ cwd: `${dir}/${name}` });
const start = (name) => createNode({ cluster: `${dir}/${name}/cluster.json`, identity: `${dir}/${name}/${name}.key`, dataDir: `${dir}/${name}/data` });
const [CLEO, DAN] = [26_918, 26_919];
const services = [background(['run'], at('cleo'))];

// While no other member runs, all that anna tells is from her own files.
const anna = await start('anna');
const [seats, ticking] = [await openMachine(anna, 'seats'), await replicate(anna, stamps)];
await until('anna has applied her log', () => ticking.index >= facts.index && seats.index >= facts.index);
say('anna alone, as when she ran', [stateOf(seats) === facts.seats, stateOf(ticking) === facts.stamps, summaryOf(await upTo(anna.ordered({ from: 'start' }), 'the last one')) === facts.order]);
say('anna alone, revisions', [seats.status().revision, seats.status().rules.migrated, ticking.status().revision]);
const { definition } = anna.chain().at(-1);
say('anna alone, the definition', [definition.epoch, only([...definition.members], 'name url'), [...definition.lastSeqs]]);
say('cards', only(await Promise.all(['cleo/cleo', 'dan/dan'].map((name) => loadCard(`${dir}/${name}.card.json`))), 'name url'));

// dan's settings name his first key and log. He goes on with those in `service`, without a command.
services.push(background(['run'], at('dan')));
const ben = await start('ben');
const machines = [seats, ticking, await openMachine(ben, 'seats'), await replicate(ben, stamps)];
await until('dan is ready', async () => (await statusAt(DAN, 'readyz')) === 200);
await until('cleo lives', async () => (await statusAt(CLEO, 'livez')) === 200);
say('cleo stays stopped', await statusAt(CLEO, 'readyz'));
say('its event', (await command('service start', 'service start --timeout 3m', at('cleo'))).some(({ event }) => event === 'running'));
await until('all are linked', () => [anna, ben].every((node) => node.status().peers.up === 3));
await command('dan sends', 'send after-the-upgrade --timeout 1m', at('dan'));
const ofDan = (await upTo(anna.ordered({ from: 'start' }), 'after-the-upgrade')).filter(({ senderName, payload }) => senderName === 'dan' && payload[0] !== 0xff);
say('his numbers', [ofDan.slice(0, -1).map(lineOf), ofDan.at(-1).seq > ofDan.at(-2).seq]);
await running(machines);
say('ticks at two members', await ticking.submit('another deed'));

// Nothing listens at anna's URL. A query needs two members, so one URL is enough only for a client that learns the others.
await servePublic(ben, { listen: '127.0.0.1:26912' });
{
  const options = { digest: facts.digest, machine: 'seats', learnUrls: true, key: generateKey(), ...PATIENT };
  say(`the later client remembers URLs`, (await createClient({ ...options, urls: ['http://127.0.0.1:26911'], memory: textOf('main/client.memory') }).query('taken')).result);
  say(`the later client learns them`, (await createClient({ ...options, urls: ['http://127.0.0.1:26912'] }).query('taken')).result);
}

// Both services vote, with the keys in their folders. The file of this release still has the unnumbered `migrate` that has run, so it
// is refused, and the operator deletes that.
await rejects(anna.propose({ rules: { seats: readFileSync(`${dir}/seats-4.rules`) } }), /no `stateVersion`/);
writeFileSync(`${dir}/seats-4.mjs`, `export default {
  name: 'seats', clients: true, publicAccess: { values: ['seat'] },
  transact(tx, seat) { tx.put(['seat', seat], 4); return [4, tx.get(['migrations']) ?? 0]; },
};`);
const { digest } = await anna.propose({ rules: { seats: (await buildRules(`${dir}/seats-4.mjs`)).file }, urls: new Map([['anna', null], ['ben', 'http://localhost:26912']]) });
await Promise.all(Object.entries({ cleo: CLEO, dan: DAN }).map(async ([name, port]) => {
  const headers = { connection: 'close', authorization: `Bearer ${readFileSync(`${dir}/${name}/data/http/token`, 'utf8').trim()}` };
  await until(`${name} knows the proposal`, async () => (await (await fetch(`http://127.0.0.1:${port}/v1/proposals`, { headers })).text()).includes(digest));
  await command(`${name} votes`, `cluster vote ${digest}`, at(name));
}));
await inEpoch([anna, ben], 7);
await atVersion([seats], 4);
say('the next rules and URLs', [await seats.submit(5), anna.chain().at(-1).definition.members.map(({ url }) => url ?? null)]);
say('all agree', [machines.filter((machine) => machine.status().divergence !== undefined).length, [anna, ben].flatMap((node) => node.evidence()).length]);
say('it says so', (await command('service stop', 'service stop --timeout 3m', at('dan'))).some(({ event }) => event === 'stopped'));
say('the services end', await Promise.all(services.map((service) => service.stop())));
await Promise.all([anna, ben].map((node) => node.close({ timeoutMs: 100 })));
process.exit();
