import { sinkToPostgres } from '../../clusters/client/bridges/sink.ts';
import { sinkSchema } from '../../clusters/client/bridges/tables.ts';
import { type PostgresOptions, withPostgres } from '../postgres/postgres.ts';
import type { Cli } from '../shell/cli.ts';
import { EXIT, type ExitCode } from '../shell/exit.ts';

/** Options of `sink postgres`. */
export interface SinkCommandOptions extends PostgresOptions {
  readonly machine?: string | true;
  readonly history?: string | true;
  readonly printSql?: boolean;
  readonly messages: boolean;
  readonly skipGap?: boolean;
}

/**
 * Runs `quorumcast sink postgres`: copies the ordered messages, and the state and history of machines, into PostgreSQL.
 */
export async function run(
  cli: Cli,
  [operand]: readonly string[],
  options: SinkCommandOptions,
): Promise<ExitCode> {
  const { messages, skipGap, follow } = options;
  if (options.printSql === true) {
    const sql = sinkSchema();
    cli.terminal.emit({ sql }, sql);
    return EXIT.ok;
  }
  const lists = [options.machine, options.history];
  // The value of `--machine` and `--history` is optional, so the parser takes a database URL that follows one of them
  // for a list of machine names. Recognise such a URL by its `://`.
  const url = operand ?? lists.map(String).find((list) => list.includes('://'));
  const [machines, history] = lists.map((list) =>
    list === true || (list !== undefined && list === url) ? 'all' : list?.split(','),
  );
  const report = await withPostgres(cli, url, options, (pool, shared) =>
    sinkToPostgres(pool, { ...shared, machines, history, messages, skipGap }),
  );
  const lines = [
    ...(messages ? [`quorumcast.messages has the order up to index ${report.index}`] : []),
    ...Object.entries(report.machines).map(
      ([name, index]) => `quorumcast.state has ${name} at index ${index}`,
    ),
    ...Object.entries(report.history ?? {}).map(
      ([name, index]) => `quorumcast.outcomes and quorumcast.events have ${name} up to index ${index}`,
    ),
  ];
  if (!follow) cli.terminal.emit({ event: 'done', ...report }, lines.join('\n'));
  return EXIT.ok;
}
