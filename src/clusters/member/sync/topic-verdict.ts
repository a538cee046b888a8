// Whether an earlier epoch may have decided a topic, by what members say of it: docs/design/agreement.md#passing-topics-on.

import { QuorumcastError } from '../../../host/platform/errors.ts';
import { isRemovedBy } from '../../host/membership/definition/approvals.ts';
import type { ClusterDefinition } from '../../host/membership/definition/definition.ts';

/** What a member says of a topic, if not a `denial`. */
export const SAYS = {
  holds: 0x80,
  /** It lacks the topic, and has all that were decided before this epoch. */
  fresh: 0x81,
  /** It lacks the topic, and may lack others that were decided before the previous epoch. */
  unsure: 0x82,
} as const;
/** The bit of a denial that says that a leaver has named the topic. */
export const LISTED = 0x40;
/** In a denial, this number stands for all leavers. */
const LEAVERS_MAX = 0x3f;

/** A witness lacks the topic, and so do all but `leavers` of those that left. `isListed` if one of those has named it. */
export function denial(leavers: number, isListed: boolean): number {
  return Math.min(leavers, LEAVERS_MAX) | (isListed ? LISTED : 0);
}

/** The numbers of one change of members. */
export interface Succession {
  /** The members of both epochs. */
  readonly witnesses: readonly string[];
  /** The members of only the earlier one. */
  readonly leavers: readonly string[];
  readonly fBefore: number;
  readonly fAfter: number;
}

export function successionOf(before: ClusterDefinition, after: ClusterDefinition): Succession {
  const names = before.members.map(({ name }) => name);
  return {
    witnesses: names.filter((name) => !isRemovedBy(after, name)),
    leavers: names.filter((name) => isRemovedBy(after, name)),
    fBefore: before.committee.f,
    fAfter: after.committee.f,
  };
}

/** The most witnesses that may lie. With an f of 0 all hold each decided topic, so a minority of them can be outvoted. */
function liarsIn({ witnesses, fBefore, fAfter }: Succession): number {
  return Math.min(fAfter, fBefore > 0 ? fBefore : Math.max(0, Math.floor((witnesses.length - 1) / 2)));
}

/**
 * Judges one topic by what members have said, including `self`. Undefined while that proves nothing, and witnesses have yet to
 * answer. Those in `excused` are not waited for.
 */
export function verdictOf(
  succession: Succession,
  said: ReadonlyMap<string, number>,
  self: string,
  excused: readonly string[] = [],
): 'used' | 'fresh' | undefined {
  const { witnesses, leavers, fBefore, fAfter } = succession;
  const liars = liarsIn(succession);
  const heard = witnesses.flatMap((name) => said.get(name) ?? []);
  const isProved = (word: number): boolean =>
    said.get(self) === word ||
    heard.filter((one) => one === word).length > liars ||
    [...said.values()].filter((one) => one === word).length > fAfter;
  if (isProved(SAYS.holds)) return 'used';
  if (isProved(SAYS.fresh)) return 'fresh';

  const leaversBy = (word: number | undefined): number | undefined => {
    if (word === SAYS.fresh) return 0;
    // With an f of 0, no leaver has lied.
    if (word === undefined || word >= (fBefore === 0 ? LISTED : SAYS.holds)) return undefined;
    return (word & LEAVERS_MAX) === LEAVERS_MAX ? leavers.length : word & LEAVERS_MAX;
  };
  const denials = heard.flatMap((word) => leaversBy(word) ?? []).sort((a, b) => a - b);
  // One of these lowest numbers is a correct member's.
  const vouched = denials[liars];
  if (vouched !== undefined) {
    const own = witnesses.includes(self) ? leaversBy(said.get(self)) : undefined;
    const holdersMax = witnesses.length - denials.length + Math.min(leavers.length, vouched, own ?? vouched);
    if (holdersMax <= fBefore || fBefore === 0) return 'fresh';
  }
  if (witnesses.some((name) => !said.has(name) && !excused.includes(name))) return undefined;
  return heard.some((word) => word === SAYS.holds || (word < SAYS.holds && word & LISTED)) ? 'used' : 'fresh';
}

/**
 * The refusal of a change that keeps too few members to tell used topics from a liar's inventions. Evicted members count as the faulty
 * ones.
 */
export function tooFewWitnessesError(
  before: ClusterDefinition,
  next: ClusterDefinition,
): QuorumcastError | undefined {
  const succession = successionOf(before, next);
  const liars = liarsIn(succession);
  const need = (before.changes === 'quorum' ? succession.fBefore : liars) + liars + 1;
  const removable = before.members.length - need;
  const leaving = succession.leavers.filter((name) => !next.givenUp.includes(name));
  if (leaving.length <= removable) return undefined;
  return new QuorumcastError(
    'ERR_CLUSTER_MISMATCH',
    `${next.shortDigest} removes ${leaving.join(', ')}, but ${need} members must stay to pass on the topics that \`agree\` has used`,
    { hint: `remove at most ${removable} in this change, and the rest in a later one` },
  );
}

/**
 * Refuses a change that removes members while more than f are `old`: of an earlier release, which passes no topics on. Only they know
 * whether they have any.
 * @throws QuorumcastError ERR_CLUSTER_MISMATCH
 */
export function requireEnoughUpgraded(
  before: ClusterDefinition,
  next: ClusterDefinition,
  old: readonly string[],
): void {
  const { leavers, fBefore } = successionOf(before, next);
  const counted = old.filter((name) => !next.givenUp.includes(name));
  if (leavers.length === 0 || counted.length <= fBefore) return;
  throw new QuorumcastError(
    'ERR_CLUSTER_MISMATCH',
    `${next.shortDigest} removes ${leavers.join(', ')}, but too many members run an earlier release, which cannot pass on the topics of \`agree\``,
    {
      hint: `first upgrade ${counted.join(', ')} in place, with the same data directory; give up a lost member with --give-up NAME`,
    },
  );
}
