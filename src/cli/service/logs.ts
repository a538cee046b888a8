// The logs in a data directory. A supervised member gets another one when it joins again or is recovered, and keeps the old ones.

import { join } from 'node:path';
import {
  type ClusterDefinition,
  loadClusterDefinition,
} from '../../clusters/host/membership/definition/definition.ts';
import { EpochDirectory } from '../../clusters/member/epochs/epoch-directory.ts';
import { HOST } from '../../clusters/member/epochs/internals.ts';
import { isSameDefinition } from '../../clusters/member/epochs/start-point.ts';
import type { Config } from '../../clusters/server/config/load.ts';
import { ServiceFolder } from './folder.ts';

/** A directory in which a member has run. */
export interface MemberLog {
  readonly dir: string;
  /** The definitions of the epochs that it has a log of, the oldest first. */
  readonly definitions: readonly ClusterDefinition[];
  /** The last of them. */
  readonly present: ClusterDefinition;
  /** The recovery with which it began, if any. */
  readonly recovery: ClusterDefinition | undefined;
}

/** The logs in a data directory, the oldest first. @throws QuorumcastError ERR_DATA_DIR if the newest is damaged */
export async function logsIn(root: string): Promise<readonly MemberLog[]> {
  const logs: MemberLog[] = [];
  for (const data of (await new ServiceFolder(root).dataDirs()).toReversed()) {
    const log = await logIn(join(root, data)).catch((error: unknown) => {
      if (logs.length === 0) throw error;
    });
    if (log !== undefined) logs.unshift(log);
  }
  return logs;
}

async function logIn(dir: string): Promise<MemberLog | undefined> {
  const directory = await EpochDirectory.open(dir, HOST);
  const begun = await Promise.all(directory.records.map((record) => directory.hasBegun(record)));
  const definitions = directory.records.slice(0, begun.lastIndexOf(true) + 1).map(({ cluster }) => cluster);
  const present = definitions.at(-1);
  const recovery = definitions.find(({ recovered }) => recovered !== undefined);
  return present && { dir, definitions, present, recovery };
}

/**
 * The newest log from before the recoveries that came after `trusted`; undefined if there was none. A member that has
 * started with a mistaken recovery reaches its earlier log this way.
 */
export function logBeforeRecovery(
  logs: readonly MemberLog[],
  trusted: ClusterDefinition,
): MemberLog | undefined {
  const own = logs.findLastIndex(({ definitions }) =>
    definitions.some((one) => isSameDefinition(one, trusted)),
  );
  const later = logs.findIndex(
    ({ recovery }, at) => recovery !== undefined && (own >= 0 ? at > own : recovery.epoch > trusted.epoch),
  );
  return logs[later - 1];
}

/** The path of a definition with which this log was started, or can be; undefined if the member has no such file. */
export async function definitionFileOf(
  { definitions }: MemberLog,
  { cluster, dataDir }: Pick<Config, 'cluster' | 'dataDir'>,
): Promise<string | undefined> {
  const saved = dataDir === false ? [] : await new ServiceFolder(dataDir).definitionFiles();
  for (const path of [cluster, ...saved]) {
    const found = await loadClusterDefinition(path).catch(() => undefined);
    if (found !== undefined && definitions.some((one) => isSameDefinition(one, found))) return path;
  }
  return undefined;
}
