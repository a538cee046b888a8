import { toHex } from '../../../base/index.ts';
import type { ClusterDefinition } from '../../membership/cluster/index.ts';

/** At the door's rate a flood needs three seconds to push a claim out, and its sender repeats it twice a second. */
const CLAIMS_MAX = 64;
/** A claim without votes lapses this long after its sender's last visit. */
const LAPSE_MS = 10_000;
/** More than the votes of all other members. */
const OWN_VOTE_RANK = 1_000;

/** How the members stand to a claim. */
export interface Support {
  /** Whether this member's operator has voted for it. */
  readonly isOwn: boolean;
  readonly votes: number;
  /** Whether another proposal has won. */
  readonly isBeaten: boolean;
}

interface Claim {
  readonly definition: ClusterDefinition;
  readonly seenMs: number;
}

/**
 * The proposals that visitors ask for in the name of a lost member. Anybody can do that, so no claim excludes another: the operator
 * sees them all, and chooses by a vote the one that this member passes on to its peers.
 */
export class Claims {
  /** By digest, the oldest first. */
  readonly #claims = new Map<string, Claim>();
  #passedOn: string | undefined;

  get all(): ClusterDefinition[] {
    return [...this.#claims.values()].map(({ definition }) => definition);
  }

  /** The claim that peers are told of. */
  get passedOn(): ClusterDefinition | undefined {
    return this.#claims.get(this.#passedOn ?? '')?.definition;
  }

  /** Adds a claim or renews it. If there are too many, the one that was not repeated for longest goes. */
  add(definition: ClusterDefinition, nowMs: number): void {
    this.#claims.set(toHex(definition.digest), { definition, seenMs: nowMs });
    if (this.#claims.size <= CLAIMS_MAX) return;
    const others = [...this.#claims].filter(([digest]) => digest !== this.#passedOn);
    const [stalest] = others.reduce((a, b) => (b[1].seenMs < a[1].seenMs ? b : a));
    this.#claims.delete(stalest);
  }

  /** Drops the claims that have lapsed or lost, and chooses the one to pass on. Among equals that is the oldest. */
  review(nowMs: number, supportOf: (definition: ClusterDefinition) => Support): void {
    let best: { readonly digest: string; readonly rank: number } | undefined;
    for (const [digest, { definition, seenMs }] of this.#claims) {
      const { isOwn, votes, isBeaten } = supportOf(definition);
      const rank = isOwn ? OWN_VOTE_RANK + votes : votes;
      if (isBeaten || (votes === 0 && !isOwn && nowMs - seenMs > LAPSE_MS)) this.#claims.delete(digest);
      else if (rank > (best?.rank ?? -1)) best = { digest, rank };
    }
    this.#passedOn = best?.digest;
  }
}
