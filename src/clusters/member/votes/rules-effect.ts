// What proposed rules would do to the state of their machine: src/clusters/machine/deployment/README.md#migrations.

import type { LoadedRules, MigrationPlan } from '../../../node/loaded-rules.ts';
import type { Node } from '../../../node/node.ts';
import type { AgreedRules } from '../../../proof/agreed-rules.ts';
import type { ClusterDefinition } from '../../host/membership/definition/definition.ts';
import { EARLIER_REVISION, objectionTo } from '../../machine/deployment/objections.ts';
import { revisionFor } from '../../machine/executor/model/revision.ts';
import { type Access, newlyPublic } from '../../machine/executor/rules/public-access.ts';
import { currentMachine } from './former-rules.ts';

/** The effect of proposed rules, as one member judges it from its own state. */
export interface RulesEffect {
  readonly machine: string;
  /** `new`: the machine has no state yet. `unknown`: this member cannot tell. */
  readonly kind: MigrationPlan['kind'] | 'new' | 'unknown';
  readonly text: string;
  /** Present if the rules are refused. */
  readonly hint?: string | undefined;
  /**
   * The revision that the machine would adopt with the rules;
   * absent if it keeps its own.
   */
  readonly revision?: number | undefined;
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
  file: Uint8Array,
  rules: LoadedRules,
): RulesEffect {
  const present = agreed.version === 1 ? undefined : node.machines.get(agreed.machine)?.publicAccess;
  const makesPublic = newlyPublic(present, rules.publicAccess);
  const effect = { ...effectOnState(node, next, agreed, rules), ...(makesPublic && { makesPublic }) };
  const { machine, kind } = effect;
  if (kind === 'refuse' || kind === 'new') return effect;
  const objection = objectionTo(
    node,
    machine,
    kind === 'unknown' ? undefined : currentMachine(node, machine),
    { file, rules },
  );
  return objection === undefined ? effect : { machine, kind: 'refuse', ...objection };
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
  if (plan.kind === 'keep' && rules.hasMigrate && revisionFor(next) === undefined)
    return { machine, kind: 'refuse', ...EARLIER_REVISION };
  return { machine, ...plan, ...(revision !== undefined && { revision }) };
}
