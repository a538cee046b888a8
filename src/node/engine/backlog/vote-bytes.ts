/** What quotas charge for an instance beside its payload. Members must count alike, so these figures cannot change. */

import type { Members } from '../../calls/members.ts';

/** About what a round of the order, with the instance that begins it, adds to the log of each of `n` members. */
export function roundBytes(n: number): number {
  return (n + 1) * (512 + 8 * n);
}

/** The charge for an instance's votes, and with an order for those of the round that it may begin. */
export function voteBytes({ committee: { n }, ordered }: Pick<Members, 'committee' | 'ordered'>): number {
  return roundBytes(n) / (ordered ? 1 : n + 1);
}
