import type { Command } from 'commander';
import { duration } from '../input/values.ts';
import type { LoadCommand } from './load-command.ts';
import { jsonHelp, reach } from './options.ts';

const CONTENTS =
  '"origin","epoch","size","unsigned","index","states":[{"machine","index","root","keys","certified","outcomes"}],"lacking"';

/** `quorumcast backup`, and the command under it. */
export function backupCommands(program: Command, lazily: LoadCommand): void {
  const backup = program
    .command('backup')
    .summary('copy record and states into a folder; check such a backup')
    .description(
      'Copies what is new into a folder: record, payloads, definitions and the state of each machine, but no keys and no ' +
        'votes. Exit code 1: refused, or a state is missing. See docs/clusters/guides/backup.md.',
    )
    .argument('<dir>', 'a new or empty folder, or that of an earlier backup or export')
    .option('--data-dir <dir>', 'read the data directory of a member that is stopped')
    .option('--repair', 'check everything again, and replace what is damaged or missing')
    .option(
      '-t, --timeout <duration>',
      'how long to wait for a quorum to sign a state; default 10s',
      duration,
    )
    .addHelpText(
      'after',
      jsonHelp(
        `{"event":"saved",${CONTENTS},"copied","failures"} or {"event":"refused","reason","complaint"}`,
      ),
    );
  reach(backup).action(lazily(() => import('../commands/backup.ts')));

  backup
    .command('verify')
    .summary('check a backup')
    .description('Checks every file of a backup without a node. Exit code 0: verified; 1: refused.')
    .argument('<dir>', 'the folder')
    .option('--cluster <file>', 'the definition that you trust; default cluster.json')
    .option('--digest <hex>', 'or the whole digest of that definition')
    .option('--trust-unsigned', 'accept states and entries that no quorum has signed')
    .addHelpText(
      'after',
      jsonHelp(`{"verified":true,${CONTENTS},"payloads"} or {"verified":false,"reason","complaint"}`),
    )
    .action(lazily(() => import('../commands/backup-verify.ts')));
}
