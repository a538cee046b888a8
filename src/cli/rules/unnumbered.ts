// Tells operators of rules that have a `migrate` and no `stateVersion`: docs/design/rules.md#migrations.
import { visible } from '../../base/visible.ts';
import type { RulesEffect } from '../../cluster/votes/rules-effect.ts';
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

function unnumberedWarning({ machine }: { readonly machine: string }): MigrationWarning {
  return { message: `${machine}: ${UNNUMBERED_TEXT}`, hint: SAY_WHETHER_HINT };
}

/** Prints a warning for each such file, and returns the warnings. */
export function warnOfUnnumbered(terminal: Terminal, all: readonly RulesInput[]): MigrationWarning[] {
  const warnings = all
    .filter((rules) => rules.hasMigrate && rules.stateVersion === undefined)
    .map(unnumberedWarning);
  print(terminal, warnings);
  return warnings;
}

/** Returns the warnings among effects that the command has told. `--quiet` hides effects, so it prints the warnings then. */
export function warnOfEffects(terminal: Terminal, effects: readonly RulesEffect[]): MigrationWarning[] {
  const warnings = effects.flatMap(({ machine, kind, text, hint }) =>
    kind === 'refuse' || hint === undefined ? [] : { message: `${machine}: ${text}`, hint },
  );
  if (terminal.quiet) print(terminal, warnings);
  return warnings;
}

function print(terminal: Terminal, warnings: readonly MigrationWarning[]): void {
  for (const { message, hint } of warnings) terminal.warn(`${visible(message)}\n  -> ${visible(hint)}`);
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
