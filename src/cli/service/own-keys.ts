import { constants } from 'node:fs';
import { copyFile } from 'node:fs/promises';
import { join } from 'node:path';
import { reasonOf } from '../../base/reason.ts';
import { loadIdentity } from '../../clusters/host/membership/identity/identity.ts';
import { type LoadedConfig, loadConfig } from '../../clusters/server/config/load.ts';
import { exists, pathFrom } from '../input/files.ts';
import type { Cli } from '../shell/cli.ts';
import { CommandError, usage } from '../shell/command-error.ts';
import { elsewhere, type KeyFile, keysOf, serviceOf, writableService } from './settings.ts';

/** The keys with which a command may sign. */
export interface OwnKeys {
  /** The newest last. */
  readonly all: readonly KeyFile[];
  /** The key that errors are about if none fits. */
  readonly main: KeyFile;
  readonly isSupervised: boolean;
  /** The path beside which the votes and approvals of a key are noted. */
  notePath(key: KeyFile): Promise<string>;
}

/** The key of `--key`, or else those of the settings. @throws CommandError, QuorumcastError */
export async function ownKeys(cli: Cli, given: string | undefined): Promise<OwnKeys> {
  const loaded = given === undefined ? await settingsHere(cli) : await settingsIfUsable(cli);
  const folder = loaded && serviceOf(loaded.config);
  const all = given === undefined && loaded !== undefined ? await keysOf(loaded.config, folder) : [];
  const named = given === undefined ? loaded?.config.identity : pathFrom(cli.cwd, given);
  // Loading the named key again reports why it is unusable.
  const main =
    (folder === undefined ? undefined : all.at(-1)) ??
    (named === undefined ? undefined : { path: named, identity: await loadIdentity(named) });
  if (main === undefined)
    throw usage(
      'required option "-k, --key <file>" not specified, and the settings name no key',
      `add --key NAME.key, or "identity" to quorumcast.json${elsewhere()}`,
    );
  return {
    all: given === undefined ? all : [main],
    main,
    isSupervised: folder !== undefined,
    notePath: async ({ path }) => (loaded && (await notesOfService(loaded))) ?? path,
  };
}

function settingsHere({ cwd, env }: Cli): Promise<LoadedConfig> {
  return loadConfig({ cwd, env, flags: {} });
}

/** For commands that also work in a folder without usable settings. */
export function settingsIfUsable(cli: Cli): Promise<LoadedConfig | undefined> {
  return settingsHere(cli).catch(() => undefined);
}

/** A service has one file of notes for all its keys. It begins with those that were made before the member was supervised. */
async function notesOfService(loaded: LoadedConfig): Promise<string | undefined> {
  const folder = await writableService(loaded);
  if (folder === undefined) return undefined;
  const path = join(folder.dir, 'key');
  const earlier = `${loaded.config.identity}.approved`;
  if (loaded.config.identity !== undefined && !(await exists(`${path}.approved`)) && (await exists(earlier)))
    await copyFile(earlier, `${path}.approved`, constants.COPYFILE_EXCL).catch((cause: unknown) => {
      throw new CommandError('ERR_CONFIG', `${earlier} cannot be copied: ${reasonOf(cause)}`, {
        hint: 'give it the owner of the key: it keeps the key from approving two successors of one epoch',
        cause,
      });
    });
  return path;
}
