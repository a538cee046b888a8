// Only members serve states, so a change must not remove the last ones that have a state: src/clusters/member/change/README.md#states-are-copied-first.
import { shellWord } from '../../../base/shell-word.ts';
import { QuorumcastError } from '../../../host/platform/errors.ts';
import type { Holdings } from '../../../node/inventory.ts';
import type { Node } from '../../../node/node.ts';
import { agreedRulesOf } from '../../../proof/agreed-rules.ts';
import { isRemovedBy } from '../../host/membership/definition/approvals.ts';
import type { ClusterDefinition } from '../../host/membership/definition/definition.ts';
import { isDroppedBy, statesIn } from '../change/quorum/state-copies.ts';
import { knownMachines } from './machine-list.ts';

/**
 * Refuses a definition that removes every member known to have the state of a confirmed machine. A faulty member's word alone
 * confirms no machine, and the reports of one that is given up do not count.
 * @throws QuorumcastError ERR_CLUSTER_MISMATCH
 */
export function refuseLastHolders(node: Node, cluster: ClusterDefinition, next: ClusterDefinition): void {
  const members = cluster.members.map(({ name }) => name).filter((name) => !next.givenUp.includes(name));
  const removed = members.filter((name) => isRemovedBy(next, name));
  if (removed.length === 0) return;
  const staying = members.filter((name) => !removed.includes(name));
  const reportOf = (name: string): Holdings | undefined =>
    name === node.name ? node.inventory.own() : node.inventory.lastOf(name);
  const { names, unconfirmed = [] } = knownMachines(node);
  for (const machine of names) {
    if (unconfirmed.includes(machine) || isDroppedBy(cluster, next, machine)) continue;
    const holds = (name: string): boolean => statesIn(reportOf(name)).includes(machine);
    const fetches = (name: string): boolean =>
      agreedRulesOf(cluster, machine) !== undefined || reportOf(name)?.fetching?.includes(machine) === true;
    // If no holder is known, any may be one: reports are not stored, and a member that was killed may have its state only in its log.
    const leaving = removed.some(holds) ? removed.filter(holds) : removed;
    // A change with a quorum waits by itself for a copy that has begun.
    if (
      leaving.length === 0 ||
      staying.some(holds) ||
      (cluster.changes === 'quorum' && staying.some(fetches))
    )
      continue;
    throw new QuorumcastError(
      'ERR_CLUSTER_MISMATCH',
      `${next.shortDigest} removes ${leaving.join(', ')}, and no member that stays is known to have the state of "${machine}": it would be lost`,
      {
        hint: `run the machine at a member that stays, and repeat this once \`quorumcast status\` there shows it running. To drop the state, stop the machine everywhere, and run \`quorumcast cluster propose\` with --without-machine ${shellWord(machine)}. To evict a faulty member whatever it claims, propose with --give-up`,
      },
    );
  }
}
