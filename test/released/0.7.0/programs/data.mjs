// Opens the stored seats of two lobbies and the stored members of two groups, from directories and from IndexedDB, and goes on with them.
// `data/make.mjs` tells what they are.
import * as inNode from 'quorumcast/group';
import * as lobbyInNode from 'quorumcast/lobby';
import { gatheredOf, hex, memoryRooms, namesAt, patterned, PEOPLE, shown, summaryOf, upTo } from '../data/views.mjs';
import { alike, bounded, copyOf, ends, jsonOf, only, say, take, textOf, until } from './kit.mjs';
import { forBrowsers, newBrowser } from './page.mjs';

const [inPage, lobbyInPage] = [await forBrowsers('group'), await forBrowsers('lobby')];
const stop = (members) => Promise.all(members.map((member) => member.close({ timeoutMs: 100 })));

async function lobbiesIn(folder, isPage) {
  const [facts, dir] = [jsonOf(`${folder}/facts.json`), copyOf(`${folder}/seats`, folder)];
  await newBrowser(textOf(`${folder}/browser.json`));
  function enter(i, more) {
    const [library, storage] = isPage(i) ? [lobbyInPage, 'indexeddb'] : [lobbyInNode, dir];
    return library.joinLobby({ invitation: facts.invitation, storage, profile: PEOPLE[i], transport: memoryRooms(inNode), confirm: () => true, ...more });
  }
  return { facts, enter };
}
async function sayRounds(label, member, facts) {
  const gathered = await member.gather('ready', 'another value', bounded());
  say(`${label}, finished rounds`, [alike([[gathered.index, gatheredOf(gathered)], facts.gathered]), hex(await member.random('roll', bounded())) === facts.roll]);
}

{
  const { facts, enter } = await lobbiesIn('playing', (i) => i % 2 === 1);
  // While nobody else runs, all that they tell is from their own storage. Nobody is asked to confirm the list again.
  for (const i of [0, 1]) {
    const [label, lobby] = [`${PEOPLE[i]} alone`, await enter(i, { invitation: `https://dice.example/#${facts.invitation}`, confirm: () => false })];
    const member = await lobby.group;
    say(`${label}, the lobby`, { ...only(lobby.status(), 'state data'), isHost: lobby.isHost, names: namesAt(lobby) });
    say(`${label}, is as stored`, [lobby.member === facts.members[i], lobby.invitation === facts.invitation, lobby.status().fingerprint === facts.fingerprint, member.digest === facts.digest]);
    const order = await upTo(member.ordered(bounded()), 'the last one');
    say(`${label}, the order`, [summaryOf(order) === facts.order, ...order.map((message) => `${lobby.nameOf(message.senderName)}: ${shown(message)}`)]);
    say(`${label}, an idempotency key`, (await member.broadcast(`hello from ${PEOPLE[i]}`, { idempotencyKey: 'greeting' })).duplicate);
    await sayRounds(label, member, facts);
    if (i === 1) say(`${label}, in private`, (await take(member.privateMessages(bounded()), 1)).map(shown));
    await stop([member]);
  }
  // Five are a quorum only if each has its key. Ben and Zoë do not call the open rounds again.
  const transport = memoryRooms(inNode);
  const lobbies = await Promise.all([0, 1, 2, 3, 4].map((i) => enter(i, { transport })));
  const all = await Promise.all(lobbies.map(({ group }) => group));
  const callers = [0, 3, 4];
  const gathered = await Promise.all(callers.map((i) => all[i].gather('left open', `new ${i}`, bounded())));
  say('an open gather', [alike(gathered.map((each) => gatheredOf(each))), ...gatheredOf(gathered[0], lobbies[0].nameOf).sort()]);
  const rolls = await Promise.all(callers.map((i) => all[i].random('left open', bounded())));
  say('an open draw', [alike(rolls.map(hex)), rolls[0].length]);
  say('nobody is accused', all.flatMap((member) => member.evidence()).length);
  await stop(all);
}
{
  const [{ facts, enter }, transport] = [await lobbiesIn('waiting', (i) => i % 2 === 0), memoryRooms(inNode)];
  const lobbies = await Promise.all([0, 1, 2].map((i) => enter(i, { transport })));
  await until('they are seated', () => lobbies.every((lobby) => lobby.status().state === 'seated'));
  for (const [i, lobby] of lobbies.entries())
    say(`waiting, ${PEOPLE[i]}`, { ...only(lobby.status(), 'seatsMax data'), isHost: lobby.isHost, hasKey: lobby.member === facts.members[i], names: namesAt(lobby) });
  await ends('waiting, who was removed', async () => (await enter(3, { transport, name: 'Dan' })).group);
  lobbies.push(await enter(5, { transport, name: 'Eve' }));
  await until('the newcomer has a seat', () => namesAt(lobbies[0]).length === 4);
  await lobbies[0].start();
  const all = await Promise.all(lobbies.map(({ group }) => group));
  await Promise.all(all.map((member) => member.broadcast('hello', { waitFor: 'ordered', ...bounded() })));
  say('waiting, they start', [alike(lobbies.map((lobby) => lobby.status().fingerprint)), namesAt(lobbies[1])]);
  await stop(all);
  const unused = await enter(1, { invitation: facts.unused, name: 'Ben' });
  say('an unused invitation', { ...only(unused.status(), 'seatsMax data'), isHost: unused.isHost });
  await unused.close();
}

const join = (library, folder, name, storage, transport) => library.joinGroup({ ...jsonOf(`${folder}/facts.json`).options, key: library.loadKey(textOf(`${folder}/${name}.key`)), storage, transport });
{
  const [facts, relay, all] = [jsonOf('trimmed/facts.json'), inNode.createMemoryRelay(), []];
  await newBrowser(textOf('trimmed/browser.json'));
  let isOpen = false;
  for (const [library, name, storage] of [[inNode, 'anna', copyOf('trimmed/members', 'trimmed')], [inPage, 'ben', 'indexeddb']]) {
    const [label, member] = [`trimmed, ${name}`, await join(library, 'trimmed', name, storage, { ...relay, send: (to, packet) => isOpen && relay.send(to, packet) })];
    await ends(`${label} reads from the first message`, () => member.ordered(bounded()).next());
    await sayRounds(label, member, facts);
    say(`${label}, a decision`, shown({ payload: (await member.agree('early', 'green', bounded())).value }));
    say(`${label}, private messages after a dropped one`, (await take(member.privateMessages({ from: facts.cursors[name], ...bounded() }), 1)).map(shown));
    // The call may fail, or resolve as a duplicate.
    const sent = member.broadcast(`once from ${name}`, { idempotencyKey: 'once' });
    say(`${label}, a dropped message is sent again`, await sent.then(({ duplicate }) => !duplicate, (error) => (error.code === 'ERR_RETENTION' ? false : error.code)));
    all.push(member);
  }
  isOpen = true;
  say('trimmed, an open gather', gatheredOf(await all[1].gather('left open', 'new', bounded())));
  await stop(all);
}
{
  const ben = await join(inNode, 'quota', 'ben', copyOf('quota/members', 'quota'), inNode.createMemoryRelay());
  await ends('what is left of a quota', () => ben.broadcast(patterned(200_000)));
  await ends('beyond it', () => ben.broadcast(patterned(400_000)));
  await stop([ben]);
}
process.exit();
