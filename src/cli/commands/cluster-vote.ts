import { fromHex } from '../../base/bytes.ts';
import { pause } from '../../clusters/client/requests/pause.ts';
import { noteVote } from '../../clusters/host/membership/definition/approved.ts';
import { namesDigest, plainDigest } from '../../clusters/host/membership/definition/ballot.ts';
import { shortDigest } from '../../clusters/host/membership/definition/definition.ts';
import { unknownProposal } from '../../clusters/member/votes/explain.ts';
import { proposalNamed } from '../../clusters/member/votes/short-digests.ts';
import type { Cli } from '../shell/cli.ts';
import { usage } from '../shell/command-error.ts';
import { EXIT, type ExitCode } from '../shell/exit.ts';
import { type BallotOptions, POLL_MS, Voter } from '../votes/ballots.ts';

/** Options of `cluster vote`. */
export interface ClusterVoteOptions extends BallotOptions {
  readonly withdraw?: boolean;
}

/** How long to wait for an unknown proposal, because one that was just made may still be on its way to this member. */
const ARRIVAL_MS = 5_000;

/** Votes for a proposal at this member's node, or takes the vote back. */
export async function run(cli: Cli, args: readonly string[], options: ClusterVoteOptions): Promise<ExitCode> {
  const [given = ''] = args;
  plainDigest(given);
  const voter = await Voter.of(cli, options);
  const bytesOf = (hex: string): Uint8Array => fromHex(hex) ?? new Uint8Array(0);
  const isMeant = ({ digest }: { readonly digest: string }): boolean => namesDigest(given, bytesOf(digest));
  const untilMs = performance.now() + ARRIVAL_MS;
  let view = await voter.view();
  while (![view, ...view.proposals].some(isMeant) && performance.now() < untilMs) {
    const bringing = view.proposals.find(({ rules }) => rules?.some(isMeant));
    // The user gave the digest of a rules file instead of a proposal. Do not guess the proposal: several may contain
    // the same rules together with different other changes.
    if (bringing !== undefined)
      throw usage(
        'this is the digest of rules, but a vote needs the digest of a proposal',
        `\`quorumcast cluster proposals\` shows all that ${bringing.shortDigest} changes, and its digest`,
      );
    await pause(POLL_MS, voter.signal);
    view = await voter.view();
  }
  if (isMeant(view) && options.withdraw !== true)
    return voter.report(cli, options, 'voted', view.digest, view);
  const proposal = proposalNamed(given, view.proposals, options.withdraw === true ? 'withdraw' : 'vote');
  if (proposal === undefined) throw unknownProposal(given, view.epoch);
  const { digest, givenUp } = proposal;
  const next = { digest: bytesOf(digest), shortDigest: shortDigest(bytesOf(digest)), givenUp };
  if (options.withdraw === true) {
    await voter.cast({ action: 'withdraw', digest });
    const text = `this member does not vote for ${next.shortDigest}`;
    cli.terminal.emit({ event: 'withdrawn', digest, shortDigest: next.shortDigest }, text);
    cli.terminal.talk(
      'keep this member running: while it is away or takes seconds to answer, a faulty member that has kept the ballot may still use it in this epoch',
    );
    return EXIT.ok;
  }
  const effects = proposal.rules === undefined ? [] : await voter.tellEffects(cli, digest);
  await noteVote(
    voter.keyPath,
    { digest: bytesOf(view.digest), epoch: view.epoch },
    next,
    options.instead === true,
  );
  return voter.report(cli, options, 'voted', digest, await voter.cast({ action: 'vote', digest }), effects);
}
