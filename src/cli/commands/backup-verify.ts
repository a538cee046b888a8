import { shellWord } from '../../base/shell-word.ts';
import { visible } from '../../base/visible.ts';
import { openBackup } from '../../clusters/member/backup/backup.ts';
import { verifyBackup } from '../../clusters/member/backup/contents.ts';
import { ProofError } from '../../proof/error.ts';
import { backupJson, backupLines, isUnsigned, withProgress } from '../backup/report.ts';
import { pathFrom } from '../input/files.ts';
import { type AnchorOptions, anchorOf, refuse } from '../record/trust.ts';
import type { Cli } from '../shell/cli.ts';
import { usage } from '../shell/command-error.ts';
import { EXIT, type ExitCode } from '../shell/exit.ts';
import { interruptSignal } from '../shell/interrupt.ts';

interface VerifyOptions extends AnchorOptions {
  readonly trustUnsigned?: boolean;
}

/** Checks every file of a backup, without a node. */
export async function run(
  cli: Cli,
  [dir = '']: readonly string[],
  options: VerifyOptions,
): Promise<ExitCode> {
  const { terminal, cwd } = cli;
  const anchor = await anchorOf(cli, options);
  if (anchor === undefined)
    throw usage(
      'no cluster is specified to verify this backup against',
      'name the definition with --cluster, or its digest with --digest',
    );
  const signal = interruptSignal();
  try {
    const { backup, payloads } = await withProgress(terminal, async (onProgress) => {
      const { cluster, digest } = anchor;
      const opened = await openBackup(pathFrom(cwd, dir), cluster === undefined ? { digest } : { cluster });
      if (isUnsigned(opened) && options.trustUnsigned !== true) throw unsigned();
      return { backup: opened, ...(await verifyBackup(opened, { signal, onProgress })) };
    });
    const hasAllMessages = backup.firstIndex === 1 && payloads === backup.end.size;
    if (backup.lacking.length > 0 && !hasAllMessages) throw lacksStates(backup.lacking);
    const but = isUnsigned(backup) ? ', but for what no quorum has signed' : '';
    terminal.conclude(
      { verified: true, ...backupJson(backup), payloads },
      [
        `verified${but}: ${visible(dir)} is whole up to index ${backup.end.index}`,
        ...backupLines(backup),
        `  payloads  ${payloads} of ${backup.end.size}, with all that the states have yet to apply`,
      ].join('\n'),
    );
    if (payloads < backup.end.size)
      terminal.talk(
        `it lacks ${backup.end.size - payloads} payloads: at a member, \`quorumcast backup ${shellWord(dir)} --repair\` adds those that any member still has`,
      );
    const { epoch, allMachines } = backup.definition;
    if (backup.states.length === 0 && !hasAllMessages && !allMachines)
      terminal.warn(
        'it has no state and lacks payloads: if the cluster runs a state machine, this backup cannot restore it',
      );
    if (epoch < (anchor.epoch ?? 0))
      terminal.warn(
        `it ends in epoch ${epoch}, and your definition is of epoch ${anchor.epoch}: only earlier keys vouch for it`,
      );
    return EXIT.ok;
  } catch (error) {
    return refuse(terminal, error);
  }
}

function lacksStates(machines: readonly string[]): ProofError {
  return new ProofError(
    'missing',
    `this backup is incomplete: it lacks the state of ${machines.map((name) => `"${name}"`).join(', ')}`,
    'run `quorumcast backup DIR` at a member that runs every machine',
  );
}

function unsigned(): ProofError {
  return new ProofError(
    'too-few-signatures',
    'this backup has a state or entries that no quorum has signed, or only a quorum of retired keys',
    'a member that cannot reach a quorum produces such a backup, and so would a forger: if you trust who made it, add --trust-unsigned',
  );
}
