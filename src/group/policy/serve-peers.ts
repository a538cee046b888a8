import type { NodeId } from '../../base/committee/committee.ts';
import { thresholdsOf } from '../../base/committee/thresholds.ts';
import { pause } from '../../node/clock.ts';
import type { Node } from '../../node/node.ts';
import type { Decisions } from './decisions.ts';

const POLL_MS = 10;
/** A peer that has just decided too reports that within this time, and then needs no list. */
const OFFER_MS = 150;

const notClosed = (peers: ReturnType<Node['peers']>): string[] =>
  peers.flatMap(({ name, reasonCode }) => (reasonCode === 'shutting-down' ? [] : name));

/**
 * Lets a closing member run on until its own messages are out, and every connected peer has its deliveries, its order and its
 * decisions, but for `timeoutMs` at most. With `waitsForAbsent` it also waits for the other peers.
 *
 * `leftBehind` names the members that are not known to have them, except those that have closed themselves. With
 * `hasUnorderedResult`, no member is known to have all that it needs. `hasUnsent` says that others may never get an own message.
 */
export async function servePeers(
  node: Node,
  decisions: Decisions,
  timeoutMs: number,
  { waitsForAbsent, hasUnorderedResult }: Readonly<Record<'waitsForAbsent' | 'hasUnorderedResult', boolean>>,
): Promise<{ leftBehind: string[]; hasUnsent: boolean }> {
  const { clock } = node.ports;
  const { definition, id: self, member, orderer, publisher, store } = node.current;
  // These include the messages of an earlier run. Those after `drainSeq` belong to rounds, which only running members need.
  const { lastSeq, drainSeq } = publisher;
  const startMs = clock.nowMs();
  /** The lowest undelivered instance of each stream. It is fixed once the deliveries imply this member's order. */
  let bases: readonly number[] | undefined;
  const lacksDeliveries = (peer: NodeId): boolean =>
    bases?.some((base, sender) => base > (member.basesOf(peer)[sender] ?? 1)) ?? true;
  for (;;) {
    const delivered = store.messageCount(self);
    const closed = node.peers().length - notClosed(node.peers()).length;
    // The order may need this member too. Once too many have closed, nothing more is delivered or ordered.
    const isSending =
      closed <= thresholdsOf(definition.committee).absent &&
      (delivered < lastSeq || (drainSeq > 0 && orderer?.isOrdered(self, drainSeq) === false));
    if (!isSending && orderer?.isDelivered !== false) bases ??= member.streams().map(({ base }) => base);
    const behind = node.peers().filter(({ id }) => lacksDeliveries(id) || decisions.mayLack(id));
    const waiting = behind.filter(({ connected }) => connected);
    const isDone = !isSending && waiting.length === 0 && (!waitsForAbsent || notClosed(behind).length === 0);
    const spentMs = clock.nowMs() - startMs;
    if (isDone || spentMs >= timeoutMs || store.failed !== undefined)
      return {
        leftBehind: notClosed(hasUnorderedResult ? node.peers() : behind),
        hasUnsent: isSending || delivered < drainSeq,
      };
    for (const { id } of waiting) if (spentMs >= OFFER_MS && decisions.mayLack(id)) decisions.offerTo(id);
    await pause(clock, Math.min(POLL_MS, Math.ceil(timeoutMs - spentMs)));
  }
}
