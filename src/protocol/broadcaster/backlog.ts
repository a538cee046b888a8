import { copyBytes } from '../../base/bytes.ts';
import { QuorumcastError, UsageError } from '../../base/quorumcast-error.ts';
import { RingBuffer } from '../stream/ring-buffer.ts';
import { Brake } from './brake.ts';
import type { SenderStream } from './sender-stream.ts';
import type { Settings } from './settings.ts';

const WAITING_MAX = 16_384;
const WAITING_BYTES_MAX = 16_777_216;

/**
 * This member's own messages that wait to be sent. A message is *in flight* until n−f members have delivered it, this one among them,
 * so the f slowest hold nobody up. One window of messages, and `flightBytes`, may be in flight.
 */
export class Backlog {
  /** The last message that was sent. */
  proposed = 0;
  readonly #settings: Settings;
  readonly #stream: SenderStream;
  readonly #brake: Brake;
  readonly #waiting = new RingBuffer<Uint8Array>();
  #waitingBytes = 0;
  /** The bytes of all messages that were sent, and for those in flight, by instance modulo the window, that sum before them. */
  #sentBytes = 0;
  readonly #sentBefore: Float64Array;

  constructor(settings: Settings, stream: SenderStream) {
    this.#settings = settings;
    this.#stream = stream;
    this.#brake = new Brake(settings, stream.delivered);
    this.#sentBefore = new Float64Array(settings.window);
  }

  get hasWaiting(): boolean {
    return this.#waiting.size > 0;
  }

  /** Queues a copy, and returns its number. */
  add(message: Uint8Array): number {
    const { payloadBytes } = this.#settings;
    const { size } = this.#waiting;
    if (message.length > payloadBytes)
      throw new UsageError(
        `a message of ${message.length} bytes is over the limit of ${payloadBytes}, which payloadBytes sets`,
      );
    if (size >= WAITING_MAX || this.#waitingBytes >= WAITING_BYTES_MAX)
      throw new QuorumcastError('ERR_BACKLOG_FULL', `${size} earlier messages are still waiting to be sent`, {
        hint: 'retry after onDeliver has received some of them; if it receives none, too few members are reachable',
        retryable: true,
      });
    const seq = this.proposed + size + 1;
    this.#waiting.set(seq, copyBytes(message));
    this.#waitingBytes += message.length;
    return seq;
  }

  /** Sends as many messages as the limits allow. */
  send(): void {
    const { committee, window, flightBytes } = this.#settings;
    const stream = this.#stream;
    while (this.#waiting.size > 0) {
      const instance = this.proposed + 1;
      const payload = this.#waiting.get(instance) as Uint8Array;
      const bytes = stream.delivered.messages.costOf(payload.length);
      const low = Math.min(stream.base, stream.delivered.bases.reachedBy(committee.quorums.correct));
      const flying = low === instance ? 0 : this.#sentBytes - (this.#sentBefore[low % window] as number);
      if (instance >= low + window || flying + bytes > flightBytes || !this.#brake.admits(bytes)) return;
      this.#waiting.delete(instance);
      this.#waitingBytes -= payload.length;
      this.#sentBefore[instance % window] = this.#sentBytes;
      this.#sentBytes += bytes;
      this.proposed = instance;
      stream.propose(instance, payload);
    }
  }

  tick(): void {
    this.#brake.tick();
  }
}
