import type { Committee, NodeId } from '../../committee/index.ts';
import type { OrderedInstance } from './order-log.ts';

/** A cut whose messages have no indexes yet, with the arguments of `OrderLog.place`. */
interface HeldCut {
  readonly placed: readonly OrderedInstance[];
  readonly floor: number;
}

/**
 * Learns how many messages were ordered before this epoch, for a member that does not know it, and holds the cuts that are
 * decided meanwhile. A number that f+1 members claim is right, since one of them is correct.
 */
export class Joining {
  readonly #committee: Committee;
  readonly #cuts: HeldCut[] = [];
  /** By round: the number of this epoch's messages up to the end of its cut. */
  readonly #counts = new Map<number, number>([[0, 0]]);
  #count = 0;
  /** By member: how many messages it says were ordered before this epoch. */
  readonly #claims = new Map<NodeId, number>();

  constructor(committee: Committee) {
    this.#committee = committee;
  }

  /** The cuts that were held, oldest first. */
  get cuts(): readonly HeldCut[] {
    return this.#cuts;
  }

  /** Keeps the cut of this round until its indexes are known. */
  hold(round: number, placed: readonly OrderedInstance[], floor: number): void {
    this.#cuts.push({ placed, floor });
    for (const { count } of placed) this.#count += count;
    this.#counts.set(round, this.#count);
  }

  /**
   * A member says that `ordered` messages of all epochs lie in the cuts up to that of `round`. Returns the number of messages
   * before this epoch, once f+1 members agree on it.
   */
  claim(member: NodeId, round: number, ordered: number): number | undefined {
    const count = this.#counts.get(round);
    if (count === undefined) return undefined;
    const claim = ordered - count;
    this.#claims.set(member, claim);
    const alike = [...this.#claims.values()].filter((other) => other === claim).length;
    return claim >= 0 && alike >= this.#committee.quorums.adopt ? claim : undefined;
  }
}
