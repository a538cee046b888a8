import { toHex } from '../../base/bytes.ts';
import { noteVote } from '../../host/membership/definition/approved.ts';
import { nextCluster } from '../../host/membership/definition/next.ts';
import { Voter } from '../ballots.ts';
import type { Cli } from '../cli.ts';
import type { MemberProcess } from '../cluster-processes.ts';
import { NodeClient } from '../http-client.ts';
import { listMachines } from '../state/client.ts';
import type { RulesInput } from '../rules/input.ts';

/** Lets the members of `dev` vote for those of the rules that are not in force. It has the keys of all. */
export async function voteForChanged(
  cli: Cli,
  members: readonly MemberProcess[],
  rules: readonly RulesInput[],
): Promise<void> {
  const [first] = members;
  if (first === undefined || rules.length === 0) return;
  const machines = await listMachines(new NodeClient(first.http));
  const changed = rules.filter(({ machine, digest }) =>
    machines.every(({ name, rules: inForce }) => name !== machine || inForce?.digest !== digest),
  );
  if (changed.length === 0) return;
  const optionsOf = ({ folder, http }: MemberProcess) => ({ key: folder.keyFile, http, wait: true });
  const proposer = await Voter.of(cli, optionsOf(first));
  const { present, recordKeys } = proposer;
  const next = nextCluster(present, { recordKeys, rules: await proposer.nextVersions(changed) });
  const ballot = { action: 'propose', digest: toHex(next.digest), definition: JSON.stringify(next) } as const;
  // Further ballots could come too late for the epoch.
  for (const member of members.slice(0, present.committee.quorums.approve)) {
    const voter = await Voter.of(cli, optionsOf(member));
    await noteVote(voter.keyPath, present, next, false);
    await voter.cast(ballot);
  }
  await proposer.report(cli, optionsOf(first), 'voted', ballot.digest, await proposer.view());
}
