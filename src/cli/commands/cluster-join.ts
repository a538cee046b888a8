import { shellWord } from '../../base/shell-word.ts';
import {
  loadClusterDefinition,
  serializeClusterDefinition,
} from '../../clusters/host/membership/definition/definition.ts';
import { joinCluster } from '../../clusters/host/membership/definition/next.ts';
import { remarkOnMembers } from '../input/addresses.ts';
import { exists, pathFrom, replaceFile } from '../input/files.ts';
import type { Cli } from '../shell/cli.ts';
import { usage } from '../shell/command-error.ts';
import { EXIT, type ExitCode } from '../shell/exit.ts';
import { clusterObject, describeCluster, loadCards, remarkOnRecord } from '../text/cluster-text.ts';

/** Options of `cluster join`. */
export interface ClusterJoinOptions {
  readonly cluster: string;
}

/** Adds members to a definition that has no signatures yet. */
export async function run(
  { terminal, cwd }: Cli,
  args: readonly string[],
  options: ClusterJoinOptions,
): Promise<ExitCode> {
  const path = pathFrom(cwd, options.cluster);
  const cards = await loadCards(args.map((card) => pathFrom(cwd, card)));
  if (!(await exists(path)))
    throw usage(
      `there is no ${path} to join`,
      `the first member makes it: \`quorumcast cluster init --name NAME --ordered ${shellWord(args[0] ?? '')} --out ${shellWord(options.cluster)}\``,
    );
  const joined = joinCluster(await loadClusterDefinition(path), cards);
  await replaceFile(path, serializeClusterDefinition(joined));
  const names = cards.map(({ name }) => name);
  const text = `${names.join(', ')} joined  digest ${joined.shortDigest}`;
  terminal.conclude({ event: 'joined', members: names, file: path, ...clusterObject(joined) }, text);
  terminal.talk(`${describeCluster(joined)}\n`);
  remarkOnMembers(terminal, joined);
  terminal.talk('next: pass this file on until all members are in it; then each compares the');
  terminal.talk('      digest by telephone and signs: `quorumcast cluster sign --key NAME.key`');
  remarkOnRecord(terminal, joined, cards);
  return EXIT.ok;
}
