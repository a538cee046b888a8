// Tells operators of rules that have a `migrate` and no `stateVersion`: docs/design/rules.md#migrations.
import type { ClusterDefinition } from '../../host/membership/definition/definition.ts';
import { newRulesIn } from '../../host/membership/definition/machines.ts';
import { SAY_WHETHER_HINT, UNNUMBERED_TEXT } from '../../machine/deployment/repeated-migration.ts';
import { type ConfirmOptions, confirm } from '../shell/confirm.ts';
import type { Terminal } from '../shell/terminal.ts';
import { loadRulesFile, type RulesInput } from './input.ts';

/** An entry of `warnings` in a command's JSON. */
export interface MigrationWarning {
  readonly message: string;
  readonly hint: string;
}

export function unnumberedWarning({ machine }: { readonly machine: string }): MigrationWarning {
  return { message: `${machine}: ${UNNUMBERED_TEXT}`, hint: SAY_WHETHER_HINT };
}

/** Prints a warning for each such file, and returns the warnings. */
export function warnOfUnnumbered(terminal: Terminal, all: readonly RulesInput[]): MigrationWarning[] {
  const warnings = all
    .filter((rules) => rules.hasMigrate && rules.stateVersion === undefined)
    .map(unnumberedWarning);
  for (const { message, hint } of warnings) terminal.warn(`${message}\n  -> ${hint}`);
  return warnings;
}

/** The same for the new rules that a change with files carries. A file that does not load migrates nothing. */
export async function warnOfUnnumberedIn(
  terminal: Terminal,
  definition: ClusterDefinition,
): Promise<MigrationWarning[]> {
  const all: RulesInput[] = [];
  for (const { machine, digest, version } of newRulesIn(definition)) {
    const file = version > 1 ? definition.rulesFiles.get(digest) : undefined;
    const rules = file && (await loadRulesFile(machine, file).catch(() => undefined));
    if (rules !== undefined) all.push({ ...rules, machine });
  }
  return warnOfUnnumbered(terminal, all);
}

/** @throws CommandError ERR_ABORTED */
export function confirmUnnumbered(terminal: Terminal, options: ConfirmOptions): Promise<void> {
  return confirm(
    terminal,
    options,
    'A migration cannot be undone. Continue without `stateVersion`?',
    SAY_WHETHER_HINT,
  );
}
