import { loadClusterDefinition } from '../../clusters/host/membership/definition/definition.ts';
import { diffClusters } from '../../clusters/host/membership/definition/next.ts';
import { pathFrom } from '../input/files.ts';
import type { Cli } from '../shell/cli.ts';
import { EXIT, type ExitCode } from '../shell/exit.ts';

/** Shows the differences of two cluster definitions by member and field. */
export async function run(cli: Cli, args: readonly string[]): Promise<ExitCode> {
  const { terminal, cwd } = cli;
  const [pathA = '', pathB = ''] = args;
  const [a, b] = await Promise.all([
    loadClusterDefinition(pathFrom(cwd, pathA)),
    loadClusterDefinition(pathFrom(cwd, pathB)),
  ]);
  const differences = diffClusters(a, b);
  const same = differences.length === 0;
  terminal.emit(
    { same, digests: [a.shortDigest, b.shortDigest], differences },
    same ? `same cluster: digest ${a.shortDigest}` : differences.join('\n'),
  );
  if (!same)
    terminal.talk(
      `digests ${a.shortDigest} and ${b.shortDigest}: members with different digests do not connect`,
    );
  return same ? EXIT.ok : EXIT.failed;
}
