/**
 * When a member of a group uses shards. Members may differ in the option `shards`:
 * `src/group/links/README.md#shards`.
 */

import { thresholdsOf } from '../../base/committee/thresholds.ts';
import type { MemberCoding } from '../../protocol/member/options.ts';
import type { GroupPlan } from '../member/definition.ts';
import type { PeerReports } from './peer-reports.ts';

/** `reports` returns undefined until the member has started. */
export function codingOf(plan: GroupPlan, reports: () => PeerReports | undefined): MemberCoding {
  const { ids } = plan.cluster.committee;
  const { present, witnesses } = thresholdsOf(plan.cluster.committee);
  const peers = ids.filter((id) => id !== plan.self);
  const peersWithShards = (): number => peers.filter((peer) => reports()?.hasShards(peer)).length;
  return {
    // Then more than f correct members have the option, so that every correct member comes to accept shards.
    isSending: () => plan.shards && 1 + peersWithShards() >= present,
    // Liars alone must not get shards decided in a group that has not chosen them.
    isAccepting: () => plan.shards || peersWithShards() >= witnesses,
  };
}
