import { type Command, Option } from 'commander';
import { duration, integer } from '../input/values.ts';
import type { LoadCommand } from './load-command.ts';
import { beginningOption, collect, jsonHelp, reach, trusting } from './options.ts';

const WORDS =
  'A word is a text, unless it is a number, true, false or null, or begins with a quote or a bracket.';

/** The commands under `quorumcast state`. */
export function stateCommands(program: Command, lazily: LoadCommand): void {
  const group = program
    .command('state')
    .summary('show state machines; submit, query and prove')
    .description(
      'Shows the state machines of a node. Exit code 2: one is not ready. See docs/clusters/guides/state.md.',
    )
    .option('-m, --machine <name>', 'only this one')
    .addHelpText(
      'after',
      jsonHelp(
        '{"name","state","ready","reasons":[],"waitsFor":[],"index","lag","version","queries":[],"clientQueries"?,…}',
      ),
    );
  reach(group).action(lazily(() => import('../commands/state.ts')));

  const submit = group
    .command('submit')
    .summary('submit a command, and print its result')
    .description('Submits a command. Exit code 1: refused; 2: timeout, after which it may still be applied.')
    .argument('<command>', 'JSON; - is standard input')
    .option('-k, --key <key>', 'idempotency key; default: a temporary one')
    .option('--receipt', 'print the proof of the outcome, for `state verify`')
    .addOption(
      new Option(
        '--dry-run',
        'only print the result that the command would have now at this member',
      ).conflicts(['key', 'receipt']),
    )
    .option('--client <key>', 'with --dry-run: as if the client with this key had signed it')
    .addHelpText(
      'after',
      jsonHelp(
        '{"result"} or {"refused","message"}; with --receipt {"machine","index","command","result"|"refused","receipt"}; with --dry-run {"dryRun":true,"member","index","version","result"|"refused","message"}',
      ),
    );
  ofMachine(asUser(submit, ['key', 'client'])).action(lazily(() => import('../commands/state-submit.ts')));

  const outcome = group
    .command('outcome')
    .summary('print the outcome of an earlier command')
    .description(
      'Prints the outcome of an earlier command, without sending it again. Exit code 1: refused, or not found.',
    )
    .argument('<id>', 'its idempotency key at this member, or with --client its id')
    .option('--client <key>', 'the client that has signed it')
    .addHelpText(
      'after',
      jsonHelp('{"machine","result"|"refused"}; with --client also all that `state verify` needs'),
    );
  reading(outcome).action(lazily(() => import('../commands/state-outcome.ts')));

  const query = group
    .command('query')
    .summary('call a query of the rules')
    .description(`Calls a query, and prints what it returns. ${WORDS}`)
    .argument('<name>', 'the name of the query')
    .argument('[args...]', 'its arguments; a client query takes one')
    .option('--client <key>', 'run a client query, as if the client with this key had asked')
    .addHelpText('after', jsonHelp('{"index","result"}'));
  reading(asUser(query, ['client'])).action(lazily(() => import('../commands/state-query.ts')));

  const get = group
    .command('get')
    .summary('print the value of a key, or its proof')
    .description(`Prints the value of a key. Exit code 1: it has none. ${WORDS}`)
    .argument('[key...]', 'a word for each part, or one JSON list; none for a plain object')
    .option('--proof', 'print the proof of the value or of its absence, for `state verify`')
    .addHelpText(
      'after',
      jsonHelp('{"index","key","value"}; with --proof {"machine","key","value","proof","receipt"}'),
    );
  reading(get).action(lazily(() => import('../commands/state-get.ts')));

  const list = group
    .command('list')
    .summary('print keys and their values')
    .description(
      `Prints entries in the order of their keys. The state may change during a long list. ${WORDS}`,
    )
    .argument('[prefix...]', 'only keys that begin with these parts')
    .option('--after <key>', 'only keys after this one: the whole key with its prefix, as a JSON list')
    .option('--before <key>', 'only keys before this one: the whole key with its prefix, as a JSON list')
    .option('--reverse', 'begin with the greatest key')
    .option('-n, --limit <count>', 'at most this many; default: all', integer(1, Number.MAX_SAFE_INTEGER))
    .addHelpText('after', jsonHelp('{"key","value"}'));
  reading(list).action(lazily(() => import('../commands/state-list.ts')));

  const events = group
    .command('events')
    .summary('follow the events of a topic')
    .description(
      'Prints the cursor and the value of each event that the rules have emitted, and waits for more.',
    )
    .argument('<topic>', 'the topic')
    .option('--from <cursor>', 'continue after this event; or now, or start (the default)')
    .option('-n, --limit <count>', 'exit after this many events', integer(1, Number.MAX_SAFE_INTEGER))
    .option('--no-follow', 'exit after the newest event')
    .addHelpText('after', jsonHelp('{"topic","number","index","position","now","value","cursor"}'));
  ofMachine(events).action(lazily(() => import('../commands/state-events.ts')));

  const diff = group
    .command('diff')
    .summary('compare the state with that of another member')
    .description('Prints the keys whose values differ at another member. Exit code 0: equal; 1: different.')
    .argument('<member>', 'its name')
    .option('-n, --limit <count>', 'at most this many keys; default 100', integer(1, 1_000))
    .addHelpText('after', jsonHelp('{"index","keys":[{"key","ours","theirs"}],"complete"}'));
  ofMachine(diff).action(lazily(() => import('../commands/state-diff.ts')));

  const verify = group
    .command('verify')
    .summary('check the proof of an outcome or a value')
    .description(
      'Checks what `submit --receipt` or `get --proof` has printed, without a node. Exit code 0: verified; 1: refused.',
    )
    .argument('<file>', 'the proof; - is standard input')
    .option(
      '-m, --machine <name>',
      'the machine that the file must belong to; default: the one that it names',
    )
    .addOption(beginningOption())
    .addHelpText(
      'after',
      jsonHelp(
        '{"verified":true,"machine","beginning","index","epoch","signers",…} with "command","result"|"refused","from","repeated" or "key","value","version","now"; or {"verified":false,"reason","complaint"}',
      ),
    );
  trusting(verify).action(lazily(() => import('../commands/state-verify.ts')));
}

function asUser(command: Command, conflicts: string[]): Command {
  const help = 'at `dev`, act as this user: alice has a key, and alice@p1 signs in at the member p1';
  return command
    .addOption(new Option('--as <user>', help).conflicts(conflicts))
    .option('--role <role>', 'a role of the user who signs in; repeatable', collect);
}

function ofMachine(command: Command): Command {
  return reach(
    command
      .option('-m, --machine <name>', 'the state machine; default: the only one')
      .option('-t, --timeout <duration>', 'how long to wait, up to 1m; default 30s', duration),
  );
}

function reading(command: Command): Command {
  return ofMachine(command.option('--sync', 'first wait for all that is ordered at any member'));
}
