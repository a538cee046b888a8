import type { NodeId } from '../../base/committee/committee.ts';
import { thresholdsOf } from '../../base/committee/thresholds.ts';
import { slowReasons } from './health.ts';
import { STALLED_MS } from './stall-watch.ts';
import { type Inspectable, inspectMessage, limitedReasons, peerViews, streamViews } from './status.ts';

/** Why messages are not delivered, in sentences. */
export function deliveryProblems(node: Inspectable | undefined): readonly string[] {
  const links = node === undefined ? [] : slowReasons(peerViews(node));
  return [...links, ...limitedReasons(node), ...beyondReasons(node), ...stalledReasons(node)];
}

/** Streams whose next messages peers no longer keep, one sentence each. */
function beyondReasons(node: Inspectable | undefined): readonly string[] {
  if (node === undefined) return [];
  const { member, cluster, self } = node;
  const { ids } = cluster.committee;
  const { dropsToSkip, witnesses } = thresholdsOf(cluster.committee);
  const connected = node.links.peers().flatMap((peer) => (peer.connected ? peer.member.id : []));
  const names = (some: readonly NodeId[]): string => some.map((id) => cluster.member(id).name).join(', ');
  return member.streams().flatMap(({ sender, beyond, nextSeq, canSkipTo }) => {
    if (!beyond) return [];
    const without = member.withoutNext(sender);
    const others = ids.filter((id) => id !== self && !without.includes(id));
    const gone = `${names([sender])}#${nextSeq} and later messages are no longer kept by ${names(without)}`;
    if (canSkipTo === undefined && without.length >= dropsToSkip)
      return [`${gone}: skipping to where ${witnesses} of them agree`];
    const waiting = `${gone}: waiting for ${names(others) || 'others'}, which may have them`;
    if (canSkipTo === undefined) return [waiting];
    const command = `continue without them: \`quorumcast skip "${names([sender])}#${canSkipTo}"\``;
    // All remaining members are connected but send nothing: they skipped these messages too, or are faulty.
    if (others.every((id) => connected.includes(id)))
      return [`${gone}, and no connected member sends them: ${command}`];
    return [`${waiting}. If they do not come back, ${command}`];
  });
}

/** Explains stalled streams: the explanation that `trace` gives for their lowest message. */
function stalledReasons(node: Inspectable | undefined): readonly string[] {
  if (node === undefined) return [];
  return streamViews(node).flatMap(({ sender, delivered, waitingMs }) => {
    if (waitingMs <= STALLED_MS) return [];
    return inspectMessage(node, { sender, seq: delivered + 1 })?.explain ?? [];
  });
}
