import { onAbort, type Signal } from '../../base/signal.ts';

/** One call of `submit` that has not left the queue. */
interface Call {
  /** Lets the call continue. Absent until its command is signed. */
  go?: () => void;
  /** Ends its wait for earlier calls. Absent unless it has had to wait. */
  timer?: ReturnType<typeof setTimeout>;
}

/**
 * Lets commands continue in the order of their calls, although a key may finish its signatures in any order, as WebCrypto does.
 *
 * A key may also prompt its user, or never respond. So a signed command waits for at most `patienceMs`. The unsigned calls before
 * it then lose their places, and delay no other.
 */
export class SigningQueue {
  readonly #patienceMs: number;
  /** In the order of the calls. */
  readonly #calls = new Set<Call>();

  constructor(patienceMs: number) {
    this.#patienceMs = patienceMs;
  }

  /** Resolves like `signing`, after the earlier calls have. The signal ends that wait without an error. A failure does not wait. */
  async inTurn<Signed>(signing: Promise<Signed>, signal: Signal | undefined): Promise<Signed> {
    const call: Call = {};
    let forget: (() => void) | undefined;
    this.#calls.add(call);
    try {
      const signed = await signing;
      if (!this.#calls.has(call) || signal?.aborted === true) return signed;
      await new Promise<void>((go) => {
        call.go = go;
        forget = signal && onAbort(signal, () => go());
        // Not at once: this call does not await the promise yet, and so would resume after the later ones.
        void Promise.resolve().then(() => this.#wait(call));
      });
      return signed;
    } finally {
      forget?.();
      clearTimeout(call.timer);
      if (this.#calls.delete(call)) this.#release();
    }
  }

  #wait(call: Call): void {
    this.#release();
    if (this.#calls.has(call)) call.timer = setTimeout(() => this.#release(call), this.#patienceMs);
  }

  /** Releases the signed calls at the front, and first all calls up to `overdue`. */
  #release(overdue?: Call): void {
    for (const call of this.#calls) {
      if (call.go === undefined && !(overdue !== undefined && this.#calls.has(overdue))) return;
      this.#calls.delete(call);
      call.go?.();
    }
  }
}
