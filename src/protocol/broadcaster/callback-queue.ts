/** The most exceptions that wait for a caller. Further ones are dropped. */
const ERRORS_MAX = 64;
const KEPT_PLACES = 1_024;

/**
 * What any queue has last rethrown. Where broadcasters are connected by direct calls, the exception of one member's `onDeliver`
 * comes out of another member's `send`, and is no failure of the transport.
 */
let rethrown: { readonly error: unknown } | undefined;

/** A call of `send`. Most callbacks are, and a closure for each would cost more than the packet. */
interface Sending {
  readonly to: number;
  readonly packet: Uint8Array<ArrayBuffer>;
}

/** Runs the user's callbacks one at a time and in order. An exception holds up no other callback, and waits for `rethrow`. */
export class CallbackQueue {
  readonly #send: (to: number, packet: Uint8Array<ArrayBuffer>) => unknown;
  readonly #onLoss: (to: number, error: unknown) => void;
  /** The places from `#next` up to before `#end` wait. The array keeps its length, and so its memory. */
  readonly #callbacks: (Sending | (() => void) | undefined)[] = [];
  #next = 0;
  #end = 0;
  readonly #errors: unknown[] = [];
  #isRunning = false;

  /** `onLoss` gets what `send` throws, or what its promise is rejected with. */
  constructor(
    send: (to: number, packet: Uint8Array<ArrayBuffer>) => unknown,
    onLoss: (to: number, error: unknown) => void,
  ) {
    this.#send = send;
    this.#onLoss = onLoss;
  }

  add(callback: Sending | (() => void)): void {
    this.#callbacks[this.#end] = callback;
    this.#end += 1;
  }

  /** Drops the callbacks that have not run. */
  clear(): void {
    this.#callbacks.length = 0;
    this.#next = 0;
    this.#end = 0;
  }

  /** Does nothing inside a callback: the outer call runs what was added. */
  run(): void {
    if (this.#isRunning) return;
    this.#isRunning = true;
    while (this.#next < this.#end) {
      const callback = this.#callbacks[this.#next];
      this.#callbacks[this.#next] = undefined;
      this.#next += 1;
      if (this.#next > KEPT_PLACES) this.#moveUp();
      if (typeof callback === 'function') this.#call(callback);
      else if (callback !== undefined) this.#transmit(callback);
    }
    this.#next = 0;
    this.#end = 0;
    this.#isRunning = false;
  }

  /** Callbacks that keep adding others must not make the array grow. */
  #moveUp(): void {
    if (2 * this.#next < this.#end) return;
    this.#callbacks.splice(0, this.#next);
    this.#end -= this.#next;
    this.#next = 0;
  }

  #call(callback: () => void): void {
    try {
      callback();
    } catch (error) {
      this.#keep(error);
    }
  }

  #transmit({ to, packet }: Sending): void {
    try {
      const sent = this.#send(to, packet) as
        | { catch?: (onError: (error: unknown) => void) => void }
        | undefined;
      sent?.catch?.((error) => this.#onLoss(to, error));
    } catch (error) {
      if (rethrown !== undefined && Object.is(rethrown.error, error)) this.#keep(error);
      else this.#onLoss(to, error);
      rethrown = undefined;
    }
  }

  /** Throws the oldest exception that waits, unless called inside a callback. */
  rethrow(): void {
    if (this.#isRunning || this.#errors.length === 0) return;
    rethrown = { error: this.#errors.shift() };
    throw rethrown.error;
  }

  #keep(error: unknown): void {
    if (this.#errors.length < ERRORS_MAX) this.#errors.push(error);
  }
}
