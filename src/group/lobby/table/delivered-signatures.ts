/** Reads the signatures of the next sitting as they are delivered. A signature proves itself, so it needs no place in the order. */

import type { NodeId } from '../../../base/committee/committee.ts';
import type { GroupParts } from '../../parts.ts';
import { decodeTableMessage, type TableMessage } from './messages.ts';

/** Passes on each member's first signature that has no index yet, and perhaps earlier ones, until the group closes. Never rejects. */
export async function readDeliveredSignatures(
  parts: GroupParts,
  onSigned: (senderName: string, message: TableMessage) => void,
): Promise<void> {
  const { deliveries, store } = parts.node.readers;
  const { order } = parts.asks.runner.follower;
  const firstUnordered = Math.max(1, store.firstNumber, order.floorAt(order.length));
  const signers = new Set<NodeId>();
  try {
    const from = deliveries.cursorAt(Math.min(firstUnordered - 1, store.deliveredCount));
    for await (const { sender, senderName, payloads } of deliveries.openBatches({ from, onGap() {} }))
      for (const message of payloads.map(decodeTableMessage)) {
        if (message?.kind !== 'signed' || signers.has(sender)) continue;
        signers.add(sender);
        onSigned(senderName, message);
      }
  } catch {
    // The order has the same signatures, and its reader reports the error.
  }
}
