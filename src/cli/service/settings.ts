// The settings with which a member really runs. With `supervised`, the key, the definition and the data directory of the settings are
// only the first ones, and the instruction of the service names those of today.

import { existsSync } from 'node:fs';
import { stat } from 'node:fs/promises';
import { join } from 'node:path';
import { fromHex, toHex } from '../../base/bytes.ts';
import { shellWord } from '../../base/shell-word.ts';
import type { ClusterDefinition } from '../../clusters/host/membership/definition/definition.ts';
import { type Identity, loadIdentity } from '../../clusters/host/membership/identity/identity.ts';
import { EpochDirectory } from '../../clusters/member/epochs/epoch-directory.ts';
import { keyFileIn } from '../../clusters/member/epochs/epoch-keys.ts';
import { HOST } from '../../clusters/member/epochs/internals.ts';
import {
  type Config,
  type ConfigSources,
  type LoadedConfig,
  loadConfig,
} from '../../clusters/server/config/load.ts';
import type { Cli } from '../shell/cli.ts';
import { CommandError } from '../shell/command-error.ts';
import { type Instruction, ServiceFolder } from './folder.ts';

/** Where the deployment for systemd has its settings. */
const INSTALLED = '/etc/quorumcast/quorumcast.json';

/** A key, and the file that it was read from. */
export interface KeyFile {
  readonly path: string;
  readonly identity: Identity;
}

/** The settings of the member that a command is typed for. @throws QuorumcastError ERR_CONFIG, CommandError */
export async function memberSettings(
  { cwd, env }: Cli,
  sources: Partial<Pick<ConfigSources, 'flags' | 'file'>> = {},
): Promise<LoadedConfig> {
  const loaded = await loadConfig({ cwd, env, flags: {}, ...sources });
  const folder = serviceOf(loaded.config);
  return folder === undefined ? loaded : instructed(loaded, folder, await folder.instruction());
}

/** The folder of the service; undefined if the member is not supervised. @throws CommandError ERR_CONFIG */
export function serviceOf({ supervised, dataDir }: Config): ServiceFolder | undefined {
  if (supervised !== true) return undefined;
  if (dataDir !== false) return new ServiceFolder(dataDir);
  throw new CommandError('ERR_CONFIG', 'a supervised member needs a data directory', {
    hint: 'name one with `dataDir`, or turn `supervised` off',
  });
}

/** Like `serviceOf`, for a command that writes to the folder. @throws CommandError, QuorumcastError */
export async function writableService({ config, file }: LoadedConfig): Promise<ServiceFolder | undefined> {
  const folder = serviceOf(config);
  if (folder === undefined) return undefined;
  // The service creates this folder at its start, so its owner is the user of the service.
  const owner = await stat(folder.dir).catch(() => stat(folder.root).catch(() => undefined));
  if (process.geteuid?.() === 0 && owner !== undefined && owner.uid !== 0)
    throw new CommandError(
      'ERR_DATA_DIR',
      `${folder.root} belongs to user ${owner.uid}, who could not open the files that root would create there`,
      { hint: `repeat this in the member's shell: \`${shellOf(`'#${owner.uid}'`, file)}\`` },
    );
  await folder.make();
  return folder;
}

/** The end of a hint for a command that has found no settings, if this machine has those of a service. */
export function elsewhere(): string {
  return existsSync(INSTALLED)
    ? `; for the service of this machine, repeat this in the member's shell: \`${shellOf('quorumcast', INSTALLED)}\``
    : '';
}

function shellOf(user: string, file: string | undefined): string {
  return `sudo -u ${user} ${file === undefined ? '-E' : `env QUORUMCAST_CONFIG=${shellWord(file)}`} bash`;
}

/** Applies an instruction to the settings. */
export async function instructed(
  loaded: LoadedConfig,
  folder: ServiceFolder,
  { data, cluster, key, fromBackup }: Instruction,
): Promise<LoadedConfig> {
  const dataDir = join(folder.root, data);
  const keys = await keysOf(loaded.config, folder);
  const present = await definitionIn(dataDir).catch(() => undefined);
  const own =
    (present && keyIn(present, keys)) ?? keys.find(({ identity }) => toHex(identity.publicKey) === key);
  // If a key of the service is there and cannot be read, the error of the start must be about that one.
  const wanted = present?.members.map(({ publicKey }) => publicKey) ?? [
    fromHex(key ?? '') ?? new Uint8Array(0),
  ];
  const saved = wanted.map((publicKey) => keyFileIn(folder.keys, publicKey)).find((path) => existsSync(path));
  const identity = saved ?? own?.path ?? loaded.config.identity;
  const config = {
    ...loaded.config,
    dataDir,
    serviceDir: folder.root,
    ...(identity !== undefined && { identity }),
    ...(cluster !== undefined && { cluster: join(folder.root, cluster) }),
    ...(fromBackup !== undefined && { fromBackup }),
  };
  return { ...loaded, config };
}

/** The member's readable keys, the newest last: that of the settings, its `.next`, and those of the service. */
export async function keysOf(config: Config, folder: ServiceFolder | undefined): Promise<readonly KeyFile[]> {
  const installed = config.identity === undefined ? [] : [config.identity, `${config.identity}.next`];
  const keys: KeyFile[] = [];
  for (const path of [...installed, ...((await folder?.keyFiles()) ?? [])]) {
    const identity = await loadIdentity(path).catch(() => undefined);
    if (identity !== undefined) keys.push({ path, identity });
  }
  return keys;
}

/** The newest of these keys that a definition names. */
export function keyIn(definition: ClusterDefinition, keys: readonly KeyFile[]): KeyFile | undefined {
  return keys.findLast(
    ({ identity }) => definition.memberWithKey(identity.publicKey)?.name === identity.name,
  );
}

/** The definition of the last epoch that has a log in a data directory. @throws QuorumcastError ERR_DATA_DIR */
export async function definitionIn(dataDir: string): Promise<ClusterDefinition | undefined> {
  const directory = await EpochDirectory.open(dataDir, HOST, undefined, 'recent');
  for (const record of directory.records.toReversed())
    if (await directory.hasBegun(record)) return record.cluster;
  return undefined;
}

/** The directory with the newest log in a data directory: itself, unless a service has begun a later one in it. */
export async function newestLogIn(root: string): Promise<string> {
  for (const data of (await new ServiceFolder(root).dataDirs()).slice(1).toReversed())
    if (await hasLog(join(root, data))) return join(root, data);
  return root;
}

/** Whether a member has run in this directory. Damaged files count as a log. */
export async function hasLog(dataDir: string): Promise<boolean> {
  const check = async (): Promise<boolean> =>
    (await definitionIn(dataDir)) !== undefined ||
    (await EpochDirectory.open(dataDir, HOST, undefined, 'recent')).hasBegun({ dir: dataDir });
  return check().catch(() => true);
}

/** Whether the service has run a log in this data directory, and that log is gone. */
export async function hasLostLog(folder: ServiceFolder, data: string): Promise<boolean> {
  return (await folder.notedIn(data)).length > 0 && !(await hasLog(join(folder.root, data)));
}
