// Questions about the topics of earlier epochs, and their answers: docs/reference/formats/wire.md#earlier-topics.
import { bytesEqual, concatBytes, u64Bytes } from '../../base/bytes.ts';
import type { Channel } from '../../node/channels.ts';
import type { Cancel } from '../../node/clock.ts';
import { TokenBucket } from '../../node/engine/token-bucket.ts';
import { splitHashes } from '../../proof/tree.ts';
import type { ClusterNode } from '../epochs/internals.ts';
import type { UsedNames } from '../epochs/used-names.ts';

const VERSION = 1;
const KIND = { list: 1, has: 2, answer: 3 } as const;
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

interface Question {
  readonly peer: string;
  readonly message: Uint8Array;
  /** Returns false for an answer that does not fit the question. */
  readonly take: (body: Uint8Array) => boolean;
}

/** Repeats each question until it is answered or cancelled. */
export class TopicExchange {
  /** The epoch whose earlier topics are all in the store; only its questions are answered. */
  servedEpoch: number | undefined;
  readonly #node: ClusterNode;
  readonly #used: UsedNames;
  readonly #channel: Channel;
  readonly #open = new Map<number, Question>();
  readonly #allowances = new Map<string, TokenBucket>();
  #count = 0;
  #isRetryDue = false;

  constructor(node: ClusterNode, used: UsedNames) {
    this.#node = node;
    this.#used = used;
    this.#channel = node.channels.open('topics', {
      linked: (peer) => this.#repeat(peer),
      receive: (from, message) => this.#receive(from, message),
    });
  }

  /** Asks for the hashes that follow `after`, in ascending order. */
  list(peer: string, after: Uint8Array | undefined, onPage: (hashes: Uint8Array[]) => void): Cancel {
    return this.#ask(peer, KIND.list, after ?? new Uint8Array(0), (body) => {
      const page = hashesIn(body);
      const isAscending = page?.every((hash, at) => Buffer.compare(page[at - 1] ?? after ?? EMPTY, hash) < 0);
      if (page === undefined || !isAscending) return false;
      onPage(page);
      return true;
    });
  }

  /** Asks which of these hashes the peer keeps. The answer has a 1 for each of them. */
  has(peer: string, hashes: readonly Uint8Array[], onAnswer: (flags: Uint8Array) => void): Cancel {
    return this.#ask(peer, KIND.has, concatBytes(...hashes), (body) => {
      if (body.length !== hashes.length) return false;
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
      if (message[1] === KIND.list) this.#channel.expect(peer, PAGE_TOPICS * HASH_BYTES);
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
    if (
      hashes === undefined ||
      this.servedEpoch === undefined ||
      this.#channel.queuedBytes(from) > QUEUED_BYTES_MAX
    )
      return;
    if (!bytesEqual(epoch, u64Bytes(this.servedEpoch))) return;
    const { clock } = this.#node.ports;
    const allowance = this.#allowances.get(from) ?? new TokenBucket(LOOKUPS_PER_SECOND);
    this.#allowances.set(from, allowance);
    if (allowance.isOver(clock.nowMs()) || (kind !== KIND.list && kind !== KIND.has)) return;
    const found = kind === KIND.list ? this.#used.topicsAfter(hashes[0], PAGE_TOPICS) : hashes;
    allowance.spend(QUESTION_LOOKUPS + found.length, clock.nowMs());
    const answer =
      kind === KIND.list
        ? concatBytes(...found)
        : Uint8Array.from(hashes, (hash) => Number(this.#used.hasTopic(hash)));
    const head = concatBytes(Uint8Array.of(VERSION, KIND.answer), message.subarray(2, HEAD_BYTES));
    this.#channel.send(from, concatBytes(head, answer));
  }
}

const EMPTY = new Uint8Array(0);

function hashesIn(body: Uint8Array): Uint8Array[] | undefined {
  const isWhole = body.length % HASH_BYTES === 0 && body.length <= PAGE_TOPICS * HASH_BYTES;
  return isWhole ? splitHashes(body) : undefined;
}
