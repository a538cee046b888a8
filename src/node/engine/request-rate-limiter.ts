import type { MemberMessage } from '../../base/codec/message.ts';
import { encodedBytes } from '../../base/codec/message-codec.ts';
import type { Committee, NodeId } from '../../base/committee/committee.ts';
import type { Limits } from '../../base/committee/limits.ts';
import type { MemberEffect } from '../../protocol/member/effect.ts';
import { reportedAtOnce } from '../../protocol/member/unreported-progress.ts';
import { TokenBucket } from './token-bucket.ts';

/**
 * How many responses per peer and instance are exempt from the rate limit. Correct peers repeat requests,
 * because links break and messages that do not fit into a queue are dropped.
 */
const FREE_RESPONSES = 8;
/**
 * The base allowance of requests per second, whatever the committee and window. It covers the twenty progress
 * reports that a member sends per second.
 */
const BASE_REQUESTS_PER_SECOND = 64;
/**
 * The approximate encoded size in bytes of one ECHO and one READY, when neither is packed together with other votes.
 */
const VOTES_BYTES = 96;
/**
 * The rate-limit cost of a STATUS that reports progress, as a fraction of a request. A STATUS is free if the
 * progress is so large that the protocol requires an immediate report.
 */
const PROGRESS_STATUS_COST = 1 / 8;

/**
 * Counts how often one peer was sent each instance, in a ring of `window` slots per sender. A request for a
 * later instance in the same slot implies that the peer already has the earlier instance.
 */
class AnswerCounts {
  readonly #window: number;
  readonly #bySender = new Map<NodeId, { readonly instances: Float64Array; readonly times: Uint8Array }>();

  constructor(window: number) {
    this.#window = window;
  }

  /** Counts a response. Returns false if the peer has used up its free responses for this instance. */
  isFree(sender: NodeId, instance: number): boolean {
    let { instances, times } = this.#bySender.get(sender) ?? {};
    if (instances === undefined || times === undefined) {
      instances = new Float64Array(this.#window);
      times = new Uint8Array(this.#window);
      this.#bySender.set(sender, { instances, times });
    }
    const place = instance % this.#window;
    const before = instances[place] ?? 0;
    if (before > instance) return false;
    const told = before === instance ? (times[place] ?? 0) : 0;
    instances[place] = instance;
    times[place] = Math.min(told + 1, FREE_RESPONSES);
    return told < FREE_RESPONSES;
  }
}

class RequestUsage {
  readonly questions: TokenBucket;
  readonly bytes: TokenBucket;
  readonly pulls: AnswerCounts;
  readonly ranges: AnswerCounts;
  /** For each sender, the highest base (first undelivered instance) that the peer has reported. */
  readonly bases: Float64Array;
  /**
   * For each sender, the end of the highest range that the peer requested, and the highest instance that it
   * was sent.
   */
  readonly requested: Float64Array;
  readonly given: Float64Array;
  /**
   * For each sender, the number of digests sent to the peer in HASH responses, and the end of the highest
   * such range.
   */
  readonly hashed: Float64Array;
  readonly hashedUntil: Float64Array;
  over = false;

  constructor({ n }: Committee, { window, bytesPerSender }: Limits) {
    this.questions = new TokenBucket(n * window + BASE_REQUESTS_PER_SECOND);
    this.bytes = new TokenBucket(bytesPerSender + n * window * VOTES_BYTES);
    this.pulls = new AnswerCounts(window);
    this.ranges = new AnswerCounts(window);
    this.bases = new Float64Array(n);
    this.requested = new Float64Array(n);
    this.given = new Float64Array(n);
    this.hashed = new Float64Array(n);
    this.hashedUntil = new Float64Array(n);
  }
}

/** Options of `RequestRateLimiter`. */
export interface RequestRateLimiterOptions {
  readonly committee: Committee;
  readonly limits: Limits;
  /** Called each time a peer goes from within its limit to over its limit. */
  readonly onLimited: (peer: NodeId) => void;
}

/**
 * Rate limiter for catch-up requests. The first eight answers per instance are free, so a member catches up at the pace of
 * its links. Further answers count against `bytesPerSender` and the votes of all windows per second; requests without progress
 * count against the size of all windows per second. Bursts of four seconds are allowed. The frames of a peer above a limit wait. See `docs/clusters/reference/limits.md`.
 */
export class RequestRateLimiter {
  readonly #options: RequestRateLimiterOptions;
  readonly #peers = new Map<NodeId, RequestUsage>();

  constructor(options: RequestRateLimiterOptions) {
    this.#options = options;
  }

  /** Whether this peer is over its limit, so that its frames must wait. `nowMs` is monotonic time. */
  isOver(peer: NodeId, nowMs: number): boolean {
    const state = this.#peers.get(peer);
    if (state === undefined) return false;
    state.over = state.over && (state.questions.isOver(nowMs) || state.bytes.isOver(nowMs));
    return state.over;
  }

  /**
   * Charges the peer for a message other than a vote. The cost depends on the effects that the message
   * caused.
   */
  heard(peer: NodeId, message: MemberMessage, effects: readonly MemberEffect[], nowMs: number): void {
    if (message.kind === 'status') {
      const progress = this.#progress(this.#peer(peer), message.bases);
      const isDue = progress >= reportedAtOnce(this.#options.limits) && !message.resync;
      if (!isDue) this.asked(peer, progress > 0 ? PROGRESS_STATUS_COST : 1, nowMs);
      if (message.resync) this.told(peer, bytesTo(peer, effects), nowMs);
    } else if (message.kind === 'history') {
      if (message.body.kind === 'ask') this.asked(peer, 1, nowMs);
    } else if (message.kind === 'closing') {
      this.asked(peer, PROGRESS_STATUS_COST, nowMs);
    } else if (message.kind === 'catch-up') {
      const { kind } = message.body;
      if (
        kind === 'fetch-hash' ||
        (kind === 'fetch' && !this.#requestsNewInstances(this.#peer(peer), effects))
      )
        this.asked(peer, 1, nowMs);
    } else if (message.body.kind === 'pull') {
      if (effects.length === 0) this.asked(peer, 1, nowMs);
      const bytes = bytesTo(peer, effects);
      if (bytes > 0 && !this.isFreePull(peer, message.sender, message.instance))
        this.told(peer, bytes, nowMs);
    }
  }

  /** Charges the peer for this number of requests. */
  asked(peer: NodeId, questions: number, nowMs: number): void {
    this.#spend(peer, this.#peer(peer).questions, questions, nowMs);
  }

  /** Charges the peer for response bytes that are not exempt from the limit. */
  told(peer: NodeId, bytes: number, nowMs: number): void {
    this.#spend(peer, this.#peer(peer).bytes, bytes, nowMs);
  }

  /** Counts a response with this payload, and returns whether the response is exempt from the rate limit. */
  isFreePull(peer: NodeId, sender: NodeId, instance: number): boolean {
    return this.#peer(peer).pulls.isFree(sender, instance);
  }

  /**
   * Counts a retransmission of the messages of this instance, and returns whether it is exempt from the rate
   * limit.
   */
  isFreeRange(peer: NodeId, sender: NodeId, instance: number): boolean {
    return this.#peer(peer).ranges.isFree(sender, instance);
  }

  /**
   * Records a range response that ends at this instance. Returns true, meaning exempt from the rate limit, if
   * no earlier range response to the peer reached that far.
   */
  isNew(peer: NodeId, sender: NodeId, instance: number): boolean {
    const { given } = this.#peer(peer);
    if (instance <= (given[sender] ?? 0)) return false;
    given[sender] = instance;
    return true;
  }

  /**
   * Counts a HASH response with the digests of `from <= instance < until`, and returns whether it is exempt
   * from the rate limit. A peer walks a stream in both directions, so only the total is limited: eight times
   * the stream's length.
   */
  isFreeHash(peer: NodeId, sender: NodeId, from: number, until: number): boolean {
    const { hashed, hashedUntil } = this.#peer(peer);
    const total = (hashed[sender] ?? 0) + until - from;
    const length = Math.max(hashedUntil[sender] ?? 0, until);
    if (total > FREE_RESPONSES * length) return false;
    hashed[sender] = total;
    hashedUntil[sender] = length;
    return true;
  }

  #spend(peer: NodeId, bucket: TokenBucket, amount: number, nowMs: number): void {
    const state = this.#peer(peer);
    bucket.spend(amount, nowMs);
    if (state.over || !bucket.isOver(nowMs)) return;
    state.over = true;
    this.#options.onLimited(peer);
  }

  /** Whether a request for a range asks for delivered instances that the peer has not requested in a range before. */
  #requestsNewInstances({ requested }: RequestUsage, effects: readonly MemberEffect[]): boolean {
    const [range] = effects;
    if (range?.kind !== 'recall-range' || range.until <= range.from) return false;
    const before = requested[range.sender] ?? 0;
    requested[range.sender] = Math.max(before, range.until);
    return range.until > before;
  }

  /**
   * Records the lowest undelivered instances that a peer reports in a STATUS, and returns the largest number of
   * instances by which the peer advanced in any stream.
   */
  #progress({ bases: known }: RequestUsage, bases: readonly number[]): number {
    let most = 0;
    for (const [sender, base] of bases.entries()) {
      const before = known[sender] ?? base;
      if (base <= before) continue;
      most = Math.max(most, base - before);
      known[sender] = base;
    }
    return most;
  }

  #peer(peer: NodeId): RequestUsage {
    const known = this.#peers.get(peer);
    if (known !== undefined) return known;
    const state = new RequestUsage(this.#options.committee, this.#options.limits);
    this.#peers.set(peer, state);
    return state;
  }
}

function bytesTo(peer: NodeId, effects: readonly MemberEffect[]): number {
  let bytes = 0;
  for (const effect of effects)
    if (effect.kind === 'send' && effect.to === peer) bytes += encodedBytes(effect.message);
  return bytes;
}
