// Progress and result output of the `quorumcast backup` commands.

import { shellWord } from '../../base/shell-word.ts';
import type { Backup } from '../../clusters/member/backup/backup.ts';
import type { BackupWork } from '../../clusters/member/backup/contents.ts';
import { REPAIR_HINT } from '../../clusters/member/backup/layout.ts';
import { agreedRulesOf } from '../../proof/agreed-rules.ts';
import { ProofError } from '../../proof/error.ts';
import { COPY_HINTS } from '../../proof/reader.ts';
import { signersText } from '../record/passes.ts';
import { StatusLine } from '../shell/progress.ts';
import type { Terminal } from '../shell/terminal.ts';

/** Runs `work` while a status line shows its progress. */
export async function withProgress<Value>(
  terminal: Terminal,
  work: (onProgress: BackupWork['onProgress']) => Promise<Value>,
): Promise<Value> {
  const line = new StatusLine(terminal);
  try {
    return await work(({ what, done, total }) => line.show(() => `${done} of ${total} ${what}`));
  } catch (error) {
    // Hints from the record reader name the command that repairs an export, which is wrong for a backup.
    const isRecord = error instanceof ProofError && Object.values<string>(COPY_HINTS).includes(error.hint);
    throw isRecord ? new ProofError(error.reason, error.message, REPAIR_HINT) : error;
  } finally {
    line.clear();
  }
}

/** What to do about a machine that the cluster has, and of which the member has given no state. */
export function absentText(definition: Backup['definition'], name: string): string {
  if (definition.machines?.includes(name) !== true)
    return `"${name}" was not backed up: the cluster has it, and this member does not run it. Back up at a member that does`;
  const problem = `"${name}" was not backed up: the definition names it, and this member does not run it.`;
  // The members have voted for agreed rules, so no single member can have invented this name.
  if (agreedRulesOf(definition, name) !== undefined)
    return `${problem} Back up at another member, or here once \`quorumcast status\` shows that it runs`;
  return (
    `${problem} Ask every member, also those that are down, and back up at each one that has it. ` +
    'A faulty member can invent a name. Only after those backups, and if the cluster does not use the machine, ' +
    `vote for \`quorumcast cluster propose --without-machine ${shellWord(name)}\`: then backups succeed again`
  );
}

export function backupJson({ origin, definition, checkpoint, end, states, lacking }: Backup): object {
  return {
    origin,
    epoch: definition.epoch,
    size: checkpoint.size,
    unsigned: end.size - checkpoint.size,
    index: end.index,
    states: states.map(({ machine, index, root, keys, isCertified, log, firstOutcome }) => ({
      machine,
      index,
      root,
      keys,
      certified: isCertified,
      outcomes: log.size - firstOutcome,
    })),
    lacking,
  };
}

/**
 * The lines that describe a backup's record, signers and states. They are printed below the command's overall result.
 */
export function backupLines({
  origin,
  definition,
  checkpoint,
  signers,
  isRetired,
  end,
  states,
  lacking,
}: Backup): string[] {
  const unsigned = end.size - checkpoint.size;
  return [
    `  record    ${origin}, epoch ${definition.epoch}, ${checkpoint.size} entries`,
    `  signed by ${signersText(signers)}`,
    ...(isRetired ? ['            those keys are RETIRED, and none in force has signed'] : []),
    ...(unsigned === 0 ? [] : [`            ${unsigned} further entries are NOT signed`]),
    ...states.map(
      ({ machine, index, keys, isCertified }) =>
        `  state     ${machine} at index ${index}, ${keys} keys, ${isCertified ? 'signed by a quorum' : 'NOT signed'}`,
    ),
    ...lacking.map((machine) => `  state     ${machine} is MISSING`),
    ...(states.length + lacking.length === 0 ? ['  state     none'] : []),
  ];
}

/** Whether part of the backup lacks quorum signatures, so that only one member vouches for it. */
export function isUnsigned({ end, checkpoint, states, isRetired }: Backup): boolean {
  return isRetired || end.size > checkpoint.size || states.some(({ isCertified }) => !isCertified);
}
