import { requireSuccessor, verifyApprovals } from '../../clusters/host/membership/definition/approvals.ts';
import { loadClusterDefinition } from '../../clusters/host/membership/definition/definition.ts';
import { verifySignatures } from '../../clusters/host/membership/definition/signatures.ts';
import { follows } from '../../proof/definition.ts';
import { requireDigest } from '../input/digest-check.ts';
import { pathFrom } from '../input/files.ts';
import { remarkIfSuperseded } from '../member/member-here.ts';
import type { Cli } from '../shell/cli.ts';
import { EXIT, type ExitCode } from '../shell/exit.ts';
import { approvalLine, clusterObject, signatureLine } from '../text/cluster-text.ts';

/** Options of `cluster verify`. */
export interface ClusterVerifyOptions {
  readonly digest?: string;
  readonly previous?: string;
}

/** Checks format, digest and signatures. */
export async function run(
  cli: Cli,
  args: readonly string[],
  options: ClusterVerifyOptions,
): Promise<ExitCode> {
  const { terminal, cwd } = cli;
  const definition = await loadClusterDefinition(pathFrom(cwd, args[0] ?? 'cluster.json'));
  requireDigest(definition, options.digest);
  const before =
    options.previous === undefined ? undefined : await loadClusterDefinition(pathFrom(cwd, options.previous));
  await remarkIfSuperseded(cli, definition);
  const { missing, invalid } = verifySignatures(definition);
  const approvals = before && verifyApprovals(before, definition);
  const short = approvals !== undefined && approvals.approved.length < approvals.need;
  const verdict = invalid.length > 0 ? 'invalid' : missing.length > 0 || short ? 'incomplete' : 'ok';
  const state = [
    signatureLine(definition),
    ...(before === undefined ? [] : [approvalLine(before, definition)]),
  ];
  // If all signatures and approvals are there, also check that the members and names make this a valid successor.
  if (before !== undefined && (verdict === 'ok' || !follows(before, definition)))
    requireSuccessor(before, definition);
  terminal.emit(
    { verdict, ...clusterObject(definition, before) },
    `${verdict}  cluster ${definition.name}  epoch ${definition.epoch}  digest ${definition.shortDigest}  ${state.join(';  ')}`,
  );
  if (invalid.length > 0) {
    terminal.talk(`  -> the file was changed after ${invalid.join(', ')} signed it, or another key was used`);
    return EXIT.failed;
  }
  if (missing.length > 0)
    terminal.talk(`  -> ${missing.join(', ')}: run \`quorumcast cluster sign\` on this file`);
  else if (short)
    terminal.talk('  -> members of the epoch before: run `quorumcast cluster sign` on it with --previous');
  else return EXIT.ok;
  return EXIT.unknown;
}
