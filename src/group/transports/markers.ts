/**
 * Returns a relay's markers. A connection that *yields* keeps them while they show a queue on the line, so the relay sends it little,
 * and junk there leaves the line to the group. `docs/design/lanes.md#other-connections` has the reasons.
 */

import { MARKER_TIME_AT, MARKER_USE_AT } from '../../base/codec/lanes.ts';

/** Two full connections cause about this queue at 1 Mbit/s. */
const FREE_QUEUE_MS = 150;
/** A marker is kept so many times as long as the queue beyond that. */
const HOLD_FACTOR = 48;
const HOLD_MS_MAX = 15_000;
/** By this share the clocks of a relay and a device may drift apart. */
const DRIFT = 2e-4;

/** The markers of one socket. */
export class Markers {
  readonly #send: (marker: Uint8Array) => void;
  readonly #yields: (() => boolean) | undefined;
  /** The newest marker that has not been returned. It stands for the older ones too. */
  #waiting: Uint8Array | undefined;
  /** The least difference between this clock and the time in a marker, without the drift. */
  #leastMs = Number.POSITIVE_INFINITY;
  /** Later markers can prolong a hold, but not renew it. */
  #heldSinceMs = 0;
  #heldUntilMs = 0;
  #timer: ReturnType<typeof setTimeout> | undefined;

  constructor(send: (marker: Uint8Array) => void, yields: (() => boolean) | undefined) {
    this.#send = send;
    this.#yields = yields;
  }

  receive(marker: Uint8Array): void {
    const view = new DataView(marker.buffer, marker.byteOffset);
    const nowMs = performance.now();
    const wayMs = (nowMs * (1 - DRIFT) - view.getUint32(MARKER_TIME_AT)) | 0;
    this.#leastMs = Math.min(this.#leastMs, wayMs);
    const holdMs = Math.min(HOLD_MS_MAX, HOLD_FACTOR * (wayMs - this.#leastMs - FREE_QUEUE_MS));
    this.#waiting = marker;
    const wasHeld = this.#timer !== undefined;
    if (!wasHeld) this.#heldSinceMs = nowMs;
    this.#heldUntilMs = this.#yields?.() ? Math.max(this.#heldUntilMs, this.#heldSinceMs + holdMs) : 0;
    this.stop();
    if (this.#heldUntilMs > nowMs) this.#timer = setTimeout(() => this.#release(), this.#heldUntilMs - nowMs);
    else if (wasHeld || view.getUint32(MARKER_USE_AT) > 0) this.#release();
  }

  /** Returns a marker that may go along with a message, once. */
  take(): Uint8Array | undefined {
    const marker = this.#timer === undefined ? this.#waiting : undefined;
    if (marker !== undefined) this.#waiting = undefined;
    return marker;
  }

  stop(): void {
    clearTimeout(this.#timer);
    this.#timer = undefined;
  }

  #release(): void {
    this.stop();
    this.#send(this.take() as Uint8Array);
  }
}
