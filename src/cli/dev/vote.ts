import { toHex } from '../../base/bytes.ts';
import { noteVote } from '../../host/membership/definition/approved.ts';
import { newRulesIn } from '../../host/membership/definition/machines.ts';
import { nextCluster } from '../../host/membership/definition/next.ts';
import type { AgreedRules } from '../../proof/agreed-rules.ts';
import { Voter } from '../ballots.ts';
import type { Cli } from '../cli.ts';
import type { MemberProcess } from '../cluster-processes.ts';
import { CommandError } from '../command-error.ts';
import type { RulesInput } from '../rules/input.ts';
import { askEach, unlessAway, type VoteWait } from './vote-wait.ts';

/**
 * Lets the members of `dev`, whose keys it has, vote for the next version of these rules. Resolves when all that answer have
 * begun the new epoch, so that another vote can follow. That has no time limit: a member that is away holds it up until it returns.
 * @throws CommandError, QuorumcastError
 */
export async function voteFor(
  cli: Cli,
  members: readonly MemberProcess[],
  rules: readonly RulesInput[],
  wait: VoteWait,
): Promise<readonly AgreedRules[]> {
  const voters = await askEach(members, (_, { folder, http }) => Voter.of(cli, { key: folder.keyFile, http }));
  const [proposer] = voters as [Voter, ...Voter[]];
  const { present, recordKeys } = proposer;
  const needed = present.committee.quorums.approve;
  if (voters.length < needed) throw tooFew(needed, voters.length);
  const next = nextCluster(present, { recordKeys, rules: await proposer.nextVersions(rules) });
  const ballot = { action: 'propose', digest: toHex(next.digest), definition: JSON.stringify(next) } as const;
  let votes = 0;
  for (const voter of voters) {
    // Further ballots could come too late for the epoch.
    if (votes === needed) break;
    await noteVote(voter.keyPath, present, next, false);
    if ((await unlessAway(voter.cast(ballot))) !== undefined) votes += 1;
  }
  if (votes < needed) throw tooFew(needed, votes);
  for (;;) {
    const views = await wait.views();
    if (views.every(({ epoch }) => epoch >= next.epoch)) return newRulesIn(next);
    await wait.pause(
      views.map(({ proposals }) => proposals.find(({ digest }) => digest === ballot.digest)?.reasons ?? []),
    );
  }
}

function tooFew(needed: number, possible: number): CommandError {
  return new CommandError('ERR_NOT_READY', `new rules take ${needed} votes, and only ${possible} can be cast`, {
    hint: 'start `quorumcast dev` again',
  });
}
