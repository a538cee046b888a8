import { bytesEqual } from '../../base/bytes.ts';
import type { CodedMessage, MemberMessage } from '../../base/codec/message.ts';
import { encodedBytes } from '../../base/codec/message-codec.ts';
import type { NodeId } from '../../base/committee/committee.ts';
import type { Digest } from '../../base/crypto/digest.ts';
import type { Stored } from '../../protocol/member/coding.ts';
import type { MemberEffect } from '../../protocol/member/effect.ts';
import { NO_HASH } from '../../protocol/member/hash-poll.ts';
import { StoredRange } from '../../protocol/member/stored-range.ts';
import type { LengthStatement } from '../../protocol/stream/pull-schedule.ts';
import type { Store } from '../log/store.ts';
import type { Clock } from './clock.ts';
import { type Coroutine, parked, run, wait } from './coroutine.ts';
import { READS_MAX, ReadAhead } from './read-ahead.ts';
import type { RequestRateLimiter } from './request-rate-limiter.ts';

/** A lagging peer's request about delivered instances, which is served from the store. */
export type RecallEffect = Extract<MemberEffect, { readonly kind: `recall${string}` }>;

/** The part of the links that a catch-up server uses. */
export interface CatchUpLinks {
  queuedBytes(peer: NodeId): number;
  /**
   * For links with a bounded send queue: the queue size up to which one more response fits and still leaves
   * room for other messages.
   */
  readonly busyBytes?: number | undefined;
}

/** The rate limiter that decides what a peer may receive, and how often. */
export type CatchUpRateLimiter = Pick<
  RequestRateLimiter,
  'isFreeHash' | 'isFreePull' | 'isFreeRange' | 'isNew' | 'isOver' | 'told'
>;

/** While more than this is queued on a link, no further answers are read from the store. */
const LINK_BYTES_BUSY = 4_194_304;

/** Options of `CatchUpServer`. */
export interface CatchUpServerOptions {
  readonly peer: NodeId;
  readonly self: NodeId;
  /** Whether a delivery here proves that the peer has stored the payload. */
  readonly peerHasPayloads?: boolean;
  readonly store: Pick<
    Store,
    'entry' | 'said' | 'firstInstance' | 'payload' | 'payloadBytes' | 'runningHash'
  >;
  /** Looks up message counts, including those of earlier epochs. */
  readonly reading: Pick<Store, 'messagesBefore'>;
  /**
   * For each sender, the instance at which this member resumed after it last skipped ahead. A request that was queued
   * before the skip is checked against this map, so that a skipped instance is never reported as delivered and
   * trimmed.
   */
  readonly skippedTo?: ReadonlyMap<NodeId, number>;
  readonly links: CatchUpLinks;
  /** Rebuilds protocol messages from stored payloads, which may have been broadcast whole or in shards. */
  readonly stored: Stored;
  /** The statement of a stored payload's length that must precede a vote for it on the present link, if any. */
  readonly statementOf?: (digest: Digest) => LengthStatement | undefined;
  /** Queues one message for the peer. The caller must flush it. */
  readonly send: (peer: NodeId, message: MemberMessage) => void;
  readonly onError: (error: unknown) => void;
  /** Called once per link if the peer needs deliveries that were dropped. */
  readonly onBeyond: () => void;
  /** Number of requests that a correct peer may have open at a time. */
  readonly queueMax: number;
  /**
   * Called when the peer exceeds `queueMax`. The caller must close the link, because the peer repeats dropped
   * requests only on a new link.
   */
  readonly onOverflow: () => void;
  readonly limiter: CatchUpRateLimiter;
  readonly clock: Pick<Clock, 'nowMs'>;
}

/**
 * Serves one lagging peer's catch-up requests from the store. Responses are read only as fast as the link
 * sends them, so memory use does not depend on how far behind the peer is.
 */
export class CatchUpServer {
  readonly #options: CatchUpServerOptions;
  readonly #queue: RecallEffect[] = [];
  readonly #reader: ReadAhead;
  #running = false;
  #generation = 0;
  #beyond = false;
  #wake: (() => void) | undefined;

  constructor(options: CatchUpServerOptions) {
    this.#options = options;
    this.#reader = new ReadAhead(options.store);
  }

  /** Queues a request. Requests are answered in order. */
  add(effect: RecallEffect): void {
    if (this.#queue.length >= this.#options.queueMax) {
      this.#options.onOverflow();
      return;
    }
    this.#queue.push(effect);
    if (this.#running) return;
    this.#running = true;
    run(
      this.#run(),
      () => {
        this.#running = false;
      },
      (error: unknown) => {
        this.#running = false;
        this.#options.onError(error);
      },
    );
  }

  /** Resumes a paused response. Called when the link's send queue drains, and on every tick. */
  drained(): void {
    this.#wake?.();
  }

  /** Discards all pending requests. Called when the link goes down or is replaced. */
  reset(): void {
    this.#queue.length = 0;
    this.#reader.clear();
    this.#generation += 1;
    this.#beyond = false;
    this.#wake?.();
  }

  *#run(): Coroutine<void> {
    for (let effect = this.#queue.shift(); effect !== undefined; effect = this.#queue.shift()) {
      if (effect.kind === 'recall-payload') yield* this.#answerPayload(effect);
      else if (effect.kind === 'recall-count') yield* this.#answerCount(effect);
      else if (effect.kind === 'recall-range') yield* this.#answerFetch(effect);
      else if (effect.kind === 'recall-hash') yield* this.#answerHash(effect);
      else if (effect.kind === 'recall-said') this.#answerSaid(effect);
      else if (effect.kind === 'recall-vouched') yield* this.#answerVouched(effect);
      else yield* this.#answerRange(effect);
    }
    this.#reader.clear();
  }

  *#answerRange(effect: Extract<RecallEffect, { readonly kind: 'recall' }>): Coroutine<void> {
    const { sender, from, until, full, lacking } = effect;
    const generation = this.#generation;
    const first = this.#options.store.firstInstance(sender);
    if (from < first) this.#reportTrimmed(sender, from, lacking);
    for (let instance = from; instance < until && generation === this.#generation; instance += 1) {
      const entry = this.#options.store.entry(sender, instance);
      if (entry === undefined) {
        // The instance has been trimmed from the log. If that happened during this loop, tell the peer now.
        if (instance >= first) this.#reportTrimmed(sender, instance, lacking);
        continue;
      }
      const free = this.#options.limiter.isFreeRange(this.#options.peer, sender, instance);
      if (!free) yield* this.#waitForRateLimit();
      if (generation !== this.#generation) return;
      const said: CodedMessage[] = [];
      // Omit the ECHO once the payload is trimmed, because an ECHO promises that this member can supply the
      // payload.
      const more = full && instance >= first;
      if (more && sender === this.#options.self && this.#options.peerHasPayloads !== true)
        said.push(...(yield* this.#openingMessages(effect, instance, entry.digest)));
      if (generation !== this.#generation) return;
      const statement = sender === this.#options.self ? undefined : this.#options.statementOf?.(entry.digest);
      if (statement !== undefined) said.push(statement);
      if (more && entry.echo !== undefined) said.push({ kind: 'echo', digest: entry.echo });
      said.push({ kind: 'done', digest: entry.digest });
      for (const body of said) this.#say(sender, instance, body, free);
    }
  }

  /**
   * Rebuilds the messages that started one of this member's own instances. Empty if the payload was trimmed.
   */
  *#openingMessages(
    { sender, until }: Extract<RecallEffect, { readonly kind: 'recall' }>,
    instance: number,
    digest: Digest,
  ): Coroutine<readonly CodedMessage[]> {
    const payload = yield* wait(this.#reader.payload(digest, this.#delivered(sender, instance + 1, until)));
    yield* this.#waitForLinkRoom();
    if (payload !== undefined)
      return this.#options.stored.beginning(instance, digest, payload, this.#options.peer);
    this.#reportTrimmed(sender, instance);
    return [];
  }

  *#answerPayload(effect: Extract<RecallEffect, { readonly kind: 'recall-payload' }>): Coroutine<void> {
    const { sender, instance, digest, lacking } = effect;
    const entry = this.#options.store.entry(sender, instance);
    if (entry === undefined) this.#reportTrimmed(sender, instance, lacking);
    if (entry === undefined || !bytesEqual(entry.digest, digest)) return;
    const generation = this.#generation;
    const free = this.#options.limiter.isFreePull(this.#options.peer, sender, instance);
    if (!free) yield* this.#waitForRateLimit();
    if (generation !== this.#generation) return;
    const payload = yield* wait(this.#reader.payload(entry.digest, this.#requested()));
    yield* this.#waitForLinkRoom();
    if (payload === undefined) this.#reportTrimmed(sender, instance, lacking);
    else if (generation === this.#generation) {
      this.#say(sender, instance, { kind: 'payload', payload }, free);
    }
  }

  /** Sends the digests of a range, then its payloads as fast as the link takes them. */
  *#answerFetch(effect: Extract<RecallEffect, { readonly kind: 'recall-range' }>): Coroutine<void> {
    const { sender, from, until } = effect;
    const generation = this.#generation;
    const range = new StoredRange(effect.bytes);
    for (let instance = from; instance < until; instance += 1) {
      const entry = this.#options.store.entry(sender, instance);
      if (entry === undefined || !range.add(entry.digest, this.#options.store.payloadBytes(entry.digest)))
        break;
    }
    const free = this.#options.limiter.isNew(this.#options.peer, sender, from + range.digests.length - 1);
    if (!free) yield* this.#waitForRateLimit();
    if (generation !== this.#generation) return;
    this.#send({ kind: 'catch-up', sender, instance: from, body: range.message }, free);
    if (range.bytes === 0) return;
    for (const [index, digest] of range.digests.entries()) {
      const next = range.digests.slice(index + 1, index + 1 + READS_MAX);
      const payload = yield* wait(this.#reader.payload(digest, next));
      yield* this.#waitForLinkRoom();
      if (payload === undefined || generation !== this.#generation) return;
      this.#say(sender, from + index, { kind: 'payload', payload }, free);
    }
  }

  /**
   * Responds with the running hash at the start of a range and all digests in the range, or with `NO_HASH` if
   * any of them is unknown.
   */
  *#answerHash({
    sender,
    from,
    until,
  }: Extract<RecallEffect, { readonly kind: 'recall-hash' }>): Coroutine<void> {
    const generation = this.#generation;
    const free = this.#options.limiter.isFreeHash(this.#options.peer, sender, from, until);
    if (!free) yield* this.#waitForRateLimit();
    yield* this.#waitForLinkRoom();
    if (generation !== this.#generation) return;
    const hash = this.#options.store.runningHash?.(sender, from);
    const range = new StoredRange(0);
    if (hash !== undefined)
      for (const digest of this.#delivered(sender, from, until)) range.add(digest, undefined);
    const isKnown = hash !== undefined && range.digests.length === until - from;
    const body = isKnown ? ({ kind: 'hash', hash, digests: range.message.digests } as const) : NO_HASH;
    this.#send({ kind: 'catch-up', sender, instance: from, body }, free);
  }

  /** The digests that were delivered in these instances. */
  *#delivered(sender: NodeId, from: number, until: number): Iterable<Digest> {
    for (let instance = from; instance < until; instance += 1) {
      const entry = this.#options.store.entry(sender, instance);
      if (entry !== undefined) yield entry.digest;
    }
  }

  /** The digests that the queued payload requests ask for, in order, for read-ahead. */
  *#requested(): Iterable<Digest> {
    for (const effect of this.#queue) {
      if (effect.kind !== 'recall-payload') return;
      const entry = this.#options.store.entry(effect.sender, effect.instance);
      if (entry !== undefined && bytesEqual(entry.digest, effect.digest)) yield entry.digest;
    }
  }

  /**
   * Responds with the number of messages that the sender broadcast before an instance, if the store still
   * knows it.
   */
  *#answerCount({
    sender,
    instance,
    lacking,
  }: Extract<RecallEffect, { readonly kind: 'recall-count' }>): Coroutine<void> {
    const messages = this.#options.reading.messagesBefore(sender, instance);
    const generation = this.#generation;
    yield* this.#waitForLinkRoom();
    if (generation !== this.#generation) return;
    if (messages === undefined) this.#reportTrimmed(sender, instance, lacking);
    else
      this.#options.send(this.#options.peer, {
        kind: 'history',
        sender,
        instance,
        body: { kind: 'count', messages },
      });
  }

  /** Resends this member's votes in instances that it skipped. Other members may still need those votes. */
  #answerSaid(effect: Extract<RecallEffect, { readonly kind: 'recall-said' }>): void {
    const { sender, from, until } = effect;
    for (let instance = from; instance < until; instance += 1) {
      const { echo, ready } = this.#options.store.said(sender, instance);
      const free = this.#options.limiter.isFreeRange(this.#options.peer, sender, instance);
      const statement = echo && this.#options.statementOf?.(echo);
      if (statement !== undefined) this.#say(sender, instance, statement, free);
      if (echo !== undefined) this.#say(sender, instance, { kind: 'echo', digest: echo }, free);
      if (ready !== undefined) this.#say(sender, instance, { kind: 'ready', digest: ready }, free);
    }
  }

  /** Responds with the payload or shard for which this member sent its ECHO. */
  *#answerVouched(effect: Extract<RecallEffect, { readonly kind: 'recall-vouched' }>): Coroutine<void> {
    const { sender, instance, digest } = effect;
    const { echo } = this.#options.store.said(sender, instance);
    if (echo === undefined || !bytesEqual(echo, digest)) return;
    const generation = this.#generation;
    const free = this.#options.limiter.isFreePull(this.#options.peer, sender, instance);
    if (!free) yield* this.#waitForRateLimit();
    const payload = yield* wait(this.#options.store.payload(digest));
    yield* this.#waitForLinkRoom();
    const body = payload && this.#options.stored.vouched(sender, instance, digest, payload);
    if (body !== undefined && generation === this.#generation) this.#say(sender, instance, body, free);
  }

  /**
   * Tells the peer that the wanted instance was trimmed, by sending HORIZON with the first instance that the
   * store still has. Sends nothing if this member may have skipped the wanted instance, because HORIZON
   * claims that all earlier instances were delivered here.
   */
  #reportTrimmed(sender: NodeId, wanted: number, lacking = false): void {
    if (lacking || wanted < (this.#options.skippedTo?.get(sender) ?? 0)) return;
    if (!this.#beyond) this.#options.onBeyond();
    this.#beyond = true;
    const instance = this.#options.store.firstInstance(sender);
    this.#options.send(this.#options.peer, { kind: 'history', sender, instance, body: { kind: 'horizon' } });
  }

  #say(sender: NodeId, instance: number, body: CodedMessage, free: boolean): void {
    this.#send({ kind: 'instance', sender, instance, body }, free);
  }

  #send(message: MemberMessage, free: boolean): void {
    if (!free)
      this.#options.limiter.told(this.#options.peer, encodedBytes(message), this.#options.clock.nowMs());
    this.#options.send(this.#options.peer, message);
  }

  #waitForLinkRoom(): Coroutine<void> {
    const { links, peer } = this.#options;
    const busyBytes = Math.min(LINK_BYTES_BUSY, links.busyBytes ?? LINK_BYTES_BUSY);
    return this.#until(() => links.queuedBytes(peer) <= busyBytes);
  }

  /** Waits until the peer is below its rate limit. */
  #waitForRateLimit(): Coroutine<void> {
    return this.#until(() => !this.#options.limiter.isOver(this.#options.peer, this.#options.clock.nowMs()));
  }

  /** Waits until the condition holds. Checks it again whenever the link has room, and at every tick. */
  *#until(condition: () => boolean): Coroutine<void> {
    const generation = this.#generation;
    while (generation === this.#generation && !condition()) {
      yield* parked((go) => {
        this.#wake = go;
      });
      this.#wake = undefined;
    }
  }
}

/** The warning about a peer that needs messages which this node no longer has. */
export function behindBacklog(peer: string): {
  readonly code: string;
  readonly message: string;
  readonly hint: string;
} {
  return {
    code: 'peer-behind-backlog',
    message: `${peer} needs deliveries that this node has already dropped`,
    hint: 'other members may still have them, otherwise it skips them; raise the retention to serve members that are away for longer',
  };
}
