import type { Command } from 'commander';
import { duration } from '../input/values.ts';
import { changeOptions } from './definition.ts';
import type { LoadCommand } from './load-command.ts';
import { collect, reach } from './options.ts';

const PROPOSAL =
  '"digest","shortDigest","epoch","state","proposers":[],"changes":[],"newKeys":[],"votes":[],"reasons":[]';

/** The commands of `cluster` that change a running cluster by votes. */
export function voteCommands(group: Command, lazily: LoadCommand): void {
  const propose = group
    .command('propose')
    .summary('propose a change to the members, and vote for it')
    .description(
      'Proposes the next epoch at your node, in place of your earlier proposal, and votes for it. The first proposal ' +
        'with enough votes takes effect by itself.',
    );
  changeOptions(propose)
    .option('--without-machine <name>', 'drop a state machine from the definition; repeatable', collect)
    .option('--name-machines', 'name the state machines although this member may not know all of them')
    .option('--restart-numbers', 'a name that returns numbers its messages from 1 again');
  ballotOptions(propose)
    .addHelpText('after', `\nWith --json: {"event":"proposed",${PROPOSAL},"effects":[],"warnings":[]}`)
    .action(lazily(() => import('../commands/cluster-propose.ts')));
  const proposals = group
    .command('proposals')
    .summary('list the proposals, their changes and their votes')
    .description('Lists the proposals that can still take effect, and what each waits for.');
  reach(proposals)
    .addHelpText('after', `\nWith --json: {"epoch","digest","votesNeeded","proposals":[{${PROPOSAL}}]}`)
    .action(lazily(() => import('../commands/cluster-proposals.ts')));
  const vote = group
    .command('vote')
    .summary('vote for a proposal')
    .description('Votes for a proposal at your node. You may vote for several: only one of them can win.')
    .argument('<digest>', 'the digest of the proposal; the whole digest if it adds a key')
    .option('--withdraw', 'withdraw the vote, and the proposal if it is yours');
  ballotOptions(vote)
    .addHelpText(
      'after',
      `\nWith --json: {"event":"voted"|"withdrawn",${PROPOSAL},"effects":[],"warnings":[]}`,
    )
    .action(lazily(() => import('../commands/cluster-vote.ts')));
  const fetch = group
    .command('fetch')
    .summary('print the definition in force')
    .description('Prints the definition that is in force at a node, for the commands that work with files.')
    .option('-o, --out <file>', 'default: stdout');
  reach(fetch)
    .addHelpText(
      'after',
      '\nWith --json: with --out {"event":"fetched","file",… as `cluster show`}; else the definition',
    )
    .action(lazily(() => import('../commands/cluster-fetch.ts')));
}

/** Adds the options of `BallotOptions`. */
export function ballotOptions(command: Command): Command {
  command
    .option('-k, --key <file>', 'the key of your member; default: that of the settings')
    .option('--instead', 'vote although this key has approved a file, which no node has received')
    .option('--yes', 'has no effect: this command asks nothing')
    .option('--wait', 'wait until it is in force; exit code 1 if its rules fail, 2 at the timeout')
    .option('-t, --timeout <duration>', 'how long to wait; default 1m', duration);
  return reach(command);
}
