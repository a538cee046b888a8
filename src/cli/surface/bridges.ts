import type { Command } from 'commander';
import type { LoadCommand } from './load-command.ts';
import { jsonHelp, reach } from './options.ts';

const URL_HELP = 'postgres://USER@HOST/DATABASE; PGPASSWORD or ~/.pgpass can hold the password';
const WAITING =
  '{"event":"waiting","code","message","hint"}, {"event":"resumed"}, {"event":"warning","message","hint"}';

/** The commands under `quorumcast sink` and `quorumcast outbox`. */
export function bridgeCommands(program: Command, lazily: LoadCommand): void {
  const sink = program
    .command('sink')
    .summary('copy the order and states into a database')
    .description('Copies the order and states into a database.')
    .command('postgres')
    .summary('copy the order and states into PostgreSQL')
    .description(
      'Copies the order into the table quorumcast.messages, exactly once. Needs the package pg. See docs/clusters/guides/postgres.md.',
    )
    .usage('[options] <url>')
    .argument('[url]', URL_HELP)
    .option(
      '-m, --machine [names]',
      'also copy these states into quorumcast.state, with commas; without a name, all',
    )
    .option(
      '--history [names]',
      'also copy the commands of these machines into quorumcast.outcomes, and their events into quorumcast.events',
    )
    .option('--no-messages', 'copy only states and histories')
    .option('--no-follow', 'exit when the database has caught up')
    .option('--skip-gap', 'if the member lacks the next messages or outcomes, skip them permanently')
    .option('--print-sql', 'only print the SQL that creates the tables')
    .addHelpText(
      'after',
      jsonHelp(
        `{"event":"messages","index","rows"}, {"event":"state","machine","index","keys"}, {"event":"copying","machine","keys"}, {"event":"skipped","from","to"}, ${WAITING}; with --no-follow finally {"event":"done","index","machines":{},"history":{}}. For a history, "messages" and "skipped" have "machine". With --print-sql {"sql"}`,
      ),
    );
  reach(sink).action(lazily(() => import('../commands/sink-postgres.ts')));

  const outbox = program
    .command('outbox')
    .summary('broadcast the rows of a table')
    .description('Broadcasts the rows of a table.')
    .command('postgres')
    .summary('broadcast the rows of a table in PostgreSQL')
    .description(
      'Broadcasts each row of the table quorumcast.outbox once. Needs the package pg. With --no-follow, exit code 1: a row was refused; 2: rows are in doubt. See docs/clusters/guides/postgres.md.',
    )
    .argument('<url>', URL_HELP)
    .option('--no-follow', 'exit when the existing rows have been broadcast')
    .addHelpText(
      'after',
      jsonHelp(
        `{"event":"sent","rows"}, {"event":"refused","id","message"}, ${WAITING}; at last {"event":"done","sent","refused","inDoubt"}`,
      ),
    );
  reach(outbox).action(lazily(() => import('../commands/outbox-postgres.ts')));
}
