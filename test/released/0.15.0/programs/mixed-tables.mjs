// People of two releases spend an evening at one table. Each of them refuses the other and lets it in, takes over its seat, and sees it leave.
import { PEOPLE } from '../data/views.mjs';
import { alike, closeAll, say, until } from './kit.mjs';
import { approve, gamesOf, listOf, namesOf, playGame, sit, start, untilAll, untilSeats, voteOut } from './people.mjs';

/** `own` is the library of the host, and `other` that of the other release. Each has its `storage`. */
export async function sayEvening(label, own, other, { startRelay }) {
  const relay = await startRelay({ port: 0, limits: { joinMs: 300_000 } });
  const invitation = await own.createInvitation({ storage: own.storage, profile: PEOPLE[0] });
  const enter = (i, library, more) => sit(library, { invitation, relay: relay.url, storage: library.storage, name: PEOPLE[i], ...more });
  const sayList = (step, people) => say(`${label}, ${step}`, [alike(people.map(listOf)), people[0].status().unanimous === true, namesOf(people[0])]);

  const [anna, ben] = await Promise.all([own, other].map((library, i) => enter(i, library)));
  await start([anna, ben]);
  await playGame([anna, ben]);
  sayList('a duel', [anna, ben]);
  const people = [anna, ben];
  for (const [side, library] of Object.entries({ own, other })) {
    const knocker = await enter(4, library, { profile: `${side} knocker` });
    await approve([anna], knocker);
    await untilAll(people, 'they see the approval', ({ knocks }) => knocks[0]?.approvedBy.length === 1);
    // Among two, one refusal is enough. It comes from the release that the knocker does not have.
    const [refuser, witness] = side === 'own' ? [ben, anna] : [anna, ben];
    await refuser.refuse(knocker.status().code);
    await until('the knocker is refused', () => knocker.status().isRefused);
    const refusedBy = await until('the other member sees that', () => witness.status().knocks[0]?.refusedBy[0]);
    say(`${label}, the ${side} knocker is refused`, [refusedBy === refuser.status().member, refuser.status().knocks.length]);
    await knocker.leave();
    await untilAll(people, 'its knock has gone', ({ knocks }) => knocks.length === 0);
    sayList(`after the farewell of the ${side} knocker`, people);
  }
  for (const library of [own, other]) {
    const newcomer = await enter(people.length, library);
    await approve(people, newcomer);
    await untilSeats([...people, newcomer], people.push(newcomer));
    sayList(`${people.length} seats`, people);
  }
  const [, , zoe, dan] = people;
  await playGame([anna, ben, dan], [zoe]);

  // Zoë's old phone is off, and learns of the change at the door.
  const { member } = zoe.status();
  await zoe.close();
  const phone = await enter(2, other, { profile: 'a new phone' });
  await approve([anna, ben, dan], phone);
  await until('the new phone has the seat', () => phone.status().state === 'break' && [anna, ben, dan].every((person) => alike([person, phone].map(listOf))));
  say(`${label}, the new phone is the same member`, phone.status().member === member);
  const old = await enter(2, own, { name: undefined, profile: PEOPLE[2] });
  say(`${label}, the old phone`, await until('it has lost its seat', () => old.status().error?.reason));
  await old.close();

  await voteOut([anna, ben, phone], PEOPLE[3]);
  await untilSeats([anna, ben, phone], 3);
  sayList('after a removal', [anna, ben, phone]);
  await ben.leave();
  await untilSeats([anna, phone], 2);
  await playGame([anna, phone]);
  sayList('after a farewell', [anna, phone]);
  say(`${label}, the games`, gamesOf(phone));
  await closeAll([anna, phone, dan]);
}

/** The members are of one release, and the relay is of the other. */
export async function sayBundles(label, library, { startRelay }) {
  const relay = await startRelay({ port: 0, limits: { joinMs: 300_000 } });
  const keys = ['anna', 'ben', 'cleo', 'dan'].map((name) => [name, library.generateKey()]);
  const members = Object.fromEntries(keys.map(([name, key]) => [name, key.publicKey]));
  const all = await Promise.all(keys.map(([, key]) => library.joinGroup({ name: label, members, key, storage: 'memory', quotaBytes: 2 ** 24, payloadBytes: 3_000, transport: library.webSocketTransport(`${relay.url}/room`) })));
  say(label, await until('the relay has more packets than messages', async () => {
    await all[0].broadcast('hello', { waitFor: 'ordered' });
    return relay.stats().receivedPackets > relay.stats().receivedMessages;
  }));
  await closeAll(all);
}
