// At the table of `data/make-table.mjs`, Anna's No still holds, until she takes it back.
import * as groups from 'quorumcast/group';
import * as lobbies from 'quorumcast/lobby';
import { memoryRooms } from '../data/views.mjs';
import { closeAll, copyOf, jsonOf, say } from './kit.mjs';
import { namesOf, sit, untilAll, untilSeats } from './people.mjs';

export async function sayStoredTable() {
  const [{ invitation, code }, storage, transport] = [jsonOf('table/facts.json'), copyOf('table', 'table'), memoryRooms(groups)];
  const people = [];
  for (const name of ['Anna', 'Ben', 'Cleo']) people.push(await sit({ ...groups, ...lobbies }, { invitation, name, storage, transport, unanimousUpTo: 3 }));
  const seated = people.slice(0, 2);
  await untilAll(seated.slice(1), 'Ben hears the No', ({ knocks }) => knocks[0]?.refusedBy.length > 0);
  say('a table, the knocks that Anna and Ben see', seated.map((person) => person.status().knocks.length));
  await Promise.all(seated.map((person) => person.approve(code)));
  await untilSeats(people, 3);
  say('a table, after the No is taken back', namesOf(people[2]));
  await closeAll(people);
}
