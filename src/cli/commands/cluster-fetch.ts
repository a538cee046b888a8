import { visible } from '../../base/visible.ts';
import {
  loadClusterDefinition,
  serializeClusterDefinition,
} from '../../clusters/host/membership/definition/definition.ts';
import { NodeClient } from '../http/http-client.ts';
import { presentAt } from '../http/present.ts';
import { exists, pathFrom, replaceFile } from '../input/files.ts';
import type { Cli, ReachOptions } from '../shell/cli.ts';
import { usage } from '../shell/command-error.ts';
import { EXIT, type ExitCode } from '../shell/exit.ts';
import { clusterObject } from '../text/cluster-text.ts';

/** Prints or saves the definition that is in force at a node. */
export async function run(
  cli: Cli,
  _args: readonly string[],
  options: ReachOptions & { readonly out?: string },
): Promise<ExitCode> {
  const { terminal, cwd } = cli;
  const { present } = await presentAt(await NodeClient.of(cli, options));
  if (options.out === undefined) {
    terminal.raw(terminal.json ? `${JSON.stringify(present)}\n` : serializeClusterDefinition(present));
    return EXIT.ok;
  }
  const file = pathFrom(cwd, options.out);
  if (await exists(file))
    await loadClusterDefinition(file).catch(() => {
      throw usage(
        `${file} exists, and is not a valid cluster definition`,
        'name another file, or move this one away',
      );
    });
  await replaceFile(file, serializeClusterDefinition(present));
  terminal.emit(
    { event: 'fetched', file, ...clusterObject(present) },
    `${visible(file)}  epoch ${present.epoch}  definition digest ${present.shortDigest}`,
  );
  return EXIT.ok;
}
