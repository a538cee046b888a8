// The commands that the package for groups has too.
import type { Command } from 'commander';
import { RELAY_LIMITS } from '../../relay/limits.ts';
import { integer } from '../input/values.ts';
import type { LoadCommand } from './load-command.ts';
import { collect, jsonHelp } from './options.ts';

export function relayCommand(program: Command, lazily: LoadCommand): void {
  program
    .command('relay')
    .summary('forward the packets of groups and lobbies')
    .description(
      'Runs a WebSocket relay, until Ctrl-C, SIGTERM or SIGHUP. It stores nothing, and cannot read what it forwards. It also answers ' +
        '/livez and /metrics.',
    )
    .option('--host <address>', 'where to listen; default 127.0.0.1')
    .option('-p, --port <port>', 'default 7480; 0 takes a free one', integer(0, 65_535))
    .option('--origin <url>', 'allow only pages of this origin; repeatable', collect)
    .option('--token-file <file>', 'demand this token, as ?token= or as a bearer token')
    .option('--proxy <address>', 'an address or network whose X-Forwarded-For counts; repeatable', collect)
    .option(
      '--limit <name=number>',
      `repeatable; defaults: ${Object.entries(RELAY_LIMITS)
        .map((pair) => pair.join('='))
        .join(', ')}`,
      collect,
    )
    .addHelpText('after', jsonHelp('{"event":"ready","url"}, at last {"event":"stopped"}'))
    .action(lazily(() => import('../commands/relay.ts')));
}

export function versionCommand(program: Command, lazily: LoadCommand): void {
  program
    .command('version')
    .summary('print the version')
    .description('Prints the versions of this program, the wire and Node.')
    .addHelpText('after', jsonHelp('{"version","wire","wireMin","node"}'))
    .action(lazily(() => import('../commands/version.ts')));
}
