import type { MemberMessage } from '../../base/codec/message.ts';
import { encodedBytes } from '../../base/codec/message-codec.ts';
import type { Committee, NodeId } from '../../base/committee/committee.ts';
import type { Limits } from '../../base/committee/limits.ts';
import type { MemberEffect } from '../../protocol/member/effect.ts';
import { reportedAtOnce } from '../../protocol/member/member.ts';
import { TokenBucket } from './token-bucket.ts';

/** Free answers per peer and instance, because links break, and messages that do not fit are dropped. */
const TELLS_FREE = 8;
/** Least number of allowed requests per second, for any committee and window: a member reports its progress twenty times. */
const QUESTIONS_LEAST = 64;
/** Approximate length of an ECHO and a READY in separate runs. */
const VOTES_BYTES = 96;
/** A STATUS that reports progress counts as this part of a request, and not at all if there is so much that it is due at once. */
const NEWS = 1 / 8;

/**
 * How often a peer received each instance of a window, by sender. A request for a later instance in the same place means
 * that it has the earlier one.
 */
class AnswerCounts {
  readonly #window: number;
  readonly #bySender = new Map<NodeId, { readonly instances: Float64Array; readonly times: Uint8Array }>();

  constructor(window: number) {
    this.#window = window;
  }

  /** Counts an answer. False if there were too many. */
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
    times[place] = Math.min(told + 1, TELLS_FREE);
    return told < TELLS_FREE;
  }
}

class RequestUsage {
  readonly questions: TokenBucket;
  readonly bytes: TokenBucket;
  readonly pulls: AnswerCounts;
  readonly ranges: AnswerCounts;
  /** By sender: the highest base that it reported. */
  readonly bases: Float64Array;
  /** By sender: the end of the highest range that it requested, and the highest instance that it received in one. */
  readonly requested: Float64Array;
  readonly given: Float64Array;
  /** By sender: how many digests it received in HASH answers, and the end of the highest one. */
  readonly hashed: Float64Array;
  readonly hashedUntil: Float64Array;
  over = false;

  constructor({ n }: Committee, { window, bytesPerSender }: Limits) {
    this.questions = new TokenBucket(n * window + QUESTIONS_LEAST);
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
  /** The peer has exceeded its limit. Called each time that begins. */
  readonly onLimited: (peer: NodeId) => void;
}

/**
 * Rate limiter for catch-up requests. The first eight answers per instance are free, so a member catches up at the pace of
 * its links. Further answers count against `bytesPerSender` and the votes of all windows per second; requests without progress
 * count against the size of all windows per second. Bursts of four seconds are allowed. The frames of a peer above a limit wait. See `docs/reference/limits.md`.
 */
export class RequestRateLimiter {
  readonly #options: RequestRateLimiterOptions;
  readonly #peers = new Map<NodeId, RequestUsage>();

  constructor(options: RequestRateLimiterOptions) {
    this.#options = options;
  }

  /** Whether the requests of this peer must wait. `nowMs`: of a monotonic clock. */
  isOver(peer: NodeId, nowMs: number): boolean {
    const state = this.#peers.get(peer);
    if (state === undefined) return false;
    state.over = state.over && (state.questions.isOver(nowMs) || state.bytes.isOver(nowMs));
    return state.over;
  }

  /** Counts a message other than a vote, by its effects. */
  heard(peer: NodeId, message: MemberMessage, effects: readonly MemberEffect[], nowMs: number): void {
    if (message.kind === 'status') {
      const progress = this.#progress(this.#peer(peer), message.bases);
      const isDue = progress >= reportedAtOnce(this.#options.limits) && !message.resync;
      if (!isDue) this.asked(peer, progress > 0 ? NEWS : 1, nowMs);
      if (message.resync) this.told(peer, bytesTo(peer, effects), nowMs);
    } else if (message.kind === 'history') {
      if (message.body.kind === 'ask') this.asked(peer, 1, nowMs);
    } else if (message.kind === 'closing') {
      this.asked(peer, NEWS, nowMs);
    } else if (message.kind === 'catch-up') {
      const { kind } = message.body;
      if (kind === 'fetch-hash' || (kind === 'fetch' && !this.#goesOn(this.#peer(peer), effects)))
        this.asked(peer, 1, nowMs);
    } else if (message.body.kind === 'pull') {
      if (effects.length === 0) this.asked(peer, 1, nowMs);
      const bytes = bytesTo(peer, effects);
      if (bytes > 0 && !this.isFreePull(peer, message.sender, message.instance))
        this.told(peer, bytes, nowMs);
    }
  }

  /** Counts requests. */
  asked(peer: NodeId, questions: number, nowMs: number): void {
    this.#spend(peer, this.#peer(peer).questions, questions, nowMs);
  }

  /** Counts bytes that were sent to the peer in addition to the free ones. */
  told(peer: NodeId, bytes: number, nowMs: number): void {
    this.#spend(peer, this.#peer(peer).bytes, bytes, nowMs);
  }

  /** Whether this payload is free for the peer. Counts it. */
  isFreePull(peer: NodeId, sender: NodeId, instance: number): boolean {
    return this.#peer(peer).pulls.isFree(sender, instance);
  }

  /** Whether a full answer about this instance is free. Counts it. */
  isFreeRange(peer: NodeId, sender: NodeId, instance: number): boolean {
    return this.#peer(peer).ranges.isFree(sender, instance);
  }

  /** Whether a range that ends with this instance is free: the peer has not received instances up to it before. Counts it. */
  isNew(peer: NodeId, sender: NodeId, instance: number): boolean {
    const { given } = this.#peer(peer);
    if (instance <= (given[sender] ?? 0)) return false;
    given[sender] = instance;
    return true;
  }

  /**
   * Whether a HASH with the digests of `from <= instance < until` is free. A peer walks a stream back and forth, so only the total
   * counts: eight times the stream's length. Counts it.
   */
  isFreeHash(peer: NodeId, sender: NodeId, from: number, until: number): boolean {
    const { hashed, hashedUntil } = this.#peer(peer);
    const total = (hashed[sender] ?? 0) + until - from;
    const length = Math.max(hashedUntil[sender] ?? 0, until);
    if (total > TELLS_FREE * length) return false;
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
  #goesOn({ requested }: RequestUsage, effects: readonly MemberEffect[]): boolean {
    const [range] = effects;
    if (range?.kind !== 'recall-range' || range.until <= range.from) return false;
    const before = requested[range.sender] ?? 0;
    requested[range.sender] = Math.max(before, range.until);
    return range.until > before;
  }

  /** By how many instances it is further in one stream than it was; the most of any. */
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
