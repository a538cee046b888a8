import { type Command, Option } from 'commander';
import { integer } from '../input/values.ts';

/** Requires an option, but only after all others were parsed, so that a misspelt one is reported as such. */
export function needed(command: Command, option: Option): Command {
  return command.addOption(option).hook('preAction', () => {
    if (command.getOptionValue(option.attributeName()) !== undefined) return;
    command.error(`error: required option '${option.flags}' not specified`);
  });
}

/** Collects the values of an option that may be repeated. */
export function collect(value: string, earlier: readonly string[] | undefined): readonly string[] {
  return [...(earlier ?? []), value];
}

/** Adds the options that select a node: `ReachOptions`. */
export function reach(command: Command): Command {
  return command
    .option(
      '--http <url>',
      'the node; default QUORUMCAST_HTTP, else that of the member here, else http://127.0.0.1:7480',
    )
    .option(
      '--token-file <file>',
      'its token; default QUORUMCAST_TOKEN_FILE, or the one in its data directory',
    );
}

/** Adds the options that tell a verifier whose signatures count. */
export function trusting(command: Command): Command {
  return command
    .option('--cluster <file>', 'the definition that you trust; default cluster.json')
    .option(
      '--digest <hex>',
      'or its whole digest; the definition then comes from --epochs, or must be that file',
    )
    .option(
      '--epochs <source>',
      'an export or a backup, its URL, or the URL of a member: it gives the other epochs',
    )
    .option('--token-file <file>', 'the token for that URL')
    .option('--trust-retired', 'accept what retired keys have signed, also if --epochs cannot confirm it');
}

/** `--beginning`, for the commands that verify what a state machine has signed. */
export function beginningOption(): Option {
  const help = 'the index after which that machine must have begun; default: any';
  return new Option('--beginning <index>', help).argParser(integer(0, Number.MAX_SAFE_INTEGER));
}

/** The description of `--json` output under a command's help. */
export function jsonHelp(shape: string): string {
  return `\nWith --json: ${shape}`;
}
