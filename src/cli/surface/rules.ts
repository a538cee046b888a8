import { type Command, InvalidArgumentError } from 'commander';
import type { LoadCommand } from './load-command.ts';
import { jsonHelp } from './options.ts';

/** The commands under `quorumcast rules`. */
export function rulesCommands(program: Command, lazily: LoadCommand): void {
  const group = program
    .command('rules')
    .summary('build the rules that members agree on')
    .description('Works with the rules of a state machine that the members agree on.');

  group
    .command('build')
    .summary('make one file with a digest from the source of rules')
    .description(
      'Bundles a module and its imports, and loads the result as a member would. The same source gives the same ' +
        'digest everywhere. Exit code 78: a mistake in the rules.',
    )
    .argument('<file>', 'JavaScript or TypeScript whose default export is the rules')
    .option('-o, --out <file>', 'where to write; default: beside the source, ending in .rules')
    .option(
      '--limit <name=number>',
      'commandFuel, tickFuel, migrationFuel, queryFuel or memoryMiB; part of the digest; repeatable',
      limit,
    )
    .addHelpText(
      'after',
      jsonHelp('{"file","machine","digest","bytes","engine","limits","warnings":[{"message","hint"}]}'),
    )
    .action(lazily(() => import('../commands/rules-build.ts')));
}

function limit(text: string, earlier: Readonly<Record<string, number>> = {}): Record<string, number> {
  const [, name, number] = /^([a-z]+)=(\d+)$/i.exec(text) ?? [];
  if (name === undefined) throw new InvalidArgumentError('It must be like commandFuel=100000000.');
  return { ...earlier, [name]: Number(number) };
}
