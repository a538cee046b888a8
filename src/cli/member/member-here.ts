// A vote changes the epoch and leaves `cluster.json` as it is. The data directory shows whether that file is still in force.

import {
  type ClusterDefinition,
  loadClusterDefinition,
} from '../../clusters/host/membership/definition/definition.ts';
import { type EpochsOnDisk, readEpochsOnDisk } from '../../clusters/member/epochs/epochs-on-disk.ts';
import { memberSettings } from '../service/settings.ts';
import type { Cli } from '../shell/cli.ts';

/** The data directory of this folder's node, and its epoch; undefined if there is no such node of this cluster. */
export async function memberHere(
  cli: Cli,
  current: ClusterDefinition,
  givenDataDir?: string,
): Promise<{ readonly dataDir: string; readonly present: EpochsOnDisk['present'] } | undefined> {
  try {
    const { config } = await memberSettings(cli, { flags: { dataDir: givenDataDir } });
    const { dataDir } = config;
    if (dataDir === false) return undefined;
    // The folder's node may belong to another cluster than the file.
    const own = givenDataDir === undefined ? await loadClusterDefinition(config.cluster) : current;
    if (own.name !== current.name) return undefined;
    const { present } = await readEpochsOnDisk(dataDir);
    return present && { dataDir, present };
  } catch (error) {
    // Ignore the error unless `--data-dir` was given: a definition can be made in a folder that has no usable node.
    if (givenDataDir !== undefined) throw error;
    return undefined;
  }
}

/** Warns if the member of this folder has begun a later epoch than that of the definition. */
export async function remarkIfSuperseded(cli: Cli, definition: ClusterDefinition): Promise<void> {
  const present = (await memberHere(cli, definition))?.present;
  if (present === undefined || present.epoch <= definition.epoch) return;
  cli.terminal.warn(
    `this definition is of epoch ${definition.epoch}, and this member is in epoch ${present.epoch} (${present.digest}): \`quorumcast cluster fetch --out cluster.json\` gets the one in force`,
  );
}
