/**
 * Decides how much may be under way to one reader, so that only a short queue stands in its line. The relay puts *markers* between
 * the packets, and the reader returns each. A marker holds all that its return must tell, so nothing is kept for it, and no timer runs.
 *
 * Invariants:
 * - While the window is full, a marker is under way.
 * - A window that a longer route has shrunk grows again.
 */

import { MARKER, MARKER_BYTES, PIECE_BYTES_MIN } from '../../../base/codec/lanes.ts';

/** A marker follows each such part of the window. */
const PARTS = 3;
/** A returned marker lets a whole part leave at once. On a long route a third would look like a queue, so a part lasts at most this long. */
const PART_MS = 30;
/** The first window is wide, so that ordinary play causes few markers. It lasts only until the first burst. */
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
/** A queue that stays above the target for this long may be a longer route. */
const REMEASURE_MS = 5_000;
/** Two connections on one line each measure the other's queue. This keeps them from driving each other up without end. */
const RISE_MS_MAX = 400;
/** What WebSocket, TLS, TCP and IP add to a message. */
export const LINE_OVERHEAD_BYTES = 80;
/** In the place of the bytes under way, this says that the marker measures an empty line. */
const LONE = 1;

export class LineWindow {
  readonly #send: (message: Uint8Array) => void;
  readonly #nowMs: () => number;
  /** 0 while the line drains, so that a lone marker can measure it again. */
  #bytes: number = WINDOW_BYTES.first;
  /** Counts of bytes: all that has left, that before the last marker, and that before the last returned marker. */
  #sent = 0;
  #marked = 0;
  #arrived = 0;
  /** The round trip without a queue: on the present route, and the least ever. */
  #baseMs = Number.POSITIVE_INFINITY;
  #leastMs = Number.POSITIVE_INFINITY;
  /** Since when every marker has shown a queue above the target. */
  #longSinceMs: number | undefined;
  /** When a narrow line would have carried all that was offered. Undefined after the first burst. */
  #narrowUntilMs: number | undefined = 0;

  constructor(send: (message: Uint8Array) => void, nowMs: () => number) {
    this.#send = send;
    this.#nowMs = nowMs;
    // This measures the round trip before anybody can fill the line.
    this.#mark();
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
  offer(bytes: number): void {
    if (this.#narrowUntilMs === undefined) return;
    const nowMs = this.#nowMs();
    this.#narrowUntilMs =
      Math.max(this.#narrowUntilMs, nowMs) + (bytes + LINE_OVERHEAD_BYTES) / NARROW_BYTES_PER_MS;
    if ((this.#narrowUntilMs - nowMs) * NARROW_BYTES_PER_MS <= WINDOW_BYTES.burst) return;
    this.#narrowUntilMs = undefined;
    // What has left since the last marker may have arrived long ago. In the smaller window it would count as use, and widen that.
    if (this.#marked < this.#sent) this.#mark();
    this.#bytes = Math.min(this.#bytes, WINDOW_BYTES.burst);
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
    const roundTripMs = (Math.floor(this.#nowMs()) - view.getUint32(5)) >>> 0;
    const usedBytes = view.getUint32(9);
    this.#arrived += bytes;
    this.#baseMs = Math.min(this.#baseMs, roundTripMs);
    this.#leastMs = Math.min(this.#leastMs, roundTripMs);
    if (roundTripMs - this.#baseMs <= TARGET_MS) this.#longSinceMs = undefined;
    else this.#longSinceMs ??= this.#nowMs();
    if (this.#bytes > 0 && usedBytes > LONE) this.#adapt(bytes, usedBytes, roundTripMs);
    else if (this.#bytes === 0 && usedBytes === LONE) {
      this.#baseMs = Math.min(roundTripMs, this.#leastMs + RISE_MS_MAX);
      this.#bytes = WINDOW_BYTES.min;
      this.#longSinceMs = undefined;
    }
    // The window may have shrunk below what has left since the last marker.
    if (this.#arrived >= this.#marked) this.markIfFull();
  }

  /** Call it for each ordinary probe too, since either side may have had to drop the last marker. */
  markIfFull(): void {
    if (!this.hasRoom) this.#mark();
  }

  #adapt(arrivedBytes: number, usedBytes: number, roundTripMs: number): void {
    const queueMs = roundTripMs - this.#baseMs;
    const bytes =
      queueMs > TARGET_MS
        ? Math.min(this.#bytes, (usedBytes * (this.#baseMs + TARGET_MS)) / roundTripMs)
        : this.#bytes + arrivedBytes / (queueMs < TARGET_MS / 2 ? 1 : 16);
    this.#bytes = Math.floor(Math.max(WINDOW_BYTES.min, Math.min(WINDOW_BYTES.max, bytes)));
    if (this.#longSinceMs === undefined || this.#nowMs() - this.#longSinceMs <= REMEASURE_MS) return;
    this.#bytes = 0;
    if (this.#marked < this.#sent) this.#mark();
  }

  #mark(): void {
    const marker = new Uint8Array(MARKER_BYTES);
    const view = new DataView(marker.buffer);
    const usedBytes = this.#isUsed ? Math.max(LONE, this.#sent - this.#arrived) : 0;
    marker[0] = MARKER;
    view.setUint32(1, this.#sent);
    view.setUint32(5, Math.floor(this.#nowMs()));
    view.setUint32(9, usedBytes);
    this.#marked = this.#sent;
    this.#send(marker);
  }
}
