import { loadClusterDefinition } from '../../clusters/host/membership/definition/definition.ts';
import { pathFrom } from '../input/files.ts';
import { remarkIfSuperseded } from '../member/member-here.ts';
import type { Cli } from '../shell/cli.ts';
import { EXIT, type ExitCode } from '../shell/exit.ts';
import { clusterObject, describeCluster } from '../text/cluster-text.ts';

/** Prints the members of a cluster, its thresholds and its signatures. */
export async function run(cli: Cli, args: readonly string[]): Promise<ExitCode> {
  const definition = await loadClusterDefinition(pathFrom(cli.cwd, args[0] ?? 'cluster.json'));
  cli.terminal.conclude(clusterObject(definition), describeCluster(definition, { withThresholds: true }));
  await remarkIfSuperseded(cli, definition);
  return EXIT.ok;
}
