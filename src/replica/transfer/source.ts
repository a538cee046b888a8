import type { Channel, NodeClock } from '../../runtime/index.ts';
import type { ByteString, HashBytes, Path } from '../../state/index.ts';
import { type Ask, encodeMessage, type Gone, type Part, questionId } from './messages.ts';

/** A peer may keep a taker waiting this long, */
const PATIENCE_MS = 3_000;
/** and earns another millisecond with this many bytes, up to that limit. */
const BYTES_PER_MS_LEAST = 256;
/** Each level of leniency halves that rate. The first three also double the patience. */
export const LENIENCY_MAX = 6;

/** Why a source gives no more pieces. */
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
  /** From 0 to `LENIENCY_MAX`. */
  readonly leniency: number;
  readonly channel: Channel;
  readonly clock: NodeClock;
  readonly hash: HashBytes;
}

/** One peer, asked for pieces of one state for as long as it answers fast enough. It does not check them. */
export class Source {
  readonly peer: string;
  readonly #options: SourceOptions;
  /** By id, oldest first. */
  readonly #questions = new Map<ByteString, Question>();
  readonly #patienceMsMax: number;
  #patienceMs: number;
  #end: SourceEnd | undefined;
  #wake: (() => void) | undefined;

  constructor(options: SourceOptions) {
    this.peer = options.peer;
    this.#options = options;
    this.#patienceMsMax = PATIENCE_MS * 2 ** Math.min(options.leniency, 3);
    this.#patienceMs = this.#patienceMsMax;
  }

  ask(path: Path): void {
    const { root, hash, channel } = this.#options;
    const ask: Ask = { kind: 'ask', root, path };
    this.#questions.set(questionId(hash, ask), { ask, bytes: '', isAnswered: false });
    channel.send(this.peer, encodeMessage(ask));
  }

  /** Asks again what a broken link may have lost. */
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
    // An answer to a repeated question begins with the parts that have come already.
    if (message.offset !== question.bytes.length) return;
    const { channel, leniency } = this.#options;
    question.bytes += message.bytes;
    question.isAnswered = question.bytes.length === message.length;
    channel.expect(this.peer, message.bytes.length);
    this.#patienceMs += (message.bytes.length * 2 ** leniency) / BYTES_PER_MS_LEAST;
    this.#wake?.();
  }

  /** Resolves to the answer to the oldest question, or to the reason why there is none. */
  async next(): Promise<{ readonly bytes: ByteString } | SourceEnd> {
    const { clock } = this.#options;
    const [[id, question]] = this.#questions as unknown as [[ByteString, Question]];
    while (this.#end === undefined && !question.isAnswered) {
      this.#patienceMs = Math.min(this.#patienceMs, this.#patienceMsMax);
      const beganMs = clock.nowMs();
      await new Promise<void>((resolve) => {
        // If this process was held up, the answer may be waiting in its socket.
        const cancel = clock.after(Math.ceil(this.#patienceMs), () => clock.soon(resolve));
        this.#wake = () => {
          cancel();
          resolve();
        };
      });
      this.#patienceMs -= clock.nowMs() - beganMs;
      if (this.#patienceMs < 1) this.end('slow');
    }
    this.#questions.delete(id);
    return this.#end ?? question;
  }

  /** Lets the peer drop its view. The first reason counts. */
  end(reason: SourceEnd): void {
    if (this.#end !== undefined) return;
    this.#end = reason;
    this.#options.channel.send(this.peer, encodeMessage({ kind: 'done', root: this.#options.root }));
    this.#wake?.();
  }
}
