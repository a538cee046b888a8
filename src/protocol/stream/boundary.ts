import { toHex } from '../../base/bytes.ts';
import { claimsOf, type OpenClaim, type StreamClaim } from '../../base/codec/end.ts';
import type { Committee, NodeId } from '../../base/committee/committee.ts';
import type { Limits } from '../../base/committee/limits.ts';
import type { Digest } from '../../base/crypto/digest.ts';
import type { Rules } from '../broadcast/rules.ts';

/** The agreed end of a stream whose sender was given up, that is, removed without having sent its own END. */
export interface Boundary {
  /** The stream's last instance; 0 if there is none. Later instances are never delivered. */
  readonly last: number;
  /**
   * The digests of the stream's last instances, as determined from the votes that the remaining members reported.
   * Earlier instances were delivered by f+1 members, from which the others can fetch them.
   */
  readonly digests: ReadonlyMap<number, Digest>;
}

/** Options of `boundaryOf`. */
export interface BoundaryOptions {
  readonly committee: Committee;
  readonly rules: Rules;
  /**
   * For each remaining member, its claim: what its END says it delivered and voted for in this stream. Undefined if
   * the END has no claim or is invalid.
   */
  readonly claims: readonly (StreamClaim | undefined)[];
}

/**
 * Computes where the stream of a given-up member ends: a function of what the remaining members claim about it in their
 * ENDs, hence the same at all of them. [`src/clusters/member/epochs/README.md`, «Lost members»]
 *
 * An instance is included if f+1 members delivered it; or if f+1 members delivered it with the same digest or sent READY for
 * that; or, in the early form, if as many members as a READY needs delivered it or sent ECHO. A member that passed it
 * without naming a digest, because it skipped it, supports every named digest. The first instance that is not included ends
 * the stream.
 */
export function boundaryOf({ committee, rules, claims }: BoundaryOptions): Boundary {
  const { amplify } = committee.quorums;
  const known = claims.filter((claim) => claim !== undefined).map(lookUp);
  const bases = known.map(({ base }) => base).sort((a, b) => b - a);
  // f+1 members have delivered everything below this instance.
  let last = (bases[amplify - 1] ?? 1) - 1;
  const digests = new Map<number, Digest>();
  for (let instance = last + 1; ; instance += 1) {
    const [digest, ...others] = decidedIn(known, instance, rules);
    if (digest === undefined) return { last, digests };
    if (others.length === 0) digests.set(instance, digest);
    last = instance;
  }
}

/**
 * Computes the last instance of each stream whose sender is given up. `ends`: the END of every remaining
 * member, as it was delivered. An END that cannot be read, or whose claims are about other members, claims nothing.
 */
export function boundariesOf(
  committee: Committee,
  rules: Rules,
  limits: Limits,
  givenUp: readonly NodeId[],
  ends: readonly Uint8Array[],
): ReadonlyMap<NodeId, Boundary> {
  const claims = ends.map((end) => claimsOf(end, limits));
  const about = claims.filter(
    (all) => all.length === givenUp.length && all.every(({ sender }) => givenUp.some((id) => id === sender)),
  );
  const boundaries = givenUp.map((id) => {
    const ofSender = about.map((all) => all.find(({ sender }) => sender === id));
    return [id, boundaryOf({ committee, rules, claims: ofSender })] as const;
  });
  return new Map(boundaries);
}

/**
 * One member's report of what it delivered and voted for in an evicted sender's stream, with its votes indexed by
 * instance.
 */
interface IndexedClaim extends Pick<StreamClaim, 'base' | 'delivered'> {
  readonly open: ReadonlyMap<number, OpenClaim>;
}

function lookUp({ base, delivered, open }: StreamClaim): IndexedClaim {
  return { base, delivered, open: new Map(open.map((claim) => [claim.instance, claim])) };
}

interface Support {
  readonly digest: Digest;
  readies: number;
  echoes: number;
}

/**
 * The digests that enough members support in this instance. There is at most one, unless a correct member skipped the
 * instance by its operator's decision: then a correct member has delivered it, with one of these digests. Instances that
 * members skip by themselves were delivered by f+1 correct ones, and no digests are counted.
 */
function decidedIn(claims: readonly IndexedClaim[], instance: number, rules: Rules): readonly Digest[] {
  const supports = new Map<string, Support>();
  const of = (digest: Digest): Support => {
    const key = toHex(digest);
    const support = supports.get(key) ?? { digest, readies: 0, echoes: 0 };
    supports.set(key, support);
    return support;
  };
  let skipped = 0;
  for (const { base, delivered, open } of claims) {
    // `delivered` ends with the digest of instance `base` - 1, so index it from the end.
    const done = delivered[delivered.length - (base - instance)];
    if (instance < base && done === undefined) skipped += 1;
    const { ready = done, echo = done } = open.get(instance) ?? {};
    if (ready !== undefined) of(ready).readies += 1;
    if (echo !== undefined) of(echo).echoes += 1;
  }
  const early = rules.deliverEarly !== undefined;
  const isIn = ({ readies, echoes }: Support): boolean =>
    readies + skipped >= rules.amplify || (early && echoes + skipped >= rules.echo);
  return [...supports.values()].filter(isIn).map(({ digest }) => digest);
}
