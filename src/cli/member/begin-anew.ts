import { storedMachines } from '../../clusters/host/lmdb/check.ts';
import {
  type ClusterDefinition,
  loadClusterDefinition,
} from '../../clusters/host/membership/definition/definition.ts';
import { readEpochsOnDisk } from '../../clusters/member/epochs/epochs-on-disk.ts';
import { memberSettings } from '../service/settings.ts';
import type { Cli } from '../shell/cli.ts';
import { usage } from '../shell/command-error.ts';

const OTHER_WAYS =
  '`quorumcast cluster propose` changes members and limits, and `quorumcast cluster recover` continues after a loss: both keep the state';

/**
 * A definition with a later epoch number but no predecessor restarts the total order, which resets every state machine.
 * Warns about this, and requires `--begin-anew` if the member in this folder has state machines.
 * @throws CommandError
 */
export async function requireConsentToBeginAnew(
  cli: Cli,
  definition: ClusterDefinition,
  hasConsent: boolean,
): Promise<void> {
  if (definition.epoch === 1 || definition.previous !== undefined) return;
  const machines = await machinesHere(cli, definition);
  const named = machines.map((name) => `"${name}"`).join(', ');
  const about = `epoch ${definition.epoch} follows no other: its order begins with index 1`;
  if (machines.length > 0 && !hasConsent)
    throw usage(
      `${about}, and the state ${named} of this member would BEGIN ANEW (restart from its initial value)`,
      `${OTHER_WAYS}. To lose that state, give --begin-anew`,
    );
  if (machines.length > 0) cli.terminal.warn(`${about}, and the state ${named} BEGINS ANEW`);
  else if (definition.ordered)
    cli.terminal.warn(`${about}, and every state machine begins anew. ${OTHER_WAYS}`);
}

/**
 * The names of the state machines that the member in this folder has stored and would lose. Empty if that member
 * belongs to another cluster, or already runs this definition.
 */
async function machinesHere(cli: Cli, { name, shortDigest }: ClusterDefinition): Promise<string[]> {
  // Ignore an unusable configuration: a definition can be made in a folder that has no node.
  const loaded = await memberSettings(cli).catch(() => undefined);
  if (loaded === undefined || loaded.config.dataDir === false) return [];
  const { dataDir, cluster } = loaded.config;
  const own = await loadClusterDefinition(cluster).catch(() => undefined);
  if (own !== undefined && own.name !== name) return [];
  const { present } = await readEpochsOnDisk(dataDir).catch(() => ({ present: undefined }));
  return present?.digest === shortDigest ? [] : storedMachines(dataDir);
}
