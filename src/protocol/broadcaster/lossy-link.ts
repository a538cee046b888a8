import type { NodeId } from '../../base/committee/committee.ts';
import type { Prng } from '../../base/prng.ts';
import { Allowance } from './allowance.ts';
import type { Message } from './messages.ts';
import { OpenRequests } from './open-requests.ts';
import type { Packet } from './packet.ts';

/** The mean ticks between two STATUS reports: while one end of the link lags behind the other, and otherwise. */
const BUSY_STATUS_TICKS = 5;
const IDLE_STATUS_TICKS = 20;
/** A peer that has been silent for this many ticks gets STATUS at the lower rate. */
const SILENT_TICKS = 80;

/**
 * This member's end of a link that may lose packets without notice. Each packet has its author's tick, and echoes the highest of the
 * other end. So a packet that echoes a later tick than that of a message was written after that message had arrived, or was lost.
 */
export class LossyLink {
  readonly peer: NodeId;
  /** The messages for the next packet. */
  outbox: Message[] | undefined;
  /** The tick to echo: the highest in the peer's packets. */
  peerTick = 0;
  /** The highest local tick that the peer has echoed. */
  echoedTick = 0;
  /** What this member has asked of the peer, and what the peer may still ask of it. */
  readonly requests = new OpenRequests();
  readonly allowance = new Allowance();
  readonly #prng: Prng;
  #heardTick = 0;
  #statusTick: number;
  /** By how much the present pause is longer than the mean. Links that share a short queue must not keep meeting in the same tick. */
  #stretch = 1;
  #isAsked = false;

  constructor(peer: NodeId, prng: Prng) {
    this.peer = peer;
    this.#prng = prng;
    this.#statusTick = -prng.below(IDLE_STATUS_TICKS);
  }

  /** A valid packet has arrived at the local tick `now`. */
  received({ tick, echoedTick }: Packet, now: number): void {
    this.peerTick = Math.max(this.peerTick, tick);
    this.echoedTick = Math.max(this.echoedTick, Math.min(echoedTick, now));
    this.#heardTick = now;
  }

  /** The peer waits for this member's STATUS. A member that has lost all of a message cannot know that by itself. */
  asked(): void {
    this.#isAsked = true;
  }

  /**
   * Whether to send STATUS at this tick, and whether that asks for the peer's. It is sent even if nothing has changed, because the
   * last one may be lost. `differs`: whether one end of the link lags behind the other.
   */
  statusDue(now: number, differs: () => boolean): 'tell' | 'ask' | undefined {
    const pause = (now - this.#statusTick) / this.#stretch;
    if (pause < BUSY_STATUS_TICKS) return undefined;
    const isBusy = now - this.#heardTick < SILENT_TICKS && differs();
    if (!isBusy && !this.#isAsked && pause < IDLE_STATUS_TICKS) return undefined;
    this.#statusTick = now;
    this.#stretch = 0.7 + this.#prng.below(50) / 100;
    this.#isAsked = false;
    return isBusy ? 'ask' : 'tell';
  }
}
