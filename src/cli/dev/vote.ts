import { toHex } from '../../base/bytes.ts';
import { visible } from '../../base/visible.ts';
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

/** After this time `dev` says what a vote waits for, and then again at the longer interval. */
const PATIENCE_MS = 5_000;
const REMINDER_MS = 60_000;

/**
 * Lets the members of `dev`, whose keys it has, vote for the next version of these rules. Resolves when all of them have
 * begun the new epoch, so that another vote can follow. That has no time limit: a member that is away holds it up until it returns.
 * @throws CommandError, QuorumcastError
 */
export async function voteFor(
  cli: Cli,
  members: readonly [MemberProcess, ...MemberProcess[]],
  rules: readonly RulesInput[],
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
  let tellAtMs = performance.now() + PATIENCE_MS;
  for (const { http } of members) {
    const node = new NodeClient(http);
    while ((await node.json<{ epoch: number }>('/v1/epochs', { signal })).epoch < next.epoch) {
      if (performance.now() >= tellAtMs) {
        const { proposals } = await proposer.view();
        const reasons = proposals.find(({ digest }) => digest === ballot.digest)?.reasons ?? [];
        if (reasons.length > 0) {
          cli.terminal.talk(`the new rules wait: ${visible(reasons.join('; '))}`);
          tellAtMs = performance.now() + REMINDER_MS;
        }
      }
      await pause(POLL_MS, signal);
      if (signal.aborted) throw interrupted();
    }
  }
  return newRulesIn(next);
}
