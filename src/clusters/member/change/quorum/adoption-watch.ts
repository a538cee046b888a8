import type { ClusterDefinition, ClusterMember } from '../../../host/membership/definition/definition.ts';
import type { Identity } from '../../../host/membership/identity/identity.ts';
import type { Visitor } from './visitor.ts';

/**
 * Finds out whether the epoch with which a cluster has adopted `changes: 'quorum'` is over. A member enters that epoch over links,
 * as after any epoch with `changes: 'all'`. But the others may end it without this member, and nobody connects in it afterwards.
 * Call `ask` regularly.
 */
export class AdoptionWatch {
  /** The definition after the watched one, once a peer has sent the handover that leads to it. */
  successor: ClusterDefinition | undefined;
  readonly #cluster: ClusterDefinition;
  readonly #visitor: Visitor;
  readonly #members: readonly ClusterMember[];
  readonly #asked = new Set<ClusterMember>();

  /** `given` is the operator's definition. If it is a later one, its members are asked too. */
  constructor(cluster: ClusterDefinition, given: ClusterDefinition, visitor: Visitor) {
    this.#cluster = cluster;
    this.#visitor = visitor;
    this.#members = [...cluster.members, ...(given.epoch > cluster.epoch ? given.members : [])];
  }

  /** Visits each other member that is not being visited. Calls `onOver` for each that proves the epoch to be over. */
  ask(identity: Identity, onOver?: () => void): void {
    for (const member of this.#members) {
      if (member.name === identity.name || this.#asked.has(member)) continue;
      this.#asked.add(member);
      void this.#visitor.linksAfter(this.#cluster, member, identity).then((answer) => {
        this.#asked.delete(member);
        this.successor ??= answer?.links[0]?.definition;
        if (this.successor !== undefined) onOver?.();
      });
    }
  }
}
