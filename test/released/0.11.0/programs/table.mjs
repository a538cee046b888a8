// The fields and errors of `joinTable`, in Node and in a page.
import { memoryRooms, PEOPLE } from '../data/views.mjs';
import { closeAll, ends, has, only, say, until } from './kit.mjs';
import { libraryAt, NODE } from './members.mjs';
import { approve, namesOf, playGame, seatOf, sit, start, untilSeats, voteOut } from './people.mjs';

const invitation = await NODE.createInvitation({ storage: 'memory', profile: PEOPLE[0] });
const transport = memoryRooms(NODE);
const enter = (i, more) => sit(libraryAt(i), { invitation, transport, storage: 'memory', name: PEOPLE[i], ...more });
const people = await Promise.all([0, 1, 2, 3].map((i) => enter(i)));
const [anna, ben, zoe, dan] = people;
has('a table', Object.keys(anna).filter((name) => name !== 'confirmed'));
await start(people);
has('a list to confirm', ben.confirmed[0]);
await playGame([anna, ben, zoe], [dan]);

const phone = await enter(2, { profile: 'a new phone' });
await approve([anna], phone);
await voteOut([anna], PEOPLE[3]);
await ben.ready(false);
const status = await until('Ben sees both votes and his choice', () => ben.status().knocks[0]?.approvedBy.length === 1 && seatOf(ben, PEOPLE[3]).against.length === 1 && seatOf(ben, PEOPLE[1]).plays === false && ben.status());
has('a status', only(status, 'state games member fingerprint data seatsMax knocks'));
has('a seat', seatOf(ben, PEOPLE[1]));
say('a knock for a seat', [phone.status().state, ben.nameOf(status.knocks[0].replaces)]);
await ends('a choice without a seat', () => phone.ready());
await ends('a malformed code', () => ben.approve('no code'));
await ends('a vote against oneself', () => ben.remove(ben.status().member));
await phone.close();

await voteOut([ben, zoe], PEOPLE[3]);
await untilSeats([anna, ben, zoe], 3);
say('three are unanimous, and confirm again', [namesOf(ben), ben.status().unanimous, ben.confirmed.length]);
await until('Dan has lost his seat', () => dan.status().state === 'unnamed');
say('a removed person', dan.status().error.reason);
await ends('leaving by force', () => zoe.leave({ force: true }));
say('its state', zoe.status().state);
await closeAll(people);
process.exit();
