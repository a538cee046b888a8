import type { Committee, NodeId } from '../../base/committee/committee.ts';
import type { Limits } from '../../base/committee/limits.ts';
import { TokenBucket } from './token-bucket.ts';

/**
 * The most messages that a correct member sends a peer about one instance: INITIAL or DISPERSAL, two SHARDs,
 * ECHO, READY, DONE, PULL and PAYLOAD. It repeats them on a new link, and on request at most twice a second.
 */
const MESSAGES_PER_INSTANCE = 8;
/**
 * The most payloads that a correct member sends a peer for one instance: the INITIAL, and the response to a
 * PULL.
 */
const PAYLOADS_PER_INSTANCE = 2;
/** Allowance for messages without an instance: STATUS, requests for history, agreements. */
const BASE_MESSAGES_PER_SECOND = 4_096;
/** The largest size of a message apart from its payload, which is that of an agreement's value or a proof. */
const MESSAGE_BYTES = 1_024;
/**
 * The cap on a peer's unused credit, in messages and bytes. It covers what can accumulate in a slow peer's
 * send queue.
 */
const QUEUED_MESSAGES = 524_288;
const QUEUED_BYTES = 67_108_864;

interface MessageUsage {
  readonly messages: TokenBucket;
  readonly bytes: TokenBucket;
  /**
   * How much of the allowance that all peers earn (`#messagesEarned`, `#bytesEarned`) this peer has been
   * credited.
   */
  messagesEarned: number;
  bytesEarned: number;
  over: boolean;
}

/** Options of `MessageRateLimiter`. */
export interface MessageRateLimiterOptions {
  readonly committee: Committee;
  readonly limits: Limits;
  /** Called each time a peer goes from within its limit to over its limit. */
  readonly onOver: (peer: NodeId) => void;
}

/**
 * Rate limiter for all messages of a peer. Correct members send a few messages about each instance, and repeat them on
 * request, so the limit follows the deliveries. The frames of a peer above it are throttled. See `docs/clusters/reference/limits.md`.
 */
export class MessageRateLimiter {
  readonly #options: MessageRateLimiterOptions;
  readonly #messagesPerSecond: number;
  readonly #bytesPerSecond: number;
  readonly #accounts = new Map<NodeId, MessageUsage>();
  #messagesEarned = 0;
  #bytesEarned = 0;

  constructor(options: MessageRateLimiterOptions) {
    const { committee, limits } = options;
    this.#options = options;
    this.#messagesPerSecond = MESSAGES_PER_INSTANCE * committee.n * limits.window + BASE_MESSAGES_PER_SECOND;
    this.#bytesPerSecond =
      PAYLOADS_PER_INSTANCE * limits.bytesPerSender + BASE_MESSAGES_PER_SECOND * MESSAGE_BYTES;
  }

  /** Charges a peer for received messages and their bytes. `nowMs` is monotonic time. */
  heard(peer: NodeId, messages: number, bytes: number, nowMs: number): void {
    const account = this.#account(peer);
    account.messages.spend(messages, nowMs);
    account.bytes.spend(bytes, nowMs);
    if (account.over || !isOver(account, nowMs)) return;
    account.over = true;
    this.#options.onOver(peer);
  }

  /** Credits every peer with the messages and bytes that one delivered instance justifies. */
  delivered(payloadBytes: number): void {
    this.#messagesEarned += MESSAGES_PER_INSTANCE;
    this.#bytesEarned += PAYLOADS_PER_INSTANCE * payloadBytes + MESSAGES_PER_INSTANCE * MESSAGE_BYTES;
  }

  /**
   * Credits every peer for agreement traffic. This member sent `messages` to each peer, and expects about as
   * many back.
   */
  agreed(messages: number): void {
    this.#messagesEarned += 2 * messages;
    this.#bytesEarned += 2 * messages * MESSAGE_BYTES;
  }

  /** Credits a peer for a response of this size that this member has requested. */
  requested(peer: NodeId, bytes: number): void {
    const account = this.#account(peer);
    account.messages.earn(Math.ceil(bytes / MESSAGE_BYTES));
    account.bytes.earn(bytes + MESSAGE_BYTES);
  }

  /** Whether the frames of this peer must wait. */
  isOver(peer: NodeId, nowMs: number): boolean {
    const account = this.#accounts.get(peer);
    if (account?.over !== true) return false;
    this.#creditEarned(account);
    account.over = isOver(account, nowMs);
    return account.over;
  }

  #account(peer: NodeId): MessageUsage {
    let account = this.#accounts.get(peer);
    if (account === undefined) {
      account = {
        messages: new TokenBucket(this.#messagesPerSecond, QUEUED_MESSAGES),
        bytes: new TokenBucket(this.#bytesPerSecond, QUEUED_BYTES),
        messagesEarned: 0,
        bytesEarned: 0,
        over: false,
      };
      this.#accounts.set(peer, account);
    }
    this.#creditEarned(account);
    return account;
  }

  #creditEarned(account: MessageUsage): void {
    account.messages.earn(this.#messagesEarned - account.messagesEarned);
    account.bytes.earn(this.#bytesEarned - account.bytesEarned);
    account.messagesEarned = this.#messagesEarned;
    account.bytesEarned = this.#bytesEarned;
  }
}

function isOver({ messages, bytes }: MessageUsage, nowMs: number): boolean {
  return messages.isOver(nowMs) || bytes.isOver(nowMs);
}
