import { relayOutbox } from '../../clusters/client/bridges/outbox.ts';
import { type PostgresOptions, withPostgres } from '../postgres/postgres.ts';
import type { Cli } from '../shell/cli.ts';
import { EXIT, type ExitCode } from '../shell/exit.ts';

/**
 * Runs `quorumcast outbox postgres`: broadcasts the rows that an application inserts into a PostgreSQL outbox table.
 */
export async function run(cli: Cli, [url]: readonly string[], options: PostgresOptions): Promise<ExitCode> {
  const report = await withPostgres(cli, url, options, relayOutbox);
  const { sent, refused, inDoubt } = report;
  cli.terminal.emit(
    { event: 'done', ...report },
    `rows: ${sent} broadcast, ${refused} refused, ${inDoubt} in doubt`,
  );
  if (options.follow) return EXIT.ok;
  if (refused > 0) return EXIT.failed;
  return inDoubt > 0 ? EXIT.unknown : EXIT.ok;
}
