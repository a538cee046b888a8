// Keeps the members that hold a state in the cluster until those that stay have it: src/clusters/member/change/README.md#states-are-copied-first.

import type { Holdings, Inventory } from '../../../../node/inventory.ts';
import { agreedRulesOf } from '../../../../proof/agreed-rules.ts';
import { isRemovedBy } from '../../../host/membership/definition/approvals.ts';
import type { ClusterDefinition } from '../../../host/membership/definition/definition.ts';

/** A state that is still being copied to members that stay. */
export interface AwaitedCopy {
  readonly machine: string;
  /** The members that stay and lack it. */
  readonly lacking: readonly string[];
  /** The members that leave and have it, or may have it. */
  readonly leaving: readonly string[];
}

/**
 * Returns a state for which the change to `next` must wait; undefined if there is none. The wait has no time limit, because no member
 * can tell a slow copy from a lie, or a holder that restarts from one that is lost. Operators end it by giving that member up.
 */
export function awaitedCopy(
  {
    name: self,
    inventory,
  }: { readonly name: string; readonly inventory: Pick<Inventory, 'own' | 'of' | 'lastOf'> },
  cluster: ClusterDefinition,
  next: ClusterDefinition,
  connected: readonly string[],
): AwaitedCopy | undefined {
  const own = inventory.own();
  const now = (name: string) => (name === self ? own : inventory.of(name));
  const last = (name: string) => (name === self ? own : inventory.lastOf(name));
  const names = cluster.members.map(({ name }) => name).filter((name) => !next.givenUp.includes(name));
  const staying = names.filter(
    (name) => !isRemovedBy(next, name) && (name === self || connected.includes(name)),
  );
  const removed = names.filter((name) => isRemovedBy(next, name));
  const needed = own?.fetching ?? [];
  for (const machine of new Set([...removed.flatMap((name) => statesIn(last(name))), ...needed])) {
    const holders = staying.filter((name) => statesIn(now(name)).includes(machine));
    if (
      isDroppedBy(cluster, next, machine) ||
      holders.length > Math.min(cluster.committee.f, next.committee.f)
    )
      continue;
    // Every member runs a machine with agreed rules, also one that is still joining and has reported nothing.
    const isAgreed = agreedRulesOf(cluster, machine) !== undefined;
    const lacking = staying.filter(
      (name) => !holders.includes(name) && (isAgreed || last(name)?.fetching?.includes(machine) === true),
    );
    // Reports are not stored. After its own restart, this member cannot know what a member that is away holds.
    const mayBeAway =
      holders.length === 0 && needed.includes(machine) && cluster.machines?.includes(machine) === true;
    const leaving = removed.filter((name) =>
      last(name) === undefined ? mayBeAway : statesIn(last(name)).includes(machine),
    );
    if (lacking.length > 0 && leaving.length > 0) return { machine, lacking, leaving };
  }
  return undefined;
}

/** Whether `next` leaves a machine out on purpose. */
export function isDroppedBy(cluster: ClusterDefinition, next: ClusterDefinition, machine: string): boolean {
  return (
    next.machines?.includes(machine) !== true &&
    (next.allMachines || cluster.machines?.includes(machine) === true)
  );
}

/** The machines whose states a member reports to have. */
export function statesIn(
  { running, kept, fetching = [] }: Holdings = { running: [], kept: [] },
): readonly string[] {
  return [...running, ...kept].filter((machine) => !fetching.includes(machine));
}
