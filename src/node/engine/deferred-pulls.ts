import type { MemberMessage } from '../../base/codec/message.ts';
import type { NodeId } from '../../base/committee/committee.ts';

/** The longest time for which a payload request is deferred: half a second. */
const DEFERRAL_TICKS_MAX = 10;

/** A message about one instance; here, a request for the instance's payload (PULL). */
type AboutInstance = Extract<MemberMessage, { readonly kind: 'instance' }>;

interface DeferredPull {
  readonly to: NodeId;
  readonly message: AboutInstance;
  ticks: number;
}

/**
 * Defers requests for payloads that appear to be arriving already. Votes overtake a large payload, so a
 * member often learns that an instance is decided while the sender is still transmitting it, and a request
 * would fetch the same bytes twice. Deferring is safe, because the protocol cannot tell it from a slow link.
 * A sender that provokes needless delays slows down its own messages, and the rounds of the order that name them.
 */
export class DeferredPulls {
  readonly #isComing: (sender: NodeId) => boolean;
  readonly #send: (to: NodeId, message: MemberMessage) => void;
  /** The deferred requests, by sender and instance. Only the first request for each payload is kept. */
  readonly #held = new Map<string, DeferredPull>();

  /**
   * `isComing` tells whether a large frame from the given sender is being received or is waiting to be
   * processed.
   */
  constructor(isComing: (sender: NodeId) => boolean, send: (to: NodeId, message: MemberMessage) => void) {
    this.#isComing = isComing;
    this.#send = send;
  }

  /**
   * Whether the message is a request that has to wait. A request to another peer for the same payload is dropped while one
   * waits; the next round repeats it.
   */
  holds(to: NodeId, message: MemberMessage): boolean {
    if (message.kind !== 'instance' || message.body.kind !== 'pull') return false;
    const key = keyOf(message.sender, message.instance);
    if (this.#held.has(key)) return true;
    if (!this.#isComing(message.sender)) return false;
    this.#held.set(key, { to, message, ticks: 0 });
    return true;
  }

  /** Cancels the deferred request for an instance that has been delivered. */
  delivered(sender: NodeId, instance: number): void {
    if (this.#held.size > 0) this.#held.delete(keyOf(sender, instance));
  }

  /** A tick has passed: sends requests that waited long enough, and those whose payload is not arriving. */
  tick(): void {
    for (const [key, held] of this.#held) {
      held.ticks += 1;
      if (held.ticks < DEFERRAL_TICKS_MAX && this.#isComing(held.message.sender)) continue;
      this.#held.delete(key);
      this.#send(held.to, held.message);
    }
  }

  /** Drops the deferred requests that are addressed to `peer`, because its link went down. */
  forget(peer: NodeId): void {
    for (const [key, { to }] of this.#held) if (to === peer) this.#held.delete(key);
  }

  clear(): void {
    this.#held.clear();
  }
}

function keyOf(sender: NodeId, instance: number): string {
  return `${sender}:${instance}`;
}
