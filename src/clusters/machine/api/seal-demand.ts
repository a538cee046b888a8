import type { Signal } from '../../../base/signal.ts';
import { onSettled, withSignal } from '../../../node/calls/wait.ts';
import type { Cancel } from '../../../node/clock.ts';
import type { Replica } from '../replica/replica.ts';

/** How often the applied index is compared with those that callers wait for. */
const POLL_MS = 20;
/** If no command was applied since the last seal, clients can demand a new one only this often. */
const IDLE_SEAL_MS = 5_000;

interface Waiter {
  readonly index: number;
  readonly wake: () => void;
}

/**
 * Limits how often waiting clients can make this member ask for a seal, because every seal adds a permanent entry at
 * every member.
 */
export class SealDemand {
  readonly #replica: Replica;
  readonly #waiters = new Set<Waiter>();
  #stopPolling: Cancel | undefined;
  #idleSealMs = Number.NEGATIVE_INFINITY;

  constructor(replica: Replica) {
    this.#replica = replica;
  }

  /**
   * Waits until a seal at this index or later may exist, and requests one if the rate limit allows.
   * @throws QuorumcastError ERR_ABORTED, ERR_TIMEOUT
   */
  async nextChange(index: number, signal: Signal | undefined): Promise<void> {
    const replica = this.#replica;
    // `Replica.nextChange` would wake every waiting client whenever one of them aborts.
    const change = (): Promise<void> => withSignal(replica.changed.wait(), signal, 'the proof');
    // A seal already covers this index, so the caller must be waiting for one with a later agreed
    // time. That seal will come without being requested.
    if ((replica.sources?.sealStore.offers[0]?.index ?? -1) >= index) return change();
    if (index > this.#sealableIndex()) return this.#whenSealable(index, signal);
    if (!this.#hasUnsealedCommands()) this.#idleSealMs = replica.node.ports.clock.nowMs();
    return replica.sealing(change);
  }

  /** The highest index for which a client may demand a seal now; -1 if there is none. */
  #sealableIndex(): number {
    const { served, node } = this.#replica;
    const isAllowed =
      node.ports.clock.nowMs() - this.#idleSealMs >= IDLE_SEAL_MS || this.#hasUnsealedCommands();
    return served !== undefined && isAllowed ? served.index : -1;
  }

  #hasUnsealedCommands(): boolean {
    const { served, sources } = this.#replica;
    const newest = sources?.sealStore.offers[0];
    // The seal adds one entry of its own to the outcome log, hence `size + 1`. Any further entry is not sealed yet.
    return newest === undefined || newest.size + 1 < (served?.outcomes ?? 0);
  }

  /** Waits until a seal may be demanded for this index, or until anything else changes at the replica. */
  async #whenSealable(index: number, signal: Signal | undefined): Promise<void> {
    const { changed, node } = this.#replica;
    let leave = (): void => undefined;
    const woken = new Promise<void>((wake) => {
      const waiter = { index, wake };
      const forget = onSettled(changed.wait(), wake);
      this.#waiters.add(waiter);
      leave = () => {
        forget();
        this.#waiters.delete(waiter);
      };
    });
    this.#stopPolling ??= node.ports.clock.every(POLL_MS, () => this.#poll());
    try {
      await withSignal(woken, signal, 'the proof');
    } finally {
      leave();
      if (this.#waiters.size === 0) {
        this.#stopPolling?.();
        this.#stopPolling = undefined;
      }
    }
  }

  #poll(): void {
    const sealable = this.#sealableIndex();
    for (const { index, wake } of this.#waiters) if (index <= sealable) wake();
  }
}
