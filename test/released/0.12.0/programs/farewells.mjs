// The hellos farewell, receipt and confirming, with what a seat stores for them, and the figures of `startRelay`.
import { createMemoryRelay } from 'quorumcast/group';
import { createInvitation, joinTable } from 'quorumcast/lobby';
import { startRelay } from 'quorumcast/relay';
import { closeAll, ends, has, say, until } from './kit.mjs';

const rooms = new Map();
const transport = (room) => rooms.get(room) ?? rooms.set(room, createMemoryRelay()).get(room);
const invitation = await createInvitation({ storage: 'farewells', profile: 'Anna' });
const enter = (name, confirm = () => true) => joinTable({ invitation, transport, storage: 'farewells', profile: name, name, confirm, play: async () => null });
const namesOf = (person) => person.status().seats.map(({ name }) => name);
const members = [await enter('Anna'), await enter('Ben')];
const [anna] = members;
const untilAll = (what, test) => until(what, () => members.every((member) => test(member.status())));
await until('both are seated', () => namesOf(anna).length === 2);
await anna.start();
await untilAll('both are in a break', ({ state }) => state === 'break');

async function knock(name, voters) {
  const person = await enter(name, () => new Promise(() => {}));
  const code = await until('it knocks', () => person.status().code);
  await untilAll('they see the knock', ({ knocks }) => knocks.some((one) => one.code === code));
  await Promise.all(voters.map((voter) => voter.approve(code)));
  return person;
}

const zoe = await knock('Zoë', [anna]);
await untilAll('they see the approval', ({ knocks }) => knocks[0]?.approvedBy.length === 1);
await ends('a knocker leaves', () => zoe.leave());
await untilAll('its knock has gone', ({ knocks }) => knocks.length === 0);
say('the seats after that', namesOf(anna));

const dan = await knock('Dan', members);
has('the seat of a person who is asked to confirm', await until('it is asked', () => anna.status().seats.find(({ isConfirming }) => isConfirming)));
await ends('that person leaves', () => dan.leave());
await untilAll('its seat is free', ({ seats }) => seats.length === 2);
say('the seats at the end', namesOf(anna));
await closeAll(members);

const relay = await startRelay();
has("a relay's figures", relay.stats(), 1);
await relay.close();
process.exit();
