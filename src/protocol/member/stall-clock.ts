import type { Stream } from '../stream/stream.ts';

/** Ticks without progress of an open stream before peers are asked to repeat their messages. Doubles up to 64 times that. */
const STALL_TICKS = 20;
const STALL_DOUBLINGS = 6;
/** What a tick counts while the line has a queue, in which the awaited votes probably are. A queue may last, so it is not 0. */
const QUEUED_TICK = 1 / 8;
/** The same while requested payloads stand in a queue. The votes of whole windows would be repeated behind them, again and again. */
const FETCHING_TICK = 1 / 128;

/** `moved`: there was progress since the last tick. `stalled`: it is time to ask again. */
type StreamState = 'moved' | 'waiting' | 'stalled';

/**
 * Decides when a stalled stream should request retransmissions, with exponential backoff. Instances count
 * only if the sender has demonstrably begun them. If a faulty sender leaves an instance open for ever,
 * requests become rare.
 */
export class StallClock {
  #base: number;
  #sinceTick = 0;
  #doublings = 0;

  constructor(base: number) {
    this.#base = base;
  }

  /** Call it at every tick. `isQueued`: whether this member's line has a queue. `isFetching`: whether responses stand in one. */
  read(stream: Stream, tick: number, isQueued = false, isFetching = false): StreamState {
    // A stream that is catching up does not count as stalled, because `CatchUp` repeats its own requests.
    if (stream.catchingUp) {
      this.#sinceTick = tick;
      return 'waiting';
    }
    if (stream.base !== this.#base) {
      this.#base = stream.base;
      this.#sinceTick = tick;
      this.#doublings = 0;
      return 'moved';
    }
    if (stream.begunCount === 0 && !stream.missed) this.#sinceTick = tick;
    else if (stream.awaitsArrival) this.#sinceTick += 1;
    else if (isFetching && !stream.missed) this.#sinceTick += 1 - FETCHING_TICK;
    else if (isQueued && !stream.missed) this.#sinceTick += 1 - QUEUED_TICK;
    if (tick - this.#sinceTick < STALL_TICKS << this.#doublings) return 'waiting';
    this.#sinceTick = tick;
    this.#doublings = Math.min(this.#doublings + 1, STALL_DOUBLINGS);
    return 'stalled';
  }
}

/**
 * The members that must repeat their messages: all of them once a stream has been stalled for long enough in an instance that
 * has begun.
 */
export function repeatersOf(
  streams: readonly Stream[],
  states: readonly (StreamState | undefined)[],
): ReadonlySet<number> {
  const repeaters = new Set<number>();
  for (const [sender, stream] of streams.entries()) {
    const state = states[sender];
    if (state === 'stalled') for (const id of streams.keys()) repeaters.add(id);
    // The stream has advanced, so there is room for payloads that were dropped earlier. Only their sender must resend
    // them.
    if (state === 'moved' && stream.missed) repeaters.add(sender);
    if (state !== 'waiting') stream.missed = false;
  }
  return repeaters;
}
