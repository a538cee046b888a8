import { visible } from '../../base/visible.ts';
import type { ProposalsView } from '../../cluster/epochs/changing-node.ts';
import type { Cli } from '../cli.ts';
import { EXIT, type ExitCode } from '../exit.ts';
import { NodeClient } from '../http-client.ts';
import { describeProposal } from '../proposal-text.ts';
import type { ReachOptions } from '../surface/client.ts';

/** Lists the proposals for the next epoch. */
export async function run(cli: Cli, _args: readonly string[], options: ReachOptions): Promise<ExitCode> {
  const client = await NodeClient.of(cli, options);
  const view = await client.json<ProposalsView>('/v1/proposals');
  const texts = view.proposals.map((proposal) => {
    const text = describeProposal(proposal, view.votesNeeded);
    // A proposer can make two proposals with one short digest, and exchange them before the vote.
    const command = `quorumcast cluster vote ${visible(proposal.digest)} --key NAME.key`;
    const reading =
      proposal.rules === undefined ? '' : `\n  to read:  quorumcast rules show ${visible(proposal.digest)}`;
    return proposal.state === 'open' ? `${text}${reading}\n  to agree: ${command}` : text;
  });
  cli.terminal.talk(`in force: epoch ${view.epoch}, digest ${visible(view.digest)}`);
  cli.terminal.emit(view, texts.join('\n\n') || `no proposal is open in epoch ${view.epoch}`);
  return EXIT.ok;
}
