import type { Command } from 'commander';
import { duration } from '../input/values.ts';
import type { LoadCommand } from './load-command.ts';
import { jsonHelp, reach } from './options.ts';

/** The commands under `quorumcast users`. */
export function usersCommands(program: Command, lazily: LoadCommand): void {
  const running = (name: 'list' | 'revoke' | 'restore' | 'resetIds') =>
    lazily(async () => ({ run: (await import('../commands/users.ts'))[name] }));
  const group = program
    .command('users')
    .summary("list and revoke this member's users")
    .description(
      'Lists the users of this member who are revoked, or have signed in during the last day. See docs/clusters/guides/users.md.',
    )
    .addHelpText('after', jsonHelp('{"machine","id","revoked","sessions":[{"roles":[],"endsAt"}]}'));
  ofMachines(group).action(running('list'));

  const revoke = group
    .command('revoke')
    .summary("end a user's sessions, and refuse new ones")
    .description('Ends all sessions of a user, and refuses new ones until `users restore`.')
    .addHelpText('after', jsonHelp('{"event":"revoked","machine","id","ended"}'));
  ofUser(revoke).action(running('revoke'));

  const restore = group
    .command('restore')
    .summary('let a revoked user sign in again')
    .description('Lets a revoked user sign in again, with the same id.')
    .addHelpText('after', jsonHelp('{"event":"restored","machine","id","wasRevoked"}'));
  ofUser(restore).action(running('restore'));

  const reset = group
    .command('reset-ids')
    .summary('accept a new secret after the first was lost')
    .description("Accepts another signIn.secretFile. All of this member's users then get new ids.")
    .option('--yes', 'confirm that')
    .addHelpText('after', jsonHelp('{"event":"reset","machine"}'));
  ofMachines(reset).action(running('resetIds'));
}

function ofUser(command: Command): Command {
  return ofMachines(
    command
      .argument('[id]', "the user's id")
      .option('--subject <text>', "instead of an id: the user's signIn.subjectClaim at the provider"),
  );
}

function ofMachines(command: Command): Command {
  return reach(
    command
      .option('-m, --machine <name>', 'only this state machine; default: all that have users')
      .option('-t, --timeout <duration>', 'how long to wait, up to 1m; default 30s', duration),
  );
}
