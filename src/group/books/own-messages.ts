/** Sends the messages of rounds, and finds those that an earlier process of this member has sent. */

import { messagesOf } from '../../base/codec/batch.ts';
import type { Digest } from '../../base/crypto/digest.ts';
import { QuorumcastError } from '../../base/quorumcast-error.ts';
import type { FollowerOptions } from './order-follower.ts';

type Member = Pick<FollowerOptions, 'node' | 'plan'>;

/** How long a message waits after the send window had no room for it. */
export const RETRY_MS = 200;

/** Goes past the node, which refuses messages while it drains, and does not hold up `drain`. Resolves once it is stored. */
export function broadcastOfRound({ node }: Member, payload: Uint8Array): Promise<unknown> {
  const { publisher, engine } = node.current;
  const before = publisher.lastSeq;
  const send = (): Promise<unknown> => publisher.broadcast(payload, {});
  const accepted = engine.quota?.overdraw(send) ?? send();
  publisher.excludeFromDrain(publisher.lastSeq - before);
  return accepted;
}

/** Whether a refused message may be accepted after `RETRY_MS`. */
export function isTemporary(error: unknown): boolean {
  return error instanceof QuorumcastError && error.code === 'ERR_BACKLOG_FULL' && error.retryable;
}

/** This member's stored messages that are not delivered here, in their order. */
export function undeliveredMessages(member: Member): Promise<Uint8Array[]> {
  const { store } = member.node;
  const digests = [];
  for (let instance = store.nextInstance?.(member.plan.self) ?? 0; ; instance += 1) {
    const digest = store.proposed?.(instance);
    if (digest === undefined) return messagesIn(member, digests);
    digests.push(digest);
  }
}

/** This member's stored messages that are undelivered, or whose delivery number is at least `fromNumber`, in their order. */
export async function unorderedMessages(member: Member, fromNumber: number): Promise<Uint8Array[]> {
  const { node, plan } = member;
  const { store } = node;
  const instances = new Set<number>();
  for (let seq = store.messageCount(plan.self); seq > 0; seq -= 1) {
    const { instance = 0, number = 0 } = store.find(plan.self, seq) ?? {};
    if (number < Math.max(1, fromNumber)) break;
    instances.add(instance);
  }
  const digests = [...instances]
    .reverse()
    .flatMap((instance) => store.entry(plan.self, instance)?.digest ?? []);
  return [...(await messagesIn(member, digests)), ...(await undeliveredMessages(member))];
}

async function messagesIn({ node, plan }: Member, digests: readonly Digest[]): Promise<Uint8Array[]> {
  const payloads = await Promise.all(digests.map((digest) => node.store.payload(digest)));
  return payloads.flatMap((payload) =>
    payload === undefined ? [] : messagesOf(payload, plan.cluster.limits),
  );
}
