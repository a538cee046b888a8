// A change with files has no vote, at which members could refuse a `migrate` without a `stateVersion`.
import { visible } from '../../base/visible.ts';
import type { ClusterDefinition } from '../../clusters/host/membership/definition/definition.ts';
import { newRulesIn } from '../../clusters/host/membership/definition/machines.ts';
import { UNNUMBERED } from '../../clusters/machine/deployment/objections.ts';
import { usage } from '../shell/command-error.ts';
import { loadRulesFile } from './input.ts';

/** Checks the new rules that a definition carries. A file that does not load migrates nothing. @throws CommandError ERR_USAGE */
export async function refuseUnnumberedIn(definition: ClusterDefinition): Promise<void> {
  for (const { machine, digest, version } of newRulesIn(definition)) {
    const file = version > 1 ? definition.rulesFiles.get(digest) : undefined;
    const rules = file && (await loadRulesFile(machine, file).catch(() => undefined));
    if (rules?.hasMigrate && rules.stateVersion === undefined)
      throw usage(`${visible(machine)}: ${UNNUMBERED.text}`, UNNUMBERED.hint);
  }
}
