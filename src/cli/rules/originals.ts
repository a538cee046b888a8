import { NEW_BUILD_HINT, originalOf, originalText } from '../../machine/rebuilds/original.ts';
import type { Terminal } from '../shell/terminal.ts';
import type { RulesInput } from './input.ts';

/** Where a command finds the earlier rules of the machines. */
export interface EarlierRules {
  /** Returns the digests of the rules that have been in force in a machine, newest first. */
  readonly deployed: (machine: string) => readonly string[];
  readonly find: (digest: string) => Promise<Uint8Array | undefined>;
}

/** Replaces rules that would migrate again, although they were only built again, by their earlier file, and says so. */
export async function withOriginals(
  terminal: Terminal,
  all: readonly RulesInput[],
  { deployed, find }: EarlierRules,
): Promise<readonly RulesInput[]> {
  const replaced: RulesInput[] = [];
  for (const rules of all) {
    const { machine, hasMigrate, stateVersion } = rules;
    const mayRepeat = hasMigrate && stateVersion === undefined;
    const original = mayRepeat ? await originalOf(rules, deployed(machine), find) : undefined;
    if (original !== undefined) terminal.warn(originalText(machine, original), NEW_BUILD_HINT);
    replaced.push({ ...rules, ...original });
  }
  return replaced;
}
