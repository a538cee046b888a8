import type { Command } from 'commander';
import { duration } from '../input/values.ts';
import type { LoadCommand } from './load-command.ts';
import { beginningOption, jsonHelp, reach, trusting } from './options.ts';

/** `quorumcast verify`. */
export function verifyCommand(program: Command, lazily: LoadCommand): void {
  const verify = program
    .command('verify')
    .summary('check any receipt, outcome or proof')
    .description(
      'Checks the receipt of a message, the outcome of a command, or the proof of a value, and says what it proves. ' +
        'Exit code 0: verified; 1: refused. See docs/clusters/guides/receipts.md.',
    )
    .argument('<file>', 'the receipt or proof; - is standard input');
  trusting(verify)
    .option('--payload <file>', 'the message that a receipt should be for')
    .option('--policy <file>', 'for the receipt of a message: trust this policy instead of a definition')
    .option('-m, --machine <name>', 'the machine that the file must belong to; default: any')
    .addOption(beginningOption())
    .addHelpText(
      'after',
      jsonHelp(
        '{"verified":true,"kind":"message"|"outcome"|"value"|"seal"|"entry","index","epoch","signers","ignored",…} with the fields of `record verify` or `state verify`; or {"verified":false,"reason","complaint"}',
      ),
    )
    .action(lazily(() => import('../commands/verify.ts')));
}

/** The commands under `quorumcast record`. */
export function recordCommands(program: Command, lazily: LoadCommand): void {
  const group = program
    .command('record')
    .summary('get and check receipts; export and audit the record')
    .description('Proves to others what the cluster has ordered. See docs/clusters/guides/receipts.md.');

  const receipt = group
    .command('receipt')
    .summary('print the receipt of a message')
    .description('Prints the proof that a message has its place in the order. Exit code 2: timeout.')
    .argument('<index>', 'the index of the message in the order, from 1')
    .option('-t, --timeout <duration>', 'how long to wait for the signatures; default 30s', duration)
    .addHelpText('after', jsonHelp('{"index","receipt"}'));
  reach(receipt).action(lazily(() => import('../commands/record-receipt.ts')));

  const policy = group
    .command('policy')
    .summary('print the keys for outside verifiers')
    .description('Prints the policy of an epoch: whose signatures count, in the format of other verifiers.')
    .option('--cluster <file>', 'take it from this definition, without a node')
    .addHelpText('after', jsonHelp('{"policy"}'));
  reach(policy).action(lazily(() => import('../commands/record-policy.ts')));

  const verify = group
    .command('verify')
    .summary('check a receipt')
    .description(
      'Checks a receipt without a node, and says what it proves. Exit code 0: verified; 1: refused.',
    )
    .argument('<receipt>', 'the file; - is standard input')
    .option('--payload <file>', 'the message that the receipt should be for')
    .option('--policy <file>', 'trust this policy instead of a definition')
    .addHelpText(
      'after',
      jsonHelp(
        '{"verified":true,"origin","epoch","index","leaf","from","seq","digest","payloadChecked","size","signers":[{"name","time"}],"quorum","members"} or {"verified":false,"reason","complaint"}',
      ),
    );
  trusting(verify).action(lazily(() => import('../commands/record-verify.ts')));

  const exported = group
    .command('export')
    .summary('copy the record into a folder')
    .description(
      'Appends what is new to a folder that any web server can serve: checkpoint, tiles, payloads, definitions, and the outcomes of agreed rules. ' +
        'It checks all that it copies.',
    )
    .argument('<dir>', 'a new or empty folder, or that of an earlier export')
    .option('-f, --follow', 'continue until Ctrl-C')
    .option('--no-payloads', 'leave out the messages themselves')
    .option('--repair', 'check everything again, and replace what is damaged or missing')
    .addHelpText('after', jsonHelp('{"event":"exported","origin","size","entries","payloads"}'));
  reach(exported).action(lazily(() => import('../commands/record-export.ts')));

  group
    .command('audit')
    .summary('check a whole record')
    .description(
      'Checks every definition, entry and payload, and that the record extends the last verified checkpoint. Exit code 0: ' +
        'verified; 1: refused, or an outcome differs; 2: something could not be replayed.',
    )
    .argument('<source>', 'an exported folder, its URL, or the URL of a member')
    .option('--cluster <file>', 'the definition that you trust; default cluster.json if it exists')
    .option('--digest <hex>', 'or the whole digest of that definition')
    .option('--state <file>', 'stores the last verified checkpoint', 'record-audit.json')
    .option('-f, --follow', 'keep auditing new entries, until Ctrl-C')
    .option('--no-payloads', 'leave out the messages themselves')
    .option(
      '--replay',
      'also run all commands again under the agreed rules, and compare with what was signed',
    )
    .option('-m, --machine <name>', 'replay only this machine')
    .option('--token-file <file>', 'the token for the URL')
    .option(
      '-t, --timeout <duration>',
      'how long one file may take, with the pauses that the server asks for; default 2m',
      duration,
    )
    .addHelpText(
      'after',
      jsonHelp(
        '{"event":"audited","origin","size","epoch","signers","entries","payloads","extends","resumedAt","trusted"}, {"event":"waiting","complaint"}, or {"event":"refused","reason","complaint"}, for a fork with "accused" and "evidence". With --replay for each machine {"event":"replayed"|"not-replayed"|"differs","machine","index","commands","seals","rules",…}',
      ),
    )
    .action(lazily(() => import('../commands/record-audit.ts')));
}
