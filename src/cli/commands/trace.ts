import { visible } from '../../base/visible.ts';
import type { InstanceView } from '../../clusters/host/options/api.ts';
import { NodeClient } from '../http/http-client.ts';
import { parseMessageName } from '../input/values.ts';
import type { Cli, ReachOptions } from '../shell/cli.ts';
import { usage } from '../shell/command-error.ts';
import { EXIT, type ExitCode } from '../shell/exit.ts';
import { run as agreements } from './agreements.ts';

/** Explains the state of a message or an agreement. */
export async function run(cli: Cli, args: readonly string[], options: ReachOptions): Promise<ExitCode> {
  const { terminal } = cli;
  const [subject = ''] = args;
  const name = parseMessageName(subject);
  if (name === undefined && subject === '')
    throw usage(
      'nothing to trace: no message id or topic was given',
      'write SENDER#SEQ, for example p1#42, or the topic of an agreement',
    );
  // An operand that is not of the form SENDER#SEQ is taken as the topic (name) of an agreement. For a topic of that
  // form, users must run `quorumcast agreements`.
  if (name === undefined) return agreements(cli, [subject], options);
  const client = await NodeClient.of(cli, options);
  const path = `${name.sender}/${name.seq}`;
  // Ask separately whether it was delivered: the trace covers only instances in memory, while the log has older ones.
  const { delivered } = await client.json<{ delivered: boolean }>(`/v1/broadcasts/${path}`);
  const view = await client.json<InstanceView>(`/v1/trace/${path}`);
  terminal.emit({ ...view, deliveredHere: delivered }, visible(view.explain));
  if (!delivered) terminal.talk(`picture ${client.url}/#message=${path}`);
  return delivered ? EXIT.ok : EXIT.unknown;
}
