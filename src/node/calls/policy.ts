import type { CodedMessage } from '../../base/codec/message.ts';
import type { NodeId } from '../../base/committee/committee.ts';
import type { AgreementsOptions } from '../../protocol/member/agreements/agreements.ts';
import type { TotalOrder } from '../../protocol/order/total-order.ts';

/** `OrdererOptions` explains each entry. */
export interface OrderingPolicy {
  readonly keepsGaps: boolean;
  readonly hasQuota: boolean;
  readonly delaysDoubling: boolean;
  readonly sharedDoubts: {
    readonly has: (sender: NodeId) => boolean;
    observe(order: TotalOrder, nowMs: number, deadlineMs: number): void;
  };
  readonly slowLeaders: {
    skips(order: TotalOrder): boolean;
    observe(order: TotalOrder, nowMs: number, broadcastMs: number): void;
  };
}

/** A message that was sent under an idempotency key, with the first hexadecimal digits of its digest. */
export interface EarlierUse {
  readonly seq: number;
  readonly digestPrefix: string;
}

/** What a group adds to the rules of its node. A member of a cluster has no policy. */
export interface NodePolicy {
  readonly agreements: Pick<AgreementsOptions, 'ownMax' | 'ownValuesMax' | 'wasDecided'>;
  /** Whether requests for payloads leave without waiting for their sender's frames, with which it could delay them. */
  readonly pullsAtOnce: boolean;
  /** The additional rules of the order. Each call gives them a new state. */
  ordering(): OrderingPolicy;
  /** Whether the member may process a message that a sender sent in its own instance. It is asked last. */
  admits(sender: NodeId, instance: number, body: CodedMessage): boolean;
  /** Called with own messages before they are submitted. @throws QuorumcastError to refuse them */
  checkNew(messages: readonly Uint8Array[]): void;
  /** The message that was sent under an idempotency key which the log has forgotten. @throws QuorumcastError if that is unknown */
  earlierUse(key: string): EarlierUse | undefined;
  /** Called at each tick, with the ticks since the start. A member that rests has only every twentieth. */
  onTick(ticks: number): void;
  /** Called when an instance is delivered durably. */
  onDelivered(): void;
  /** Called when a peer requests this member's messages about the agreement on a topic. */
  onTopicRequest(peer: NodeId, topic: string): void;
  /**
   * Called by `close` once calls and readers have ended, while the protocols still run. Resolves to what is left of
   * `timeoutMs`, and never rejects.
   */
  beforeClose(timeoutMs: number): Promise<number>;
}
