import { sinkToPostgres } from '../../client/bridges/sink.ts';
import type { Cli } from '../cli.ts';
import { EXIT, type ExitCode } from '../exit.ts';
import { type PostgresOptions, withPostgres } from '../postgres.ts';

/** Options of `sink postgres`. */
export interface SinkCommandOptions extends PostgresOptions {
  readonly machine?: string | true;
  readonly messages: boolean;
  readonly skipGap?: boolean;
}

/** Copies the order and states into PostgreSQL. */
export async function run(
  cli: Cli,
  [operand]: readonly string[],
  options: SinkCommandOptions,
): Promise<ExitCode> {
  const { messages, skipGap, follow } = options;
  // In `--machine URL` the parser takes the URL for the name.
  const isUrl = operand === undefined && String(options.machine).includes('://');
  const [url, machine] = isUrl ? [String(options.machine), true as const] : [operand, options.machine];
  const machines = machine === true ? 'all' : machine?.split(',');
  const report = await withPostgres(cli, url, options, (pool, shared) =>
    sinkToPostgres(pool, { ...shared, machines, messages, skipGap }),
  );
  const lines = [
    ...(messages ? [`quorumcast.messages has the order up to index ${report.index}`] : []),
    ...Object.entries(report.machines).map(
      ([name, index]) => `quorumcast.state has ${name} at index ${index}`,
    ),
  ];
  if (!follow) cli.terminal.emit({ event: 'done', ...report }, lines.join('\n'));
  return EXIT.ok;
}
