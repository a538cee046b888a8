import { toHex } from '../../base/bytes.ts';
import { pause } from '../../client/requests/pause.ts';
import { noteVote } from '../../host/membership/definition/approved.ts';
import { newRulesIn } from '../../host/membership/definition/machines.ts';
import { nextCluster } from '../../host/membership/definition/next.ts';
import type { AgreedRules } from '../../proof/agreed-rules.ts';
import { POLL_MS, Voter } from '../ballots.ts';
import type { Cli } from '../cli.ts';
import type { MemberProcess } from '../cluster-processes.ts';
import { CommandError } from '../command-error.ts';
import { interrupted, NodeClient } from '../http-client.ts';
import type { RulesInput } from '../rules/input.ts';

/**
 * Lets the members of `dev`, whose keys it has, vote for the next version of these rules. Resolves when all of them have
 * begun the new epoch, so that another vote can follow.
 * @throws CommandError, QuorumcastError
 */
export async function voteFor(
  cli: Cli,
  members: readonly [MemberProcess, ...MemberProcess[]],
  rules: readonly RulesInput[],
  untilMs: number,
): Promise<readonly AgreedRules[]> {
  const voterAt = ({ folder, http }: MemberProcess) => Voter.of(cli, { key: folder.keyFile, http });
  const proposer = await voterAt(members[0]);
  const { present, recordKeys, signal } = proposer;
  const votes = present.committee.quorums.approve;
  if (members.length < votes)
    throw new CommandError(
      'ERR_NOT_READY',
      `new rules take ${votes} votes, and only ${members.length} can be cast`,
      {
        hint: 'start `quorumcast dev` again',
      },
    );
  const next = nextCluster(present, { recordKeys, rules: await proposer.nextVersions(rules) });
  const ballot = { action: 'propose', digest: toHex(next.digest), definition: JSON.stringify(next) } as const;
  // Further ballots could come too late for the epoch.
  for (const member of members.slice(0, votes)) {
    const voter = await voterAt(member);
    await noteVote(voter.keyPath, present, next, false);
    await voter.cast(ballot);
  }
  for (const { name, http } of members) {
    const node = new NodeClient(http);
    while ((await node.json<{ epoch: number }>('/v1/epochs', { signal })).epoch < next.epoch) {
      if (performance.now() >= untilMs)
        throw new CommandError('ERR_TIMEOUT', `the vote has not taken effect at ${name} yet`, {
          hint: `\`quorumcast cluster proposals --http ${http}\` says what it waits for`,
        });
      await pause(POLL_MS, signal);
      if (signal.aborted) throw interrupted();
    }
  }
  return newRulesIn(next);
}
