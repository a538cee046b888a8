import type { NodeClock } from '../runtime/index.ts';
import type { OrderAccess } from './order-access.ts';

const RETRY_MS = 1_000;

type Subject = 'ask' | 'tick' | 'ready' | 'note' | 'resume';

/**
 * Broadcasts what a replica says on its own account. Each subject has at most one message on its way, so that nothing piles up
 * while the order stands still.
 */
export class ControlSender {
  readonly #order: OrderAccess;
  readonly #clock: NodeClock;
  /** By subject: the time and the index from which on it may speak again. */
  readonly #free = new Map<Subject, { readonly atMs: number; readonly index: number }>();

  constructor(order: OrderAccess, clock: NodeClock) {
    this.#order = order;
    this.#clock = clock;
  }

  /** `index`: how far the caller has read. What it has said counts as on its way until it has read that. */
  isFree(subject: Subject, index: number): boolean {
    const free = this.#free.get(subject);
    return free === undefined || (this.#clock.nowMs() >= free.atMs && index >= free.index);
  }

  /** Call it only if the subject is free. A node that drains or closes refuses the message: then `onRefused` is called. */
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
