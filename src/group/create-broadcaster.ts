import { HASHING } from '#runtime-crypto';
import type { LinkError } from '../protocol/broadcaster/link-errors.ts';
import { MemberDriver, TICK_MS } from '../protocol/broadcaster/member-driver.ts';
import type { Broadcaster, BroadcasterOptions } from '../protocol/broadcaster/options.ts';

/** The timer is late after this many ticks. A hidden tab runs it as rarely as once a minute, but still gets packets at once. */
const LATE_TICKS = 5;
/** The most ticks that are made up for at once: enough for a STATUS to every peer. */
const OWED_TICKS_MAX = 20;

/**
 * Runs one member of Bracha's reliable broadcast over a transport of your own, in Node or in a browser.
 *
 * While at most f members are faulty, all correct members deliver every message of a correct sender. Of a faulty sender they all
 * deliver the same messages. The exception is a member that lags by more than `keepBytes`: its `onGap` reports what it
 * misses. The links must be authenticated, but may lose, duplicate and reorder packets.
 *
 * All state is in memory, so a member that restarts counts as faulty, and stops once its peers show that it has forgotten something:
 * `onFault` gets `restarted`, or else `receive` throws. `createNode` survives restarts. A timer keeps the process alive until `close`.
 *
 * @example
 * ```ts
 * const member = createBroadcaster({
 *   name: 'ceremony 7',
 *   committee: new Committee(4, 1),
 *   self: 0,
 *   send: (to, bytes) => transport.send(to, bytes),
 *   onDeliver: ({ sender, seq, payload }) => console.log(sender, seq, payload),
 *   onGap: ({ sender, fromSeq, nextSeq }) => console.warn(`missed ${nextSeq - fromSeq} messages of ${sender}`),
 * });
 * transport.onMessage((from, bytes) => member.receive(from, bytes));
 * member.broadcast('hello');
 * ```
 *
 * @throws UsageError or RangeError for an invalid option
 */
export function createBroadcaster(options: BroadcasterOptions): Broadcaster {
  const { onLinkError = warn } = options;
  const driver = new MemberDriver({ ...options, onLinkError }, HASHING);
  // Not every runtime has a monotonic clock. A jump of the wall clock costs only some extra ticks.
  const clock = globalThis.performance ?? Date;
  let tickedMs = clock.now();
  /** Runs `least` ticks, or those that a late timer owes. */
  const advance = (least: number): void => {
    const nowMs = clock.now();
    const due = Math.floor((nowMs - tickedMs) / TICK_MS);
    const ticks = due < LATE_TICKS ? least : Math.min(due, OWED_TICKS_MAX);
    if (ticks > 0) tickedMs = nowMs;
    for (let tick = 0; tick < ticks; tick += 1) driver.tick();
  };
  const timer = setInterval(() => advance(1), TICK_MS);
  return {
    broadcast: (payload) => driver.broadcast(payload),
    receive: (from, bytes) => {
      driver.receive(from, bytes);
      advance(0);
    },
    close: () => {
      clearInterval(timer);
      driver.close();
    },
  };
}

function warn({ message, cause }: LinkError): void {
  console.warn(`quorumcast: ${message}`, ...(cause === undefined ? [] : [cause]));
}
