#!/usr/bin/env node
// The command `quorumcast` of the package for groups.
import { runProcess } from './process.ts';
import { relayCommand, versionCommand } from './surface/group.ts';

runProcess({
  declare(program, load) {
    program.action(
      load(() => (program.opts()['version'] === true ? import('./commands/version.ts') : program.help())),
    );
    relayCommand(program, load);
    program.commandsGroup('This program:');
    versionCommand(program, load);
  },
  hintFor: () =>
    'the package for groups has only `relay` and `version`; other commands need the whole package',
});
