/** The most exceptions that wait for a caller. Further ones are dropped. */
const ERRORS_MAX = 64;
const KEPT_PLACES = 1_024;

/** An exception, and whether a transport has thrown it, or else the program that gets the deliveries. */
interface Failure {
  readonly error: unknown;
  readonly isOfTransport: boolean;
}

/**
 * What any queue has last rethrown. Where broadcasters are connected by direct calls, the exception of one member's `onDeliver`
 * comes out of another member's `send`.
 */
let rethrown: Failure | undefined;

/** A call of `send`. Most callbacks are, and a closure for each would cost more than the packet. */
interface Sending {
  readonly to: number;
  readonly packet: Uint8Array<ArrayBuffer>;
}

/** Runs the user's callbacks one at a time and in order. An exception holds up no other callback, and waits for `rethrow`. */
export class CallbackQueue {
  readonly #send: (to: number, packet: Uint8Array<ArrayBuffer>) => void;
  readonly #isLoss: () => boolean;
  /** The places from `#next` up to before `#end` wait. The array keeps its length, and so its memory. */
  readonly #callbacks: (Sending | (() => void) | undefined)[] = [];
  #next = 0;
  #end = 0;
  readonly #errors: Failure[] = [];
  #isRunning = false;

  /** An exception of the transport is dropped if it `isLoss` then. */
  constructor(send: (to: number, packet: Uint8Array<ArrayBuffer>) => void, isLoss: () => boolean) {
    this.#send = send;
    this.#isLoss = isLoss;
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
      this.#keep({ error, isOfTransport: false });
    }
  }

  #transmit({ to, packet }: Sending): void {
    try {
      this.#send(to, packet);
    } catch (error) {
      const failure =
        rethrown && Object.is(rethrown.error, error) ? rethrown : { error, isOfTransport: true };
      rethrown = undefined;
      if (!(failure.isOfTransport && this.#isLoss())) this.#keep(failure);
    }
  }

  /** Throws the oldest exception that waits, unless called inside a callback. */
  rethrow(): void {
    const failure = this.#isRunning ? undefined : this.#errors.shift();
    if (failure === undefined) return;
    rethrown = failure;
    throw failure.error;
  }

  #keep(failure: Failure): void {
    if (this.#errors.length < ERRORS_MAX) this.#errors.push(failure);
  }
}
