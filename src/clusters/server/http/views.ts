import type { NodeId } from '../../../base/committee/committee.ts';
import { notBegun } from '../../../host/platform/errors.ts';
import { sharedPayload } from '../../../node/calls/deliveries.ts';
import type { Delivery, NodeStatus, OrderedDelivery, QuorumcastNode } from '../../host/options/api.ts';
import { requireUtf8 } from './fields.ts';
import { HttpProblem } from './problem.ts';
import type { JsonOf } from './schemas.ts';

/** A delivery as JSON: its payload in base64, and as text if it is valid UTF-8. */
export function deliveryView(delivery: Delivery): JsonOf<'Delivery'> {
  const { sender, senderName, seq, digest, cursor } = delivery;
  const payload = sharedPayload(delivery);
  const base64 = Buffer.from(payload.buffer, payload.byteOffset, payload.byteLength).toString('base64');
  const text = requireUtf8(payload);
  const at = delivery.deliveredAt?.toISOString();
  const about = { sender, senderName, seq, digest, cursor, ...(at === undefined ? {} : { deliveredAt: at }) };
  const view = { ...about, bytes: payload.length, base64 };
  return text === undefined ? view : { ...view, text };
}

/** Like `deliveryView`, with its index in the total order. */
export function orderedView(delivery: OrderedDelivery): JsonOf<'OrderedDelivery'> {
  return { index: delivery.index, ...deliveryView(delivery) };
}

/**
 * Returns the status of a node that has begun its first epoch.
 * @throws QuorumcastError ERR_CLOSED while it waits for its first epoch
 */
export function begunStatus(node: QuorumcastNode): NodeStatus {
  const status = node.status();
  if (status.streams.length === 0) throw notBegun(status.reasons);
  return status;
}

/** The member in a path, by name or by number. @throws HttpProblem 404 */
export function senderOf(node: QuorumcastNode, text: string): NodeId {
  const { streams } = begunStatus(node);
  const found =
    streams.find(({ name }) => name === text) ?? streams.find(({ sender }) => String(sender) === text);
  if (found !== undefined) return found.sender;
  throw new HttpProblem(404, `no member is called "${text.slice(0, 64)}"`, {
    code: 'ERR_NOT_FOUND',
    hint: `the members are ${streams.map(({ name }) => name).join(', ')}`,
  });
}

/** The response for an unknown message. */
export function unknownMessage(status: NodeStatus, sender: NodeId, seq: number): HttpProblem {
  const name = status.streams.find((stream) => stream.sender === sender)?.name ?? String(sender);
  return new HttpProblem(404, `nothing is known here of the message ${name}#${seq}`, {
    code: 'ERR_NOT_FOUND',
    hint: 'it was not broadcast yet, or nothing of it has arrived here',
    retryable: true,
  });
}
