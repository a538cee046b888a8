// Writes `knocks`: a table of two in a break. Zoë has taken back a knock that had Anna's vote. Dan has that vote now, and began to leave
// after the members had closed their pages. All keys here were made for these checks.
import { mkdirSync, writeFileSync } from 'node:fs';
import * as group from 'quorumcast/group';
import * as lobby from 'quorumcast/lobby';
import { closeAll, stored, until } from '../programs/kit.mjs';
import { approve, listOf, playGame, sit, start, untilAll } from '../programs/people.mjs';
import { memoryRooms } from './views.mjs';

const library = { ...group, ...lobby };
const storage = stored('knocks/people');
mkdirSync(stored('knocks'));
const invitation = await lobby.createInvitation({ storage, profile: 'Anna' });
const transport = memoryRooms(library);
const enter = (name) => sit(library, { invitation, transport, storage, name });
const members = [await enter('Anna'), await enter('Ben')];
await start(members);
await playGame(members);

async function knock(name) {
  const person = await enter(name);
  await approve([members[0]], person);
  await untilAll(members, 'they see the approval', ({ knocks }) => knocks[0]?.approvedBy.length === 1);
  return person;
}

await (await knock('Zoë')).leave();
await untilAll(members, 'her knock has gone', ({ knocks }) => knocks.length === 0);
const dan = await knock('Dan');
writeFileSync(stored('knocks/facts.json'), JSON.stringify({ invitation, list: listOf(members[0]) }));
await closeAll(members);
dan.leave().catch(() => {});
await until('he is leaving', () => dan.status().state === 'leaving');
await dan.close();
process.exit();
