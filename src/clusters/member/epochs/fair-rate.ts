import { TokenBucket } from '../../../node/engine/token-bucket.ts';

/** The most callers that are served at a time. It bounds memory, and the total of their bursts. */
const CALLERS_MAX = 256;
/** A caller that has been silent for this long no longer counts when the rate limit is divided among callers. */
const SILENCE_MS = 20_000;

/** A rate limit that is divided equally among the recent callers, so that one cannot use up the share of another. */
export class FairRate {
  readonly #perSecond: number;
  /** The token bucket of each recent caller, the least recently seen first. */
  readonly #callers = new Map<string, { readonly bucket: TokenBucket; readonly seenMs: number }>();

  constructor(perSecond: number) {
    this.#perSecond = perSecond;
  }

  /** Counts one call. Returns false if it exceeds the caller's share. */
  admits(caller: string, nowMs: number): boolean {
    const callers = this.#callers;
    for (const [name, { seenMs }] of callers) {
      if (nowMs - seenMs < SILENCE_MS) break;
      callers.delete(name);
    }
    const bucket = callers.get(caller)?.bucket ?? new TokenBucket(this.#perSecond);
    callers.delete(caller);
    if (callers.size >= CALLERS_MAX) return false;
    callers.set(caller, { bucket, seenMs: nowMs });
    if (bucket.isOver(nowMs)) return false;
    // Each bucket refills at the whole rate, so a call costs as many tokens as there are callers.
    bucket.spend(callers.size, nowMs);
    return true;
  }
}
