import { QuorumcastError } from '../../../base/quorumcast-error.ts';
import type { Node } from '../../../node/node.ts';
import { isCount } from '../../../proof/tree.ts';
import type { ImportedState } from '../executor/kinds/plain-keys.ts';

/** Reads NAME.state.json, which earlier releases wrote. @throws QuorumcastError ERR_DATA_DIR if it is damaged */
export async function readStateFile(
  node: Node,
  machine: string,
): Promise<(ImportedState & { readonly index: number; readonly path: string }) | undefined> {
  const name = `${machine}.state.json`;
  const path = node.dataDir === undefined ? name : `${node.dataDir}/${name}`;
  let cause: unknown;
  try {
    const text = await node.ports.storage.files?.read(name);
    if (text === undefined) return undefined;
    const { quorumcast, version, index, commands, state, keys } = JSON.parse(text);
    if (quorumcast === 'state' && version === 1 && isCount(index) && isCount(commands) && Array.isArray(keys))
      return { index, state, keys, path };
  } catch (error) {
    cause = error;
  }
  throw new QuorumcastError('ERR_DATA_DIR', `${path} is not a state file that this version can read`, {
    hint: 'move it away and keep it: the state is then fetched from the other members',
    cause,
  });
}
