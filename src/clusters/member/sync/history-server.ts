import type { NodeId } from '../../../base/committee/committee.ts';
import { type Cancel, type NodeClock, pause } from '../../../node/clock.ts';
import { TokenBucket } from '../../../node/engine/token-bucket.ts';
import type { AnswerLinks } from '../../../node/epochs.ts';
import type { Loaded } from '../../../node/log/store.ts';
import {
  type ClusterDefinition,
  serializeClusterDefinition,
} from '../../host/membership/definition/definition.ts';
import type { ClosedEpoch } from '../epochs/past-epochs.ts';
import {
  ANSWER_BYTES_MAX,
  answerFrame,
  type EpochSummary,
  type HistoryQuestion,
  type HistoryRequest,
  PART_BYTES,
  PAYLOADS_MAX,
  QUESTIONS_MAX,
  questionIn,
  REFUSED,
} from './history-messages.ts';
import { type Lacking, listEpoch, type Manifest } from './list-epoch.ts';
import { ENTRY_BYTES } from './manifest.ts';

/** The rate limit for each peer. */
export const BYTES_PER_SECOND = 33_554_432;
/** While more than this is queued on a link, nothing more is read for it. */
const LINK_BYTES_BUSY = 1_048_576;
/**
 * The rate-limit cost of a request about the record, in bytes. Even a short response may require much reading and
 * hashing.
 */
export const RECORD_QUESTION_BYTES = 1_048_576;
/** Loading a log into memory is charged to the rate limit as this multiple of its size. */
const READING_FACTOR = 4;
/**
 * A read takes a turn of the event loop. One at a time, a busy member would not finish an answer of many short payloads before
 * its request times out.
 */
const READS_AT_ONCE = 32;
const WAIT_MS = 20;
/** A cached manifest is dropped after this long without use. */
const IDLE_MS = 60_000;

/** Options of `HistoryServer`. */
export interface HistoryServerOptions {
  readonly clock: NodeClock;
  /** Whether the member of this name may read earlier epochs. */
  readonly mayRead: (name: string) => boolean;
  /** Finds the log of the past epoch with this digest. `unreadBytes`: how much `open` has to read. */
  readonly epoch: (
    digest: string,
  ) => { readonly unreadBytes: number; open(): Promise<ClosedEpoch | undefined> } | undefined;
  /** Finds the definition of a known epoch, also if its log was removed. */
  readonly definition: (digest: string) => ClusterDefinition | undefined;
  /** The place of a delivery in the total order, if there is one. */
  readonly placeOf: (number: number) => number | undefined;
  /** Answers requests about handovers and the record, and about definitions if it can; undefined refuses. */
  readonly record?: (asker: string, question: HistoryQuestion) => Promise<Uint8Array | undefined>;
  /** Called when the data for an answer cannot be read. */
  readonly onError: (error: unknown) => void;
}

/** A requesting member, and the link to that member. */
export interface Asker {
  readonly name: string;
  /** Returns false if the link is down. */
  send(frame: Uint8Array): boolean;
  queuedBytes(): number;
}

interface QueuedRequest {
  readonly question: HistoryQuestion;
  readonly asker: Asker;
}

interface CachedManifest {
  readonly manifest: Promise<Manifest | Lacking>;
  cancel: Cancel | undefined;
}

/**
 * Serves past epochs and the record to members that lack them.
 *
 * Requests arrive through `receive` (frames of a link) or `answer` (a channel). Each peer has a bounded queue, whose
 * requests are answered one at a time, within the peer's rate limit and only while its link has room. Requests about
 * the record and handovers are delegated to the option `record`.
 */
export class HistoryServer {
  readonly #options: HistoryServerOptions;
  readonly #queues = new Map<string, QueuedRequest[]>();
  readonly #sent = new Map<string, TokenBucket>();
  /** The cached manifests of past epochs, by the digest of the epoch's definition. */
  readonly #listed = new Map<string, CachedManifest>();
  readonly #summaries = new Map<string, EpochSummary>();

  constructor(options: HistoryServerOptions) {
    this.#options = options;
  }

  /** Handles a frame of a peer. */
  receive(peer: NodeId, body: Uint8Array, links: AnswerLinks): void {
    const send = (frame: Uint8Array): boolean => links.send(peer, frame);
    this.answer({ name: links.nameOf(peer), send, queuedBytes: () => links.queuedBytes(peer) }, body);
  }

  /** Queues a request. If the peer's queue is full the request is ignored, and the peer repeats it. */
  answer(asker: Asker, body: Uint8Array): void {
    const peer = asker.name;
    const queue = this.#queues.get(peer);
    // Check for room first, because parsing a long request is expensive.
    if (queue !== undefined && queue.length >= QUESTIONS_MAX) return;
    const question = questionIn(body);
    if (question === undefined) return;
    const asked = { question, asker };
    if (queue === undefined) {
      const begun = [asked];
      this.#queues.set(peer, begun);
      void this.#work(begun).finally(() => this.#queues.delete(peer));
    } else queue.push(asked);
  }

  async #work(queue: QueuedRequest[]): Promise<void> {
    for (let next = queue[0]; next !== undefined; next = queue[0]) {
      try {
        await this.#answer(next);
      } catch (error) {
        this.#options.onError(error);
        refuse(next);
      }
      queue.shift();
    }
  }

  async #answer(asked: QueuedRequest): Promise<void> {
    const { asker, question } = asked;
    const { epoch, request } = question;
    if (request.ask !== 'summary' && request.ask !== 'manifest' && request.ask !== 'payloads') {
      await this.#pace(asker, RECORD_QUESTION_BYTES);
      const bytes = (await this.#options.record?.(asker.name, question)) ?? this.#pastDefinition(asked);
      if (bytes === undefined) refuse(asked);
      else await this.#send(asked, [bytes]);
      return;
    }
    if (!this.#options.mayRead(asker.name)) {
      if (request.ask === 'summary') await this.#send(asked, [utf8(JSON.stringify(WITHHELD))]);
      else refuse(asked);
      return;
    }
    const log = this.#options.epoch(epoch);
    if (log !== undefined && log.unreadBytes > 0) await this.#pace(asker, READING_FACTOR * log.unreadBytes);
    const past = await log?.open();
    if (request.ask === 'summary') {
      const lacking = this.#options.definition(epoch) === undefined ? 'unknown' : 'dropped';
      const summary = past === undefined ? { lacking } : await this.#summaryOf(epoch, past);
      await this.#send(asked, [utf8(JSON.stringify(summary))]);
      return;
    }
    const parts = await this.#partsOf(epoch, past, request);
    if (parts === undefined) refuse(asked);
    else await this.#send(asked, parts);
  }

  #pastDefinition({ asker, question: { epoch, request } }: QueuedRequest): Uint8Array | undefined {
    if (request.ask !== 'definition' || !this.#options.mayRead(asker.name)) return undefined;
    const definition = this.#options.definition(epoch);
    return definition && utf8(serializeClusterDefinition(definition));
  }

  async #summaryOf(epoch: string, past: ClosedEpoch): Promise<EpochSummary> {
    const known = this.#summaries.get(epoch);
    if (known !== undefined) return known;
    const manifest = await this.#manifestOf(epoch, past);
    const summary = typeof manifest === 'string' ? { lacking: manifest } : manifest.summary;
    this.#summaries.set(epoch, summary);
    return summary;
  }

  /** The parts of an answer; undefined if they are not here, or if the request is too large. */
  async #partsOf(
    epoch: string,
    past: ClosedEpoch | undefined,
    request: Extract<HistoryRequest, { readonly ask: 'manifest' | 'payloads' }>,
  ): Promise<Parts | undefined> {
    if (past === undefined) return undefined;
    const { cluster, store } = past;
    if (request.ask === 'manifest') {
      const manifest = await this.#manifestOf(epoch, past);
      if (typeof manifest === 'string' || request.entries * ENTRY_BYTES > ANSWER_BYTES_MAX) return undefined;
      const from = request.from * ENTRY_BYTES;
      return [manifest.bytes.subarray(from, from + request.entries * ENTRY_BYTES)];
    }
    if (request.of.length > PAYLOADS_MAX) return undefined;
    const parts: Part[] = [];
    let total = 0;
    for (const [member, instance] of request.of) {
      const sender = cluster.committee.node(member);
      const digest = sender === undefined ? undefined : store.entry(sender, instance)?.digest;
      const length = digest && store.payloadBytes(digest);
      if (digest === undefined || length === undefined) return undefined;
      total += length;
      parts.push({ length, read: () => store.payload(digest) });
    }
    return total <= ANSWER_BYTES_MAX || parts.length === 1 ? parts : undefined;
  }

  #manifestOf(epoch: string, past: ClosedEpoch): Promise<Manifest | Lacking> {
    const listed = this.#listed.get(epoch) ?? {
      manifest: listEpoch(past, this.#options.placeOf, this.#options.clock),
      cancel: undefined,
    };
    this.#listed.set(epoch, listed);
    listed.cancel?.();
    listed.cancel = this.#options.clock.after(IDLE_MS, () => this.#listed.delete(epoch), false);
    return listed.manifest;
  }

  async #send(asked: QueuedRequest, parts: Parts): Promise<void> {
    const total = parts.reduce((sum, { length }) => sum + length, 0);
    const frame = Buffer.allocUnsafeSlow(Math.min(total, PART_BYTES));
    let [at, filled] = [0, 0];
    for await (const bytes of bytesOf(parts)) {
      if (bytes === undefined) return refuse(asked);
      for (let taken = 0; taken < bytes.length; ) {
        const some = bytes.subarray(taken, taken + frame.length - filled);
        frame.set(some, filled);
        taken += some.length;
        filled += some.length;
        if (filled < frame.length && at + filled < total) continue;
        if (!(await this.#sendPart(asked, total, at, frame.subarray(0, filled)))) return;
        at += filled;
        filled = 0;
      }
    }
    if (total === 0) await this.#sendPart(asked, total, at, frame);
  }

  /** Sends one part of a response. Returns false if the link is down. */
  async #sendPart(
    { asker, question: { id } }: QueuedRequest,
    total: number,
    at: number,
    bytes: Uint8Array,
  ): Promise<boolean> {
    await this.#pace(asker, bytes.length);
    return asker.send(answerFrame({ id, total, at, bytes }));
  }

  /** Waits until the link has room and the peer is within its rate limit, then charges these bytes to that limit. */
  async #pace(asker: Asker, bytes: number): Promise<void> {
    const { clock } = this.#options;
    const sent = this.#sent.get(asker.name) ?? new TokenBucket(BYTES_PER_SECOND);
    this.#sent.set(asker.name, sent);
    while (asker.queuedBytes() > LINK_BYTES_BUSY || sent.isOver(clock.nowMs())) await pause(clock, WAIT_MS);
    sent.spend(bytes, clock.nowMs());
  }
}

/**
 * The answer to a member that may not read this epoch. Earlier versions ignore `withheld`, and take the epoch as unknown
 * here.
 */
const WITHHELD: EpochSummary = { lacking: 'unknown', withheld: true };

/** Bytes, or a function that reads them when they are needed. */
type Part = Uint8Array | { readonly length: number; readonly read: () => Loaded };
type Parts = readonly Part[];

/** Yields the bytes of each part; undefined for a payload that was deleted in the meantime. */
async function* bytesOf(parts: Parts): AsyncGenerator<Uint8Array | undefined> {
  for (let from = 0; from < parts.length; from += READS_AT_ONCE) {
    const some = parts.slice(from, from + READS_AT_ONCE);
    const read = await Promise.all(some.map((part) => ('read' in part ? part.read() : part)));
    yield* read.map((bytes, i) => (bytes?.length === some[i]?.length ? bytes : undefined));
  }
}

function refuse({ asker, question: { id } }: QueuedRequest): void {
  asker.send(answerFrame({ id, total: REFUSED, at: 0, bytes: new Uint8Array(0) }));
}

function utf8(text: string): Uint8Array {
  return new TextEncoder().encode(text);
}
