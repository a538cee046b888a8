import type { Clock } from './engine/clock.ts';

/** Cancels a timer. */
export type Cancel = () => void;

/** A clock with timers. */
export interface NodeClock extends Clock {
  /** Runs `run` once after `ms`. Unless `keepsAlive` is false, the process does not end before. */
  after(ms: number, run: () => void, keepsAlive?: boolean): Cancel;
  every(ms: number, run: () => void): Cancel;
  /** Replaces `nowMs` in the engine's rate limits, where virtual messages would otherwise take no time at all. */
  readonly rateMs?: () => number;
  /** A clock that moves only while somebody waits has this. */
  readonly driven?: DrivenClock;
}

/** Moves virtual time for the callers of a node. */
export interface DrivenClock {
  /**
   * Moves time until `work` is settled. `explain` says what it waits for.
   * @throws QuorumcastError ERR_TIMEOUT if nothing more can happen before
   */
  call<Value>(work: Promise<Value>, what: string, explain: () => string | undefined): Promise<Value>;
  /** Moves time until a reader has `news`, and waits for other callers if nothing more happens. */
  read(news: Promise<void>): Promise<void>;
}

/** Resolves after `ms`. */
export function pause(clock: NodeClock, ms: number): Promise<void> {
  return new Promise((resolve) => void clock.after(ms, resolve));
}

/** Resolves as `promise`, or to `otherwise` after `timeoutMs`. `promise` must not reject. */
export async function within<Value>(
  clock: NodeClock,
  promise: Promise<Value>,
  timeoutMs: number,
  otherwise: Value,
): Promise<Value> {
  let cancel: Cancel | undefined;
  const deadline = new Promise<Value>((resolve) => {
    cancel = clock.after(timeoutMs, () => resolve(otherwise));
  });
  const value = await Promise.race([promise, deadline]);
  cancel?.();
  return value;
}
