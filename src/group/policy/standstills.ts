/**
 * Warns of what stops a unanimous group. An ordinary group outvotes a conflict, and stops a member whose storage enough peers refuse.
 * A unanimous one can do neither, and would wait without a word.
 *
 * Limits: one warning of each kind for each member and start.
 */

import type { NodeId } from '../../base/committee/committee.ts';
import type { Node } from '../../node/node.ts';

const CHECK_MS = 2_000;

const HINTS = {
  'stream-conflict':
    'a member lies, or runs twice, and nobody can tell which. The results so far stay valid, but the group cannot go on',
  'storage-refused':
    "this member has lost its storage or uses an old copy, or that peer lies. Start it with the storage that it had, or begin a new group. A member with `storage: 'memory'` cannot start twice",
} as const;

export function watchStandstills(node: Node): void {
  const { definition } = node.current;
  const given = new Set<string>();
  const warnOnce = (code: keyof typeof HINTS, message: string): void => {
    if (given.has(message) || node.state === 'closed') return;
    given.add(message);
    node.reporter.warn({ code, message, hint: HINTS[code] });
  };

  node.addEventListener('peer:refused', ({ detail: { peer, reason, byPeer } }) => {
    if (byPeer && peer !== undefined && (reason === 'state-lost' || reason === 'state-rolled-back'))
      warnOnce('storage-refused', `${definition.member(peer).name} refuses this member's storage`);
  });

  const earlierBases = new Map<NodeId, number>();
  node.ports.clock.every(CHECK_MS, () => {
    for (const sender of definition.committee.ids) {
      const { base, open } = node.member.held(sender);
      if (open > 0 && base === earlierBases.get(sender) && hasConflict(node, sender))
        warnOnce(
          'stream-conflict',
          `members report different contents for a message of ${definition.member(sender).name}`,
        );
      earlierBases.set(sender, base);
    }
  });
}

/** Each member has one ECHO in an instance. Once two differ, no digest can get those of all members. */
function hasConflict(node: Node, sender: NodeId): boolean {
  return node.member
    .open(sender)
    .some(({ view }) => view.values.filter(({ echo }) => echo.have.length > 0).length > 1);
}
