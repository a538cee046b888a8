/**
 * Decides how much may be under way to one reader, so that only a short queue stands in its line. The relay puts *markers* between
 * the packets, and the reader returns them. A marker holds all that its return must tell, so nothing is kept for it, and no timer runs.
 * While the window is hardly used, a marker may wait for the reader's next message. Any other is *urgent*.
 *
 * Invariants:
 * - While the window is full, an urgent marker is under way.
 * - A marker that waits does not widen the window.
 * - A window that a longer route has shrunk grows again.
 */

import {
  MARKER,
  MARKER_BYTES,
  MARKER_TIME_AT,
  MARKER_USE_AT,
  PIECE_BYTES_MIN,
} from '../../base/codec/lanes.ts';

/** A marker follows each such part of the window. */
const PARTS = 3;
/** A returned marker lets a whole part leave at once. On a long route a third would look like a queue, so a part lasts at most this long. */
const PART_MS = 30;
/** The first window is wide, so that ordinary play causes no urgent markers. It lasts only until the first burst. */
const WINDOW_BYTES = {
  first: 65_536,
  burst: 16_384,
  min: PARTS * PIECE_BYTES_MIN,
  max: 4 * 2 ** 20,
} as const;
/** 128 kbit/s. A burst is what would leave more than `WINDOW_BYTES.burst` waiting on such a line. */
const NARROW_BYTES_PER_MS = 16;
/** The queue at which the window aims. Below half of it, a window that is used doubles in each round trip. */
const TARGET_MS = 60;
/** A queue that stays above the target for so many round trips, or for this long, may be a longer route. */
const REMEASURE = { roundTrips: 8, ms: 5_000 } as const;
/** Two connections on one line each measure the other's queue. This keeps them from driving each other up without end. */
const RISE_MS_MAX = 400;
/** What WebSocket, TLS, TCP and IP add to a message. */
export const LINE_OVERHEAD_BYTES = 80;
/** In the place of the bytes under way, this makes a marker urgent that says nothing of the window. It can measure an empty line. */
const LONE = 1;

export class LineWindow {
  readonly #send: (message: Uint8Array) => void;
  readonly #nowMs: () => number;
  /** 0 while the line drains, so that a lone marker can measure it again. */
  #bytes: number = WINDOW_BYTES.first;
  /** Counts of bytes: all that has left, and that before the last marker, the last urgent one and the last returned one. */
  #sent = 0;
  #marked = 0;
  #urged = 0;
  #arrived = 0;
  /** The time in the last returned marker. */
  #arrivedStampMs = 0;
  /** The round trip without a queue: on the present route, and the least ever. */
  #baseMs = Number.POSITIVE_INFINITY;
  #leastMs = Number.POSITIVE_INFINITY;
  /** Since when every marker has shown a queue above the target. */
  #longSinceMs: number | undefined;
  /** When a narrow line would have carried all that was offered. Undefined after the first burst. */
  #narrowUntilMs: number | undefined = 0;
  /** What strangers have offered until then. However slowly it came, the line may be busy with another connection. */
  #strangersBytes = 0;

  constructor(send: (message: Uint8Array) => void, nowMs: () => number) {
    this.#send = send;
    this.#nowMs = nowMs;
    // This measures the round trip before anybody can fill the line.
    this.#mark(LONE);
  }

  get hasRoom(): boolean {
    return this.#sent - this.#arrived < this.#bytes;
  }

  /** How much one sender may put into the line at a time. */
  get pieceBytes(): number {
    const isMeasured = this.#isUsed && Number.isFinite(this.#baseMs);
    const parts = isMeasured ? Math.max(PARTS, this.#baseMs / PART_MS) : PARTS;
    return Math.max(PIECE_BYTES_MIN, Math.floor(this.#bytes / parts));
  }

  /** A window that is hardly used says nothing of the line. */
  get #isUsed(): boolean {
    return 2 * (this.#sent - this.#arrived) >= this.#bytes;
  }

  /** Call it for each envelope that arrives. The first window would let a burst hold a narrow line for seconds. */
  offer(bytes: number, isStranger: boolean): void {
    if (this.#narrowUntilMs === undefined) return;
    const nowMs = this.#nowMs();
    this.#narrowUntilMs =
      Math.max(this.#narrowUntilMs, nowMs) + (bytes + LINE_OVERHEAD_BYTES) / NARROW_BYTES_PER_MS;
    if (isStranger) this.#strangersBytes += bytes + LINE_OVERHEAD_BYTES;
    const waitingBytes = (this.#narrowUntilMs - nowMs) * NARROW_BYTES_PER_MS;
    if (Math.max(waitingBytes, this.#strangersBytes) <= WINDOW_BYTES.burst) return;
    this.#narrowUntilMs = undefined;
    if (this.#bytes <= WINDOW_BYTES.burst) return;
    this.#bytes = WINDOW_BYTES.burst;
    // What is unconfirmed may have arrived long ago. In the smaller window it would count as use, and widen that.
    if (this.#arrived < this.#sent) this.#mark(LONE);
  }

  write(message: Uint8Array): void {
    this.#send(message);
    this.#sent += message.length + LINE_OVERHEAD_BYTES;
    if (this.#sent - this.#marked >= this.pieceBytes) this.#mark();
  }

  /** Takes a returned marker. A reader that alters it changes only its own window. */
  onMarker(marker: Uint8Array): void {
    const view = new DataView(marker.buffer, marker.byteOffset, MARKER_BYTES);
    const bytes = (view.getUint32(1) - this.#arrived) >>> 0;
    if (bytes > this.#sent - this.#arrived) return;
    const stampMs = view.getUint32(MARKER_TIME_AT);
    const roundTripMs = (Math.floor(this.#nowMs()) - stampMs) >>> 0;
    const usedBytes = view.getUint32(MARKER_USE_AT);
    // After a longer pause, the window has looked used only because the reader kept the marker before.
    const isSteady = (stampMs - this.#arrivedStampMs) >>> 0 <= roundTripMs + PART_MS;
    this.#arrived += bytes;
    this.#arrivedStampMs = stampMs;
    this.#baseMs = Math.min(this.#baseMs, roundTripMs);
    this.#leastMs = Math.min(this.#leastMs, roundTripMs);
    if (roundTripMs - this.#baseMs <= TARGET_MS) this.#longSinceMs = undefined;
    else if (usedBytes > 0) this.#longSinceMs ??= this.#nowMs();
    if (this.#bytes > 0 && usedBytes > LONE) this.#adapt(isSteady ? bytes : 0, usedBytes, roundTripMs);
    else if (this.#bytes === 0 && usedBytes === LONE) {
      this.#baseMs = Math.min(roundTripMs, this.#leastMs + RISE_MS_MAX);
      this.#bytes = WINDOW_BYTES.min;
      this.#longSinceMs = undefined;
    }
    // The window may have shrunk below what has left since the last urgent marker.
    if (this.#arrived >= this.#urged) this.markIfFull();
  }

  /** Call it for each ordinary probe too, since either side may have had to drop the last marker. */
  markIfFull(): void {
    if (!this.hasRoom) this.#mark();
  }

  #adapt(gainBytes: number, usedBytes: number, roundTripMs: number): void {
    const queueMs = roundTripMs - this.#baseMs;
    const bytes =
      queueMs > TARGET_MS
        ? Math.min(this.#bytes, (usedBytes * (this.#baseMs + TARGET_MS)) / roundTripMs)
        : this.#bytes + gainBytes / (queueMs < TARGET_MS / 2 ? 1 : 16);
    this.#bytes = Math.floor(Math.max(WINDOW_BYTES.min, Math.min(WINDOW_BYTES.max, bytes)));
    const patienceMs = Math.min(REMEASURE.ms, REMEASURE.roundTrips * roundTripMs);
    if (this.#longSinceMs === undefined || this.#nowMs() - this.#longSinceMs <= patienceMs) return;
    this.#bytes = 0;
    if (this.#urged < this.#sent) this.#mark();
  }

  #mark(usedBytes = this.#isUsed ? Math.max(LONE, this.#sent - this.#arrived) : 0): void {
    const marker = new Uint8Array(MARKER_BYTES);
    const view = new DataView(marker.buffer);
    marker[0] = MARKER;
    view.setUint32(1, this.#sent);
    view.setUint32(MARKER_TIME_AT, Math.floor(this.#nowMs()));
    view.setUint32(MARKER_USE_AT, usedBytes);
    this.#marked = this.#sent;
    if (usedBytes > 0) this.#urged = this.#sent;
    this.#send(marker);
  }
}
