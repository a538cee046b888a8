import type { ProposalsView } from '../../node/index.ts';
import type { Cli } from '../cli.ts';
import { EXIT, type ExitCode } from '../exit.ts';
import { NodeClient } from '../http-client.ts';
import { describeProposal } from '../proposal-text.ts';
import type { ReachOptions } from '../surface/client.ts';

/** Lists the proposals for the next epoch. */
export async function run(cli: Cli, _args: readonly string[], options: ReachOptions): Promise<ExitCode> {
  const client = await NodeClient.of(cli, options);
  const view = await client.json<ProposalsView>('/v1/proposals');
  const texts = view.proposals.map((proposal) => describeProposal(proposal, view.votesNeeded));
  cli.terminal.emit(view, texts.join('\n\n') || `no proposal is open in epoch ${view.epoch}`);
  if (view.proposals.some(({ state }) => state === 'open'))
    cli.terminal.talk('\nto agree: `quorumcast cluster vote DIGEST --key NAME.key`');
  return EXIT.ok;
}
