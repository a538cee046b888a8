/**
 * Returns a relay's markers. A connection that *yields* keeps them while they show a queue on the line, so the relay sends it little,
 * and junk there leaves the line to the group. `docs/design/lanes.md#other-connections` has the reasons.
 */

import { MARKER_TIME_AT, MARKER_USE_AT } from '../../base/codec/lanes.ts';

/** Two full connections cause about this queue at 1 Mbit/s. */
const FREE_QUEUE_MS = 150;
/** A marker is kept so many times as long as the queue beyond that. */
const HOLD_FACTOR = 48;
/** So often a hold checks how long it may last. */
const CHECK_MS = 500;
/** The delay without a queue may grow by this share of the time, since clocks drift apart, and routes change. */
const DRIFT = 1e-3;

/** Returns for how long a marker may be kept at present. */
export type Yielding = () => number;
/** The longest hold. It leaves a connection about 0.6 kB a second. */
export const HOLD_MS_MAX = 15_000;

/** The markers of one socket. */
export class Markers {
  readonly #send: (marker: Uint8Array) => void;
  readonly #yields: Yielding | undefined;
  /** The newest marker that has not been returned. It stands for the older ones too. */
  #waiting: Uint8Array | undefined;
  /** The least difference between this clock and the time in a marker, without the drift. */
  #leastMs: number | undefined;
  /** Later markers can prolong a hold, but not renew it. */
  #heldSinceMs = 0;
  #holdMs = 0;
  #timer: ReturnType<typeof setTimeout> | undefined;

  constructor(send: (marker: Uint8Array) => void, yields: Yielding | undefined) {
    this.#send = send;
    this.#yields = yields;
  }

  receive(marker: Uint8Array): void {
    const view = new DataView(marker.buffer, marker.byteOffset);
    const nowMs = performance.now();
    const wayMs = nowMs * (1 - DRIFT) - view.getUint32(MARKER_TIME_AT);
    // The relay's time wraps around.
    const queueMs = (wayMs - (this.#leastMs ?? wayMs)) | 0;
    if (queueMs <= 0) this.#leastMs = wayMs;
    const older = this.take();
    this.#waiting = marker;
    const isHeld = this.#timer !== undefined;
    if (!isHeld) [this.#heldSinceMs, this.#holdMs] = [nowMs, 0];
    this.#holdMs = Math.max(this.#holdMs, HOLD_FACTOR * (queueMs - FREE_QUEUE_MS));
    this.#holdOrReturn(isHeld || view.getUint32(MARKER_USE_AT) > 0, older);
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

  /** An `older` marker shows the relay how much has arrived since, by which it widens the window. */
  #holdOrReturn(isUrgent: boolean, older?: Uint8Array): void {
    this.stop();
    if (performance.now() - this.#heldSinceMs < Math.min(this.#holdMs, this.#yields?.() ?? 0))
      this.#timer = setTimeout(() => this.#holdOrReturn(true), CHECK_MS);
    else if (isUrgent)
      for (const marker of [older, this.take()]) if (marker !== undefined) this.#send(marker);
  }
}
