import { join } from 'node:path';
import { reasonOf } from '../../base/reason.ts';
import { dealCoin, writeCoinKeyShare } from '../../clusters/host/membership/coin-share.ts';
import {
  loadClusterDefinition,
  serializeClusterDefinition,
} from '../../clusters/host/membership/definition/definition.ts';
import { makeFolder } from '../../host/platform/durable-file.ts';
import { exists, pathFrom, replaceFile } from '../input/files.ts';
import type { Cli } from '../shell/cli.ts';
import { CommandError } from '../shell/command-error.ts';
import { EXIT, type ExitCode } from '../shell/exit.ts';
import { clusterObject, describeCluster } from '../text/cluster-text.ts';

/** Options of `cluster deal`. */
export interface ClusterDealOptions {
  readonly out: string;
}

/**
 * Runs `quorumcast cluster deal`: creates a threshold coin for randomised agreement. Adds its public keys to the
 * definition, and writes each member's secret share to a file.
 */
export async function run(cli: Cli, args: readonly string[], options: ClusterDealOptions): Promise<ExitCode> {
  const { terminal, cwd } = cli;
  const path = pathFrom(cwd, args[0] ?? 'cluster.json');
  const folder = pathFrom(cwd, options.out);
  const { definition, shares } = await dealCoin(await loadClusterDefinition(path));
  await makeFolder(folder, 0o700).catch((cause: unknown) => {
    throw new CommandError('ERR_CONFIG', `${folder} cannot be created: ${reasonOf(cause)}`, {
      hint: 'name a folder with --out, or a location where one can be created',
      cause,
    });
  });
  const files = shares.map((share) => ({ share, file: join(folder, `${share.name}.coin`) }));
  // Check all paths before writing any share: an existing file holds a share of another definition, and must be kept.
  for (const { file } of files) {
    if (!(await exists(file))) continue;
    throw new CommandError('ERR_CONFIG', `${file} exists and is never overwritten`, {
      hint: 'name another folder with --out, or move the old shares away',
    });
  }
  for (const { share, file } of files) await writeCoinKeyShare(share, file);
  await replaceFile(path, serializeClusterDefinition(definition));
  terminal.conclude(
    {
      event: 'dealt',
      file: path,
      shares: files.map(({ share, file }) => ({ member: share.name, file })),
      ...clusterObject(definition),
    },
    [
      `${path}  public: the definition, now with the keys of the coin`,
      ...files.map(({ file }) => `${file}  secret`),
    ].join('\n'),
  );
  terminal.talk(`${describeCluster(definition)}\n`);
  terminal.warn(
    'the dealer knows every coin of this cluster: all members must trust you, and you must destroy the shares of other members',
  );
  terminal.talk(
    'next: give each member its NAME.coin in secret, and the definition to all, to be compared and signed;',
  );
  terminal.talk('      each runs with --coin NAME.coin, and removes it from here once all have theirs');
  return EXIT.ok;
}
