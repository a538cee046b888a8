import type { Command } from 'commander';
import { SETTINGS } from '../../clusters/server/config/settings.ts';
import { collect } from './options.ts';

/** Adds `--config` and the flag of each setting that has one. */
export function settingOptions(command: Command): Command {
  command.option('-c, --config <file>', 'config file; default quorumcast.json if it exists');
  for (const { flag, argument, help = '', helpOff, repeats } of SETTINGS) {
    if (flag === undefined) continue;
    if (repeats === true) command.option(`${flag} ${argument}`, help, collect);
    else command.option(`${flag} ${argument}`, help);
    if (helpOff !== undefined) command.option(flag.replace('--', '--no-'), helpOff);
  }
  return command;
}
