// `relays`, `moreTransports` and their status, in Node and in a page.
import { hex, memoryRooms, namesAt, PEOPLE } from '../data/views.mjs';
import { alike, bounded, closeAll, ends, has, only, say, until } from './kit.mjs';
import { libraryAt, NODE, newGroup, PAGE } from './members.mjs';

const INVITATION = '0614yf2cx8qybaqeyyw3j73ak19twsrvxr0vsdvfq2n3qmqbxzcrxnftr9tqmqs7ehbrjrvk2yz4dnv4ka5dxqxg';
const down = () => ({ send() {}, listen: () => () => {}, status: () => ({ connected: false, reason: 'switched off' }) });
const connected = (one) => one.status().transports.map((each) => each.connected);
const drawAlike = async (all) => alike(await Promise.all(all.map(async (member) => hex(await member.random('draw', bounded())))));

for (const [label, library] of Object.entries({ Node: NODE, page: PAGE })) {
  const rooms = {};
  const relays = ['first', 'ä🌿', '127.0.0.1:9/relay'].map((name) => ({ name, transport: (room) => ((rooms[name] ??= room), down()) }));
  const options = { invitation: INVITATION, storage: 'memory', name: 'Ben' };
  const lobby = await library.joinLobby({ ...options, relays });
  await until('it has asked for its rooms', () => Object.keys(rooms).length === relays.length);
  say(`${label}, the rooms`, relays.map(({ name }) => rooms[name]));
  await lobby.close();
  await ends(`${label}, an empty list`, () => library.joinLobby({ ...options, relays: [] }));
}
{
  const invitation = await NODE.createInvitation({ storage: 'memory', profile: PEOPLE[0] });
  const relays = [{ name: 'working', transport: memoryRooms(NODE) }];
  const lobbies = await Promise.all(PEOPLE.slice(0, 4).map((name, i) => libraryAt(i).joinLobby({ invitation, storage: 'memory', profile: name, name, transport: down, relays })));
  await until('all are seated', () => namesAt(lobbies[0]).length === 4);
  say('a lobby whose first relay is down', lobbies.map(connected));
  has('its status', only(lobbies[0].status(), 'transports'));
  await lobbies[0].start();
  say('its group draws', await drawAlike(await Promise.all(lobbies.map((lobby) => lobby.group))));
  await closeAll(lobbies);
}
{
  const [{ keys, options }, working] = [newGroup('relays', 3, { unanimous: true, storage: 'memory' }), NODE.createMemoryRelay()];
  const transports = [{ transport: down(), moreTransports: [working] }, { transport: working, moreTransports: [down()] }, { transport: working, moreTransports: [] }];
  const all = await Promise.all(keys.map((key, i) => libraryAt(i).joinGroup({ ...options, ...transports[i], key: NODE.loadKey(key) })));
  say('members that share one transport draw', await drawAlike(all));
  say('their transports', all.slice(0, 2).map(connected));
  say('the reason', all[0].status().transports[0].reason);
  await closeAll(all);
}
process.exit();
