import type { ProposalsView } from '../../node/calls/epochs.ts';

/** A proposal that has the votes of a quorum, and still cannot take effect. */
export interface StalledProposal {
  readonly summary: string;
  /** The members that it waits for, and what to do about them. */
  readonly reasons: readonly string[];
}

/** Finds the stalled proposals. `view` is undefined if the node reports none. */
export function stalledProposals(view: ProposalsView | undefined): readonly StalledProposal[] {
  if (view === undefined || view.proposals.some(({ state }) => state !== 'open')) return [];
  return view.proposals
    .filter((proposal) => proposal.votes.length >= view.votesNeeded && proposal.reasonCode !== 'signing')
    .map(({ shortDigest, reasons }) => ({
      summary: `proposal ${shortDigest} has enough votes, but has not taken effect`,
      reasons,
    }));
}
