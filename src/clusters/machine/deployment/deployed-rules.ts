// The agreed rules that a machine has had.
import type { Node } from '../../../node/node.ts';
import { agreedRulesOf } from '../../../proof/agreed-rules.ts';
import type { Machine } from '../executor/machine.ts';

/** Returns the digests of the rules that have been in force in a machine, newest first, as far as the definitions and `known` tell. */
export function deployedRules(node: Node, machine: string, known?: Machine): string[] {
  const present = agreedRulesOf(node.current.definition, machine);
  if (present === undefined) return [];
  const { version, rules } = node.machines.get(machine)?.status() ?? {};
  const last = known?.version ?? (rules === undefined ? undefined : version) ?? present.version;
  const named = node.chain().flatMap(({ definition }) => agreedRulesOf(definition, machine) ?? []);
  // Of several rules with one version, all but the last have failed.
  const byVersion = new Map(
    named.flatMap((one) =>
      one.since === present.since && one.version <= last ? [[one.version, one.digest]] : [],
    ),
  );
  const remembered = known?.formerRules.map(({ digest }) => digest) ?? [];
  return [
    ...new Set([...(rules ? [rules.digest] : []), ...[...byVersion.values()].reverse(), ...remembered]),
  ];
}
