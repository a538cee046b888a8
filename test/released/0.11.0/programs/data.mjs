// Opens the tables that the release has stored, in a directory and in a browser, and its agreements of late phases.
import { memoryRooms, PEOPLE } from '../data/views.mjs';
import { alike, closeAll, copyOf, jsonOf, say, textOf, until } from './kit.mjs';
import { sayLate } from './late.mjs';
import { libraryAt, NODE, storageAt } from './members.mjs';
import { newBrowser } from './page.mjs';
import { approve, gamesOf, guess, listOf, namesOf, seatOf, sit, untilAll, untilGames, untilSeats } from './people.mjs';

/** `enter` lets a person return. It passes no name, since that is stored. */
async function restore(folder) {
  await newBrowser(textOf(`${folder}/browser.json`));
  const [facts, directory, transport] = [jsonOf(`${folder}/facts.json`), copyOf(`${folder}/people`, `stored-${folder}`), memoryRooms(NODE)];
  return { ...facts, enter: (i) => sit(libraryAt(i), { invitation: facts.invitation, transport, storage: storageAt(i, directory), profile: PEOPLE[i] }) };
}

{
  // The open question has a stored deadline, ten minutes after this time. Years later it would close within seconds.
  const [{ now }, offsetMs] = [Date, Date.now() - Date.parse('2020-01-06T09:01:00Z')];
  Date.now = () => now() - offsetMs;
  const { list, code, enter } = await restore('playing');
  const present = await Promise.all([0, 1, 2, 4].map(enter));
  const [anna, ...others] = present;
  await untilAll(present, 'the question is open again', ({ state }, { question }) => state === 'playing' && question?.awaited.length === 3);
  say('playing, the list is as it was', alike([list, ...present.map(listOf)]));
  const [dan, knocking] = await Promise.all([3, 5].map(enter));
  await until('Dan has caught up', () => dan.status().state === 'playing');
  say('playing, who has missed a change gets it', alike([list, listOf(dan)]));
  const knock = await until('the knock has a vote', () => others[0].status().knocks.find(({ approvedBy }) => approvedBy.length > 0));
  say('playing, the knock and its vote', [knock.name, knock.code === code, knock.approvedBy.map(anna.nameOf)]);

  await Promise.all(others.map((person) => guess(person, 'after the restart')));
  await untilGames([...present, dan], 2);
  say('playing, the games', gamesOf(dan));
  say('playing, the first game is as it was', alike([list[2][0], anna.status().result[0]]));
  say('playing, nobody was asked to confirm', [...present, dan].flatMap(({ confirmed }) => confirmed).length);
  await approve([...present, dan], knocking);
  const all = [...present, dan, knocking];
  await untilSeats(all, 6);
  say('playing, a newcomer', [alike(all.map(listOf)), namesOf(knocking)]);
  await closeAll(all);
  Date.now = now;
}
{
  const { list, enter } = await restore('pausing');
  const [anna, zoe] = await Promise.all([0, 2].map(enter));
  await until('she is leaving', () => zoe.status().state === 'leaving');
  await untilSeats([anna], 3);
  say('pausing, the list is as it was', [alike([list, listOf(anna)]), anna.status().unanimous]);
  const ben = await enter(1);
  await untilSeats([anna, ben], 2);
  await until('her table has ended', () => zoe.status().state === 'ended');
  say('pausing, the leaver is gone', [namesOf(ben), zoe.status().error?.code ?? 'no error']);
  say('pausing, the stored choice', await until("Ben sees Anna's choice", () => seatOf(ben, PEOPLE[0]).plays));
  await ben.ready();
  await Promise.all([anna, ben].map((person) => guess(person, 'after the restart')));
  await untilGames([anna, ben], 2);
  say('pausing, the games', [alike([anna, ben].map(listOf)), gamesOf(ben)]);
  await closeAll([anna, ben, zoe]);
}
for (const form of ['bit', 'value']) await sayLate(`a late ${form}`, form, [NODE, NODE, NODE]);
process.exit();
