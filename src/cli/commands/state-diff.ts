import { NAME_PATTERN } from '../../base/name.ts';
import { visible } from '../../base/visible.ts';
import type { StateDifference } from '../../clusters/machine/types.ts';
import type { Cli } from '../shell/cli.ts';
import { usage } from '../shell/command-error.ts';
import { EXIT, type ExitCode } from '../shell/exit.ts';
import { count } from '../shell/terminal.ts';
import { MachineClient, type MachineOptions } from '../state/client.ts';

interface DiffOptions extends MachineOptions {
  readonly limit?: number;
}

/** Prints the keys whose values differ at another member. */
export async function run(
  cli: Cli,
  [member = '']: readonly string[],
  options: DiffOptions,
): Promise<ExitCode> {
  if (!NAME_PATTERN.test(member))
    throw usage(`"${member}" is not a valid member name`, '`quorumcast peers` shows the names');
  const machine = await MachineClient.of(cli, options);
  const limit = options.limit === undefined ? {} : { limit: String(options.limit) };
  const difference = await machine.ask<StateDifference>(`diff/${member}`, limit);
  const { index, keys, complete } = difference;
  const isEqual = keys.length === 0 && complete;
  const width = Math.max(member.length, 'here'.length);
  const side = (who: string, value = 'no value'): string => `  ${who.padEnd(width)}  ${visible(value)}`;
  const lines = keys.flatMap(({ key, ours, theirs }) => [
    visible(key),
    side('here', ours),
    side(member, theirs),
  ]);
  const verdict = isEqual
    ? 'the same state'
    : `${complete ? '' : 'more than '}${count(keys.length, 'other value')}`;
  cli.terminal.emit(difference, [...lines, `${member} has ${verdict} at index ${index}`].join('\n'));
  return isEqual ? EXIT.ok : EXIT.failed;
}
