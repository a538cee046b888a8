import { QuorumcastError } from '../../../../host/platform/errors.ts';
import type { ClusterDefinition, ClusterMember } from '../../../host/membership/definition/definition.ts';
import type { Identity } from '../../../host/membership/identity/identity.ts';
import { isSameDefinition, startsAfter } from '../../epochs/start-point.ts';
import type { ChainStore } from '../../sync/chain-store.ts';
import type { Visitor } from './visitor.ts';

/**
 * Fetches the handover that leads to a new member's first epoch, by visits (one-off
 * requests) to the members of that epoch and of the one before. The visits also tell those members that the new one is
 * running. Call `ask` regularly, and call `starts` until it returns a result.
 */
export class JoinAfterCut {
  /** Whether the epoch has already ended, so that nobody will connect in it. */
  isOver = false;
  readonly #cluster: ClusterDefinition;
  readonly #identity: Identity;
  readonly #visitor: Visitor;
  readonly #chain: ChainStore;
  readonly #asked = new Set<string>();
  /** The members that leave, once a member has sent the previous definition. */
  #leaving: readonly ClusterMember[] = [];
  /** The definition that has taken effect in place of this member's. */
  #winner: ClusterDefinition | undefined;

  constructor(cluster: ClusterDefinition, identity: Identity, visitor: Visitor, chain: ChainStore) {
    this.#cluster = cluster;
    this.#identity = identity;
    this.#visitor = visitor;
    this.#chain = chain;
  }

  /** Asks every other member for the handover, unless a request to that member is still in progress. */
  ask(): void {
    for (const member of [...this.#cluster.members, ...this.#leaving]) {
      if (member.name === this.#identity.name || this.#asked.has(member.name)) continue;
      this.#asked.add(member.name);
      void this.#visit(member).finally(() => this.#asked.delete(member.name));
    }
  }

  /**
   * By sender: the number of its first message; undefined while the handover is missing.
   * @throws QuorumcastError ERR_CLUSTER_MISMATCH if another definition has taken effect
   */
  starts(): readonly number[] | undefined {
    const { digest, shortDigest, epoch } = this.#cluster;
    if (this.#winner !== undefined)
      throw new QuorumcastError(
        'ERR_CLUSTER_MISMATCH',
        `${shortDigest} has not taken effect: ${this.#winner.shortDigest} has won epoch ${epoch}`,
        {
          hint: 'have this member proposed again, and start it with that definition and an empty data directory',
        },
      );
    const streams = this.#chain.handoverTo(digest)?.streams;
    return streams && startsAfter(streams, this.#cluster);
  }

  async #visit(member: ClusterMember): Promise<void> {
    const cluster = this.#cluster;
    const found =
      cluster.previous && (await this.#visitor.linksFrom(cluster.previous, member, this.#identity));
    if (found) this.#leaving = found.before.members.filter(({ name }) => !cluster.memberNamed(name));
    const [first, later] = found?.links ?? [];
    if (first === undefined) return;
    if (!isSameDefinition(first.definition, cluster)) this.#winner = first.definition;
    else {
      this.#chain.addHandover(cluster, first.handover);
      this.isOver ||= later !== undefined;
    }
  }
}
