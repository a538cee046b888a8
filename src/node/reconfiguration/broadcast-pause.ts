import { Condition, withSignal } from '../../api/index.ts';
import { QuorumcastError } from '../platform/errors.ts';

/** Memory of a held call in addition to its bytes. */
const HELD_OVERHEAD_BYTES = 64;

/** Holds back calls while one epoch ends and the next begins, up to a bound. They continue in their original order. */
export class BroadcastPause {
  readonly #barred: () => QuorumcastError | boolean;
  readonly #bytesMax: number;
  readonly #wake = new Condition();
  #bytes = 0;
  #closed = false;

  /** `barred`: whether calls must wait; an error if they can never proceed. */
  constructor(barred: () => QuorumcastError | boolean, bytesMax: number) {
    this.#barred = barred;
    this.#bytesMax = bytesMax;
  }

  get shut(): boolean {
    return this.#barred() !== false && !this.#closed;
  }

  /** Lets calls proceed that no longer have to wait. */
  look(): void {
    this.#wake.notify();
  }

  close(): void {
    this.#closed = true;
    this.#wake.notify();
  }

  /** @throws QuorumcastError ERR_BACKLOG_FULL, ERR_ABORTED, ERR_TIMEOUT, the error of `barred`, and errors of `call` */
  async pass<Value>(
    bytes: number,
    signal: AbortSignal | undefined,
    call: () => Promise<Value>,
  ): Promise<Value> {
    const cost = bytes + HELD_OVERHEAD_BYTES;
    if (this.#bytes > 0 && this.#bytes + cost > this.#bytesMax) {
      throw new QuorumcastError(
        'ERR_BACKLOG_FULL',
        'too many broadcasts are already waiting for the next epoch',
        {
          hint: 'send more slowly; `quorumcast status` shows what the change of epoch waits for',
          retryable: true,
        },
      );
    }
    this.#bytes += cost;
    try {
      for (let barred = this.#barred(); barred !== false && !this.#closed; barred = this.#barred()) {
        if (barred !== true) throw barred;
        await withSignal(this.#wake.wait(), signal, 'waiting for the next epoch');
      }
    } finally {
      this.#bytes -= cost;
    }
    return call();
  }
}
