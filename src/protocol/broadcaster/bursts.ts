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

/** A burst that has left the queue, and the bytes of the other packets that were sent meanwhile. */
interface Sent {
  readonly ping: Ping;
  readonly servedBytes: number;
  readonly laterBytes: number;
}

/** How much of the peers' wishes enters the send queue at once. */
export class Bursts {
  /** The bytes of the packets since the last burst. */
  laterBytes = 0;
  readonly #links: readonly LossyLink[];
  #size = SIZE_FIRST;
  /** Since the last PING ended. */
  #servedBytes = 0;
  /** A near liar can end a PING with a late PONG, before the prompt one of a distant peer arrives. So these wait for their judgement. */
  readonly #unjudged: Sent[] = [];

  constructor(links: readonly LossyLink[]) {
    this.#links = links;
  }

  get needPing(): boolean {
    return this.#servedBytes >= UNCHECKED_BYTES;
  }

  /** Each peer gets an equal share, and what one leaves goes to the others. */
  serve(): void {
    let waiting = this.#links.filter(({ wishes }) => wishes.canBeServed);
    for (let left = this.#size; left > 0 && waiting.length > 0; ) {
      const share = left / waiting.length;
      for (const { wishes } of waiting) {
        const bytes = wishes.serve(share);
        left -= bytes;
        this.#servedBytes += bytes;
      }
      waiting = waiting.filter(({ wishes }) => wishes.canBeServed);
    }
  }

  /** All that was served has left the queue. `ping`: the one that has shown that, if it followed the burst at once. */
  left(ping: Ping | undefined): void {
    if (ping) this.#unjudged.push({ ping, servedBytes: this.#servedBytes, laterBytes: this.laterBytes });
    this.#servedBytes = 0;
  }

  onPong(link: LossyLink, number: number, now: number): void {
    for (const { ping } of this.#unjudged) ping.answered(link, number, now);
  }

  /** Adapts the size. A queue that other packets keep long leaves the bursts as many bytes as those have. */
  tick(now: number): void {
    for (let sent = this.#unjudged[0]; sent !== undefined; sent = this.#unjudged[0]) {
      const { ping, servedBytes, laterBytes } = sent;
      const growth = Math.min(GROWTH_MAX, QUEUE_TICKS / (ping.lateTicks ?? 0));
      const age = now - ping.sinceTick;
      const mayStillAnswer = ({ idleTicks }: LossyLink): boolean =>
        Number.isFinite(idleTicks) && age < Math.min(2 * idleTicks, JUDGING_TICKS_MAX);
      if (growth < GROWTH_MAX && this.#links.some(mayStillAnswer)) return;
      this.#unjudged.shift();
      const fitting = Math.max(growth * servedBytes, growth < 1 ? laterBytes : this.#size);
      this.#size = Math.max(SIZE_MIN, Math.min(SIZE_MAX, fitting));
    }
  }
}
