// The members of `data/make-groups.mjs` heed their records of settings, and end their game with the same hands and results.
import { createMemoryRelay, joinGroup, loadKey } from 'quorumcast/group';
import { runGame } from 'quorumcast/screens';
import { withSecrets } from 'quorumcast/secrets';
import { NAMES } from '../data/views.mjs';
import { alike, closeAll, copyOf, ends, jsonOf, say } from './kit.mjs';
import { sayWolves } from './members.mjs';

export async function sayStoredGroups() {
  const { options, keys, views } = jsonOf('groups/facts.json');
  const [transport, folder] = [createMemoryRelay(), copyOf('groups', 'groups')];
  const join = (i, more) => joinGroup({ ...options, key: loadKey(keys[i]), transport, storage: `${folder}/playing/${NAMES[i]}`, ...more });
  await ends('a group, with other settings', () => join(0, { payloadBytes: 3_000 }));
  await ends('a group, after its deletion', () => join(0, { storage: `${folder}/deleted` }));

  const all = await Promise.all(keys.map((_, i) => join(i)));
  const last = await sayWolves('a group', all, all.map(() => ({ runGame, withSecrets })));
  say('a group, each sees what it saw', last.map(({ vote, end, ...view }, i) => alike([view, views[i]])));
  say('a group, nobody is accused', all.flatMap((member) => member.evidence()).length);
  await closeAll(all);
}
