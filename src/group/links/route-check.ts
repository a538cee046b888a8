/**
 * Tells a longer route from a queue while a link is busy. If the round trip stays long and level, the link halves what it has in
 * flight. A queue of its own making then shrinks, and a route does not.
 *
 * Invariant: the finding holds only until a queue shows on top of it. The queue of other senders can pass for a route, but it grows
 * with this link's window. So senders on one line cannot raise each other's base.
 */

/** Round trips are level while they differ by at most this, which allows for a delayed acknowledgement. */
const LEVEL_MS = 25;
/** A finding is confirmed once the window has grown by this factor and these bytes. */
const PROOF = { factor: 2, bytes: 32_768 } as const;
/** The queue that ends a finding. Both are below the target of the window, which therefore reaches them. */
const QUEUE_MS = { unconfirmed: 40, confirmed: 60 } as const;
/** The level round trips before a check. Each check doubles their number, until a finding is confirmed. */
const WAIT = { first: 1, most: 256 } as const;
/** The round trips with half the window: one until it shows, and one to see it. */
const HALVED_ROUND_TRIPS = 2;

interface Finding {
  readonly routeMs: number;
  /** The window at the time. */
  readonly windowBytes: number;
}

export class RouteCheck {
  /** When the link was last seen to use half its window. */
  sparedMs = Number.NEGATIVE_INFINITY;
  #finding: Finding | undefined;
  /** The range of the round trips since `#levelMs`. */
  #lowMs = 0;
  #highMs = 0;
  #levelMs = 0;
  #halvedMs: number | undefined;
  /** The route of the last finding that was confirmed. A later finding of the same one needs no proof. */
  #confirmedMs = 0;
  #wait: number = WAIT.first;

  /** The round trip of the longer route while there seems to be one, or else 0. */
  get routeMs(): number {
    return this.#finding?.routeMs ?? 0;
  }

  /** The part of its window that the link may use. */
  get share(): number {
    return this.#halvedMs === undefined ? 1 : 1 / 2;
  }

  /**
   * `isHeldBack`: the link has more to send, and this round trip seems to include a queue. Returns the window to go on with, which
   * is the earlier one if a finding was wrong.
   */
  onRoundTrip(roundTripMs: number, isHeldBack: boolean, windowBytes: number, nowMs: number): number {
    const finding = this.#finding;
    if (finding === undefined) {
      this.#check(roundTripMs, isHeldBack, windowBytes, nowMs);
      return windowBytes;
    }
    const queueMs = roundTripMs - finding.routeMs;
    const isConfirmed = Math.abs(finding.routeMs - this.#confirmedMs) <= LEVEL_MS;
    if (isConfirmed) this.#wait = WAIT.first;
    if (queueMs < -LEVEL_MS || queueMs > (isConfirmed ? QUEUE_MS.confirmed : QUEUE_MS.unconfirmed)) {
      this.#finding = undefined;
      this.#restart(roundTripMs, nowMs);
      return isConfirmed ? windowBytes : Math.min(windowBytes, finding.windowBytes);
    }
    if (windowBytes >= PROOF.factor * finding.windowBytes + PROOF.bytes) this.#confirmedMs = finding.routeMs;
    return windowBytes;
  }

  #check(roundTripMs: number, isHeldBack: boolean, windowBytes: number, nowMs: number): void {
    if (this.#halvedMs !== undefined) this.sparedMs = nowMs;
    this.#lowMs = Math.min(this.#lowMs, roundTripMs);
    this.#highMs = Math.max(this.#highMs, roundTripMs);
    if (!isHeldBack || this.#highMs - this.#lowMs > LEVEL_MS) this.#restart(roundTripMs, nowMs);
    else if (this.#halvedMs === undefined) {
      if (nowMs - this.#levelMs < this.#wait * roundTripMs) return;
      this.#halvedMs = nowMs;
      this.#wait = Math.min(WAIT.most, 2 * this.#wait);
    } else if (nowMs - this.#halvedMs >= HALVED_ROUND_TRIPS * roundTripMs) {
      this.#halvedMs = undefined;
      this.#finding = { routeMs: this.#lowMs, windowBytes };
    }
  }

  #restart(roundTripMs: number, nowMs: number): void {
    this.#lowMs = roundTripMs;
    this.#highMs = roundTripMs;
    this.#levelMs = nowMs;
    this.#halvedMs = undefined;
  }
}
