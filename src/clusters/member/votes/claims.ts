import { toHex } from '../../../base/bytes.ts';
import type { ClusterDefinition } from '../../host/membership/definition/definition.ts';

/**
 * The most claims that are kept. At the rate limit of `JoinRequests`, a flood needs
 * three seconds to evict a claim, and a genuine sender repeats its claim twice a second.
 */
const CLAIMS_MAX = 64;
/** A claim without votes expires this long after its sender last repeated it. */
const LAPSE_MS = 10_000;
/** The weight of this member's own vote when claims are ranked. It exceeds the votes of all other members together. */
const OWN_VOTE_RANK = 1_000;

/** The support among the members for a claim: a request to replace a lost member. */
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
 * Holds the claims: proposals that visitors request in the name of a lost member. Anybody can make one, so no claim
 * excludes another. The operator sees them all, but only one is passed on to the peers, and the operator's vote decides
 * which.
 */
export class Claims {
  /** By digest, the oldest first. */
  readonly #claims = new Map<string, Claim>();
  #passedOn: string | undefined;

  get all(): ClusterDefinition[] {
    return [...this.#claims.values()].map(({ definition }) => definition);
  }

  /** The one claim that this member relays to its peers. */
  get passedOn(): ClusterDefinition | undefined {
    return this.#claims.get(this.#passedOn ?? '')?.definition;
  }

  /**
   * The time until the next claim is old enough to expire; undefined if all already
   * are.
   */
  lapsesInMs(nowMs: number): number | undefined {
    const left = [...this.#claims.values()]
      .map(({ seenMs }) => seenMs + LAPSE_MS - nowMs)
      .filter((ms) => ms >= 0);
    return left.length === 0 ? undefined : Math.min(...left) + 1;
  }

  /**
   * Adds or renews a claim. Beyond `CLAIMS_MAX` it drops the least recently
   * renewed claim, but never the one that this member relays to its peers.
   */
  add(definition: ClusterDefinition, nowMs: number): void {
    this.#claims.set(toHex(definition.digest), { definition, seenMs: nowMs });
    if (this.#claims.size <= CLAIMS_MAX) return;
    const others = [...this.#claims].filter(([digest]) => digest !== this.#passedOn);
    const [stalest] = others.reduce((a, b) => (b[1].seenMs < a[1].seenMs ? b : a));
    this.#claims.delete(stalest);
  }

  /**
   * Drops the claims that have expired or lost the vote. Then chooses the one to
   * relay to peers: by this member's own vote, then by the number of votes, then the oldest.
   */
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
