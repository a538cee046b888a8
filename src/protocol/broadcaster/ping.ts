import type { NodeId } from '../../base/committee/committee.ts';
import type { LossyLink } from './lossy-link.ts';

/** A PING is repeated after two ticks, since it may have met a full queue, and then at this interval. */
const REPEAT_TICKS = 4;
/** After so many ticks this member is probably cut off, and the interval is five times as long. */
const CUT_OFF_TICKS = 80;

/** A PING just before a burst. It meets the same route and the same other packets as the one after the burst. */
export interface Lead {
  readonly number: number;
  readonly tick: number;
  /** By peer, by how much its tick at the PONG was ahead of `tick`. */
  readonly offsets: Map<NodeId, number>;
}

/**
 * Finds out when the packets that this member has sent so far have left its send queue. A PING follows them to each peer. Of f+1
 * answers one is a correct peer's, so liars can neither fake the result nor hold it back.
 */
export class Ping {
  readonly number: number;
  readonly sinceTick: number;
  readonly lead: Lead | undefined;
  readonly #quorum: number;
  /** By peer, the ticks by which its answer took longer than without the burst. */
  readonly #answers = new Map<NodeId, number>();

  constructor(number: number, quorum: number, now: number, lead: Lead | undefined) {
    this.number = number;
    this.lead = lead;
    this.sinceTick = now;
    this.#quorum = quorum;
  }

  /** How late the f+1 promptest answers were at most. Undefined while there are fewer. */
  get lateTicks(): number | undefined {
    return [...this.#answers.values()].sort((a, b) => a - b)[this.#quorum - 1];
  }

  onPong(link: LossyLink, number: number, now: number): void {
    if (number === this.number) this.answered(link, now);
  }

  answered({ peer, peerTick, idleTicks }: LossyLink, now: number): void {
    if (this.#answers.has(peer)) return;
    // The peer's own ticks leave out the way back, where its PONGs may wait behind its own bursts. A liar's can run ahead.
    const offset = this.lead?.offsets.get(peer);
    const lateTicks =
      (offset === undefined ? now - idleTicks : Math.min(now, peerTick - offset)) - this.sinceTick;
    // Times are known only to a tick.
    this.#answers.set(peer, Math.max(0, lateTicks - 1));
  }

  isDue(peer: NodeId, now: number): boolean {
    const age = now - this.sinceTick;
    const isTime = age === 2 || age % (age < CUT_OFF_TICKS ? REPEAT_TICKS : 5 * REPEAT_TICKS) === 0;
    return isTime && !this.#answers.has(peer);
  }
}
