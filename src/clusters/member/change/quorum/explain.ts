// Status texts and errors for epoch changes that need only a quorum of the members (`changes: 'quorum'`).

import { QuorumcastError } from '../../../../host/platform/errors.ts';
import type { ClusterDefinition } from '../../../host/membership/definition/definition.ts';
import type { AwaitedCopy } from './state-copies.ts';

/** Explains why a change waits for these members of the next epoch. */
export function tooFewRunning({ epoch, committee }: ClusterDefinition, away: readonly string[]): string {
  const some = committee.f === 0 ? '' : `${away.length - committee.f} of `;
  return `epoch ${epoch} needs ${committee.quorums.correct} running members, so the change waits for ${some}${away.join(', ')}; commands continue meanwhile`;
}

/** Explains why a change waits for a state. */
export function stillCopying({ machine, lacking, leaving }: AwaitedCopy): string {
  return `the change removes ${leaving.join(', ')}, so it waits for ${lacking.join(', ')} to fetch the state "${machine}"; commands continue meanwhile`;
}

/** What operators can do about a change that waits for a state. */
export function copyRemedy({ machine }: AwaitedCopy): string {
  return `their status shows how far they are; if one of these members is lost or lies, vote for \`cluster propose --give-up NAME\` instead, which may lose the state, or drop it with --without-machine ${machine}`;
}

/** The error for calls that wait for messages from `from` on, which the change to `next` could not carry over. */
export function droppedError(next: ClusterDefinition, from: number, isRemoved: boolean): QuorumcastError {
  const why = isRemoved
    ? 'which removes this member'
    : `whose longest message has ${next.limits.payloadBytes} bytes`;
  return new QuorumcastError(
    isRemoved ? 'ERR_CLOSED' : 'ERR_PAYLOAD_TOO_LARGE',
    `the messages of this member from number ${from} on were not ordered before epoch ${next.epoch}, ${why}`,
    {
      hint: `those messages are dropped: send them again${isRemoved ? ' through another member' : ''}; \`epochs().dropped\` lists the accepted ones`,
      // The failed call may have had an effect: if it submitted several messages, the first ones may be ordered.
      definite: false,
    },
  );
}

/** The error for calls that wait for messages which the others have ordered, and which this removed member cannot fetch. */
export function orderedElsewhere(epoch: number): QuorumcastError {
  return new QuorumcastError(
    'ERR_CLOSED',
    `this member left the cluster with epoch ${epoch}, before its message was ordered here`,
    {
      hint: 'the other members have ordered the message: read it there',
      definite: false,
    },
  );
}

export function divergedFromHandover(epoch: number): QuorumcastError {
  return new QuorumcastError(
    'ERR_DIVERGED',
    `the order of this member contradicts the handover of epoch ${epoch}`,
    {
      hint: 'do not trust what it has ordered; keep its data directory for inspection, and bring the member back as one that lost its disk',
    },
  );
}

export function numberUsedBefore(epoch: number, seq: number): QuorumcastError {
  return new QuorumcastError(
    'ERR_STATE_LOST',
    `epoch ${epoch} has ordered another message of this member as number ${seq}: this data directory is not the one that it used last`,
    {
      hint: 'the messages that were accepted with this directory are ordered nowhere. Start with the right directory, or see docs/clusters/guides/operations.md, "A member lost its disk"',
    },
  );
}

/** The error for a definition that is handed in after the epoch has ended with another one. */
export function endedWith(winner: ClusterDefinition, next: ClusterDefinition): QuorumcastError {
  return new QuorumcastError(
    'ERR_CLUSTER_MISMATCH',
    `${next.shortDigest} comes too late: ${winner.shortDigest} has won epoch ${winner.epoch}`,
    {
      hint: 'make the change again once that epoch has begun',
    },
  );
}
