import { loadClusterDefinition } from '../../host/membership/definition/definition.ts';
import type { Cli } from '../cli.ts';
import { clusterObject, describeCluster } from '../cluster-text.ts';
import { EXIT, type ExitCode } from '../exit.ts';
import { pathFrom } from '../files.ts';
import { remarkIfSuperseded } from '../member-here.ts';

/** Prints the members of a cluster, its thresholds and its signatures. */
export async function run(cli: Cli, args: readonly string[]): Promise<ExitCode> {
  const definition = await loadClusterDefinition(pathFrom(cli.cwd, args[0] ?? 'cluster.json'));
  cli.terminal.emit(clusterObject(definition), describeCluster(definition, { withThresholds: true }));
  await remarkIfSuperseded(cli, definition);
  return EXIT.ok;
}
