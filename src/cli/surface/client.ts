import { type Command, Option } from 'commander';
import { bytes, duration, integer, since } from '../input/values.ts';
import { backupCommands } from './backup.ts';
import { bridgeCommands } from './bridges.ts';
import type { LoadCommand } from './load-command.ts';
import { collect, jsonHelp, reach } from './options.ts';
import { recordCommands } from './record.ts';
import { rulesCommands } from './rules.ts';
import { stateCommands } from './state.ts';
import { usersCommands } from './users.ts';

/** Commands that use the HTTP API of a running node. */
export function clientCommands(program: Command, lazily: LoadCommand): void {
  program.commandsGroup('Use a running node:');
  messages(program, lazily);
  consumers(program, lazily);
  stateCommands(program, lazily);
  usersCommands(program, lazily);
  rulesCommands(program, lazily);
  recordCommands(program, lazily);
  backupCommands(program, lazily);
  bridgeCommands(program, lazily);
  agreeing(program, lazily);
  knowledge(program, lazily);
  operation(program, lazily);
}

function messages(program: Command, lazily: LoadCommand): void {
  const send = program
    .command('send')
    .summary('broadcast a message')
    .description(
      'Broadcasts one message, or one for each line. After a timeout it may still be delivered: repeat it with ' +
        'the same --key.',
    )
    .argument('[text]', 'the message; - is standard input; write -- before a text that begins with "-"')
    .option('-F, --file <file>', 'send the bytes of this file, which may be empty')
    .option(
      '-l, --lines',
      'a message for each line that is not blank, of --file, - or TEXT; --key applies to each',
    )
    .option('--text', 'convert the file to UTF-8 without byte order mark')
    .option('--bytes', 'do not convert a text with a byte order mark')
    .option(
      '-k, --key <key>',
      'idempotency key: the same key and bytes broadcast once, while the member remembers the key',
    )
    .addOption(
      new Option('-w, --wait <level>', 'what to wait for')
        .choices(['accepted', 'delivered', 'ordered', 'certified'])
        .default('delivered'),
    )
    .option('-t, --timeout <duration>', 'how long to wait; default 30s', duration)
    .addHelpText(
      'after',
      jsonHelp(
        '{"event":"accepted","sender","senderName","seq","digest","bytes","duplicate"}, with --lines also "line"; then {"event":"delivered","sender","senderName","seq","digest","cursor","ms"}, or "ordered" with "index", or "certified" with "index" and "receipt"',
      ),
    );
  reach(send).action(lazily(() => import('../commands/send.ts')));

  const tail = program
    .command('tail')
    .summary('print what is delivered')
    .description(
      'Prints deliveries and waits for more, until Ctrl-C. A terminal shows only the beginning of a long ' +
        'message.',
    )
    .option(
      '-n, --last <number>',
      'the last messages, then exit; with --consumer or --from the next ones',
      integer(1, 1_000_000_000),
    )
    .option('-f, --follow', 'wait for more; default without -n')
    .option('--no-follow', 'exit after the last message')
    .option('--ordered', 'in the total order, if the cluster has one')
    .option('-s, --sender <name>', 'only messages of this member; repeatable', collect)
    .option('--since <time>', 'delivered here since: 10m, 2h, 7d ago, or a date and time', since)
    .option('--from <place>', 'start, now or a cursor; default: start, or the position of --consumer')
    .option('--limit <number>', 'exit after this many messages', integer(1, 1_000_000_000))
    .option('-c, --consumer <name>', 'a durable name: acknowledge what was printed, and print it once')
    .option(
      '--no-ack',
      'leave acknowledging to `quorumcast consumers ack`, for a pipe whose reader may exit early',
    )
    .option('--all', "also the state machines' own messages, such as ticks; implied by --json and --raw")
    .option('--raw', 'only the payloads, each with a line feed')
    .addHelpText(
      'after',
      jsonHelp(
        '{"sender","senderName","seq","digest","cursor","deliveredAt","bytes","base64","text"}; no text if it is not UTF-8',
      ),
    );
  reach(tail).action(lazily(() => import('../commands/tail.ts')));
}

function consumers(program: Command, lazily: LoadCommand): void {
  const group = program
    .command('consumers')
    .summary('list named consumers, and move them')
    .description('Lists named consumers, their last acknowledged delivery, and how many follow it.')
    .addHelpText('after', jsonHelp('{"name","cursor","lag","reading"} each'));
  reach(group).action(lazily(() => import('../commands/consumers.ts')));
  const ack = group
    .command('ack')
    .summary('acknowledge deliveries')
    .description('Acknowledges the next delivery of a consumer.')
    .argument('<name>', 'the consumer')
    .argument('<cursor>', 'the `cursor` from `quorumcast tail --json`')
    .option('--cumulative', 'acknowledge all earlier deliveries too')
    .addHelpText('after', jsonHelp('{"consumer","cursor"}'));
  reach(ack).action(lazily(() => import('../commands/consumers-ack.ts')));
  const forget = group
    .command('delete')
    .summary('delete a consumer')
    .description('Deletes a consumer, which then no longer delays the deletion of messages.')
    .argument('<name>', 'the consumer')
    .addHelpText('after', jsonHelp('{"consumer"}'));
  reach(forget).action(lazily(() => import('../commands/consumers-delete.ts')));
}

function agreeing(program: Command, lazily: LoadCommand): void {
  const agree = program
    .command('agree')
    .summary('agree with the other members on yes or no, or on a value')
    .description(
      'Proposes VALUE in TOPIC and prints the common decision. 0, 1, no, yes, false and true are yes or no; ' +
        'anything else is a value of at most 1,024 bytes. Exit code 2: undecided so far; the proposal remains ' +
        'valid, and the same command asks again.',
    )
    .argument('<topic>', 'names the question, unique within the epoch, at most 128 bytes')
    .argument('[value]', '0 or 1, no or yes, or a text')
    .option('--text', 'VALUE is text, also if it is 0, 1, no or yes; convert a file as `send` does')
    .option('-F, --file <file>', 'propose the bytes of this file')
    .option('--bytes', 'do not convert a text with a byte order mark')
    .option('-t, --timeout <duration>', 'how long to wait; default 30s', duration)
    .addHelpText(
      'after',
      jsonHelp('{"event":"decided","topic","proposed","value" or "base64" and "text","phase","ms"}'),
    );
  reach(agree).action(lazily(() => import('../commands/agree.ts')));

  const agreements = program
    .command('agreements')
    .summary('list agreements')
    .description(
      'Lists agreements, or explains one. Exit code with TOPIC: 0 decided; 2 undecided or unknown.',
    )
    .argument('[topic]', 'only this one')
    .addHelpText('after', jsonHelp('one agreement of GET /v1/agreements per line'));
  reach(agreements).action(lazily(() => import('../commands/agreements.ts')));
}

function knowledge(program: Command, lazily: LoadCommand): void {
  const status = program
    .command('status')
    .summary('show the state of the node or the cluster')
    .description(
      'Shows the state, missing members, and how many more may fail. Exit code 0: ready; 2: degraded or no ' +
        'quorum; 1: no answer.',
    )
    .argument('[url...]', 'with --all: HTTP addresses of nodes')
    .option('-a, --all', 'a table of several nodes; default: those of `quorumcast dev`')
    .option('-d, --dir <dir>', 'with --all: the folder of `quorumcast dev`')
    .option('--watch', 'repeat every two seconds')
    .addHelpText(
      'after',
      jsonHelp(
        'the response of GET /v1/status, and with --all {"url",…}, {"url","error"} or, if its address is not known, {"name","connected","seenBy"} for each node',
      ),
    );
  reach(status).action(lazily(() => import('../commands/status.ts')));

  const peers = program
    .command('peers')
    .summary('list the other members')
    .description('Lists the other members: connected or why not, since when, round trip, queue.')
    .addHelpText('after', jsonHelp('one peer of GET /v1/peers per line'));
  reach(peers).action(lazily(() => import('../commands/peers.ts')));

  const trace = program
    .command('trace')
    .summary('show what a message or an agreement waits for')
    .description(
      'Shows what a message or an agreement waits for, from whom and since when. Exit code 0: delivered; 2: not ' +
        'yet; 1: unknown.',
    )
    .argument('<what>', "for example 'p1#42', quoted for the shell; or a topic")
    .addHelpText('after', jsonHelp('the response of GET /v1/trace'));
  reach(trace).action(lazily(() => import('../commands/trace.ts')));

  const evidence = program
    .command('evidence')
    .summary('list, export or check protocol violations')
    .description(
      'Lists protocol violations that this node saw. See docs/clusters/guides/receipts.md#evidence.',
    )
    .addHelpText('after', jsonHelp('one entry of GET /v1/evidence per line'));
  reach(evidence).action(lazily(() => import('../commands/evidence.ts')));
  const exported = evidence
    .command('export')
    .summary('write proofs as files')
    .description(
      'Writes each proof to evidence-MEMBER-INSTANCE.json or evidence-MEMBER-fork-SIZE.json. Exit code 2: there are none.',
    )
    .option('-o, --out <folder>', 'default: the current folder')
    .addHelpText('after', jsonHelp('{"event","accused","instance","path","written"} each'));
  reach(exported).action(lazily(() => import('../commands/evidence-export.ts')));
  evidence
    .command('verify')
    .summary('check evidence files')
    .description('Checks evidence without a node. Exit code 0: all is proven; 1: some is not.')
    .argument('<files...>', 'evidence files')
    .option('--cluster <file>', 'the cluster definition', 'cluster.json')
    .addHelpText(
      'after',
      jsonHelp(
        '{"file","proven","complaint","accused","instance"} each; for a fork "authors", "dissenters" and "size" in place of the last two',
      ),
    )
    .action(lazily(() => import('../commands/evidence-verify.ts')));
}

function operation(program: Command, lazily: LoadCommand): void {
  const skip = program
    .command('skip')
    .summary('give up missing messages')
    .description(
      'For a node that waits for messages that may be lost: it continues with MESSAGE, as `quorumcast status` ' +
        'says, and never delivers those before it.',
    )
    .argument('<message>', "the next one to deliver, for example 'p1#42'")
    .addHelpText('after', jsonHelp('{"sender","senderName","from","to"}: what was skipped'));
  reach(skip).action(lazily(() => import('../commands/skip.ts')));

  const drain = program
    .command('drain')
    .summary('finish broadcasts before a stop')
    .description(
      'Refuses new broadcasts, and waits until the accepted ones are delivered here. Exit code 2: timeout.',
    )
    .option('-t, --timeout <duration>', 'how long to wait; default 30s', duration)
    .option('--undo', 'accept new broadcasts again')
    .addHelpText(
      'after',
      jsonHelp('{"drained","state","pending":{"messages","bytes"}}; with --undo {"state"}'),
    );
  reach(drain).action(lazily(() => import('../commands/drain.ts')));

  const bench = program
    .command('bench')
    .summary('measure a running cluster')
    .description(
      'Broadcasts real messages, and measures rate and latency. Exit code 2: some were not delivered within 30 ' +
        's.',
    )
    .option('-r, --rate <number>', 'messages per second; default: as fast as possible', integer(1, 1_000_000))
    .option('-s, --size <bytes>', 'bytes of each message', bytes, 1_024)
    .addOption(
      new Option('-d, --duration <duration>', 'how long to send').argParser(duration).default(10_000, '10s'),
    )
    .option('-c, --clients <number>', 'maximum number of messages in flight', integer(1, 1_000), 16)
    .addHelpText(
      'after',
      jsonHelp(
        '{"event":"bench","size","clients","rate","seconds","delivered","failed","perSecond","p50Ms","p99Ms","p999Ms","maxMs"}',
      ),
    );
  reach(bench).action(lazily(() => import('../commands/bench.ts')));

  const wait = program
    .command('wait')
    .summary('wait until the node is ready')
    .description(
      'Waits until the node is connected to a quorum, and its state machines are current. With --margin it does not ' +
        'wait for a machine that needs other members first. Exit code 2: timeout.',
    )
    .option('--ready', 'wait for a quorum; the default')
    .option(
      '--margin <members>',
      'wait until this many more failures are tolerated, for example before the next restart',
      integer(0, 255),
    )
    .option('-t, --timeout <duration>', 'how long to wait; default 60s', duration)
    .addHelpText('after', jsonHelp('{"ready","state","margin","missing":[{"peer","reason","for_s"}]}'));
  reach(wait).action(lazily(() => import('../commands/wait.ts')));
}
