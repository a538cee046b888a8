import { NodeClient } from '../http/http-client.ts';
import type { Cli, ReachOptions } from '../shell/cli.ts';
import { EXIT, type ExitCode } from '../shell/exit.ts';
import { acknowledge } from './tail.ts';

/** Runs `quorumcast consumers ack`: moves the stored position of a consumer past a delivery. */
export async function run(
  cli: Cli,
  args: readonly string[],
  options: ReachOptions & { readonly cumulative?: true },
): Promise<ExitCode> {
  const [consumer = '', cursor = ''] = args;
  await acknowledge(await NodeClient.of(cli, options), consumer, cursor, options.cumulative === true);
  cli.terminal.emit({ consumer, cursor }, `${consumer} is past ${cursor}`);
  return EXIT.ok;
}
