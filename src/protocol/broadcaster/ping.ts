import type { NodeId } from '../../base/committee/committee.ts';
import type { LossyLink } from './lossy-link.ts';

/** A PING is repeated after two ticks, since it may have met a full queue, and then at this interval. */
const REPEAT_TICKS = 4;
/** After so many ticks this member is probably cut off, and the interval is five times as long. */
const CUT_OFF_TICKS = 80;
/** Times are known only to a tick, so a PONG is late only beyond so many. */
const ROUNDING_TICKS = 2;

/**
 * Finds out when the packets that this member has sent so far have left its send queue. A PING follows them to each peer. Of f+1
 * PONGs one is a correct peer's, so liars can neither fake the result nor hold it back.
 */
export class Ping {
  readonly number: number;
  readonly sinceTick: number;
  readonly #quorum: number;
  /** By peer, the ticks by which its PONG took longer than on an idle line. */
  readonly #pongs = new Map<NodeId, number>();

  constructor(number: number, quorum: number, now: number) {
    this.number = number;
    this.sinceTick = now;
    this.#quorum = quorum;
  }

  /** How late the f+1 promptest PONGs were at most. Undefined while there are fewer. */
  get lateTicks(): number | undefined {
    return [...this.#pongs.values()].sort((a, b) => a - b)[this.#quorum - 1];
  }

  answered({ peer, idleTicks }: LossyLink, number: number, now: number): void {
    if (number === this.number && !this.#pongs.has(peer))
      this.#pongs.set(peer, Math.max(0, now - this.sinceTick - idleTicks - ROUNDING_TICKS));
  }

  isDue(peer: NodeId, now: number): boolean {
    const age = now - this.sinceTick;
    const isTime = age === 2 || age % (age < CUT_OFF_TICKS ? REPEAT_TICKS : 5 * REPEAT_TICKS) === 0;
    return isTime && !this.#pongs.has(peer);
  }
}
