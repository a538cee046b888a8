// Finishes a stored agreement of a late phase. The liar is gone, so each of the three members is needed.
import { shown } from '../data/views.mjs';
import { alike, bounded, closeAll, copyOf, jsonOf, say } from './kit.mjs';

/** `libraries` has each member's `quorumcast/group` for Node. */
export async function sayLate(label, form, libraries) {
  const { options, topic, phases, members } = jsonOf('late/facts.json')[form];
  const storage = copyOf(`late/${form}`, `stored ${label}`);
  async function decide() {
    const transport = libraries[0].createMemoryRelay();
    const all = await Promise.all(libraries.map((library, i) => library.joinGroup({ ...options, key: library.loadKey(members[i].key), transport, storage })));
    const decisions = await Promise.all(all.map((member, i) => member.agree(topic, members[i].proposal, bounded())));
    const accused = all.flatMap((member) => member.evidence()).length;
    await closeAll(all);
    return { values: decisions.map(({ value }) => (form === 'bit' ? value : shown({ payload: value }))), phase: Math.max(...decisions.map(({ phase }) => phase)), accused };
  }
  const { values, phase, accused } = await decide();
  say(`${label}, one decision`, alike(values));
  say(`${label}, in a later phase than the stored ones`, phase > phases);
  say(`${label}, nobody is accused`, accused);
  say(`${label}, the same after a restart`, alike([values, (await decide()).values]));
}
