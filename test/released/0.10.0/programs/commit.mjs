// A user's copy of the recipe opens the commitments that it has stored.
import { commit } from '../data/commit/commit.mjs';
import { alike, closeAll, say } from './kit.mjs';
import { restore } from './members.mjs';

const { all } = await restore('commit');
const fleets = await Promise.all(all.map((member) => commit(member, 'fleet', 600_000, () => {})));
say('each has its own value', fleets.map(({ own }) => own));
const opened = await Promise.all(fleets.map(async ({ open }) => [...(await open())]));
say('opened', [alike(opened), ...opened[0]]);
await closeAll(all);
process.exit();
