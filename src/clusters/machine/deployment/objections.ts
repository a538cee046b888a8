// Keeps a migration from running twice, and from being skipped: src/clusters/machine/deployment/README.md#migrations.
//
// The machine's own decision is frozen. So a member asks here before it votes for a file, and before it puts one into the order.
// No hint advises an earlier `stateVersion`: with it, a new migration would be skipped.
import { toHex } from '../../../base/bytes.ts';
import { encodeUtf8 } from '../../../base/utf8.ts';
import type { LoadedRules } from '../../../node/loaded-rules.ts';
import type { Node } from '../../../node/node.ts';
import { factsOf, migrationFields, type RulesFacts } from '../executor/agreed/migration-plan.ts';
import type { Machine } from '../executor/machine.ts';
import { HAS_RUN_HINT } from '../executor/rules/repeated-migration.ts';
import { decodeRulesFile } from '../sandbox/rules-file.ts';
import { compareFunctions, type Likeness } from '../syntax/same-function.ts';
import { deployedRules } from './deployed-rules.ts';

/** Why rules must not take effect. */
export interface Objection {
  /** The reason, as a clause about the rules. */
  readonly text: string;
  /** What the operator can do. */
  readonly hint: string;
}

/** The objection to a `migrate` that a machine would skip from revision 3 on, in a cluster whose machines cannot take that. */
export const EARLIER_REVISION: Objection = {
  text: '`migrate` would convert the state again, because the machine runs an earlier revision',
  hint: 'first vote for `quorumcast cluster propose --ordered`, or remove `migrate`',
};

export const UNNUMBERED: Objection = {
  text: 'the rules have a `migrate` and no `stateVersion`, so nobody can tell whether it has run',
  hint: 'delete `migrate` if it has run; if it is new, give the rules the next `stateVersion`, which is 2 if they never had one',
};

interface Proposed {
  readonly file: Uint8Array;
  readonly rules: LoadedRules;
}

/**
 * Checks rules that would follow those in force. Without the `machine`, a member objects only to what it can tell from the file,
 * since its vote may repair the machine. Those with the state check again before they send the file.
 */
export function objectionTo(
  node: Node,
  name: string,
  machine: Machine | undefined,
  proposed: Proposed,
): Objection | undefined {
  const { sha256 } = node.ports.platform;
  const facts = factsOf(proposed.rules, { hexDigest: (text) => toHex(sha256(encodeUtf8(text))) });
  const isUnnumbered = facts.migration !== undefined && facts.stateVersion === undefined;
  const wasInForce = (): boolean => deployedRules(node, name, machine).includes(facts.digest);
  if (isUnnumbered && !wasInForce()) return UNNUMBERED;
  const kind = machine?.planMigration(proposed.rules).kind;
  if (machine === undefined || kind === 'refuse') return undefined;
  if (kind === 'keep') return objectionToKeeping(machine, facts, proposed);
  // Before revision 3 the machine remembers only its present rules.
  if (wasInForce()) return repeat('these rules were in force before');
  return objectionToMigrating(machine, facts, proposed);
}

function objectionToMigrating(
  machine: Machine,
  { migration, stateVersion: wanted = 1 }: RulesFacts,
  proposed: Proposed,
): Objection | undefined {
  // First rules with a higher number begin with the layout that their `migrate` makes.
  const hasRun = machine.formerRules.some(
    (former, at) =>
      former.migration === migration && (former.migrated || (at === 0 && (former.stateVersion ?? 1) > 1)),
  );
  if (hasRun) return repeat('earlier rules had the same `migrate`');
  const same = asFunctions(machine, proposed).find(({ likeness }) => likeness !== 'different');
  if (same !== undefined) return repeat(`version ${same.version} has run the same \`migrate\` as a function`);
  if (wanted > (machine.functionsStateVersion ?? 1)) return undefined;
  return {
    text: `the functions in force have \`stateVersion\` ${machine.functionsStateVersion} already, and \`migrate\` would run all the same`,
    hint: 'delete `migrate` if it has run; if it is new, first move the present functions to agreed rules without it',
  };
}

function objectionToKeeping(machine: Machine, facts: RulesFacts, proposed: Proposed): Objection | undefined {
  const history = machine.formerRules;
  const next = (history.at(-1)?.stateVersion ?? 1) + 1;
  const last = history.findLastIndex(({ digest }) => digest === facts.digest);
  if (last >= 0 && history.slice(last + 1).some(({ migrated }) => migrated))
    return {
      text: 'the state was migrated after these rules were last in force',
      hint: `give them \`stateVersion: ${next}\`, and a \`migrate\` that converts the state back, or none if they fit it`,
    };
  if (facts.migration === undefined || history.some(({ migration }) => migration === facts.migration))
    return undefined;
  if (asFunctions(machine, proposed).some(({ likeness }) => likeness === 'same')) return undefined;
  return {
    text: '`migrate` has a new text under the old `stateVersion`, so it would be skipped',
    hint: `delete \`migrate\` if it has run: a rebuild can change its text, as when the bundler renames a variable. Only if it is new, write \`stateVersion: ${next}\``,
  };
}

/** Compares `migrate` with those that ran as functions, of which the machine remembers no code. */
function asFunctions(
  { migratedFunctions }: Machine,
  { file, rules }: Proposed,
): { readonly version: number; readonly likeness: Likeness }[] {
  const source = migratedFunctions.length === 0 ? undefined : migrationFields(rules).source;
  if (typeof source !== 'string') return [];
  const { code } = decodeRulesFile(file);
  return migratedFunctions.map((one) => ({
    version: one.version,
    likeness: compareFunctions(one.source, source, code),
  }));
}

function repeat(cause: string): Objection {
  return { text: `${cause}, so it would convert the state a second time`, hint: HAS_RUN_HINT };
}
