// A file can come from a folder or a program that knows no former members, so each signer checks the names that return.

import type { ClusterDefinition } from '../../clusters/host/membership/definition/definition.ts';
import { EpochDirectory } from '../../clusters/member/epochs/epoch-directory.ts';
import { HOST } from '../../clusters/member/epochs/internals.ts';
import { formerMembersOnDisk } from '../../clusters/member/votes/former-members.ts';
import type { Cli } from '../shell/cli.ts';
import { CommandError } from '../shell/command-error.ts';
import { memberHere } from './member-here.ts';

/** Refuses a file under which a former member would repeat or skip message numbers. @throws CommandError ERR_CLUSTER_MISMATCH */
export async function requireTrueNumbers(
  cli: Cli,
  before: ClusterDefinition,
  next: ClusterDefinition,
  mayRestart: boolean,
): Promise<void> {
  const node = await memberHere(cli, before);
  if (node === undefined) return;
  const former = formerMembersOnDisk(await EpochDirectory.open(node.dataDir, HOST), before);
  for (const { name, lastSeq } of former) {
    const claimed = next.lastSeqs.get(name) ?? 0;
    if (next.memberNamed(name) === undefined || claimed === lastSeq || (claimed === 0 && mayRestart))
      continue;
    throw new CommandError(
      'ERR_CLUSTER_MISMATCH',
      `${name} was a member before, and this file does not continue its message numbers`,
      {
        hint: `make the file with \`quorumcast cluster next\` in a member's folder. If ${name} shall number from 1 again, and readers identify messages by their index, add --restart-numbers to both commands`,
      },
    );
  }
}
