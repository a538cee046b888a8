// Tells operators of rules that have a `migrate` and no `stateVersion`: src/machine/deployment/README.md#migrations.
import { visible } from '../../base/visible.ts';
import type { ClusterDefinition } from '../../host/membership/definition/definition.ts';
import { newRulesIn } from '../../host/membership/definition/machines.ts';
import { SAY_WHETHER_HINT, UNNUMBERED_TEXT } from '../../machine/deployment/repeated-migration.ts';
import type { Terminal } from '../shell/terminal.ts';
import { loadRulesFile, type RulesInput } from './input.ts';

/** Prints a warning for each such file. */
export function warnOfUnnumbered(terminal: Terminal, all: readonly RulesInput[]): void {
  for (const { machine, hasMigrate, stateVersion } of all)
    if (hasMigrate && stateVersion === undefined)
      terminal.warn(`${visible(machine)}: ${UNNUMBERED_TEXT}`, SAY_WHETHER_HINT);
}

/** The same for the new rules that a change with files carries. A file that does not load migrates nothing. */
export async function warnOfUnnumberedIn(terminal: Terminal, definition: ClusterDefinition): Promise<void> {
  const all: RulesInput[] = [];
  for (const { machine, digest, version } of newRulesIn(definition)) {
    const file = version > 1 ? definition.rulesFiles.get(digest) : undefined;
    const rules = file && (await loadRulesFile(machine, file).catch(() => undefined));
    if (rules !== undefined) all.push({ ...rules, machine });
  }
  warnOfUnnumbered(terminal, all);
}
