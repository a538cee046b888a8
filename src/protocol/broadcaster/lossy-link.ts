import type { NodeId } from '../../base/committee/committee.ts';
import type { Prng } from '../../base/prng.ts';
import type { Message } from './messages.ts';
import { OpenRequests } from './open-requests.ts';
import type { Packet } from './packet.ts';
import { Wishes } from './wishes.ts';

/** The mean ticks between two STATUS reports: while one end of the link lags behind the other, and otherwise. */
const BUSY_STATUS_TICKS = 5;
const IDLE_STATUS_TICKS = 20;
/** A peer that has been silent for this many ticks gets STATUS at the lower rate. */
const SILENT_TICKS = 80;
/** A route can get longer. So the shortest round trip counts as one tick more after so many. */
const AGEING_TICKS = 80;

/**
 * This member's end of a link that may lose packets without notice. Each packet has its author's tick, and echoes the highest of the
 * other end. So a packet that echoes a later tick than that of a message was written after that message had arrived, or was lost.
 */
export class LossyLink {
  readonly peer: NodeId;
  /** The messages for the next packet. */
  outbox: Message[] | undefined;
  /** Those that wait for the end of a flush. */
  readonly held: Message[] = [];
  /** How many PONGs the peer has got in this tick. */
  pongs = 0;
  /** The tick to echo: the highest in the peer's packets. */
  peerTick = 0;
  /** The highest local tick that the peer has echoed. */
  echoedTick = 0;
  /** The ticks of a round trip on the idle line. */
  idleTicks: number = Number.POSITIVE_INFINITY;
  /** What this member has asked of the peer, and what the peer has asked of it. */
  readonly requests = new OpenRequests();
  readonly wishes: Wishes;
  readonly #prng: Prng;
  #heardTick = 0;
  #statusTick: number;
  /** By how much the present pause is longer than the mean. Links that share a short queue must not keep meeting in the same tick. */
  #stretch = 1;
  #isAsked = false;

  constructor(peer: NodeId, members: number, prng: Prng) {
    this.peer = peer;
    this.wishes = new Wishes(members);
    this.#prng = prng;
    this.#statusTick = -prng.below(IDLE_STATUS_TICKS);
  }

  /** A valid packet has arrived at the local tick `now`. */
  received({ tick, echoedTick }: Packet, now: number): void {
    this.peerTick = Math.max(this.peerTick, tick);
    this.echoedTick = Math.max(this.echoedTick, Math.min(echoedTick, now));
    this.idleTicks = Math.min(now - this.echoedTick, this.idleTicks + (now - this.#heardTick) / AGEING_TICKS);
    this.#heardTick = now;
  }

  /** The peer waits for this member's STATUS. A member that has lost all of a message cannot know that by itself. */
  asked(): void {
    this.#isAsked = true;
  }

  /**
   * Whether to send STATUS at this tick. It is sent even if nothing has changed, because the last one may be lost.
   * `differs`: whether one end of the link lags behind the other.
   */
  isStatusDue(now: number, differs: () => boolean): boolean {
    const pause = (now - this.#statusTick) / this.#stretch;
    if (pause < BUSY_STATUS_TICKS) return false;
    const isBusy = now - this.#heardTick < SILENT_TICKS && differs();
    if (!isBusy && !this.#isAsked && pause < IDLE_STATUS_TICKS) return false;
    this.#statusTick = now;
    this.#stretch = 0.7 + this.#prng.below(50) / 100;
    this.#isAsked = false;
    return true;
  }
}
