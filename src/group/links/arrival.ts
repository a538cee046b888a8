/**
 * Tells the engine which payloads are on their way, so that it does not request them again. On a narrow line a payload takes
 * much longer than the votes on it, and each needless request would cost a peer a whole copy.
 *
 * Limits: a peer can make this member wait for `CREDIT_MS` by sending slowly. After that, f peers together can make it wait
 * for a third of the time. That bounds no wait of the order, since liars can turn to the next member: `PullSchedule` does.
 */

import { readU32 } from '../../base/codec/byte-reader.ts';
import { TAG } from '../../base/codec/frame.ts';

const CREDIT_MS = 15_000;
/** The longest wait that one answer causes: the engine asks again within this time. */
const WAIT_MS = 250;
/** A frame that has not grown for this long is no longer awaited. */
const STALLED_MS = 3_000;
/** After a sender's own payload, its next one is awaited for so many times the pause between the last two packets. */
const PACKET_GAPS = 2;
/** The offsets in the body of a frame of messages, after epoch and count. */
const FIRST_MESSAGE = { tag: 6, sender: 7, instance: 9, end: 17 } as const;
const PAYLOAD_TAGS: readonly number[] = [TAG.initial, TAG.payload, TAG.shard];

/** What one peer is in the middle of sending. */
export class Arrival {
  /** The share of the time for which the peer can make this member wait in the long run. */
  readonly #share: number;
  #sender = 0;
  #instance = 0;
  #grownMs = 0;
  #isInitial = false;
  /** Until when the payload is awaited, unless more of it arrives. */
  #untilMs = Number.NEGATIVE_INFINITY;
  #waitedMs = 0;
  #chargedMs = Number.NEGATIVE_INFINITY;

  constructor(f: number) {
    this.#share = 1 / (3 * Math.max(1, f));
  }

  /** Call it after each read. `head` is what has arrived of an incomplete frame of messages, and otherwise empty. */
  onRead(head: Uint8Array, nowMs: number): void {
    const { tag, sender, instance, end } = FIRST_MESSAGE;
    const isPayload = head.length >= end && PAYLOAD_TAGS.includes(head[tag] ?? 0);
    if (isPayload) {
      this.#sender = 256 * (head[sender] ?? 0) + (head[sender + 1] ?? 0);
      this.#instance = 2 ** 32 * readU32(head, instance) + readU32(head, instance + 4);
      this.#untilMs = nowMs + STALLED_MS;
    } else if (this.#isInitial) {
      // A packet can end between two payloads. The sender's next one then shows in the next packet.
      this.#instance += 1;
      this.#untilMs = Math.min(this.#untilMs, nowMs + PACKET_GAPS * (nowMs - this.#grownMs));
    } else this.#untilMs = Number.NEGATIVE_INFINITY;
    this.#isInitial = isPayload && head[tag] === TAG.initial;
    this.#grownMs = nowMs;
  }

  /** Whether the peer is sending this instance or an earlier one. */
  isUnderWay(sender: number, instance: number, nowMs: number): boolean {
    return sender === this.#sender && instance >= this.#instance && nowMs <= this.#untilMs;
  }

  /** Whether to wait for what is under way. Charges the wait to the peer's credit. */
  awaits(sender: number, instance: number, nowMs: number): boolean {
    if (!this.isUnderWay(sender, instance, nowMs)) return false;
    const passedMs = nowMs - this.#chargedMs;
    const waitedMs = Math.max(0, this.#waitedMs - passedMs * this.#share);
    if (waitedMs >= CREDIT_MS) return false;
    this.#waitedMs = waitedMs + Math.min(passedMs, WAIT_MS);
    this.#chargedMs = nowMs;
    return true;
  }
}
