// Opens the stored members of two groups, from directories and from IndexedDB, and goes on with them. `data/make.mjs` tells what they are.
import { readdirSync, rmSync } from 'node:fs';
import * as inNode from 'quorumcast/group';
import { lineOf, shown, summaryOf, upTo } from '../data/views.mjs';
import { alike, closeAll, copyOf, ends, jsonOf, say, take, textOf } from './kit.mjs';
import { forBrowsers, newBrowser } from './page.mjs';

const inPage = await forBrowsers('group');
const textIn = ({ value }) => `${Buffer.from(value)}`;
let copies = 0;
/** A new copy of a stored group. */
async function open(folder) {
  const [facts, dir] = [jsonOf(`${folder}/facts.json`), copyOf(`${folder}/members`, `group-${copies++}`)];
  await newBrowser(textOf(`${folder}/browser.json`));
  const optionsOf = (library, name) => ({ ...facts.options, key: library.loadKey(textOf(`${folder}/${name}.key`)), storage: library === inNode ? dir : 'indexeddb' });
  return { facts, optionsOf, join: (library, name, transport = library.createMemoryRelay()) => library.joinGroup({ ...optionsOf(library, name), transport }) };
}
/** With its marker, a deleted group cannot be joined again. */
async function removeMarkers(storage) {
  if (storage !== 'indexeddb') for (const name of readdirSync(storage).filter((each) => each.startsWith('settings-'))) rmSync(`${storage}/${name}`, { recursive: true });
  else for (const { name } of await indexedDB.databases()) if (name.includes('/settings-')) indexedDB.deleteDatabase(name);
}
/** A reader of a member that is alone would wait for ever for what is not stored. */
const bounded = () => ({ signal: AbortSignal.timeout(120_000) });

{
  // While no other member runs, all that they tell is from their own storage.
  const { facts, join, optionsOf } = await open('group');
  for (const [name, library] of Object.entries({ anna: inNode, ben: inNode, cleo: inPage, dan: inPage })) {
    const member = await join(library, name);
    if (member.digest !== facts.digest) throw new Error('the group has another digest');
    const again = await member.broadcast(`once from ${name}`, { idempotencyKey: 'once' });
    if (!again.duplicate) throw new Error(`${name} has not found a stored message`);
    const next = member.members[(member.members.indexOf(name) + 1) % 4];
    say(`${name} alone, idempotency keys`, [again.seq, (await member.sendPrivate(next, `secret of ${name}`, { idempotencyKey: 'secret', ...bounded() })).seq]);
    await ends(`${name} alone, other bytes under a key`, () => member.broadcast('other', { idempotencyKey: 'once' }));
    for (const call of ['ordered', 'deliveries']) {
      const read = (options) => upTo(member[call]({ ...options, ...bounded() }), 'the last one');
      say(`${name} alone, ${call}`, summaryOf(await read()) === facts[name][call].summary);
      say(`${name} alone, ${call} after a cursor`, (await read({ from: facts[name][call].cursor })).map(lineOf));
      say(`${name} alone, the consumer of ${call}`, (await read({ consumer: call })).map(lineOf));
    }
    say(`${name} alone, private messages`, (await take(member.privateMessages(bounded()), 2)).map(lineOf));
    say(`${name} alone, their consumer`, (await take(member.privateMessages({ consumer: 'privatemessages', ...bounded() }), 1)).map(lineOf));
    say(`${name} alone, decisions`, [(await member.agree('again?', true, bounded())).value, (await member.agree('stop?', 0, bounded())).value, textIn(await member.agree('colour', `that of ${name}`, bounded()))]);
    await member.close({ timeoutMs: 100 });
    await library.deleteGroup(optionsOf(library, name));
    await removeMarkers(optionsOf(library, name).storage);
    const empty = await join(library, name);
    say(`${name}, deleted`, (await empty.broadcast('other', { idempotencyKey: 'once' })).seq);
    await empty.close({ timeoutMs: 100 });
  }
}
{
  const [{ facts, join }, relay] = [await open('group'), inNode.createMemoryRelay()];
  const all = [await join(inNode, 'anna', relay), await join(inNode, 'ben', relay), await join(inPage, 'cleo', relay), await join(inPage, 'dan', relay)];
  say('what had not been sent', (await take(all[0].ordered({ from: facts.anna.ordered.cursor }), 4)).slice(2).map(lineOf).sort());
  say('and in private', (await take(all[3].privateMessages(), 4)).slice(2).map(lineOf).sort());
  say('its keys', await Promise.all(all.slice(1, 3).map(async (member) => (await member.broadcast(`unsent by ${member.name}`, { idempotencyKey: 'unsent' })).duplicate)));
  say('the open agreement', (await Promise.all(all.map((member) => member.agree('left open', 'green')))).map(textIn));
  await ends('a second tab, of the later release', () => join(inPage, 'dan'));
  await all[3].broadcast('before the reload');
  await all[3].close({ timeoutMs: 100 });
  await all[0].sendPrivate('dan', 'while he was away', { waitFor: 'ordered' });
  all[3] = await join(inPage, 'dan', relay);
  await all[3].broadcast('after the reload');
  say('dan has reloaded', (await upTo(all[3].privateMessages(), 'while he was away')).length);
  const orders = await Promise.all(all.map((member) => upTo(member.ordered(), 'after the reload')));
  say('all agree', [alike(orders.map(summaryOf)), orders[0].map(shown).sort(), all.flatMap((member) => member.evidence()).length]);
  await closeAll(all);
}
{
  const [{ facts, join }, relay, all] = [await open('trimmed'), inNode.createMemoryRelay(), []];
  let isOpen = false;
  for (const [name, library] of Object.entries({ anna: inNode, ben: inPage })) {
    const member = await join(library, name, { ...relay, send: (to, packet) => isOpen && relay.send(to, packet) });
    await ends(`trimmed, ${name} reads from the first message`, () => member.ordered(bounded()).next());
    say(`trimmed, ${name} reads after a cursor`, summaryOf(await upTo(member.ordered({ from: facts[name].cursor, ...bounded() }), 'the last one')) === facts[name].summary);
    say(`trimmed, ${name} has an early decision`, textIn(await member.agree('early', `that of ${name}`, bounded())));
    all.push(member);
  }
  isOpen = true;
  say('trimmed, they go on', await Promise.all(all.map(async (member) => (await member.broadcast('more', { waitFor: 'ordered' })).seq)));
  await closeAll(all);
}
process.exit();
