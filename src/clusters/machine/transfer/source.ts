import type { Channel } from '../../../node/channels.ts';
import type { NodeClock } from '../../../node/clock.ts';
import type { ByteString, HashBytes } from '../../../proof/trie/byte-string.ts';
import type { Path } from '../../../proof/trie/nodes.ts';
import { type Ask, encodeMessage, type Gone, type Part, QUESTIONS_MAX, questionId } from './messages.ts';

/** The peer's time budget grows by one millisecond for every this many bytes received. */
const BYTES_PER_MS_LEAST = 256;
/**
 * Each piece received extends the peer's time budget by this much. In a deep trie few requests can be open at once, so
 * the round trip rather than the bandwidth limits the speed.
 */
const ROUND_TRIP_MS = 100;
/** How often a client that waits checks that the peer is still connected. */
const LINK_CHECK_MS = 3_000;

/** Why the download of a state from one peer has ended. */
export type SourceEnd = 'gone' | 'slow' | 'false' | 'stopped';

interface Question {
  readonly ask: Ask;
  bytes: ByteString;
  isAnswered: boolean;
}

/** Options of `Source`. */
export interface SourceOptions {
  readonly peer: string;
  readonly root: ByteString;
  /** The peer's time budget. Waiting uses it up, and answers refill it, but never beyond this value. */
  readonly patienceMs: number;
  readonly channel: Channel;
  readonly clock: NodeClock;
  readonly hash: HashBytes;
}

/**
 * Requests pieces of one state from one peer, for as long as that peer answers fast enough. Call `ask` for each piece,
 * `next` for the answers in the same order, and finally `end`. The pieces are not verified here: `TrieWalk` does that.
 */
export class Source {
  readonly peer: string;
  readonly #options: SourceOptions;
  /** The open requests to the peer, by id, oldest first. */
  readonly #questions = new Map<ByteString, Question>();
  #patienceMs: number;
  #end: SourceEnd | undefined;
  #wake: (() => void) | undefined;

  constructor(options: SourceOptions) {
    this.peer = options.peer;
    this.#options = options;
    this.#patienceMs = options.patienceMs;
  }

  ask(path: Path): void {
    const { root, hash, channel } = this.#options;
    const ask: Ask = { kind: 'ask', root, path };
    this.#questions.set(questionId(hash, ask), { ask, bytes: '', isAnswered: false });
    channel.send(this.peer, encodeMessage(ask));
  }

  /** Resends the unanswered requests, which a broken link may have lost. */
  repeat(): void {
    for (const { ask, isAnswered } of this.#questions.values()) {
      if (!isAnswered) this.#options.channel.send(this.peer, encodeMessage(ask));
    }
  }

  receive(message: Part | Gone): void {
    const question = this.#questions.get(message.id);
    if (question === undefined || question.isAnswered) return;
    if (message.kind === 'gone') {
      this.end('gone');
      return;
    }
    // Ignore a part that is not the next one: the answer to a repeated request begins with parts that were already
    // received.
    if (message.offset !== question.bytes.length) return;
    const { channel } = this.#options;
    question.bytes += message.bytes;
    question.isAnswered = question.bytes.length === message.length;
    channel.expect(this.peer, message.bytes.length);
    this.#patienceMs += message.bytes.length / BYTES_PER_MS_LEAST;
    this.#wake?.();
  }

  /** Resolves to the answer to the oldest request, or to the reason why there is none. */
  async next(): Promise<{ readonly bytes: ByteString } | SourceEnd> {
    const { clock, channel, patienceMs } = this.#options;
    const [[id, question]] = this.#questions as unknown as [[ByteString, Question]];
    if (this.#questions.size < QUESTIONS_MAX) this.#patienceMs += ROUND_TRIP_MS;
    while (this.#end === undefined && !question.isAnswered) {
      this.#patienceMs = Math.min(this.#patienceMs, patienceMs);
      const waitMs = Math.min(Math.ceil(this.#patienceMs), LINK_CHECK_MS);
      const beganMs = clock.nowMs();
      await new Promise<void>((resolve) => {
        // Allow one more turn of the event loop after the timeout: if this process was held up, the answer may be
        // waiting in its socket.
        const cancel = clock.after(waitMs, () => clock.soon(resolve));
        this.#wake = () => {
          cancel();
          resolve();
        };
      });
      this.#patienceMs -= clock.nowMs() - beganMs;
      if (this.#patienceMs < 1) this.end('slow');
      else if (!question.isAnswered && !channel.peers().includes(this.peer)) this.end('gone');
    }
    this.#questions.delete(id);
    return this.#end ?? question;
  }

  /** Stops requesting, and tells the peer that it may release its view. Only the first reason is kept. */
  end(reason: SourceEnd): void {
    if (this.#end !== undefined) return;
    this.#end = reason;
    this.#options.channel.send(this.peer, encodeMessage({ kind: 'done', root: this.#options.root }));
    this.#wake?.();
  }
}
