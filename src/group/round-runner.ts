/**
 * Runs a `RoundBook` in a member of a group: feeds it the order and the deliveries, broadcasts what is due, and saves it.
 *
 * Invariants:
 * - The book sees every message of the order, or else the runner fails for good. It must follow the order even if the
 *   application makes no call, since a late caller needs the same result.
 * - The log keeps every message after the saved book, so a restart arrives at the same state.
 */

import { bytesEqual, bytesEqualAt, concatBytes } from '../base/bytes.ts';
import { messagesOf } from '../base/codec/batch.ts';
import type { NodeId } from '../base/committee/committee.ts';
import { internalError, QuorumcastError } from '../base/quorumcast-error.ts';
import { bytesUnlessAnyBegins } from '../node/calls/deliveries.ts';
import type { DeliveryBatch } from '../node/calls/node.ts';
import { allowReserved, RESERVED_PREFIX } from '../node/calls/reserved.ts';
import { Condition } from '../node/calls/wait.ts';
import type { Channel } from '../node/channels.ts';
import { pause } from '../node/clock.ts';
import type { OrderLog } from '../node/engine/ordering/order-log.ts';
import type { Node } from '../node/node.ts';
import type { RoundContext } from '../protocol/rounds/round.ts';
import { type DueMessage, RoundBook, type RoundResult } from '../protocol/rounds/round-book.ts';
import type { GroupPlan } from './definition.ts';
import type { LinkedMembers } from './links/links.ts';
import { sharedSecret } from './links/noise.ts';
import type { MemberFiles } from './member-files.ts';
import type { MessageKeys } from './message-keys.ts';
import { parseRounds, ROUNDS_FILE, roundsText } from './rounds-file.ts';

/** The reserved prefix, a format byte that nothing else uses, and a version. */
export const ROUND_MARKER: Uint8Array = Uint8Array.of(...RESERVED_PREFIX, 0x82, 1);
/** The book is saved whenever the log has grown by this part of `retentionBytes`. */
const SAVES_PER_RETENTION = 8;
/** What a record of the log counts towards that. */
const RECORD_BYTES = 512;
/** How long a message waits after the send window had no room for it. */
const RETRY_MS = 200;
const POLL_MS = 10;

export interface RoundRunnerOptions extends Pick<RoundContext, 'accepts'> {
  readonly plan: GroupPlan;
  /** It must have begun in this turn of the event loop, so that it has not trimmed its log yet. */
  readonly node: Node<LinkedMembers>;
  readonly keys: MessageKeys;
  readonly files: MemberFiles;
  /** The content of the file `rounds`, if there is one. */
  readonly saved: string | undefined;
}

export class RoundRunner {
  readonly book: RoundBook;
  /** Notified when a result may have become known, a send has failed, or the runner has stopped. */
  readonly changed = new Condition();
  /** Why no more results will become known. */
  failure: QuorumcastError | undefined;
  /** Called if a message of this round cannot be sent. */
  onRefused: (id: string, error: unknown) => void = () => undefined;
  /** Called as soon as the order finishes a round. By the next step, the rest of a burst may have evicted its result. */
  onFinished: (id: string, result: RoundResult) => void = () => undefined;
  readonly #options: RoundRunnerOptions;
  readonly #order: OrderLog;
  /** Carries revealed points ahead of their broadcast. */
  readonly #channel: Channel;
  /** The last index that the book has seen, and the last one that was ordered before this start. */
  #index: number;
  readonly #restoredIndex: number;
  /** The index of the saved book; the log's count of records when its growth last caused a save, and the bytes of messages since. */
  #savedIndex: number;
  #savedRecords = 0;
  #unsavedBytes = 0;
  #fileBytes = 0;
  /** The deliveries up to this number count as saved, although some may be ordered after the saved book. */
  #countedNumber: number;
  #isSaving = false;
  #isStepDue = false;
  /** Nothing is sent during `RETRY_MS`. Revealed points cause a step, and would otherwise be repeated without a pause. */
  #isPausing = false;
  #isUsed = false;
  /** Only draws need the deliveries. While their reader is `behind`, it may still find a result, so nothing is sent. */
  #deliveries: 'unread' | 'behind' | 'read' = 'unread';

  constructor(options: RoundRunnerOptions) {
    const { plan, node, keys, accepts } = options;
    const { committee, digest } = plan.cluster;
    const secrets = new Map<NodeId, { key: Uint8Array; secret: Uint8Array | undefined }>();
    this.#options = options;
    const context: RoundContext = {
      committee,
      digest,
      self: plan.self,
      sha256: node.ports.platform.sha256,
      key: keys.own,
      keyOf: (member) => keys.of(member),
      exchange(member, key) {
        const known = secrets.get(member);
        const last =
          known && bytesEqual(known.key, key) ? known : { key, secret: sharedSecret(keys.own, key) };
        secrets.set(member, last);
        return last.secret;
      },
      accepts,
    };
    // Without a file the book starts at the first message, and fails if the log no longer has that.
    const saved = options.saved === undefined ? undefined : parseRounds(options.saved);
    this.book = new RoundBook(context, saved);
    this.#index = this.#savedIndex = saved?.index ?? 0;
    this.#countedNumber = saved === undefined ? -1 : node.store.deliveredCount;
    this.#order = node.readers.order?.store.log as OrderLog;
    this.#restoredIndex = this.#order.length;
    this.#channel = node.channels.open('group-rounds', {
      receive: (name, body) => this.#takeEarly(plan.cluster.memberNamed(name)?.id ?? plan.self, 0, body),
      linked() {},
    });
    node.pin(() => this.#pinned());
  }

  /** Call it once the member can send. Resolves before the book has caught up with the log. */
  async start(): Promise<void> {
    await this.#markUndelivered();
    void this.#followOrder();
    this.step();
  }

  /** Whether the book has seen all that was ordered before this start. Until then it knows too little to send. */
  get isRestored(): boolean {
    return this.#index >= this.#restoredIndex;
  }

  /** Sends what is due, and reports results, after the present burst of messages. */
  step(): void {
    if (this.#isStepDue) return;
    this.#isStepDue = true;
    this.#options.node.ports.clock.soon(() => {
      this.#isStepDue = false;
      try {
        this.#step();
      } catch (error) {
        this.#options.node.fail(error);
      }
    });
  }

  /**
   * Waits until the order has the results that this member knows, so that its peers can get them after it has closed. Gives up
   * after `timeoutMs`, or once too few members are connected. Resolves to the time spent.
   */
  async untilOrdered(timeoutMs: number): Promise<number> {
    const { node, plan } = this.#options;
    const { clock } = node.ports;
    const startMs = clock.nowMs();
    const canOrder = (): boolean =>
      this.failure === undefined &&
      node.peers().filter(({ connected }) => !connected).length <= plan.cluster.committee.f;
    while (this.book.isAhead && canOrder() && clock.nowMs() - startMs < timeoutMs)
      await Promise.race([pause(clock, POLL_MS), node.closed]);
    return clock.nowMs() - startMs;
  }

  #step(): void {
    const { node } = this.#options;
    if (!this.isRestored || this.failure !== undefined || node.state === 'closed') return;
    for (const { kind } of this.book.unresolved().values()) {
      this.#isUsed = true;
      if (kind === 'random' && this.#deliveries === 'unread') void this.#followDeliveries();
    }
    if (this.#deliveries !== 'behind') this.#sendDue();
    this.changed.notify();
  }

  #sendDue(): void {
    if (this.#options.node.state === 'closed' || this.failure !== undefined || this.#isPausing) return;
    for (const message of this.book.due()) this.#send(message);
  }

  /** Goes past the node, which refuses messages while it drains. */
  #send({ id, bytes, isDirect }: DueMessage): void {
    const { node, plan } = this.#options;
    const payload = allowReserved(concatBytes(ROUND_MARKER, bytes));
    if (isDirect) {
      for (const peer of this.#channel.peers()) this.#channel.send(peer, payload);
      this.#takeEarly(plan.self, 0, payload);
    }
    const { publisher } = node.current;
    const before = publisher.lastSeq;
    publisher.broadcast(payload, {}).catch((error: unknown) => {
      if (error instanceof QuorumcastError && error.code === 'ERR_BACKLOG_FULL' && error.retryable) {
        this.book.resend(id);
        if (this.#isPausing) return;
        this.#isPausing = true;
        node.ports.clock.after(RETRY_MS, () => {
          this.#isPausing = false;
          this.step();
        });
        return;
      }
      this.book.withdraw(id);
      this.onRefused(id, error);
    });
    publisher.excludeFromDrain(publisher.lastSeq - before);
  }

  /** An earlier process may have left messages of rounds that nobody will deliver. They must not hold up `drain` either. */
  async #markUndelivered(): Promise<void> {
    const { node, plan } = this.#options;
    const { store } = node;
    const payloads = [];
    for (let instance = store.nextInstance?.(plan.self) ?? 0; ; instance += 1) {
      const digest = store.proposed?.(instance);
      if (digest === undefined) break;
      payloads.push(Promise.resolve(store.payload(digest)));
    }
    const messages = (await Promise.all(payloads)).flatMap((payload) =>
      payload === undefined ? [] : messagesOf(payload, plan.cluster.limits),
    );
    const lastOrdinary = messages.findLastIndex((message) => !isOfRound(message));
    node.current.publisher.excludeFromDrain(messages.length - 1 - lastOrdinary);
  }

  async #followOrder(): Promise<void> {
    const { ordered } = this.#options.node.readers;
    try {
      for await (const batch of ordered.openBatches({ from: ordered.cursorAt(this.#index) }))
        this.#apply(batch);
      this.failure = new QuorumcastError('ERR_CLOSED', 'the group closed before the result was known here', {
        hint: 'the round goes on after the next start: ask again then',
        definite: false,
        retryable: true,
      });
    } catch (error) {
      this.failure = asFailure(error);
      this.#save();
    }
    this.changed.notify();
  }

  #apply(batch: DeliveryBatch): void {
    const { sender, firstSeq, count, cursor } = batch;
    const wasRestored = this.isRestored;
    if (cursor !== this.#options.node.readers.ordered.cursorAt(this.#index + count)) throw missed();
    let seq = firstSeq;
    const ordinaryBytes = bytesUnlessAnyBegins(batch, RESERVED_PREFIX[0]);
    if (ordinaryBytes !== undefined) {
      this.#index += count;
      this.#unsavedBytes += ordinaryBytes;
    }
    for (const payload of ordinaryBytes === undefined ? batch.payloads : []) {
      this.#index += 1;
      this.#unsavedBytes += payload.length;
      if (isOfRound(payload)) this.#takeOrdered(sender, seq, payload);
      seq += 1;
    }
    if (this.isRestored !== wasRestored) this.step();
    this.#saveIfDue();
  }

  #takeOrdered(sender: NodeId, seq: number, payload: Uint8Array): void {
    const id = this.book.ordered(this.#index, sender, seq, bodyOf(payload));
    if (id === undefined) return;
    const result = this.book.finished(id);
    if (result !== undefined) this.onFinished(id, result);
    this.step();
  }

  /** A draw takes deals and points from the deliveries, which saves two passes through the order. */
  async #followDeliveries(): Promise<void> {
    const { node } = this.#options;
    const { deliveries, store } = node.readers;
    const unordered = Math.max(store.firstNumber, this.#order.floorAt(this.#index));
    const before = Math.min(unordered - 1, store.deliveredCount);
    let backlog = store.deliveredCount - before;
    this.#deliveries = backlog > 0 ? 'behind' : 'read';
    try {
      const from = deliveries.cursorAt(before);
      for await (const { sender, firstSeq, payloads } of deliveries.openBatches({ from, onGap() {} })) {
        for (const [at, payload] of payloads.entries()) this.#takeEarly(sender, firstSeq + at, payload);
        backlog -= payloads.length;
        if (backlog > 0 || this.#deliveries === 'read') continue;
        this.#deliveries = 'read';
        this.step();
      }
    } catch {
      // The order has the same messages, and its reader reports the error.
      const wasBehind = this.#deliveries === 'behind';
      this.#deliveries = 'unread';
      if (wasBehind) this.#sendDue();
    }
  }

  #takeEarly(sender: NodeId, seq: number, payload: Uint8Array): void {
    if (!isOfRound(payload)) return;
    this.book.delivered(sender, seq, bodyOf(payload));
    this.step();
  }

  /** The lowest delivery number that the log must keep. */
  #pinned(): number {
    if (this.failure !== undefined && this.failure.code !== 'ERR_CLOSED') return Number.POSITIVE_INFINITY;
    if (!this.#options.files.isDurable)
      return this.#isUsed ? this.#order.floorAt(this.#index) : Number.POSITIVE_INFINITY;
    // Votes make the log grow too, and they reach no reader.
    this.#saveIfDue();
    return this.#order.floorAt(this.#savedIndex);
  }

  #saveIfDue(): void {
    const { node, plan } = this.#options;
    const grownBytes = this.#unsavedBytes + RECORD_BYTES * (node.store.stats.records - this.#savedRecords);
    const holdsCounted = (index: number): boolean => this.#order.floorAt(index) <= this.#countedNumber;
    // Waiting for the size of the file too keeps a flood from causing more writes than its own.
    if (grownBytes < Math.max(plan.retentionBytes / SAVES_PER_RETENTION, this.#fileBytes)) {
      // The last save may have come before long messages were ordered, and a quiet group would keep them for good.
      if (holdsCounted(this.#savedIndex) && !holdsCounted(this.#index)) this.#save();
    } else if (this.#save()) {
      this.#unsavedBytes = 0;
      this.#savedRecords = node.store.stats.records;
      this.#countedNumber = node.store.deliveredCount;
    }
  }

  /** Returns whether it has begun to write. */
  #save(): boolean {
    const { node, files } = this.#options;
    const index = this.#index;
    if (!files.isDurable || this.#isSaving || index === this.#savedIndex || node.state === 'closed')
      return false;
    const text = roundsText({ index, ...this.book.snapshot() });
    this.#fileBytes = text.length;
    this.#isSaving = true;
    void files.write(ROUNDS_FILE, text).then((isWritten) => {
      if (isWritten) this.#savedIndex = index;
      this.#isSaving = false;
    });
    return true;
  }
}

function isOfRound(payload: Uint8Array): boolean {
  return bytesEqualAt(ROUND_MARKER, payload, 0);
}

function bodyOf(payload: Uint8Array): Uint8Array {
  return payload.subarray(ROUND_MARKER.length);
}

function asFailure(error: unknown): QuorumcastError {
  if (!(error instanceof QuorumcastError)) return internalError(error);
  return error.code === 'ERR_RETENTION' || error.code === 'ERR_BACKLOG_FULL' ? missed(error) : error;
}

function missed(cause?: unknown): QuorumcastError {
  return new QuorumcastError(
    'ERR_GAP',
    'this member has missed a part of the order, and cannot know what the others have gathered, agreed or drawn since',
    { hint: 'it counts among the f in these calls from now on: continue in a new group', cause },
  );
}
