import { toHex } from '../../../../base/bytes.ts';
import { isRemovedBy } from '../../../host/membership/definition/approvals.ts';
import type { ClusterDefinition } from '../../../host/membership/definition/definition.ts';

/**
 * Earlier releases accepted changes that keep fewer than f+1 members, so that no f+1 can say where the epoch begins. For such an
 * epoch this returns the members that stayed, whose unanimous word must do. `definitionOf` finds a definition by its digest.
 */
export function soleWitnesses(
  next: ClusterDefinition,
  definitionOf: (digest: string) => ClusterDefinition | undefined,
): readonly string[] | undefined {
  const before = next.previous && definitionOf(toHex(next.previous));
  if (before?.changes !== 'all' || next.recovered !== undefined) return undefined;
  const staying = before.members.map(({ name }) => name).filter((name) => !isRemovedBy(next, name));
  return staying.length > 0 && staying.length < next.committee.quorums.adopt ? staying : undefined;
}
