// The member of a cluster of one, with a plain object whose rules have `save` and `load`.
import { chmodSync } from 'node:fs';
import { createNode, replicate } from 'quorumcast';

/** It throws only after a change. */
const TALLY = {
  name: 'tally',
  initial: () => new Map(),
  save: (state) => [...state],
  load: (saved) => new Map(saved),
  apply(state, [name, amount]) {
    state.set(name, (state.get(name) ?? 0) + amount);
    if (amount < 0) throw new Error('that is negative');
    return state.get(name);
  },
};

export async function openSolo(folder) {
  chmodSync(`${folder}/anna.key`, 0o600);
  const node = await createNode({ cluster: `${folder}/cluster.json`, identity: `${folder}/anna.key`, dataDir: `${folder}/anna` });
  return { node, tally: await replicate(node, TALLY) };
}
