import { visible } from '../../base/visible.ts';
import type { ProposalsView } from '../../clusters/member/epochs/changing-node.ts';
import { NodeClient } from '../http/http-client.ts';
import { effectLines, effectsAt } from '../rules/effects.ts';
import type { Cli, ReachOptions } from '../shell/cli.ts';
import { EXIT, type ExitCode } from '../shell/exit.ts';
import { describeProposal } from '../text/proposal-text.ts';

/** Lists the proposals for the next epoch. */
export async function run(cli: Cli, _args: readonly string[], options: ReachOptions): Promise<ExitCode> {
  const client = await NodeClient.of(cli, options);
  const view = await client.json<ProposalsView>('/v1/proposals');
  const proposals = await Promise.all(
    view.proposals.map(async (proposal) =>
      proposal.rules === undefined
        ? proposal
        : { ...proposal, effects: await effectsAt(client, proposal.digest) },
    ),
  );
  const texts = proposals.map((proposal) => {
    const effects = 'effects' in proposal ? effectLines(proposal.effects) : [];
    const text = describeProposal(
      { ...proposal, changes: [...proposal.changes, ...effects] },
      view.votesNeeded,
    );
    // Show the whole digest: a proposer could craft two proposals with the same short digest, and swap them before the vote.
    const command = `quorumcast cluster vote ${visible(proposal.digest)}`;
    const reading =
      proposal.rules === undefined
        ? ''
        : `\n  to read:  quorumcast rules show ${visible(proposal.digest)} --diff`;
    return proposal.state === 'open' ? `${text}${reading}\n  to agree: ${command}` : text;
  });
  cli.terminal.talk(`in force: epoch ${view.epoch}, definition digest ${visible(view.digest)}`);
  cli.terminal.emit(
    { ...view, proposals },
    texts.join('\n\n') || `no proposal is open in epoch ${view.epoch}`,
  );
  return EXIT.ok;
}
