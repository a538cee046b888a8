// What proposed rules would do to the state of their machine: src/machine/deployment/README.md#migrations.

import type { ClusterDefinition } from '../../host/membership/definition/definition.ts';
import {
  EARLIER_REVISION,
  SAY_WHETHER_HINT,
  UNNUMBERED_TEXT,
} from '../../machine/deployment/repeated-migration.ts';
import { repeated } from '../../machine/executor/agreed/migration-plan.ts';
import { revisionFor } from '../../machine/executor/model/revision.ts';
import { type Access, newlyPublic } from '../../machine/executor/rules/public-access.ts';
import { hasUnnumberedMigration } from '../../machine/rebuilds/original.ts';
import type { LoadedRules, MigrationPlan } from '../../node/loaded-rules.ts';
import type { Node } from '../../node/node.ts';
import { type AgreedRules, agreedRulesOf } from '../../proof/agreed-rules.ts';
import { cautionAt } from './former-rules.ts';

/** The effect of proposed rules, as one member judges it from its own state. */
export interface RulesEffect {
  readonly machine: string;
  /** `new`: the machine has no state yet. `unknown`: this member cannot tell. */
  readonly kind: MigrationPlan['kind'] | 'new' | 'unknown';
  readonly text: string;
  /** Present if the rules are refused, or if `text` has a warning. */
  readonly hint?: string | undefined;
  /**
   * The revision that the machine would adopt with the rules;
   * absent if it keeps its own.
   */
  readonly revision?: number | undefined;
  /** Set if the rules have a `migrate` and no `stateVersion`, and are not refused. `text` then warns of that. */
  readonly unnumbered?: boolean | undefined;
  /** The keys and topics that the rules declare as public, and the rules in force do not; absent if there are none. */
  readonly makesPublic?: Pick<Access, 'values' | 'topics'> | undefined;
}

/**
 * Returns the revision that a machine would adopt with the new rules in `next`;
 * undefined if it would keep its own.
 */
export function newRevisionOf(node: Node, next: ClusterDefinition, machine: string): number | undefined {
  const present = node.machines.get(machine)?.status().revision;
  const wanted = revisionFor(next)?.number;
  return present !== undefined && wanted !== undefined && wanted > present ? wanted : undefined;
}

export function effectOf(
  node: Node,
  next: ClusterDefinition,
  agreed: AgreedRules,
  rules: LoadedRules,
): RulesEffect {
  const present = agreed.version === 1 ? undefined : node.machines.get(agreed.machine)?.publicAccess;
  const makesPublic = newlyPublic(present, rules.publicAccess);
  const effect = { ...effectOnState(node, next, agreed, rules), ...(makesPublic && { makesPublic }) };
  if (effect.kind === 'refuse') return effect;
  const warned = (text: string, hint: string): RulesEffect => ({
    ...effect,
    text: `${effect.text}. WARNING: ${text}`,
    hint,
  });
  if (hasUnnumberedMigration(rules))
    return { ...warned(UNNUMBERED_TEXT, SAY_WHETHER_HINT), unnumbered: true };
  const caution = effect.kind === 'migrate' ? cautionAt(node, agreed.machine, rules) : undefined;
  return caution === undefined ? effect : warned(caution.text, caution.hint);
}

function effectOnState(
  node: Node,
  next: ClusterDefinition,
  agreed: AgreedRules,
  rules: LoadedRules,
): RulesEffect {
  const { machine, version } = agreed;
  if (version === 1)
    return { machine, kind: 'new', text: 'it begins with a new state, and nothing is migrated' };
  const hosted = node.machines.get(machine);
  const plan = hosted?.status().version === version - 1 ? hosted.planMigration(rules) : undefined;
  if (plan === undefined) {
    const text = `the rules have ${rules.hasMigrate ? 'a' : 'no'} \`migrate\`, and this member does not run version ${version - 1} to compare with`;
    return { machine, kind: 'unknown', text };
  }
  const revision = plan.revision ?? newRevisionOf(node, next, machine);
  // Check in the past definitions whether these rules were in force before, since their migration would then run twice.
  // The machine itself remembers its earlier rules only from revision 3 on.
  if (plan.kind === 'migrate' && wasInForce(node, agreed)) return { machine, ...repeated() };
  if (plan.kind === 'keep' && rules.hasMigrate && revisionFor(next) === undefined)
    return { machine, kind: 'refuse', ...EARLIER_REVISION };
  return { machine, ...plan, ...(revision !== undefined && { revision }) };
}

/**
 * Whether these rules were in force earlier. If several definitions name rules for the same version, all but the last
 * have failed to deploy.
 */
function wasInForce(node: Node, { machine, since, version, digest }: AgreedRules): boolean {
  const digests = new Map<number, string>();
  for (const { definition } of node.chain()) {
    const former = agreedRulesOf(definition, machine);
    if (former !== undefined && former.since === since && former.version < version)
      digests.set(former.version, former.digest);
  }
  return [...digests.values()].includes(digest);
}
