import { visible } from '../../base/visible.ts';
import type { AgreementViewJson } from '../../clusters/host/options/agreement-json.ts';
import { NodeClient } from '../http/http-client.ts';
import type { Cli, ReachOptions } from '../shell/cli.ts';
import { EXIT, type ExitCode } from '../shell/exit.ts';
import { decidedText } from '../text/decision-text.ts';

/** Lists agreements, or shows the progress of one. */
export async function run(cli: Cli, args: readonly string[], options: ReachOptions): Promise<ExitCode> {
  const { terminal } = cli;
  const [topic] = args;
  const client = await NodeClient.of(cli, options);
  const query = topic === undefined ? '' : `?topic=${encodeURIComponent(topic)}`;
  const { agreements } = await client.json<{ agreements: readonly AgreementViewJson[] }>(
    `/v1/agreements${query}`,
  );
  for (const view of agreements) {
    const value = view.decision === undefined ? '-' : decidedText(view.decision);
    const line = topic === undefined ? `${value}  ${view.state.padEnd(7)}  ${view.topic}` : view.explain;
    terminal.emit({ ...view }, visible(line));
  }
  if (agreements.length === 0)
    terminal.talk(topic === undefined ? 'no agreements' : `nothing is known of "${visible(topic)}"`);
  if (topic === undefined) return EXIT.ok;
  return agreements[0]?.decision === undefined ? EXIT.unknown : EXIT.ok;
}
