// Which facts of a node call for its operator. The command line, the metrics and the page agree on this.
import type { ProposalsView, ProposalView } from './epochs.ts';
import type { NodeStatus } from './node.ts';

/** A healthy member on a busy machine misses a deadline now and then. */
const SUSPENSIONS_USUAL = 2;

/** The open proposals that lack votes, and for which this member can vote and has not. */
export function awaitingVote(
  { proposals, votesNeeded }: ProposalsView,
  member: string,
): readonly ProposalView[] {
  return proposals.filter(
    ({ state, votes, givenUp }) =>
      state === 'open' && votes.length < votesNeeded && !votes.includes(member) && !givenUp.includes(member),
  );
}

/** The members that are suspended as leaders of the order, and are away or have been late again and again. */
export function slowLeaders({
  order,
  peers,
}: Pick<NodeStatus, 'peers'> & {
  readonly order?: { readonly leaders: readonly Leader[] } | undefined;
}): readonly Leader[] {
  return (order?.leaders ?? []).filter(
    ({ name, suspendedUntil, suspensions }) =>
      suspendedUntil !== undefined && (suspensions > SUSPENSIONS_USUAL || peers.missing.includes(name)),
  );
}

interface Leader {
  readonly name: string;
  readonly suspendedUntil?: number | undefined;
  readonly suspensions: number;
}
