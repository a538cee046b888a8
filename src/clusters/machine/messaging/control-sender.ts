import type { NodeClock } from '../../../node/clock.ts';
import type { OrderAccess } from './order-access.ts';

const RETRY_MS = 1_000;

type Subject = 'ask' | 'tick' | 'ready' | 'note' | 'renew' | 'resume';

/**
 * Broadcasts a replica's control messages, as opposed to the commands of programs. Check `isFree`, then call `send`.
 *
 * At most one message of each subject is in flight, so that nothing piles up while the order is stalled.
 */
export class ControlSender {
  readonly #order: OrderAccess;
  readonly #clock: NodeClock;
  /** For each subject, the earliest time and index at which its next message may be sent. */
  readonly #free = new Map<Subject, { readonly atMs: number; readonly index: number }>();

  constructor(order: OrderAccess, clock: NodeClock) {
    this.#order = order;
    this.#clock = clock;
  }

  /**
   * Whether a message of this subject may be sent. `index` is how far the caller has read the order: the previous
   * message counts as in flight until the caller has read it.
   */
  isFree(subject: Subject, index: number): boolean {
    const free = this.#free.get(subject);
    return free === undefined || (this.#clock.nowMs() >= free.atMs && index >= free.index);
  }

  /**
   * Call it only if `isFree` is true. `onRefused` is called if the node refuses the message, as it does while it drains
   * or closes.
   */
  send(subject: Subject, payload: Uint8Array, onRefused?: () => void): void {
    this.#free.set(subject, { atMs: Number.POSITIVE_INFINITY, index: 0 });
    this.#order.say(payload).then(
      () => this.#free.set(subject, { atMs: 0, index: this.#order.length }),
      () => {
        this.#free.set(subject, { atMs: this.#clock.nowMs() + RETRY_MS, index: 0 });
        onRefused?.();
      },
    );
  }
}
