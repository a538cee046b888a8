/** The page that lists all commands and their options, made from the commands themselves. */
import { buildProgram } from '../../../dist/cli/program.js';
import { SETTINGS } from '../../../dist/clusters/server/config/settings.js';

/** @typedef {import('commander').Command} Command */

const program = buildProgram(() => () => Promise.resolve());

/**
 * @param {Command | null} command
 * @returns {string}
 */
const pathOf = (command) => (command === null ? '' : `${pathOf(command.parent)} ${command.name()}`.trim());

/** Options that cli.md explains once: how to reach a node, and the settings of a member. */
const REACH = ['--http <url>', '--token-file <file>'];
const SETTING_FLAGS = SETTINGS.flatMap(({ flag = '' }) => [flag, flag.replace('--', '--no-')]);
const CONFIGURED = ['quorumcast run', 'quorumcast doctor'];

/** @param {import('commander').Argument} argument */
function argumentText(argument) {
  const inside = `${argument.name()}${argument.variadic ? '...' : ''}`;
  return argument.required ? `<${inside}>` : `[${inside}]`;
}

/** @param {import('commander').Option} option */
function optionText({ flags, long, argChoices }) {
  const value = argChoices?.join('|') ?? /<.*>|\[.*\]/.exec(flags)?.[0];
  return value === undefined ? `${long}` : `${long} ${value}`;
}

/** @param {Command} command */
function optionsOf(command) {
  const isConfigured = CONFIGURED.includes(pathOf(command));
  /** @param {import('commander').Option} option */
  const isElsewhere = ({ flags, long }) =>
    isConfigured ? SETTING_FLAGS.includes(long ?? '') : REACH.includes(flags);
  const options = command.options.filter((option) => !option.hidden && !isElsewhere(option));
  return [
    ...options.map((option) => `\`${optionText(option)}\``),
    ...(isConfigured ? ['[settings](cli.md#settings)'] : []),
  ];
}

/** A line for a command, and one for each below it. @param {Command} command @returns {string[]} */
function linesOf(command) {
  const { parent, registeredArguments } = command;
  const depth = pathOf(parent).split(' ').length - 1;
  const name = [command.name(), ...registeredArguments.map(argumentText)].join(' ');
  const options = optionsOf(command);
  const more = options.length === 0 ? '' : `. ${options.join(' ')}`;
  return [
    `${'  '.repeat(depth)}- **\`${name}\`**: ${command.summary()}${more}`,
    ...command.commands.flatMap(linesOf),
  ];
}

const titles = [...new Set(program.commands.map((command) => command.helpGroup()))];
const reference = titles.map((title) => {
  const commands = program.commands.filter((command) => command.helpGroup() === title);
  return `## ${title.replace(/:$/, '')}\n\n${commands.flatMap(linesOf).join('\n')}\n`;
});

export const page = `# List of commands

<!-- Written by \`npm run api\`. Change the descriptions in src/cli/surface/. -->

\`quorumcast COMMAND --help\` explains each option. [The command line](cli.md) describes what all commands share.

${reference.join('\n')}`;
