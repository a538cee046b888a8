import type { NodeId } from '../../base/committee/committee.ts';
import { pause } from '../../node/clock.ts';
import type { Node } from '../../node/node.ts';
import type { Decisions } from './decisions.ts';

const POLL_MS = 10;
/** A peer that has just decided too reports that within this time, and then needs no list. */
const OFFER_MS = 150;

const notClosed = (peers: ReturnType<Node['peers']>): string[] =>
  peers.flatMap(({ name, reasonCode }) => (reasonCode === 'shutting-down' ? [] : name));

/**
 * Lets a closing member run on until every connected peer has its deliveries, its order and its decisions, but for `timeoutMs` at
 * most. With `waitsForAbsent` it also waits for the other peers. Resolves to the names of the members that are not known to have
 * them, except those that have closed themselves. With `hasUnorderedResult`, no member is known to have all that it needs.
 */
export async function servePeers(
  node: Node,
  decisions: Decisions,
  timeoutMs: number,
  { waitsForAbsent, hasUnorderedResult }: Readonly<Record<'waitsForAbsent' | 'hasUnorderedResult', boolean>>,
): Promise<string[]> {
  const { clock } = node.ports;
  const { member, orderer, store } = node.current;
  const startMs = clock.nowMs();
  /** The lowest undelivered instance of each stream. It is fixed once the deliveries imply this member's order. */
  let bases: readonly number[] | undefined;
  const lacksDeliveries = (peer: NodeId): boolean =>
    bases?.some((base, sender) => base > (member.basesOf(peer)[sender] ?? 1)) ?? true;
  for (;;) {
    if (orderer?.isDelivered !== false) bases ??= member.streams().map(({ base }) => base);
    const behind = node.peers().filter(({ id }) => lacksDeliveries(id) || decisions.mayLack(id));
    const waiting = behind.filter(({ connected }) => connected);
    const isDone = waiting.length === 0 && (!waitsForAbsent || notClosed(behind).length === 0);
    const spentMs = clock.nowMs() - startMs;
    if (isDone || spentMs >= timeoutMs || store.failed !== undefined)
      return notClosed(hasUnorderedResult ? node.peers() : behind);
    for (const { id } of waiting) if (spentMs >= OFFER_MS && decisions.mayLack(id)) decisions.offerTo(id);
    await pause(clock, Math.min(POLL_MS, Math.ceil(timeoutMs - spentMs)));
  }
}
