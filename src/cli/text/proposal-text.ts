import { visible } from '../../base/visible.ts';
import type { ProposalView } from '../../clusters/member/epochs/changing-node.ts';

const STATES = { open: '', won: ', has won', switching: ', the change has begun' } as const;

/** A proposal in plain words, on several lines. */
export function describeProposal(proposal: ProposalView, votesNeeded: number): string {
  const { shortDigest, epoch, state, proposers, requestedAt, changes, newKeys, votes, reasons } = proposal;
  const by = proposers.length === 0 ? '' : `, proposed by ${proposers.join(', ')}`;
  const claim = `asked for at ${requestedAt.join(', ')} by somebody who claims to be the lost member: compare the whole digest with its operator`;
  const lines = [
    ...(changes.length === 0 ? ['nothing changes but the epoch'] : changes),
    ...newKeys.map(({ name, publicKey }) => `key of ${name}: ${publicKey}`),
    `the proposal's whole digest: ${proposal.digest}`,
    ...(requestedAt.length > 0 && state === 'open' ? [claim] : []),
    `${votes.length} of ${votesNeeded} votes${votes.length === 0 ? '' : `: ${votes.join(', ')}`}`,
    ...reasons,
  ];
  const head = `proposal ${shortDigest}  epoch ${epoch}${by}${STATES[state]}`;
  return [head, ...lines.map((line) => `  ${line}`)].map((line) => visible(line)).join('\n');
}
