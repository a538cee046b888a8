// A member that is started with the next definition puts it into effect as `changeEpoch` does, once it can make the same checks.
import { isError } from '../../../base/realm.ts';
import { follows } from '../../../proof/definition.ts';
import { isRemovedBy } from '../../host/membership/definition/approvals.ts';
import type { ClusterDefinition } from '../../host/membership/definition/definition.ts';
import type { Logger } from '../../host/options/api.ts';
import type { ClusterNode } from '../epochs/internals.ts';
import type { EpochManager } from './epoch-manager.ts';

const RETRY_MS = 250;
/** How long the file waits for the reports of members that are away. */
const PATIENCE_MS = 10_000;

/** Whether a check of this change needs a running node: the states and releases that peers report, or its own topics. */
export function needsChecks(now: ClusterDefinition, next: ClusterDefinition): boolean {
  const leaves = (name: string): boolean => isRemovedBy(next, name) && !next.givenUp.includes(name);
  return (
    (now.ordered && next.orderVersion > now.orderVersion) || now.members.some(({ name }) => leaves(name))
  );
}

/** Repeats the attempt while it is refused, until a change begins or the node closes. Call it after `manager.ready`. */
export function acceptOnceChecked(
  node: ClusterNode,
  manager: EpochManager,
  next: ClusterDefinition,
  logger: Logger | undefined,
): void {
  const { clock } = node.ports;
  const untilMs = clock.nowMs() + PATIENCE_MS;
  const isHeard = ({ name }: { readonly name: string }): boolean =>
    name === node.name || next.givenUp.includes(name) || node.inventory.lastOf(name) !== undefined;
  const attempt = async (): Promise<void> => {
    const { cluster, closing, accepted } = manager;
    const refused = manager.refusedFile;
    if (closing || accepted !== undefined || !follows(cluster, next)) {
      manager.refusedFile = undefined;
      return;
    }
    try {
      if (clock.nowMs() >= untilMs || !cluster.ordered || cluster.members.every(isHeard))
        await manager.accept(next);
    } catch (error) {
      const { message, hint = 'try `quorumcast cluster switch`' } = Object(isError(error) ? error : {});
      manager.refusedFile = `the file of epoch ${next.epoch} waits: ${message}; ${hint}`;
      if (manager.refusedFile !== refused) logger?.warn('epoch.file-waits', { message, hint });
    }
    clock.after(RETRY_MS, () => void attempt(), false);
  };
  void attempt();
}
