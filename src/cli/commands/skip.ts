import type { DeliveryGap } from '../../clusters/host/options/api.ts';
import { NodeClient } from '../http/http-client.ts';
import { parseMessageName } from '../input/values.ts';
import type { Cli, ReachOptions } from '../shell/cli.ts';
import { usage } from '../shell/command-error.ts';
import { EXIT, type ExitCode } from '../shell/exit.ts';

/** Runs `quorumcast skip`: lets a node continue a sender's stream after messages that it can no longer fetch. */
export async function run(cli: Cli, args: readonly string[], options: ReachOptions): Promise<ExitCode> {
  const { terminal } = cli;
  const [text = ''] = args;
  const name = parseMessageName(text);
  if (name === undefined)
    throw usage(
      `"${text}" is not a valid message id`,
      'write SENDER#SEQ in quotes, as `quorumcast status` shows it: for example "p1#42"',
    );
  const client = await NodeClient.of(cli, options);
  const gap = await client.json<DeliveryGap>(`/v1/skip/${name.sender}/${name.seq}`, { method: 'POST' });
  const { senderName, from, to } = gap;
  terminal.emit(gap, `skipped: ${senderName}#${from} to #${to} are never delivered at this node`);
  return EXIT.ok;
}
