import { Argument, type Command, Option } from 'commander';
import { duration, integer, localPort } from '../input/values.ts';
import { relayCommand, versionCommand } from './group.ts';
import type { LoadCommand } from './load-command.ts';
import { collect, jsonHelp } from './options.ts';
import { verifyCommand } from './record.ts';
import { settingOptions } from './settings.ts';
import { simCommands } from './sim.ts';

/** Commands for demos, for finding problems, and about this program. */
export function toolCommands(program: Command, lazily: LoadCommand): void {
  program.commandsGroup('Try and examine:');
  program
    .command('new')
    .summary('write a project with rules, a test and a page')
    .description(
      'Writes a small TypeScript project, with a packed copy of this quorumcast as its dependency. Never overwrites.',
    )
    .argument('<dir>', 'a new or empty folder')
    .addOption(
      new Option(
        '--template <name>',
        'ledger, the default, has rules for a cluster; group is a dice game for browsers; game is a plain start for your own',
      ).choices(['ledger', 'group', 'game']),
    )
    .addHelpText('after', jsonHelp('{"event":"created","dir"}'))
    .action(lazily(() => import('../commands/new.ts')));
  demo(program, lazily);
  dev(program, lazily);
  relayCommand(program, lazily);
  doctor(program, lazily);
  verifyCommand(program, lazily);
  simCommands(program, lazily);
  studio(program, lazily);
  config(program, lazily);
  program.commandsGroup('This program:');
  program
    .command('completion')
    .summary('print a completion script for a shell')
    .description(
      'Prints a completion script. bash, zsh: source <(quorumcast completion bash); fish: quorumcast completion ' +
        'fish | source.',
    )
    .addArgument(new Argument('<shell>', 'whose script').choices(['bash', 'zsh', 'fish']))
    .action(lazily(() => import('../commands/completion.ts')));
  versionCommand(program, lazily);
}

function demo(program: Command, lazily: LoadCommand): void {
  const command = program
    .command('demo')
    .summary('watch members agree while one of them lies')
    .description(
      'Starts a cluster of processes, one of them Byzantine, broadcasts the lines of FILE, and checks all logs. ' +
        'Exit code 0: all properties hold; 1: one is violated; 2: undecided.',
    )
    .argument('[file]', 'lines to broadcast; - is standard input; default: a built-in text')
    .option('-m, --members <n>', 'how many members; default 4')
    .option('-f, --faulty <f>', 'how many may be Byzantine; default: the most that n >= 3f+1 allows')
    .option(
      '-b, --byzantine <member=kind>',
      'equivocate, silent or withhold; default: the last member equivocates',
      collect,
    )
    .option('--keep <dir>', 'keep keys, logs and data there')
    .addHelpText(
      'after',
      jsonHelp('{"event":"cluster",…}, …, at last {"event":"verdict","agreement":"holds",…}'),
    )
    .action(lazily(() => import('../demo/broadcast.ts')));
  command
    .command('ledger')
    .summary('watch members keep one ledger while one lies and one is killed')
    .description(
      'Four processes pay at once, more than they have. One lies, one is killed. Prints the balances with and ' +
        'without one order of all messages. Exit code 0: equal; 1: violated.',
    )
    .addHelpText(
      'after',
      jsonHelp('{"event":"member",…} each, at last {"event":"verdict","ledger":"holds",…}'),
    )
    .action(lazily(() => import('../demo/ledger.ts')));
  command
    .command('agree')
    .summary('watch members agree on 0 or 1 while some of them lie')
    .description(
      'Starts a process for each member, prints what each says in every phase, and checks their logs. Exit codes ' +
        'as for `demo`.',
    )
    .option('-m, --members <n>', 'how many members; default 4')
    .option(
      '-b, --byzantine <member=kind>',
      'equivocate, contrary, silent or withhold; default: the last member equivocates',
      collect,
    )
    .option('--propose <bits>', 'proposals of the correct members, such as 0,1,1; default: alternating')
    .addHelpText(
      'after',
      jsonHelp('{"event":"member",…} each, at last {"event":"verdict","agreement":"holds",…}'),
    )
    .action(lazily(() => import('../demo/agree.ts')));
}

function dev(program: Command, lazily: LoadCommand): void {
  program
    .command('dev')
    .summary('run a whole cluster on this machine')
    .description(
      'Runs a cluster of processes on loopback, until Ctrl-C, and prints deliveries, problems of members, refusals and ' +
        'what rules log. `state events` follows what they emit. When you save agreed rules, the members vote for them, ' +
        'and keep their state.',
    )
    .argument('[rules...]', 'the same as --rules')
    .option('-m, --members <n>', 'how many members; default 4, or those of --dir', integer(1, 32))
    .option(
      '-f, --faulty <f>',
      'how many may be Byzantine; default: the most that n >= 3f+1 allows',
      integer(0, 10),
    )
    .option('--ordered', 'give the cluster one order of all messages')
    .option(
      '--rules <file>',
      'agree on these rules, built or as source; implies --ordered; repeatable',
      collect,
    )
    .option('--machine <file>', 'run these functions at every member; implies --ordered; repeatable', collect)
    .addOption(
      new Option(
        '--changes <whom>',
        'whom a change of a new cluster needs; default quorum with rules, otherwise all',
      ).choices(['quorum', 'all']),
    )
    .option('-p, --port <port>', 'first port for members; default 7400', localPort)
    .option('--http <port>', 'first port for HTTP; default 7480', localPort)
    .option('--public [port]', 'serve clients as the rules declare; first port 7580', localPort)
    .option('--sign-in <file>', 'settings whose `signIn` the first member uses; needs --public')
    .option('-d, --dir <dir>', 'folder to keep and to reuse')
    .option('--keep', 'do not remove the temporary folder')
    .option('--seed <file>', 'submit these commands once, one JSON a line: {"as":"alice","command":{…}}')
    .option(
      '--exec <command>',
      'run this command with CLUSTER_DIGEST and CLUSTER_URLS set; stop the cluster when it exits',
    )
    .option('--open', 'open the first member in the browser')
    .option('-b, --byzantine <member=kind>', 'equivocate, silent or withhold; repeatable', collect)
    .addOption(
      new Option('--log-level <level>', 'log level of the members, which log to the folder')
        .choices(['debug', 'info', 'warn', 'error', 'silent'])
        .default('info'),
    )
    .addHelpText(
      'after',
      jsonHelp(
        '{"event":"ready","dir","digest","fullDigest","n","f","quorum","members":[{"name","http","address","pid"}],"page"}, then {"event":"exited","member","code"}, {"event":"delivered",…} as `tail`, {"event":"omitted","messages"}, {"event":"log","machine","index","text"}, {"event":"refused","machine","index","from","command","code","message"}, {"event":"query","machine","query","client","text"|"exception"}, {"event":"seeded","commands","earlier"}, {"event":"reloaded","machine","version","digest","state"}, {"event":"not-reloaded","reason"}, {"event":"unchanged"}, and what members report, as {"event":"evidence","member","detail"}',
      ),
    )
    .action(lazily(() => import('../commands/dev.ts')));
}

function doctor(program: Command, lazily: LoadCommand): void {
  const command = program
    .command('doctor')
    .summary('diagnose problems of this member, and suggest fixes')
    .description(
      'Checks settings, files, ports and every peer, and says how to correct faults. Exit code 0: all well; 2: ' +
        'works, with warnings or while others are not up yet; 1: cannot work.',
    );
  settingOptions(command)
    .option('-t, --timeout <duration>', 'for each peer; default 5s', duration)
    .addHelpText(
      'after',
      jsonHelp(
        '{"check","subject","level":"ok"|"warn"|"fail","message","hint"} each, then {"event":"verdict",…}',
      ),
    )
    .action(lazily(() => import('../commands/doctor.ts')));
}

function studio(program: Command, lazily: LoadCommand): void {
  program
    .command('studio')
    .summary('follow and steer a broadcast in the browser')
    .description(
      'Opens a page that shows one broadcast step by step, or traces of `quorumcast sim run` or of nodes ' +
        '(`quorumcast run --trace`). Ends with Ctrl-C.',
    )
    .argument('[traces...]', 'recorded traces')
    .option('--no-open', 'print the address only')
    .addHelpText('after', jsonHelp('{"event":"ready","url"}'))
    .action(lazily(() => import('../commands/studio.ts')));
}

function config(program: Command, lazily: LoadCommand): void {
  const group = program
    .command('config')
    .summary('check, print and describe settings')
    .description(
      'Settings of `quorumcast run`: flags, else QUORUMCAST_* variables, else the config file, else defaults.',
    );
  group
    .command('check')
    .summary('check the settings')
    .description(
      'Lists all errors in the settings and in the files that they name. Exit code 78: there are some.',
    )
    .argument('[file]', 'config file; default quorumcast.json')
    .addHelpText('after', jsonHelp('{"ok":true,"file","warnings":[]}'))
    .action(lazily(() => import('../commands/config-check.ts')));
  group
    .command('print')
    .summary('print the settings and their sources')
    .description('Prints each setting and its source, but no secrets.')
    .argument('[file]', 'config file; default quorumcast.json')
    .addHelpText('after', jsonHelp('{"key","value","origin","env","flag"} each'))
    .action(lazily(() => import('../commands/config-print.ts')));
  group
    .command('schema')
    .summary('print the JSON Schema of the config file')
    .description('Prints the JSON Schema of quorumcast.json, for editors.')
    .action(lazily(() => import('../commands/config-schema.ts')));
}
