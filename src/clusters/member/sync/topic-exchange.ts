// Questions about the topics of earlier epochs, and their answers: docs/reference/formats/wire.md#earlier-topics.
import { bytesEqual, concatBytes, fromHex, toHex, u64Bytes } from '../../../base/bytes.ts';
import { WIRE_VERSION_ORDER_9 } from '../../../base/codec/frame.ts';
import type { Channel } from '../../../node/channels.ts';
import type { Cancel } from '../../../node/clock.ts';
import { TokenBucket } from '../../../node/engine/token-bucket.ts';
import { splitHashes } from '../../../proof/tree.ts';
import type { ClusterNode } from '../epochs/internals.ts';
import type { EpochWork } from './epoch-work.ts';

const VERSION = 1;
const KIND = { list: 1, has: 2, answer: 3, last: 4, taken: 5, previous: 6 } as const;
/** Version, kind, epoch and the number of the question. */
const HEAD_BYTES = 18;
const HASH_BYTES = 32;
/** The most hashes in a question or an answer. A shorter list is the last one. */
export const PAGE_TOPICS = 1_024;
/** The look-ups a second that a member makes for one peer. */
const LOOKUPS_PER_SECOND = 16_384;
const QUESTION_LOOKUPS = 8;
const QUEUED_BYTES_MAX = 1_048_576;
const RETRY_MS = 1_000;
/** How many questions of one peer are kept until they can be answered. */
const HELD_MAX = 4;
const EMPTY = new Uint8Array(0);

interface Question {
  readonly peer: string;
  readonly message: Uint8Array;
  /** Returns false for an answer that does not fit the question. */
  readonly take: (body: Uint8Array) => boolean;
}

/** What a member answers in one epoch. A page has the hashes that follow `after`, in ascending order. */
export interface TopicAnswers {
  readonly epoch: number;
  list(after: Uint8Array | undefined): readonly Uint8Array[];
  /** The list of a leaver, with the present epoch; undefined until this member has left. */
  last(after: Uint8Array | undefined): readonly Uint8Array[] | undefined;
  /** See `SAYS`. */
  says(hash: Uint8Array): number;
  onTaken(peer: string): void;
  /** The definition of the epoch before; empty if this member lacks it. */
  previous(): Uint8Array;
}

/** Repeats each question until it is answered or cancelled. */
export class TopicExchange {
  readonly #node: ClusterNode;
  readonly #channel: Channel;
  readonly #open = new Map<number, Question>();
  readonly #allowances = new Map<string, TokenBucket>();
  #held = new Map<string, Uint8Array[]>();
  #answers: TopicAnswers | undefined;
  #count = 0;
  #isRetryDue = false;

  constructor(node: ClusterNode) {
    this.#node = node;
    this.#channel = node.channels.open('topics', {
      linked: (peer) => this.#repeat(peer),
      receive: (from, message) => this.#receive(from, message),
    });
  }

  /** Answers the questions of one epoch from now on. Call it once its earlier topics are all in the store. */
  serve(answers: TopicAnswers): void {
    this.#answers = answers;
    this.answerHeld();
  }

  /** Takes up the questions that came too early. */
  answerHeld(): void {
    const held = this.#held;
    this.#held = new Map();
    for (const [peer, messages] of held) for (const message of messages) this.#receive(peer, message);
  }

  /** A member of an earlier release answers nothing. */
  isOld(peer: string): boolean {
    return (this.#node.machines.wireVersions.get(peer) ?? WIRE_VERSION_ORDER_9) < WIRE_VERSION_ORDER_9;
  }

  canAnswer(peer: string): boolean {
    return this.#channel.peers().includes(peer) && !this.isOld(peer);
  }

  /** Reads a peer's list. It stops short if the epoch ends. */
  async *pagesOf(
    work: EpochWork,
    peer: string,
    which: 'list' | 'last',
  ): AsyncGenerator<readonly Uint8Array[]> {
    for (let after: Uint8Array = EMPTY; !work.isOver; ) {
      const page: Uint8Array[] | undefined = await work.answerOf((onPage) =>
        this.#ask(peer, KIND[which], after, (body) => {
          const hashes = hashesIn(body);
          if (!hashes?.every((hash, at) => Buffer.compare(hashes[at - 1] ?? after, hash) < 0)) return false;
          onPage(hashes);
          return true;
        }),
      );
      if (page === undefined) return;
      yield page;
      if (page.length < PAGE_TOPICS) return;
      after = page.at(-1) ?? EMPTY;
    }
  }

  /** Asks what the peer says of each of these hashes. */
  has(peer: string, hashes: readonly Uint8Array[], onAnswer: (words: Uint8Array) => void): Cancel {
    return this.#ask(peer, KIND.has, concatBytes(...hashes), (body) => {
      if (body.length !== hashes.length) return false;
      onAnswer(body);
      return true;
    });
  }

  /** Tells a leaver that this member no longer needs it. */
  tellTaken(peer: string, onAnswer: () => void): Cancel {
    return this.#ask(peer, KIND.taken, EMPTY, () => {
      onAnswer();
      return true;
    });
  }

  /** Asks for the definition of the epoch before. */
  previous(peer: string, onAnswer: (text: Uint8Array) => void): Cancel {
    return this.#ask(peer, KIND.previous, EMPTY, (body) => {
      onAnswer(body);
      return true;
    });
  }

  #ask(peer: string, kind: number, body: Uint8Array, take: Question['take']): Cancel {
    const number = ++this.#count;
    const { epoch } = this.#node.current.definition;
    const message = concatBytes(Uint8Array.of(VERSION, kind), u64Bytes(epoch), u64Bytes(number), body);
    this.#open.set(number, { peer, message, take });
    this.#send(peer, message);
    return () => void this.#open.delete(number);
  }

  /** Nothing is added to a long queue, which a peer that does not read would otherwise fill. */
  #send(peer: string, message: Uint8Array): void {
    if (this.#channel.queuedBytes(peer) <= QUEUED_BYTES_MAX) {
      if (!this.#channel.send(peer, message)) return;
      if (message[1] === KIND.list || message[1] === KIND.last)
        this.#channel.expect(peer, PAGE_TOPICS * HASH_BYTES);
    }
    if (this.#isRetryDue) return;
    this.#isRetryDue = true;
    const retry = (): void => {
      this.#isRetryDue = false;
      this.#repeat(undefined);
    };
    this.#node.ports.clock.after(RETRY_MS, retry, false);
  }

  #repeat(only: string | undefined): void {
    for (const { peer, message } of this.#open.values())
      if (peer === (only ?? peer)) this.#send(peer, message);
  }

  #receive(from: string, message: Uint8Array): void {
    if (message.length < HEAD_BYTES || message[0] !== VERSION) return;
    const [kind, epoch, body] = [message[1], message.subarray(2, 10), message.subarray(HEAD_BYTES)];
    if (kind === KIND.answer) {
      const number = Number(new DataView(message.buffer, message.byteOffset).getBigUint64(10));
      const question = this.#open.get(number);
      if (question?.peer === from && question.take(body)) this.#open.delete(number);
      return;
    }
    const hashes = hashesIn(body);
    const nowMs = this.#node.ports.clock.nowMs();
    const allowance = this.#allowances.get(from) ?? new TokenBucket(LOOKUPS_PER_SECOND);
    this.#allowances.set(from, allowance);
    if (hashes === undefined || allowance.isOver(nowMs) || this.#channel.queuedBytes(from) > QUEUED_BYTES_MAX)
      return;
    const answers = this.#answers;
    const answer =
      answers && bytesEqual(epoch, u64Bytes(answers.epoch))
        ? answerOf(answers, from, kind, hashes)
        : undefined;
    allowance.spend(QUESTION_LOOKUPS + Math.max(hashes.length, (answer?.length ?? 0) / HASH_BYTES), nowMs);
    if (answer === undefined) {
      this.#held.set(from, [...(this.#held.get(from) ?? []), message].slice(-HELD_MAX));
      return;
    }
    const head = concatBytes(Uint8Array.of(VERSION, KIND.answer), message.subarray(2, HEAD_BYTES));
    const fits = HEAD_BYTES + answer.length <= this.#channel.bodyBytesMax;
    this.#channel.send(from, fits ? concatBytes(head, answer) : head);
  }
}

function answerOf(
  answers: TopicAnswers,
  from: string,
  kind: number | undefined,
  hashes: readonly Uint8Array[],
): Uint8Array | undefined {
  if (kind === KIND.has) return Uint8Array.from(hashes, (hash) => answers.says(hash));
  if (kind === KIND.previous) return answers.previous();
  if (kind === KIND.taken) answers.onTaken(from);
  const page =
    kind === KIND.list ? answers.list(hashes[0]) : kind === KIND.last ? answers.last(hashes[0]) : [];
  return page && concatBytes(...page);
}

/** The page that follows `after` in a sorted list of hexadecimal hashes. */
export function pageOf(sorted: readonly string[], after: Uint8Array | undefined): Uint8Array[] {
  const start = toHex(after ?? EMPTY);
  let [low, high] = [0, sorted.length];
  while (low < high) {
    const middle = (low + high) >>> 1;
    if ((sorted[middle] ?? '') > start) high = middle;
    else low = middle + 1;
  }
  return sorted.slice(low, low + PAGE_TOPICS).flatMap((hex) => fromHex(hex) ?? []);
}

function hashesIn(body: Uint8Array): Uint8Array[] | undefined {
  const isWhole = body.length % HASH_BYTES === 0 && body.length <= PAGE_TOPICS * HASH_BYTES;
  return isWhole ? splitHashes(body) : undefined;
}
