// A stored table goes on, and its knocker finishes leaving. `data/make-knocks.mjs` tells what they are.
import * as group from 'quorumcast/group';
import * as lobby from 'quorumcast/lobby';
import { memoryRooms } from '../data/views.mjs';
import { alike, closeAll, copyOf, jsonOf, say, until } from './kit.mjs';
import { gamesOf, listOf, namesOf, playGame, sit, untilAll, untilSeats } from './people.mjs';

const library = { ...group, ...lobby };
const { invitation, list } = jsonOf('knocks/facts.json');
const options = { invitation, transport: memoryRooms(library), storage: copyOf('knocks/people', 'knocks') };
const members = await Promise.all(['Anna', 'Ben'].map((name) => sit(library, { ...options, name })));
await untilSeats(members, 2);
say('the table is as it was', alike([list, ...members.map(listOf)]));

const dan = await sit(library, { ...options, profile: 'Dan' });
say('the knocker finishes leaving by itself', await until('he has left', () => dan.status().state === 'ended'));
await untilAll(members, 'no knock is left', ({ knocks }) => knocks.length === 0);
await playGame(members);
say('the seats', namesOf(members[0]));
say('the games', gamesOf(members[1]));
await closeAll(members);
process.exit();
