// What `status` and `doctor` both report about a running node, each with its remedy.

import { visible } from '../../base/visible.ts';
import type { NodeStatus } from '../../clusters/host/options/api.ts';
import { awaitingVote } from '../../node/calls/attention.ts';
import type { ProposalsView } from '../../node/calls/epochs.ts';
import { USED_TWICE_HINT } from '../../node/calls/health.ts';
import { SKIPPED_HINT } from '../../node/calls/status.ts';
import { orderProblems } from '../../node/engine/ordering/explain.ts';
import { BEHIND_HINT } from '../../node/lag-monitor.ts';
import { count } from '../shell/terminal.ts';
import { reasonsWith } from './reasons.ts';

/** Something that an operator should know of, and what to do about it. */
export interface Trouble {
  readonly message: string;
  readonly hint: string;
  /** Whether the member makes no progress until somebody acts. */
  readonly isBlocking?: boolean;
}

const BEYOND_HINT =
  'start the members that may still have them. If they do not return, `quorumcast status` prints the command that skips these messages';
const ORDER_HINT =
  'no command takes effect meanwhile: ask the operators of the members that are named to run `quorumcast doctor` there';

/** A member that missed a change finds it by asking its peers, which fails if all of them have moved. */
export const NO_PEER: Trouble = {
  message:
    'this member reaches no other: if they run, they may have moved to new addresses while it was away',
  hint: 'then have one of them run `quorumcast cluster fetch --out FILE`, and start this member with that file and its present data directory: `quorumcast service start FILE`, or `quorumcast run --cluster FILE`',
};

/** The ways in which a member is behind the others, or loses messages or links. */
export function progressTroubles(status: NodeStatus): readonly Trouble[] {
  const { streams, skipped, order } = status;
  const beyond = streams.flatMap(({ name, beyond }) => (beyond ? [name] : []));
  const troubles: Trouble[] = orderProblems(order).map((message) => ({
    message,
    hint: ORDER_HINT,
    isBlocking: true,
  }));
  if (beyond.length > 0) {
    const message = `this member lacks messages of ${beyond.join(', ')} that others no longer keep`;
    troubles.push({ message, hint: BEYOND_HINT, isBlocking: true });
  } else {
    for (const { code, text } of reasonsWith(status, 'behind', 'catching-up'))
      troubles.push({
        message: text,
        hint: code === 'catching-up' ? 'wait: it is catching up' : BEHIND_HINT,
      });
  }
  for (const { text } of reasonsWith(status, 'key-used-twice'))
    troubles.push({ message: text, hint: USED_TWICE_HINT });
  const hasLeft = reasonsWith(status, 'left').length > 0;
  const isAlone = status.peers.total > 0 && status.peers.up === 0 && status.switching !== true && !hasLeft;
  const hasRun =
    streams.length > 0 &&
    (status.delivered > 0 || status.cluster.epoch > 1 || 'wrong-epoch' in status.refusals);
  if (isAlone && hasRun && status.cluster.ordered && ['joining', 'degraded'].includes(status.state))
    troubles.push(NO_PEER);
  if (skipped > 0)
    troubles.push({ message: `this member has skipped ${count(skipped, 'message')}`, hint: SKIPPED_HINT });
  return troubles;
}

/** The proposals that wait for the vote of `member`. `view` is undefined if the node reports none. */
export function voteTroubles(view: ProposalsView | undefined, member: string): readonly Trouble[] {
  if (view === undefined) return [];
  return awaitingVote(view, member).map(({ digest, shortDigest, proposers, changes, votes, rules }) => {
    const by =
      proposers.length > 0 ? `of ${proposers.join(', ')}` : 'of somebody who claims to be a lost member';
    const what = changes.join('; ') || 'nothing changes but the epoch';
    const code =
      rules === undefined ? '' : `, and its rules with \`quorumcast rules show ${visible(digest)} --diff\``;
    return {
      message: `proposal ${shortDigest} ${by} waits for the vote of ${member}, with ${votes.length} of ${view.votesNeeded} votes: ${what}`,
      hint: `review it with \`quorumcast cluster proposals\`${code}`,
    };
  });
}
