/**
 * The sending half of a reliable byte stream over packets: it cuts frames into numbered segments, and keeps each until the
 * receiver has it. As in QUIC, every packet has a new counter, also if it repeats a segment. So an acknowledgement says which
 * copy arrived, and gives an exact round trip.
 *
 * Invariants:
 * - No segment is sent `WINDOW_SEGMENTS` or more beyond the first one that the receiver has not read.
 * - Silence causes one packet for each timeout. Only an acknowledgement can cause more.
 */

import { WINDOW_SEGMENTS } from './packet.ts';

/** The range of the congestion window, which bounds the bytes in flight. */
const FLIGHT_BYTES_MIN = 65_536;
const FLIGHT_BYTES_MAX = 2_097_152;
/** The share of the congestion window that remains after a loss. */
const KEPT_AFTER_LOSS = 0.7;
/** The window shrinks, too, while packets queue on the way for longer than this. */
const QUEUEING_MS_MAX = 500;
/** The round trip that is assumed until one is measured. */
const FIRST_ROUND_TRIP_MS = 100;
/** How long a receiver may wait for a packet of its own that carries the acknowledgement. */
export const ACK_DELAY_MS = 10;
/** Timeouts double up to this length. */
const BACKOFF_MS_MAX = 1_000;
/** No wait is longer, whatever was measured. Otherwise a relay that has delayed packets would slow the link long afterwards. */
const TIMEOUT_MS_MAX = 4_000;

/** A part of the stream that fits into one packet. */
export interface Segment {
  readonly number: number;
  /** Views of the frames, which are shared with the links to other peers. */
  readonly parts: readonly Uint8Array[];
  readonly bytes: number;
  /** The counter and the time of the last packet that carried it. */
  counter: number;
  sentMs: number;
  sends: number;
  state: 'in-flight' | 'lost' | 'received';
}

/** What the receiver reports in every packet. */
export interface Acknowledgement {
  /** The first segment that it has not read. */
  readonly unread: number;
  /** The highest counter of a packet with data that it has seen. */
  readonly newest: number;
  /** Bit i says that it holds the segment `unread + i`. */
  readonly held: Uint8Array;
}

export class SendWindow {
  /** The bytes that the receiver has not acknowledged, sent or not. */
  queuedBytes = 0;
  /** The smoothed round trip; undefined before the first acknowledgement. */
  roundTripMs: number | undefined;
  readonly #segmentBytes: number;
  /** Frames that are in no segment yet, from the index `#waitingAt` on. */
  #waiting: Uint8Array[] = [];
  #waitingAt = 0;
  /** The segments from the first unread one on. */
  readonly #sent: Segment[] = [];
  #next = 0;
  #newest = 0;
  #flightBytes = 0;
  #flightBytesMax = 4 * FLIGHT_BYTES_MIN;
  #shrunkMs = Number.NEGATIVE_INFINITY;
  #variationMs = FIRST_ROUND_TRIP_MS / 2;
  #shortestMs = Number.POSITIVE_INFINITY;
  /** When the present timeout began, and how many have passed without an acknowledgement. */
  #quietSinceMs = 0;
  #timeouts = 0;

  constructor(segmentBytes: number) {
    this.#segmentBytes = segmentBytes;
  }

  /** Appends bytes to the stream. They must not change afterwards. */
  push(frames: Uint8Array): void {
    this.#waiting.push(frames);
    this.queuedBytes += frames.length;
  }

  /**
   * Sends what is due. `send` returns the counter of its packet; `isProbe` asks for an immediate acknowledgement. Returns
   * the time for the next call, unless an acknowledgement or a `push` comes first.
   */
  flush(nowMs: number, send: (segment: Segment, isProbe: boolean) => number): number {
    const transmit = (segment: Segment, isProbe: boolean): void => {
      if (this.#flightBytes === 0) this.#quietSinceMs = nowMs;
      if (segment.state === 'lost') this.#flightBytes += segment.bytes;
      segment.state = 'in-flight';
      segment.sends += 1;
      segment.sentMs = nowMs;
      segment.counter = send(segment, isProbe);
    };
    const hasRoom = (): boolean => this.#flightBytes < this.#flightBytesMax;
    const lossDueMs = this.#findLost(nowMs);
    for (const segment of this.#sent) if (segment.state === 'lost' && hasRoom()) transmit(segment, true);
    while (this.#waitingAt < this.#waiting.length && this.#sent.length < WINDOW_SEGMENTS && hasRoom())
      transmit(this.#cut(), false);
    if (this.#flightBytes === 0) return lossDueMs;
    if (nowMs >= this.#timeoutDueMs) {
      this.#timeouts += 1;
      this.#quietSinceMs = nowMs;
      const oldest = this.#sent.find(({ state }) => state === 'in-flight');
      if (oldest !== undefined) transmit(oldest, true);
    }
    return Math.min(lossDueMs, this.#timeoutDueMs);
  }

  /** Takes the receiver's report. An old one is harmless, and a false one harms only this link. */
  acknowledge({ unread, newest, held }: Acknowledgement, nowMs: number): void {
    this.#newest = Math.max(this.#newest, newest);
    let read = 0;
    for (const segment of this.#sent) {
      const bit = segment.number - unread;
      if (bit < 0) read += 1;
      const isThere = bit < 0 || (((held[bit >> 3] ?? 0) >> (bit & 7)) & 1) === 1;
      if (isThere && segment.state !== 'received') this.#onReceived(segment, newest, nowMs);
    }
    if (read > 0) this.#sent.splice(0, read);
  }

  #onReceived(segment: Segment, newest: number, nowMs: number): void {
    if (segment.state === 'in-flight') this.#flightBytes -= segment.bytes;
    segment.state = 'received';
    this.queuedBytes -= segment.bytes;
    this.#timeouts = 0;
    this.#quietSinceMs = nowMs;
    const tookMs = nowMs - segment.sentMs;
    if (segment.counter === newest) this.#measure(tookMs);
    if (tookMs > this.#shortestMs + QUEUEING_MS_MAX) this.#shrink(segment, nowMs);
    else if (segment.sentMs > this.#shrunkMs)
      this.#flightBytesMax = Math.min(FLIGHT_BYTES_MAX, this.#flightBytesMax + segment.bytes / 2);
  }

  /** The estimator of RFC 6298. */
  #measure(sampleMs: number): void {
    const before = this.roundTripMs;
    this.#variationMs =
      before === undefined ? sampleMs / 2 : 0.75 * this.#variationMs + 0.25 * Math.abs(before - sampleMs);
    this.roundTripMs = before === undefined ? sampleMs : 0.875 * before + 0.125 * sampleMs;
    this.#shortestMs = Math.min(this.#shortestMs, sampleMs);
  }

  /** Shrinks the congestion window, once for all packets that were in flight together. */
  #shrink({ sentMs }: Segment, nowMs: number): void {
    if (sentMs <= this.#shrunkMs) return;
    this.#shrunkMs = nowMs;
    this.#flightBytesMax = Math.max(FLIGHT_BYTES_MIN, this.#flightBytesMax * KEPT_AFTER_LOSS);
  }

  /**
   * A segment is lost if a later packet has arrived, and a round trip has passed. That wait doubles with each copy, so that a
   * receiver which never confirms gets little. Returns when the next segment would count as lost.
   */
  #findLost(nowMs: number): number {
    const waitMs = 1.125 * (this.roundTripMs ?? FIRST_ROUND_TRIP_MS) + 1;
    let dueMs = Number.POSITIVE_INFINITY;
    for (const segment of this.#sent) {
      if (segment.state !== 'in-flight' || segment.counter >= this.#newest) continue;
      const lostMs = segment.sentMs + backoffMs(waitMs, segment.sends - 1);
      if (nowMs < lostMs) dueMs = Math.min(dueMs, lostMs);
      else {
        segment.state = 'lost';
        this.#flightBytes -= segment.bytes;
        this.#shrink(segment, nowMs);
      }
    }
    return dueMs;
  }

  get #timeoutDueMs(): number {
    const usualMs = (this.roundTripMs ?? FIRST_ROUND_TRIP_MS) + 4 * this.#variationMs + 2 * ACK_DELAY_MS;
    return this.#quietSinceMs + backoffMs(usualMs, this.#timeouts);
  }

  /** Moves waiting bytes into a new segment. */
  #cut(): Segment {
    const parts: Uint8Array[] = [];
    let bytes = 0;
    while (bytes < this.#segmentBytes) {
      const frames = this.#waiting[this.#waitingAt];
      if (frames === undefined) break;
      const room = this.#segmentBytes - bytes;
      parts.push(frames.length <= room ? frames : frames.subarray(0, room));
      bytes += Math.min(room, frames.length);
      if (frames.length <= room) this.#waitingAt += 1;
      else this.#waiting[this.#waitingAt] = frames.subarray(room);
    }
    if (2 * this.#waitingAt >= this.#waiting.length) {
      this.#waiting = this.#waiting.slice(this.#waitingAt);
      this.#waitingAt = 0;
    }
    const segment: Segment = {
      number: this.#next,
      parts,
      bytes,
      counter: 0,
      sentMs: 0,
      sends: 0,
      state: 'lost',
    };
    this.#next += 1;
    this.#sent.push(segment);
    return segment;
  }
}

function backoffMs(usualMs: number, doublings: number): number {
  return Math.min(TIMEOUT_MS_MAX, Math.max(usualMs, Math.min(BACKOFF_MS_MAX, usualMs * 2 ** doublings)));
}
