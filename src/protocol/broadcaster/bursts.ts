import type { LossyLink } from './lossy-link.ts';
import type { Ping } from './ping.ts';

/** Wishes are served without a PING until they add up to so many bytes. */
const UNCHECKED_BYTES = 4_096;
const SIZE_MIN = 16_384;
const SIZE_FIRST = 262_144;
const SIZE_MAX = 4_194_304;
const GROWTH_MAX = 4;
/** A burst is to delay other packets by so many ticks. */
const QUEUE_TICKS = 10;
/** The PONGs of distant peers are awaited for so many ticks at most. */
const JUDGING_TICKS_MAX = 120;
/** A peer has a share of the line for so many ticks after it was served much. No pause for a share is longer. */
const SHARING_TICKS = 400;
/** While a sender waits for the line, wishes get one of so many parts of its time, unless f+1 peers need repetitions. */
const BUSY_PARTS = 4;

/** The bytes that were served before one PING, by peer and in all. */
interface Served {
  readonly byLink: Map<LossyLink, number>;
  bytes: number;
}

/** How much of the peers' wishes enters the send queue at once, and how the peers share the line. */
export class Bursts {
  readonly #links: readonly LossyLink[];
  readonly #f: number;
  #size = SIZE_FIRST;
  #served: Served = { byLink: new Map(), bytes: 0 };
  /** A near liar can end a PING with a late PONG, before the prompt one of a distant peer arrives. So these wait for their judgement. */
  readonly #unjudged: (Served & { readonly ping: Ping })[] = [];
  /** By peer, when it was last served much. */
  readonly #sharers = new Map<LossyLink, number>();
  /** By peer, when it was last served much with a repetition. */
  readonly #lacking = new Map<LossyLink, number>();
  #lateTick = Number.NEGATIVE_INFINITY;

  constructor(links: readonly LossyLink[], f: number) {
    this.#links = links;
    this.#f = f;
  }

  get needPing(): boolean {
    return this.#served.bytes >= UNCHECKED_BYTES;
  }

  /** Whether a burst has lately taken so long that it limits their size. */
  wasLate(now: number): boolean {
    return now - this.#lateTick < SHARING_TICKS;
  }

  /** Each of these peers gets an equal share, and what one leaves goes to the others. */
  serve(links: readonly LossyLink[], now: number): void {
    const served = this.#served;
    let waiting = links.filter(({ wishes }) => wishes.canBeServed);
    for (let left = this.#size; left > 0 && waiting.length > 0; ) {
      const share = left / waiting.length;
      for (const link of waiting) {
        const bytes = link.wishes.serve(share);
        left -= bytes;
        served.bytes += bytes;
        served.byLink.set(link, (served.byLink.get(link) ?? 0) + bytes);
        if (bytes < UNCHECKED_BYTES) continue;
        this.#sharers.set(link, now);
        if (link.wishes.hasRepetitions) this.#lacking.set(link, now);
      }
      waiting = waiting.filter(({ wishes }) => wishes.canBeServed);
    }
  }

  /** All that was served has left the queue. `ping`: the one that has shown that, if it followed the burst at once. */
  left(ping: Ping | undefined): void {
    if (ping) this.#unjudged.push({ ...this.#served, ping });
    this.#served = { byLink: new Map(), bytes: 0 };
  }

  onPong(link: LossyLink, number: number, now: number): void {
    for (const { ping } of this.#unjudged) ping.onPong(link, number, now);
  }

  /** `isBusy`: whether a sender waits for this member's line. */
  tick(now: number, isBusy: boolean): void {
    for (const { ping, byLink, bytes } of this.#unjudged) {
      const [sharers, lacking] = [recentIn(this.#sharers, now), recentIn(this.#lacking, now)];
      // One long answer exceeds any share, so each peer pauses until the others could have had as much time. Without a lead, a
      // long delay may be that of other packets.
      const ticks = Math.min(ping.lateTicks ?? 0, ping.lead ? SHARING_TICKS : QUEUE_TICKS);
      const cycleTicks = ticks * sharers * (isBusy && lacking <= this.#f ? BUSY_PARTS : 1);
      for (const [{ wishes }, own] of byLink)
        wishes.fromTick = ping.sinceTick + Math.min(SHARING_TICKS, (cycleTicks * own) / bytes);
    }
    this.#resize(now);
  }

  #resize(now: number): void {
    for (let first = this.#unjudged[0]; first !== undefined; first = this.#unjudged[0]) {
      const growth = Math.min(GROWTH_MAX, QUEUE_TICKS / (first.ping.lateTicks ?? 0));
      if (growth < 2) this.#lateTick = now;
      const age = now - first.ping.sinceTick;
      const mayStillAnswer = ({ idleTicks }: LossyLink): boolean =>
        Number.isFinite(idleTicks) && age < Math.min(2 * idleTicks, JUDGING_TICKS_MAX);
      if (growth < GROWTH_MAX && this.#links.some(mayStillAnswer)) return;
      this.#unjudged.shift();
      const fitting = Math.max(growth * first.bytes, growth < 1 ? 0 : this.#size);
      this.#size = Math.max(SIZE_MIN, Math.min(SIZE_MAX, fitting));
    }
  }
}

function recentIn(ticks: ReadonlyMap<LossyLink, number>, now: number): number {
  return [...ticks.values()].filter((tick) => now - tick < SHARING_TICKS).length;
}
