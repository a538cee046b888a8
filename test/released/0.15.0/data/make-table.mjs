// Writes `table`: the folders of Anna and Ben in a break, and of Cleo, who knocks. Anna has refused her. All keys here were made for these checks.
import { mkdirSync, writeFileSync } from 'node:fs';
import * as groups from 'quorumcast/group';
import * as lobbies from 'quorumcast/lobby';
import { closeAll, stored, until } from '../programs/kit.mjs';
import { sit, start, untilAll } from '../programs/people.mjs';
import { memoryRooms } from './views.mjs';

const storage = stored('table');
mkdirSync(storage);
const invitation = await lobbies.createInvitation({ storage, profile: 'Anna' });
const transport = memoryRooms(groups);
const enter = (name) => sit({ ...groups, ...lobbies }, { invitation, name, storage, transport, unanimousUpTo: 3 });
const seated = [await enter('Anna'), await enter('Ben')];
await start(seated);
const cleo = await enter('Cleo');
const code = await until('Cleo knocks', () => cleo.status().code);
await untilAll(seated, 'they see the knock', ({ knocks }) => knocks.some((knock) => knock.code === code));
await seated[0].refuse(code);
await closeAll([...seated, cleo]);
writeFileSync(`${storage}/facts.json`, JSON.stringify({ invitation, code }));
process.exit();
