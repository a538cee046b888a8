// Parses a command line, and runs the selected command.
//
// Invariants: only the module of the selected command is loaded, an error is printed exactly once and determines the exit
// code, and an argument that looks like a database URL with a password is removed from error messages.
//
// This module does not touch `process`. `process.ts` passes in the streams and the environment, so tests can run commands in
// their own process.

import { Command, CommanderError } from 'commander';
import { closestMatch } from 'leven';
import { visible } from '../base/visible.ts';
import type { Cli } from './shell/cli.ts';
import { type CommandError, describeError, usage } from './shell/command-error.ts';
import { EXIT, type ExitCode, exitCodeOf } from './shell/exit.ts';
import { cut, type Input, type Output, Terminal } from './shell/terminal.ts';
import type { LoadCommand } from './surface/load-command.ts';

/** The environment of the command line. */
export interface CliEnvironment {
  readonly stdin?: Input;
  readonly stdout: Output;
  readonly stderr: Output;
  readonly env: Readonly<Record<string, string | undefined>>;
  readonly cwd: string;
}

/** The commands of one package. */
export interface CommandSet {
  /** Declares the commands, and what the program does without one. */
  declare(program: Command, load: LoadCommand): void;
  /** The hint for a name that is no command. Without one, a similar name is suggested. */
  hintFor(name: string): string | undefined;
}

/** Options that every command takes, before or after its name. */
interface GlobalOptions {
  readonly json?: boolean;
  readonly quiet?: boolean;
  readonly color: boolean;
  readonly version?: boolean;
}

/** Runs one command line. `args`: without the program's own name. */
export async function runCommandLine(
  commands: CommandSet,
  args: readonly string[],
  world: CliEnvironment,
): Promise<ExitCode> {
  let exit: ExitCode = EXIT.ok;
  let failing: Command | undefined;
  let terminal: Terminal | undefined;
  const program: Command = programOf(
    commands,
    (load) =>
      async (...parameters) => {
        const command = parameters.at(-1);
        if (!(command instanceof Command))
          throw new TypeError('the last parameter of an action must be its command');
        const module = await load();
        const literal = args.includes('--') ? args.slice(args.indexOf('--') + 1) : [];
        refuseEmpty(command);
        const { env, cwd } = world;
        terminal = terminalOf(program.opts(), world);
        const cli: Cli = { terminal, env, cwd, literal, program };
        warnOfReplaced(cli.terminal, args);
        exit = await module.run(cli, command.args, optionsOf(command, program) as never);
      },
    {
      write: (text) => world.stdout.write(text),
      onError: (command) => {
        failing = command;
      },
    },
  );
  try {
    requireCommand(commands, program, args);
    await program.parseAsync(args, { from: 'user' });
    return exit;
  } catch (error) {
    if (error instanceof CommanderError && error.exitCode === 0) return EXIT.ok;
    // A command group was called without a subcommand, and commander has already printed its help.
    if (error instanceof CommanderError && error.code === 'commander.help') return EXIT.usage;
    terminal ??= terminalOf(globalOptions(program, args), world);
    const shown = error instanceof CommanderError ? usageError(error, failing ?? program) : error;
    const { code } = terminal.error(withoutPasswords(shown, args));
    return exitCodeOf(code, error);
  } finally {
    terminal?.flush();
  }
}

/** Where help is printed, and the callback for invalid command lines. */
export interface HelpSettings {
  readonly write: (text: string) => void;
  readonly onError: (command: Command) => void;
}

/** All commands with their options and help. The actions are in `commands/`. */
export function programOf(commands: CommandSet, load: LoadCommand, surroundings?: HelpSettings): Command {
  const program = new Command('quorumcast')
    .description('Byzantine fault-tolerant broadcast among members that do not trust each other.')
    .option('--json', 'one JSON object per line on stdout; errors as JSON on stderr')
    .option('-q, --quiet', 'no remarks, only results and errors')
    .option('--no-color', 'no colours; they are off anyway where output is piped, and with NO_COLOR')
    .option('-V, --version', 'print the version')
    .addHelpText('after', EXIT_HELP)
    .argument('[command]')
    .usage('[options] [command]');
  commands.declare(program, load);
  program.addHelpCommand(
    new Command('help')
      .argument('[command]')
      .helpOption(false)
      .description('show the help of a command')
      .helpGroup('This program:'),
  );
  program.configureOutput({
    ...(surroundings === undefined ? {} : { writeOut: surroundings.write, writeErr: surroundings.write }),
    outputError: () => undefined,
    getOutHasColors: () => false,
    getErrHasColors: () => false,
  });
  settle(program, surroundings);
  return program;
}

const EXIT_HELP = `
Exit codes: 0 ok, 1 failed or violated, 2 unknown (degraded, undecided, timeout),
64 invalid command line, 78 invalid file, key or setting, 130 interrupted.`;

/**
 * Merges a command's options with its group's, because the group parses an option that both define, wherever it stands.
 */
function optionsOf(command: Command, program: Command): object {
  const group = command.parent === program ? undefined : command.parent;
  return { ...group?.opts(), ...command.opts() };
}

/**
 * Rejects empty option values. An unset shell variable produces one, and an empty path would mean the current folder.
 * @throws CommandError ERR_USAGE
 */
function refuseEmpty(command: Command): void {
  for (const option of command.options) {
    const value: unknown = command.getOptionValue(option.attributeName());
    if (value === '' || (Array.isArray(value) && value.includes('')))
      throw usage(`${option.long} is empty`, `is a variable not set? See \`${pathOf(command)} --help\``);
  }
}

/** Node replaces invalid UTF-8 in arguments with U+FFFD. That would alter a message, and could make two keys collide. */
function warnOfReplaced(terminal: Terminal, args: readonly string[]): void {
  const replaced = args.find((arg) => arg.includes('\ufffd') && !mayHavePassword(arg));
  if (replaced === undefined) return;
  const shown = visible(cut(replaced, 40));
  terminal.warn(`"${shown}" has U+FFFD: it was probably not in UTF-8. \`send -\` takes bytes as they are`);
}

/** Applies settings to a command and all of its subcommands. */
function settle(command: Command, surroundings: HelpSettings | undefined): void {
  command
    .exitOverride((error) => {
      surroundings?.onError(command);
      throw error;
    })
    .showSuggestionAfterError(true)
    .helpOption('-h, --help', 'show this help')
    .configureHelp({ showGlobalOptions: false });
  for (const child of command.commands) {
    child.copyInheritedSettings(command);
    settle(child, surroundings);
  }
}

function terminalOf(options: Partial<GlobalOptions>, world: CliEnvironment): Terminal {
  const { stdout, stderr, env } = world;
  return new Terminal({
    // Lazy, because Node opens stdin on first access.
    get stdin() {
      return world.stdin;
    },
    stdout,
    stderr,
    json: options.json === true,
    quiet: options.quiet === true,
    color: options.color !== false && (env['NO_COLOR'] ?? '') === '' && env['TERM'] !== 'dumb',
  });
}

/**
 * The global options for printing an error. `--json` is looked up directly, because parsing may have stopped before it.
 */
function globalOptions(program: Command, args: readonly string[]): Partial<GlobalOptions> {
  const beforeOperands = args.slice(0, args.includes('--') ? args.indexOf('--') : args.length);
  return { ...program.opts<GlobalOptions>(), json: beforeOperands.includes('--json') };
}

/**
 * Reports an unknown command before the options are parsed, since the parser would complain about its options instead.
 * This also covers `help UNKNOWN`, which would otherwise show the general help without an explanation.
 */
function requireCommand(commands: CommandSet, program: Command, args: readonly string[]): void {
  const at = args.findIndex((arg) => !arg.startsWith('-'));
  const [name, next] = args.slice(at < 0 ? args.length : at);
  if (name === undefined) return;
  const topic = name === 'help' ? next : name;
  if (topic === undefined || topic === 'help' || topic.startsWith('-')) return;
  const command = find(program, topic);
  if (command === undefined) {
    const known = ['-h', '--help', ...program.options.flatMap(({ short, long }) => [short, long])];
    const early = args.slice(0, at).find((arg) => !known.includes(arg));
    if (early === undefined) throw unknownCommand(program, topic, commands.hintFor(topic));
    throw usage(`"${early}" must come after the command`, `write \`quorumcast COMMAND ${early} ...\``);
  }
  // In a group without operands the next word must be a subcommand.
  const isGroup = command.commands.length > 0 && command.registeredArguments.length === 0;
  if (name === 'help' || !isGroup || next === undefined || next.startsWith('-') || next === 'help') return;
  if (find(command, next) === undefined) throw unknownCommand(command, next);
}

function find(group: Command, name: string): Command | undefined {
  return group.commands.find((command) => command.name() === name);
}

function unknownCommand(group: Command, name: string, known?: string): CommandError {
  const path = pathOf(group);
  const isProgram = group.parent === null;
  const message = `unknown command "${name}"`;
  if (known !== undefined) return usage(message, known);
  const above = isProgram ? group.commands.find((command) => find(command, name) !== undefined) : undefined;
  if (above !== undefined) return usage(message, `did you mean \`${path} ${above.name()} ${name}\`?`);
  const names = group.commands.map((command) => command.name());
  // Treats a word as misspelt if at least half of it is right.
  const near = closestMatch(name, names, { maxDistance: Math.min(3, Math.floor(name.length / 2)) });
  const hint =
    near === undefined ? `\`${path} --help\` lists all commands` : `did you mean \`${path} ${near}\`?`;
  return usage(message, hint);
}

/** The full name of a command: "quorumcast cluster sign". */
function pathOf(command: Command): string {
  const names: string[] = [];
  for (let at: Command | null = command; at !== null; at = at.parent) names.unshift(at.name());
  return names.join(' ');
}

function usageError(error: CommanderError, command: Command): CommandError {
  const [first = '', ...rest] = error.message.replace(/^error: /, '').split('\n');
  const near = /Did you mean (?:one of )?(.+?)\?/.exec(rest.join(' '))?.[1];
  const path = pathOf(command);
  const text = textHint(error, command, path);
  const hint =
    near === undefined
      ? `${text}see \`${path} --help\``
      : `did you mean ${near.replaceAll(/([^\s,]+)/g, '`$1`')}?${text === '' ? '' : ` Or: ${text.slice(0, -2)}`}`;
  return usage(first.replaceAll("'", '"'), hint);
}

/** Explains how the shell or options have changed a text operand. */
function textHint(error: CommanderError, command: Command, path: string): string {
  const lines = /^-(\d+)$/.exec(command.args[0] ?? '')?.[1];
  if (command.name() === 'tail' && lines !== undefined) return `the last ones are \`${path} -n ${lines}\`; `;
  if (!TAKES_TEXT.has(command.name())) return '';
  if (error.code === 'commander.unknownOption')
    return `a text that begins with "-" comes after \`--\`: \`${path} -- "-5 degrees"\`; `;
  return error.code === 'commander.excessArguments' ? `put a text with spaces in quotes; ` : '';
}

const TAKES_TEXT = new Set(['send', 'agree']);

/** Whether an argument looks like the address of a database with its password, in one of the forms that libpq reads. */
function mayHavePassword(arg: string): boolean {
  return /postgres(?:ql)?:\/|:.*@|password\s*=/is.test(arg);
}

/** Removes database URLs from an error. Errors quote misplaced arguments, which would otherwise leak passwords into logs. */
function withoutPasswords(error: unknown, args: readonly string[]): unknown {
  // Match each form in which an error can quote an argument: without its `--option=`, and with the quotes that
  // `usageError` substitutes.
  const secrets = args
    .filter(mayHavePassword)
    .map((arg) => arg.replace(/^--[\w-]+=/, ''))
    .flatMap((arg) => [arg, arg.replaceAll("'", '"')]);
  const described = describeError(error);
  const clean = (text: string): string =>
    secrets.reduce((rest, secret) => rest.replaceAll(secret, '[URL]'), text);
  const [message, hint] = [clean(described.message), clean(described.hint)];
  if (message === described.message && hint === described.hint) return error;
  return Object.assign(new Error(), described, { message, hint });
}
