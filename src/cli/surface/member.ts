import { type Command, Option } from 'commander';
import { duration, integer } from '../input/values.ts';
import { changeOptions, limitOptions } from './definition.ts';
import type { LoadCommand } from './load-command.ts';
import { collect, jsonHelp, needed, reach } from './options.ts';
import { settingOptions } from './settings.ts';
import { voteCommands } from './votes.ts';

/** Commands to create a member and to run it. */
export function memberCommands(program: Command, lazily: LoadCommand): void {
  program.commandsGroup('Be a member:');
  keygen(program, lazily);
  cluster(program, lazily);
  run(program, lazily);
  service(program, lazily);
}

const URL_HELP = 'where clients reach the public listener of this member, as https://HOST';

function keygen(program: Command, lazily: LoadCommand): void {
  const command = program
    .command('keygen')
    .summary('make a key and the card to send to others')
    .description('Makes the secret NAME.key, and NAME.card.json for the other members. Never overwrites.')
    .argument('<name>', '1 to 32 of a-z, 0-9 and "-"');
  const addresses = new Option('-a, --address <host:port>', 'where peers reach this member; up to 8 times');
  needed(command, addresses.argParser(collect))
    .option('--url <url>', URL_HELP)
    .option(
      '-o, --out <dir>',
      'folder to write to; default: this one, and the key of a supervised member goes to its service',
    )
    .addHelpText('after', jsonHelp('{"event":"created","name","key","card","publicKey","addresses":[]}'))
    .action(lazily(() => import('../commands/keygen.ts')));
}

function cluster(program: Command, lazily: LoadCommand): void {
  const group = program
    .command('cluster')
    .summary('make the cluster definition, and change it by votes')
    .description('Makes and checks the cluster definition, which all members sign.');

  group.commandsGroup('Make a cluster:');
  clusterInit(group, lazily);
  group
    .command('join')
    .summary('add members to an unsigned definition')
    .description('Adds members to an unsigned definition, or updates their addresses.')
    .argument('<cards...>', 'your *.card.json')
    .option('--cluster <file>', 'the cluster definition', 'cluster.json')
    .addHelpText('after', jsonHelp(`{"event":"joined","members","file",… as \`cluster show\`}`))
    .action(lazily(() => import('../commands/cluster-join.ts')));
  clusterDeal(group, lazily);
  clusterSign(group, lazily);
  group
    .command('merge')
    .summary('merge signatures made on copies of one file')
    .description('Merges the valid signatures of copies. Any other difference between them is an error.')
    .argument('<files...>', 'copies of the cluster definition')
    .option('-o, --out <file>', 'default: stdout')
    .addHelpText(
      'after',
      jsonHelp(`with --out {"event":"merged","file",… as \`cluster show\`}; else the definition`),
    )
    .action(lazily(() => import('../commands/cluster-merge.ts')));
  clusterCard(group, lazily);

  group.commandsGroup('Change it by votes:');
  voteCommands(group, lazily);

  group.commandsGroup('Change it with files:');
  clusterNext(group, lazily);
  clusterSwitch(group, lazily);
  clusterRecover(group, lazily);

  group.commandsGroup('Examine a definition:');
  group
    .command('show')
    .summary('print members, thresholds, digest, signatures')
    .description('Prints members, thresholds, digest and signatures.')
    .argument('[file]', 'the cluster definition', 'cluster.json')
    .addHelpText('after', jsonHelp(CLUSTER_SHAPE))
    .action(lazily(() => import('../commands/cluster-show.ts')));
  group
    .command('verify')
    .summary('check format, digest and signatures')
    .description(
      'Checks format, digest and signatures. Exit code 0: complete and valid; 1: a signature is invalid; 2: ' +
        'signatures are missing; 78: no usable definition, or another digest.',
    )
    .argument('[file]', 'the cluster definition', 'cluster.json')
    .option('--digest <digest>', 'the expected digest')
    .option('--previous <file>', 'the definition before it, whose members have to approve it')
    .addHelpText('after', jsonHelp(`{"verdict":"ok"|"incomplete"|"invalid",… as \`cluster show\`}`))
    .action(lazily(() => import('../commands/cluster-verify.ts')));
  group
    .command('diff')
    .summary('show the differences between two definitions')
    .description('Compares two definitions. Exit code 0: equal; 1: different.')
    .argument('<a>', 'a cluster definition')
    .argument('<b>', 'another one')
    .addHelpText('after', jsonHelp('{"same":true|false,"digests":["…","…"],"differences":[]}'))
    .action(lazily(() => import('../commands/cluster-diff.ts')));
}

function clusterCard(group: Command, lazily: LoadCommand): void {
  const command = group
    .command('card')
    .summary('make a new card for a key that exists')
    .description(
      'Makes a card for your key, in place of one that is lost or has no record key. Never overwrites.',
    );
  const addresses = new Option('-a, --address <host:port>', 'where peers reach this member; up to 8 times');
  needed(
    command.option('-k, --key <file>', 'your key; default: that of the settings'),
    addresses.argParser(collect),
  )
    .option('--url <url>', URL_HELP)
    .option('-o, --out <file>', 'default: stdout')
    .addHelpText(
      'after',
      jsonHelp('with --out {"event":"created","name","card","addresses":[]}; else the card'),
    )
    .action(lazily(() => import('../commands/cluster-card.ts')));
}

const BEGIN_ANEW = 'accept that an epoch without a predecessor discards the states of this member';

function clusterInit(group: Command, lazily: LoadCommand): void {
  const command = group
    .command('init')
    .summary('make a definition from the cards of the members')
    .description('Makes an unsigned definition. The same cards and options always give the same digest.')
    .argument('<cards...>', 'the *.card.json of every member');
  const name = new Option('-n, --name <name>', 'name of the cluster: 1 to 32 of a-z, 0-9 and "-"');
  needed(command, name)
    .option(
      '-f, --faulty <f>',
      'how many may be Byzantine; default: the most that n >= 3f+1 allows',
      integer(0, 255),
    )
    .option('--epoch <number>', 'default 1', integer(1, 0xffff_ffff))
    .option('--begin-anew', BEGIN_ANEW)
    .option('--ordered', 'one order of all messages')
    .option('--rules <file>', 'a state machine, built or as source; implies --ordered; repeatable', collect);
  limitOptions(command, true)
    .option('-o, --out <file>', 'default: stdout')
    .addHelpText(
      'after',
      jsonHelp(`with --out {"event":"created","file",… as \`cluster show\`}; else the definition`),
    )
    .action(lazily(() => import('../commands/cluster-init.ts')));
}

function clusterDeal(group: Command, lazily: LoadCommand): void {
  group
    .command('deal')
    .summary('deal a common coin, for quicker agreements')
    .description(
      'Deals a common coin before the members sign. Give each member its NAME.coin in secret. The dealer knows ' +
        'every coin and must be trusted.',
    )
    .argument('[file]', 'the unsigned definition; default cluster.json')
    .option('-o, --out <dir>', 'folder for the shares', 'coins')
    .addHelpText('after', jsonHelp('{"event":"dealt","file","shares":[{"member","file"}],…}'))
    .action(lazily(() => import('../commands/cluster-deal.ts')));
}

function clusterNext(group: Command, lazily: LoadCommand): void {
  const command = group
    .command('next')
    .summary('make the file of the next epoch')
    .description(
      'Makes the next definition, for a change by files while the cluster runs. Members of both epochs then use ' +
        '`cluster sign`.',
    )
    .option('--cluster <file>', 'the present definition', 'cluster.json')
    .option(
      '--data-dir <dir>',
      'of your node, which knows the definition in force and the record keys; default: as for `run`',
    );
  changeOptions(command)
    .option(
      '--rules-version <number>',
      'the one after that in force, if the rules before have failed or were functions',
      integer(1, 65_535),
    )
    .option('--restart-numbers', 'a name that returns numbers its messages from 1 again')
    .option('--yes', 'has no effect: this command asks nothing')
    .option('-o, --out <file>', 'default: stdout')
    .addHelpText(
      'after',
      jsonHelp(
        `with --out {"event":"proposed","file","changes":[],"missingRecordKeys":[],"warnings":[],… as \`cluster show\`}; else the definition`,
      ),
    )
    .action(lazily(() => import('../commands/cluster-next.ts')));
}

function clusterRecover(group: Command, lazily: LoadCommand): void {
  const command = group
    .command('recover')
    .summary('recover from the loss of more than f members')
    .description(
      'Makes a definition that continues the record and the states of the newest source, and says which messages ' +
        'may be lost. No old member approves it, so all who verify receipts need its digest.',
    )
    .argument('<cards...>', 'the card of every member that continues; each needs a new key');
  const from = new Option(
    '--from <dir>',
    'a backup, or the data directory of a stopped survivor; repeatable',
  );
  needed(command, from.argParser(collect))
    .option(
      '--cluster <file>',
      "a definition of the lost cluster, preferably the last; default cluster.json, else the member's own",
    )
    .option(
      '-f, --faulty <f>',
      'how many may be Byzantine; default: the most that n >= 3f+1 allows',
      integer(0, 255),
    )
    .option('--trust-unsigned', "trust a survivor's states and last messages without quorum signatures")
    .option('--begin-anew <machine>', 'accept that this machine loses its state; repeatable', collect)
    .option('--yes', 'accept that more messages are lost than regained')
    .option('-o, --out <file>', 'the new definition', 'recovered.json')
    .addHelpText(
      'after',
      jsonHelp(
        '{"event":"recovered","file","sources":[],"source","index","mayBeLost":[{"sender","after"}],"begunAnew":[],"missingPayloads",… as `cluster show`}',
      ),
    )
    .action(lazily(() => import('../commands/cluster-recover.ts')));
}

function clusterSign(group: Command, lazily: LoadCommand): void {
  const command = group
    .command('sign')
    .summary('show a definition, then sign it')
    .description(
      'Shows a definition and signs it. First compare the digest with the others over another channel; on a ' +
        'terminal the command asks what you heard.',
    )
    .argument('[file]', 'the cluster definition', 'cluster.json');
  command
    .option('-k, --key <file>', 'the key to sign with; default: that of the settings')
    .option('--digest <digest>', 'sign only if the digest matches')
    .option(
      '--previous <file>',
      'the definition before it, to approve this one; default: the cluster.json in the same folder',
    )
    .option('--begin-anew', BEGIN_ANEW)
    .option('--restart-numbers', 'accept that a name that returns numbers its messages from 1 again')
    .option('--instead', 'approve it in place of another one, which no node has received')
    .option('-o, --out <file>', 'default: the file itself')
    .addHelpText(
      'after',
      jsonHelp(`{"event":"signed"|"already-signed","member","file",… as \`cluster show\`}`),
    )
    .action(lazily(() => import('../commands/cluster-sign.ts')));
}

function clusterSwitch(group: Command, lazily: LoadCommand): void {
  const command = group
    .command('switch')
    .summary('take a running cluster to the next epoch')
    .description(
      'Starts the change to the next definition at one node, which informs the others, and waits for it. Exit ' +
        'code 2: timeout; the change continues.',
    )
    .argument('<file>', 'the next definition')
    .option('--digest <digest>', 'continue only if the digest matches')
    .option('-t, --timeout <duration>', 'how long to wait; default 1m', duration)
    .addHelpText(
      'after',
      jsonHelp(
        '{"event":"switched"|"switching","epoch","digest","next":{"epoch","digest","since","members":[],"reasons":[]}}',
      ),
    );
  reach(command).action(lazily(() => import('../commands/cluster-switch.ts')));
}

function run(program: Command, lazily: LoadCommand): void {
  const command = program
    .command('run')
    .summary('run a member')
    .description('Runs a member with its HTTP API, until SIGINT, SIGTERM or SIGHUP. Logs go to stderr.');
  joinOptions(settingOptions(command))
    .option('--trace <file>', 'record everything for `quorumcast sim check`; slow')
    .option(
      '--left-exit-code <code>',
      'the exit code once the member has left the cluster; default 0',
      integer(0, 255),
    )
    .addOption(new Option('--exit-with-parent', 'exit when the parent process exits').hideHelp())
    .addOption(
      new Option('--without-token', 'serve HTTP to every user of this computer, for `dev`').hideHelp(),
    )
    .addOption(new Option('--show-undeclared', 'show everything of rules without `publicAccess`').hideHelp())
    .addOption(
      new Option(
        '--named-users <nodes>',
        'act for the users of `--as`, whose keys anybody can compute',
      ).hideHelp(),
    )
    .addOption(new Option('--byzantine <kind>', 'lie to the others').hideHelp())
    .addHelpText('after', jsonHelp('{"event":"proposed"|"listening"|"ready"|"closed",…}'))
    .action(lazily(() => import('../commands/run.ts')));
}

/** Adds the options of `JoinOptions`. */
function joinOptions(command: Command): Command {
  return command
    .option('--join <host:port>', 'get the definition from this member, once it has been voted for')
    .option(
      '--digest <digest>',
      'with --join: the whole digest of the proposal; with --lost, of the definition in force',
    )
    .option(
      '--lost <name>',
      'with --join: this member lost its disk or key; make a new key and ask to return',
    )
    .option('--address <host:port>', 'with --lost: its new address; repeatable', collect);
}

function service(program: Command, lazily: LoadCommand): void {
  const group = program
    .command('service')
    .summary('tell a supervised member what to run')
    .description(
      'Instructs the process of a member that has the setting `supervised`. An instruction outlasts restarts.',
    );
  const timeout = ['-t, --timeout <duration>', 'how long to wait for the service; default 1m'] as const;
  const start = group
    .command('start')
    .summary('found, join, return, recover, or continue')
    .description(
      'Lets the service run a definition, join by votes, or continue after `service stop`. If that needs a new log, the old one is kept. ' +
        'Exit code 2: the instruction is saved, and not carried out yet.',
    )
    .argument('[file]', 'a signed definition; with --found by default that of the settings')
    .option('--found', 'begin a new cluster, with an empty state');
  joinOptions(start)
    .option('--from-backup <dir>', 'take the states and the record from this backup')
    .option('--no-from-backup', 'forget the backup of an earlier start')
    .option('--set-aside', 'begin a new log although the present one could continue')
    .option(...timeout, duration)
    .addHelpText('after', jsonHelp('{"event":"running"|"admission","proposal"}'))
    .action(lazily(() => import('../commands/service-start.ts')));
  group
    .command('stop')
    .summary('close the node until `service start`')
    .description('Closes the node. The process stays up, and runs no node after a restart either.')
    .option(...timeout, duration)
    .addHelpText('after', jsonHelp('{"event":"stopped"}'))
    .action(lazily(() => import('../commands/service-stop.ts')));
}

const CLUSTER_SHAPE =
  '{"name","epoch","digest","shortDigest","n","f","broadcast","limits","quorums","members":[],"signed":[],"missing":[],"invalid":[]}';
