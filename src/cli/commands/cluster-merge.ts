import {
  type ClusterDefinition,
  loadClusterDefinition,
  serializeClusterDefinition,
} from '../../clusters/host/membership/definition/definition.ts';
import { diffClusters } from '../../clusters/host/membership/definition/next.ts';
import { verifySignatures } from '../../clusters/host/membership/definition/signatures.ts';
import { pathFrom, replaceFile } from '../input/files.ts';
import type { Cli } from '../shell/cli.ts';
import { CommandError } from '../shell/command-error.ts';
import { EXIT, type ExitCode } from '../shell/exit.ts';
import { clusterObject, signatureLine } from '../text/cluster-text.ts';

/** Options of `cluster merge`. */
export interface ClusterMergeOptions {
  readonly out?: string;
}

/** Combines the signatures in copies of one cluster definition. */
export async function run(
  cli: Cli,
  args: readonly string[],
  options: ClusterMergeOptions,
): Promise<ExitCode> {
  const { terminal, cwd } = cli;
  const copies = await Promise.all(
    args.map(async (path) => ({ path, definition: await loadClusterDefinition(pathFrom(cwd, path)) })),
  );
  const [first, ...others] = copies;
  if (first === undefined) return EXIT.ok;
  for (const { path, definition } of others) requireSame(first, { path, definition });
  let merged = first.definition.unsigned();
  for (const { path, definition } of copies) {
    const { signed, invalid } = verifySignatures(definition);
    for (const name of invalid)
      terminal.warn(`${path}: the signature of ${name} is not valid and is left out`);
    for (const name of signed) {
      const signature = definition.signatures.get(name);
      if (signature !== undefined) merged = merged.withSignature(name, signature);
    }
    // Copy approvals unchecked: verifying them needs the previous epoch's definition, which this command does not have.
    for (const [name, approval] of definition.approvals) merged = merged.withApproval(name, approval);
  }
  const text = serializeClusterDefinition(merged);
  if (options.out === undefined) {
    terminal.raw(terminal.json ? `${JSON.stringify(merged)}\n` : text);
  } else {
    const path = pathFrom(cwd, options.out);
    await replaceFile(path, text);
    terminal.emit({ event: 'merged', file: path, ...clusterObject(merged) }, path);
  }
  terminal.talk(`digest ${merged.shortDigest}  ${signatureLine(merged)}`);
  return EXIT.ok;
}

interface Copy {
  readonly path: string;
  readonly definition: ClusterDefinition;
}

function requireSame(first: Copy, other: Copy): void {
  const differences = diffClusters(first.definition, other.definition);
  if (differences.length === 0) return;
  const hint =
    first.definition.orderVersion === other.definition.orderVersion
      ? 'decide which file is correct, and have the other members sign that file'
      : 'their versions of the order differ, as when different releases run `cluster init` on the same cards: make the file once, with the release that the members will run, and have all members sign it';
  throw new CommandError(
    'ERR_CLUSTER_MISMATCH',
    `${first.path} and ${other.path} are different clusters:\n${differences.join('\n')}`,
    { hint },
  );
}
