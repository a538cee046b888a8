import { toHex } from '../../base/bytes.ts';
import { noteVote } from '../../clusters/host/membership/definition/approved.ts';
import { newRulesIn } from '../../clusters/host/membership/definition/machines.ts';
import { nextCluster } from '../../clusters/host/membership/definition/next.ts';
import type { ProposalsView } from '../../clusters/member/epochs/changing-node.ts';
import { type AgreedRules, agreedRulesOf } from '../../proof/agreed-rules.ts';
import type { NodeClient } from '../http/http-client.ts';
import { presentAt } from '../http/present.ts';
import type { MemberProcess } from '../local/cluster-processes.ts';
import { isRulesFailure } from '../rules/await-rules.ts';
import type { RulesInput } from '../rules/input.ts';
import type { Cli } from '../shell/cli.ts';
import { CommandError } from '../shell/command-error.ts';
import { type ListedMachine, listMachines } from '../state/client.ts';
import { Voter } from '../votes/ballots.ts';
import { askEach, unlessAway, type VoteWait } from './vote-wait.ts';

/**
 * Waits until no earlier vote is about to change these machines, or until the timeout. Votes are durable, so a vote that an
 * earlier run left unfinished resumes when the members start, and uses up the next version number.
 * @throws CommandError
 */
export async function awaitEarlierVotes(
  members: readonly MemberProcess[],
  rules: readonly RulesInput[],
  wait: VoteWait,
  untilMs: number,
): Promise<void> {
  const pendingAt = async (node: NodeClient): Promise<ListedMachine[]> => {
    const { present } = await presentAt(node);
    return (await listMachines(node)).filter(
      (one) =>
        rules.some(({ machine }) => machine === one.name) &&
        awaitsVersion(one, agreedRulesOf(present, one.name)?.version ?? 0),
    );
  };
  while (performance.now() < untilMs) {
    const views = await wait.views();
    const carried = carriedIn(views);
    if (carried.length > 0 || views.some(({ epoch }) => epoch !== views[0]?.epoch)) {
      await wait.pause(carried);
      continue;
    }
    const pending = (await askEach(members, pendingAt)).flat();
    if (pending.length === 0) return;
    await wait.pause(pending);
  }
}

/**
 * The proposals that have enough votes. The votes seen by all members are combined, because just after its start each
 * knows only its own.
 */
function carriedIn(views: readonly ProposalsView[]): ProposalsView['proposals'] {
  const all = views.flatMap(({ proposals }) => proposals);
  return all.filter(({ digest, state, newKeys }) => {
    const votes = new Set(all.flatMap((one) => (one.digest === digest ? one.votes : [])));
    // Leave out an open proposal that adds keys, even with enough votes: their owners might never sign it.
    return (
      state !== 'open' || (newKeys.length === 0 && views.some(({ votesNeeded }) => votes.size >= votesNeeded))
    );
  });
}

/**
 * Whether the machine is about to change the version of its rules. While it loads new rules its status reports no wait,
 * so the version is compared with the agreed one too.
 */
function awaitsVersion({ state, version, waitsFor }: ListedMachine, agreedVersion: number): boolean {
  if (state === 'starting') return true;
  if (waitsFor.some(isRulesFailure)) return false;
  const isLoading = (state === 'running' || state === 'lagging') && version < agreedVersion;
  return isLoading || waitsFor.some(({ code }) => code === 'migration' || code === 'rules');
}

/**
 * Votes for the next version of these rules with the keys of all `dev` members. Resolves when every responding member has
 * begun the new epoch, so that another vote can follow. There is no timeout: with `--changes all`, an offline member
 * blocks the change until it returns.
 * @throws CommandError, QuorumcastError
 */
export async function voteFor(
  cli: Cli,
  members: readonly MemberProcess[],
  rules: readonly RulesInput[],
  wait: VoteWait,
): Promise<readonly AgreedRules[]> {
  const voters = await askEach(members, (_, { folder, http }) =>
    Voter.of(cli, { key: folder.keyFile, http }),
  );
  const [proposer] = voters as [Voter, ...Voter[]];
  const { present, recordKeys } = proposer;
  const needed = present.committee.quorums.approve;
  if (voters.length < needed) throw tooFew(needed, voters.length);
  const next = nextCluster(present, { recordKeys, rules: await proposer.nextVersions(rules) });
  const ballot = { action: 'propose', digest: toHex(next.digest), definition: JSON.stringify(next) } as const;
  let votes = 0;
  for (const voter of voters) {
    // Stop at the required number of votes: the epoch may change now, and a further ballot would then fail.
    if (votes === needed) break;
    await noteVote(voter.keyPath, present, next, false);
    if ((await unlessAway(voter.cast(ballot))) !== undefined) votes += 1;
  }
  if (votes < needed) throw tooFew(needed, votes);
  for (;;) {
    const views = await wait.views();
    if (views.some(({ epoch, digest }) => epoch === next.epoch && digest !== ballot.digest))
      throw new CommandError(
        'ERR_CLUSTER_MISMATCH',
        `another proposal has won the vote for epoch ${next.epoch}`,
        {
          hint: 'save the rules again',
        },
      );
    if (views.every(({ epoch }) => epoch >= next.epoch)) return newRulesIn(next);
    await wait.pause(
      views.flatMap(({ proposals }) => proposals.filter(({ digest }) => digest === ballot.digest)),
    );
  }
}

function tooFew(needed: number, possible: number): CommandError {
  return new CommandError(
    'ERR_NOT_READY',
    `new rules need ${needed} votes, and only ${possible} can be cast`,
    {
      hint: 'the members of --byzantine do not vote; if other members have exited, start `quorumcast dev` again',
    },
  );
}
