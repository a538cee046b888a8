import type { ClusterDefinition } from '../../../host/membership/definition/definition.ts';
import type { RecordSync } from '../../sync/record-sync.ts';
import type { BootstrapSession } from '../bootstrap-session.ts';

/**
 * Whether a joining member may begin without the handover: the members' signed statement of where the previous epoch
 * ended. Members that switched under an earlier release have signed none. If too few others can supply it, the member
 * begins anyway, and learns its position in the total order from its peers' ordering votes and checkpoints.
 */
export function mayLearnLater(
  cluster: ClusterDefinition,
  { answered }: BootstrapSession,
  { unaware }: RecordSync,
  hasWaitedLong: boolean,
): boolean {
  if (cluster.record !== undefined) return false;
  const unable = answered.filter((name) => unaware.has(name)).length;
  return unable >= cluster.committee.quorums.adopt || (unable > 0 && hasWaitedLong);
}
