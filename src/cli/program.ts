// The commands of the whole package.
import type { Command } from 'commander';
import {
  type CliEnvironment,
  type CommandSet,
  type HelpSettings,
  programOf,
  runCommandLine,
} from './command-line.ts';
import type { ExitCode } from './shell/exit.ts';
import { clientCommands } from './surface/client.ts';
import type { LoadCommand } from './surface/load-command.ts';
import { memberCommands } from './surface/member.ts';
import { toolCommands } from './surface/tools.ts';

/** Hints for command names that users know from other programs, and that do not exist here. */
const ELSEWHERE: Readonly<Record<string, string>> = {
  stop: 'stop a member with Ctrl-C or SIGTERM; `quorumcast drain` lets it finish its broadcasts first',
  start: 'did you mean `quorumcast run`, or `quorumcast dev` for a whole cluster on this machine?',
  broadcast: 'did you mean `quorumcast send`?',
  publish: 'did you mean `quorumcast send`?',
  log: 'did you mean `quorumcast tail`?',
  logs: 'did you mean `quorumcast tail`?',
  read: 'did you mean `quorumcast tail`?',
  subscribe: 'did you mean `quorumcast tail`?',
};

export const ALL_COMMANDS: CommandSet = {
  declare(program, load) {
    program.action(load(() => import('./commands/welcome.ts')));
    memberCommands(program, load);
    clientCommands(program, load);
    toolCommands(program, load);
  },
  hintFor: (name) => (Object.hasOwn(ELSEWHERE, name) ? ELSEWHERE[name] : undefined),
};

/** Runs one command line. `args`: without the program's own name. */
export function runCli(args: readonly string[], world: CliEnvironment): Promise<ExitCode> {
  return runCommandLine(ALL_COMMANDS, args, world);
}

/** All commands with their options and help. The actions are in `commands/`. */
export function buildProgram(load: LoadCommand, surroundings?: HelpSettings): Command {
  return programOf(ALL_COMMANDS, load, surroundings);
}
