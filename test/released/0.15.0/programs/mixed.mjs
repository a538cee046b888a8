// Pages of this release, and processes and a page of the later one, meet in a lobby and play in its group. Both releases call every round.
// Each release is host and relay twice: for an ordinary group, of seven or of four, and for a unanimous group of three. Then both relays serve one table.
// Then both releases spend an evening at `joinTable`, and send bundles to the other's relay. They play with early results and with secrets, and with the screens.
// At last their services and their broadcasters meet.
import * as inNode from 'quorumcast/group';
import * as lobbyInNode from 'quorumcast/lobby';
import * as laterRelay from 'quorumcast/relay';
import { runGame } from 'quorumcast/screens';
import { withSecrets } from 'quorumcast/secrets';
import * as released from '../data/released/library.mjs';
import * as releasedRelay from '../data/released/tools.mjs';
import { STATES } from '../data/states.mjs';
import { answering, drawnOf, endOf, gatheredOf, hex, namesAt, patterned, PEOPLE, resultOf, shown, summaryOf, upTo } from '../data/views.mjs';
import { bundleScreens } from './copies.mjs';
import { alike, bounded, ends, say, take, until } from './kit.mjs';
import { sayBroadcasters } from './mixed-broadcasters.mjs';
import { sayDigits, sayMoves } from './mixed-screens.mjs';
import { sayEarlyMoves, sayLiars, saySecrets } from './mixed-secrets.mjs';
import { sayServices } from './mixed-services.mjs';
import { sayBundles, sayEvening } from './mixed-tables.mjs';
import { forBrowsers } from './page.mjs';
import { sayStoredGame } from './stored-game.mjs';
import { sayStoredWolves } from './stored-wolves.mjs';

const RELEASED = { ...released, storage: 'indexeddb' };
const NODE = { ...inNode, ...lobbyInNode, runGame, withSecrets, storage: 'mixed' };
const PAGE = { ...(await forBrowsers('group')), ...(await forBrowsers('lobby')), storage: 'indexeddb' };
/** Unlike `releasedRelay`, which is the example's, the plain relay counts the messages that it receives. */
const releasedPlainRelay = await import(new URL('dist/relay.js', releasedRelay.CHECKOUT));
/** By member: its own library. */
const libraryOf = new Map();
/** The second byte of a short packet. */
const SHORT = 5;
const stop = (members) => Promise.all(members.map((member) => member.close({ timeoutMs: 100 })));

/** The first of the libraries is the host's. `sent` counts each person's bytes. */
async function openTable(label, libraries, { startRelay }, group) {
  const relay = await startRelay({ port: 0, limits: { joinMs: 300_000 } });
  const invitation = await libraries[0].createInvitation({ storage: libraries[0].storage, profile: PEOPLE[0], seatsMax: libraries.length, data: 'at first' });
  const sent = libraries.map(() => 0);
  const shortTo = libraries.map(() => new Set());
  function enter(i, library = libraries[i], more = {}) {
    function transport(room) {
      const socket = library.webSocketTransport(`${relay.url}/${room}`);
      return { send: (to, packet) => ((sent[i] += packet.length), packet[1] === SHORT && shortTo[i].add(to), socket.send(to, packet)), listen: (...args) => socket.listen(...args), status: () => socket.status() };
    }
    return library.joinLobby({ invitation, storage: library.storage, profile: PEOPLE[i], name: PEOPLE[i], transport, group: { payloadBytes: 2 ** 20, ...group }, seatsMin: 2, confirm: () => true, ...more });
  }
  const lobbies = [await enter(0)];
  // A guest of the other release is refused twice.
  await ends(`${label}, a name that is taken`, async () => (await enter(1, undefined, { profile: 'twin', name: 'ANNA' })).group);
  const unwanted = await enter(1, undefined, { profile: 'unwanted', name: 'Mallory' });
  await until('it has a seat', () => namesAt(lobbies[0]).includes('Mallory'));
  await lobbies[0].remove(unwanted.member);
  await ends(`${label}, a removed guest`, () => unwanted.group);

  // With the option `relay` the lobby derives the URLs of its rooms itself.
  const last = libraries.length - 1;
  lobbies.push(...(await Promise.all(libraries.slice(1).map((library, i) => enter(i + 1, library, i + 1 === last ? { transport: undefined, relay: relay.url } : {})))));
  await until('all are seated', () => namesAt(lobbies[0]).length === libraries.length);
  await lobbies[0].start({ data: 'at the start ä🌿' });
  const all = await Promise.all(lobbies.map((lobby) => lobby.group));
  for (const [i, member] of all.entries()) libraryOf.set(member, libraries[i]);
  const rosters = lobbies.map((lobby) => [lobby.status().fingerprint, lobby.status().data, lobby.status().seats.map(({ member, name, publicKey }) => [member, name, publicKey])]);
  say(`${label}, one list`, [alike(rosters), alike(all.map(({ digest }) => digest)), rosters[1][1], namesAt(lobbies[1]).sort()]);
  await until('all are connected', () => all.every((member) => member.status().peers.every(({ state }) => state === 'connected')));
  say(`${label}, short packets to all peers`, await until('short packets are sent', () => [0, 1].every((i) => all.every(({ name }, j) => i === j || shortTo[i].has(name)))));
  say(`${label}, unanimous`, all.map((member) => member.status().unanimous === true));
  return { lobbies, all, enter, sent };
}
/** Only these members call, and each is needed. */
async function sayRounds(label, callers, nameOf) {
  const gathered = await Promise.all(callers.map((member) => member.gather(label, `from ${nameOf(member.name)}`, bounded())));
  say(`${label}, gather`, [alike(gathered.map((each) => [each.index, gatheredOf(each)])), ...gatheredOf(gathered[0], nameOf).sort()]);
  const rolls = await Promise.all(callers.map((member) => member.random(label, bounded())));
  say(`${label}, random`, [alike(rolls.map(hex)), rolls[0].length]);
  for (const [kind, sealed] of Object.entries({ open: false, sealed: true })) {
    const options = { sealed, from: callers.map(({ name }) => name), ...bounded() };
    const results = await Promise.all(callers.map((member) => libraryOf.get(member).ask(member, `${label} ${kind}`, answering(nameOf(member.name), options))));
    say(`${label}, ask ${kind}`, [alike(results.map(resultOf)), ...[...results[0].answers.values()].sort()]);
    const drawn = await Promise.all(callers.map((member) => libraryOf.get(member).ask(member, `${label} ${kind} draw`, answering('roll', { ...options, random: true }))));
    say(`${label}, ask ${kind} with a draw`, [alike(drawn.map(drawnOf)), drawn[0].answers.size, drawn[0].random.length]);
  }
  const late = await Promise.all(callers.map((member) => libraryOf.get(member).ask(member, `${label} late`, { timeoutMs: 200, ...bounded() })));
  say(`${label}, ask times out`, [alike(late.map(resultOf)), late[0].answers.size]);
  const compare = (topic, stateOf) => Promise.all(callers.map((member, i) => endOf(libraryOf.get(member).assertSame(member, `${label} ${topic}`, stateOf(i), bounded()))));
  say(`${label}, equal states`, await compare('equal', () => STATES));
  say(`${label}, the first state differs`, await compare('different', (i) => i === 0));
  return hex(rolls[0]);
}
/** Among four, `last` and `patient` allow two hours. Only the replies of both `others` to its query can tell `last` that they allow one. */
async function sayDeadline(label, [last, patient], others) {
  const [HOUR_MS, questions] = [3_600_000, new Map()];
  const call = (member) => libraryOf.get(member).ask(member, label, { from: [last.name], timeoutMs: (others.includes(member) ? 1 : 2) * HOUR_MS, onChange: (question) => void questions.set(member, question) });
  const results = [patient, ...others].map(call);
  await until('their time runs', () => others.every((member) => questions.get(member)?.dueAt));
  results.push(call(last));
  await until('it shows their deadline', () => Math.abs(questions.get(last)?.dueAt - questions.get(others[0]).dueAt) < HOUR_MS / 6 && questions.get(last).answer);
  await questions.get(last).answer('in time');
  say(label, (await Promise.all(results)).map(({ answers }) => answers.get(last.name)));
}
async function sayOrder(label, all) {
  await all[0].broadcast('the last one');
  const orders = await Promise.all(all.map((member) => upTo(member.ordered(bounded()), 'the last one')));
  say(`${label}, one order`, alike(orders.map(summaryOf)));
  say(`${label}, nobody is accused`, all.flatMap((member) => member.evidence()).length);
  return orders[0];
}

{
  const { lobbies, all, sent } = await openTable('seven', [RELEASED, NODE, RELEASED, PAGE, RELEASED, NODE, RELEASED], releasedRelay);
  const roll = await sayRounds('seven', all.slice(0, 5), lobbies[0].nameOf);
  say('seven, late calls', await Promise.all(all.slice(5).map(async (member) => hex(await member.random('seven', bounded())) === roll)));
  // Only shards are passed on by the other members. A busy machine sends packets twice, so what the sender uploads proves nothing.
  for (const i of [0, 1]) {
    const byOthers = () => sent.reduce((sum, bytes) => sum + bytes) - sent[i];
    const [payload, before] = [patterned(70_000, i), byOthers()];
    await all[i].broadcast(payload, bounded());
    await Promise.all(all.map((member) => upTo(member.ordered(bounded()), shown({ payload }))));
    say(`seven, ${PEOPLE[i]} sends shards`, byOthers() - before > 2 * payload.length);
  }
  say('seven, the messages', (await sayOrder('seven', all)).map(shown));
  await stop(all);
}
{
  const { lobbies, all, enter } = await openTable('four', [NODE, RELEASED, PAGE, RELEASED], laterRelay, { quotaBytes: 2 ** 20 });
  const roll = await sayRounds('four', all.slice(0, 3), lobbies[0].nameOf);
  await sayDeadline('four, the later release learns a deadline', [all[0], all[2]], [all[1], all[3]]);
  await sayDeadline('four, this release learns a deadline', [all[1], all[3]], [all[0], all[2]]);
  say('four, agree', (await Promise.all(all.map((member) => member.agree('colour', 'green', bounded())))).map(({ value }) => shown({ payload: value })));
  for (const i of [0, 1]) await all[i].sendPrivate(lobbies[1 - i].member, `from ${PEOPLE[i]}`, bounded());
  say('four, in private', await Promise.all([0, 1].map(async (i) => shown((await take(all[i].privateMessages(bounded()), 1))[0]))));
  // Each release admits what the other's quota lets it send.
  for (const i of [0, 1]) {
    await ends(`four, ${PEOPLE[i]} within the quota`, () => all[i].broadcast(patterned(600_000, i), { waitFor: 'ordered', ...bounded() }));
    await ends(`four, ${PEOPLE[i]} beyond it`, () => all[i].broadcast(patterned(500_000)));
  }
  // Ben reloads his page, and gets the later release. The mode that he has confirmed overrides the new page's option.
  await stop([all[1]]);
  const reloaded = await enter(1, PAGE, { unanimousUpTo: 64 });
  all[1] = await reloaded.group;
  libraryOf.set(all[1], PAGE);
  say('four, after the upgrade', [reloaded.member === lobbies[1].member, hex(await all[1].random('four', bounded())) === roll]);
  await ends('four, his quota stays used', () => all[1].broadcast(patterned(500_000)));
  await sayRounds('four again', all.slice(1), lobbies[0].nameOf);
  say('four, the messages', (await sayOrder('four', all)).map(shown));
  await stop(all);
}
for (const [label, libraries, relay] of [['three', [RELEASED, NODE, RELEASED], releasedRelay], ['three more', [NODE, RELEASED, RELEASED], laterRelay]]) {
  const { lobbies, all, enter } = await openTable(label, libraries, relay);
  const roll = await sayRounds(label, all, lobbies[0].nameOf);
  for (const i of [0, 1]) {
    await all[i].broadcast(patterned(70_000, i), { waitFor: 'ordered', ...bounded() });
    await all[i].sendPrivate(lobbies[1 - i].member, `from ${PEOPLE[i]}`, bounded());
  }
  say(`${label}, in private`, await Promise.all([0, 1].map(async (i) => shown((await take(all[i].privateMessages(bounded()), 1))[0]))));
  // The host or a guest reloads, and gets the later release.
  const at = libraries.indexOf(RELEASED);
  await stop([all[at]]);
  all[at] = await (await enter(at, PAGE)).group;
  say(`${label}, after the upgrade`, [all[at].status().unanimous, hex(await all[at].random(label, bounded())) === roll]);
  say(`${label}, the messages`, (await sayOrder(label, all)).map(shown));
  await stop(all);
}
for (const [label, libraries, lost] of [['two relays', [RELEASED, NODE, RELEASED, PAGE], 0], ['two relays in a duel', [NODE, RELEASED], 1]]) {
  const relays = await Promise.all([releasedRelay, laterRelay].map(({ startRelay }) => startRelay({ port: 0, limits: { joinMs: 300_000 } })));
  const invitation = await libraries[0].createInvitation({ storage: libraries[0].storage, profile: PEOPLE[0] });
  const lobbies = await Promise.all(libraries.map((library, i) => library.joinLobby({ invitation, storage: library.storage, profile: PEOPLE[i], name: PEOPLE[i], relays: relays.map(({ url }) => `${url}/relay/?token=1`), seatsMin: 2, confirm: () => true, group: { payloadBytes: 2 ** 20 } })));
  await until('all are seated', () => namesAt(lobbies[0]).length === libraries.length);
  await lobbies[0].start();
  const all = await Promise.all(lobbies.map((lobby) => lobby.group));
  for (const [i, member] of all.entries()) libraryOf.set(member, libraries[i]);
  say(`${label}, a draw`, alike(await Promise.all(all.map(async (member) => hex(await member.random('first', bounded()))))));
  await relays[lost].close();
  await sayRounds(`${label}, one is lost`, all.slice(0, 3), lobbies[0].nameOf);
  await sayOrder(label, all);
  await stop(all);
}
await sayEvening('an evening', RELEASED, NODE, laterRelay);
await sayEvening('another evening', PAGE, RELEASED, releasedRelay);
await sayBundles('this release sends bundles', RELEASED, laterRelay);
await sayBundles('the later release sends bundles', PAGE, releasedPlainRelay);
await sayMoves('moves of three', [RELEASED, NODE, RELEASED], true);
await sayMoves('moves of four', [RELEASED, NODE, RELEASED, NODE], false);
await sayEarlyMoves('early moves', RELEASED, NODE);
await saySecrets('secrets of four', [RELEASED, NODE, RELEASED, NODE]);
await sayLiars('this release lies', RELEASED, NODE);
{
  const relay = await laterRelay.startRelay({ port: 0, limits: { joinMs: 300_000 } });
  const [own, later] = [import.meta.resolve('../data/released/library.mjs'), await bundleScreens('mixed-screens.mjs')];
  await sayDigits('this release leads to the digits', relay, [own, later], 0);
  await sayDigits('the later release leads to the digits', relay, [later, own], 1);
  await sayStoredGame('this release is watched', relay, [own, later, later]);
  await sayStoredGame('the later release is watched', relay, [later, own, own]);
  await sayStoredWolves('secrets on the screens', relay, [later, own]);
}
await sayServices('services at this relay', releasedPlainRelay);
await sayServices('services at the later relay', laterRelay);
await sayBroadcasters('four broadcasters', 1, [true, true, false, false]);
await sayBroadcasters('seven broadcasters', 2, [true, true, true, false, false, false, false]);
process.exit();
