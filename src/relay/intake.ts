/**
 * Decides when the relay handles what one connection has sent. Pausing the socket is not enough: one read brings up to 64 KiB, which
 * can be 16,000 envelopes in bundles, each with a copy for every connection of the room.
 *
 * Invariants:
 * - Envelopes are handled in their order. A sender exceeds its rate by at most one envelope, bundled or not.
 * - The socket is not read while the sender is in debt, or once `WAITING_BYTES_MAX` wait here. So at most one more read waits.
 * - Waiting for a turn loses nothing, even if the connection closes meanwhile.
 */

import { type RelaySocket, setSlowParsing } from './socket.ts';
import type { Lane, Task } from './turns.ts';

/** Every envelope counts as this much more than its length, so that tiny ones are limited too. */
export const OVERHEAD_BYTES = 256;
/** Copying this many bytes takes about as long as sending a short packet. */
const STEP_BYTES = 8_192;
/** A busy relay lets ordinary senders wait without the cost of pausing their sockets. */
const WAITING_BYTES_MAX = 8_192;
const PAUSE_MS_MIN = 10;
const PAUSE_MS_MAX = 1_000;
/** How long the last envelopes of a closed connection may still wait for its rate. */
const LINGER_MS = 1_000;

export interface IntakeHandlers {
  /** Returns the envelopes of a message. */
  split(message: Buffer): Buffer[];
  /** Handles an envelope, and returns the number of its recipients. */
  take(envelope: Buffer): number;
  /** The sender must wait for its rate. */
  onDebt(): void;
  /** The connection has closed, and needs no turn. It may be called again. */
  onGone(): void;
}

export class Intake implements Task {
  readonly #socket: RelaySocket;
  readonly #lane: Lane;
  readonly #bytesPerSecond: number;
  readonly #handlers: IntakeHandlers;
  /** A number is the length of something that is only charged. */
  #messages: (Buffer | number)[] = [];
  /** What has arrived since nothing waited, with its overhead. */
  #waitingBytes = 0;
  /** The rest of the current message. */
  #envelopes: Buffer[] = [];
  /** A token bucket that holds one second of the rate. */
  #credit: number;
  #updatedMs = performance.now();
  #debtTimer: NodeJS.Timeout | undefined;
  #isFirst = true;
  #isPaused = false;
  #isDiscarding = false;
  #state: 'open' | 'closed' | 'overdue' = 'open';
  #lingerTimer: NodeJS.Timeout | undefined;

  constructor(socket: RelaySocket, lane: Lane, bytesPerSecond: number, handlers: IntakeHandlers) {
    this.#socket = socket;
    this.#lane = lane;
    this.#bytesPerSecond = bytesPerSecond;
    this.#credit = bytesPerSecond;
    this.#handlers = handlers;
    const expire = (): void => {
      this.#state = 'overdue';
      this.#settle();
    };
    socket.on('close', () => {
      this.#state = 'closed';
      this.#lingerTimer = setTimeout(expire, LINGER_MS);
      this.#settle();
    });
  }

  get isReady(): boolean {
    return !this.#isEmpty && this.#credit >= 0;
  }

  add(message: Buffer): void {
    this.#enqueue(this.#isDiscarding ? message.length : message, message.length);
  }

  /** Charges a ping or a pong. */
  addControlFrame(): void {
    this.#enqueue(0, 0);
  }

  /** Drops what waits, and all that follows. The rate still holds, since a refused client may go on sending. */
  discard(): void {
    this.#isDiscarding = true;
    this.#messages = [];
    this.#envelopes = [];
    this.#settle();
  }

  /** Handles one envelope. */
  step(): number {
    const next = this.#next() ?? 0;
    const bytes = typeof next === 'number' ? next : next.length;
    const copies = typeof next === 'number' ? 1 : Math.max(1, this.#handlers.take(next));
    this.#refill();
    this.#credit -= copies * (bytes + OVERHEAD_BYTES);
    this.#settle();
    return copies * (1 + Math.floor(bytes / STEP_BYTES));
  }

  get #isEmpty(): boolean {
    return this.#messages.length + this.#envelopes.length === 0;
  }

  #enqueue(message: Buffer | number, bytes: number): void {
    this.#messages.push(message);
    this.#waitingBytes += bytes + OVERHEAD_BYTES;
    // The first message claims a name. If that waited, packets for the name would be lost.
    if (this.#isFirst && typeof message !== 'number' && this.isReady) {
      this.#isFirst = false;
      this.step();
    }
    this.#work();
  }

  #work(): void {
    this.#lane.run(this);
    this.#settle();
  }

  #next(): Buffer | number | undefined {
    const message = this.#envelopes.length === 0 ? this.#messages.shift() : undefined;
    if (typeof message === 'number') return message;
    if (message !== undefined) this.#envelopes = this.#handlers.split(message);
    return this.#envelopes.shift();
  }

  /** Brings the socket and the timers in line with what waits. */
  #settle(): void {
    if (this.#isEmpty) this.#waitingBytes = 0;
    if (this.#state !== 'open' && !this.isReady) {
      this.#handlers.onGone();
      if (this.#isEmpty || this.#state === 'overdue') {
        this.#end();
        return;
      }
    }
    if (this.#credit < 0) this.#debtTimer ??= this.#waitForCredit();
    const mustPause = this.#credit < 0 || this.#waitingBytes > WAITING_BYTES_MAX;
    if (this.#isPaused === mustPause) return;
    this.#isPaused = mustPause;
    setSlowParsing(this.#socket, mustPause);
    if (mustPause) this.#socket.pause();
    else this.#socket.resume();
  }

  #end(): void {
    this.#messages = [];
    this.#envelopes = [];
    clearTimeout(this.#debtTimer);
    clearTimeout(this.#lingerTimer);
  }

  #refill(): void {
    const nowMs = performance.now();
    const earned = ((nowMs - this.#updatedMs) / 1_000) * this.#bytesPerSecond;
    this.#credit = Math.min(this.#bytesPerSecond, this.#credit + earned);
    this.#updatedMs = nowMs;
  }

  #waitForCredit(): NodeJS.Timeout {
    this.#handlers.onDebt();
    const debtMs = (-this.#credit / this.#bytesPerSecond) * 1_000;
    const resume = (): void => {
      this.#debtTimer = undefined;
      this.#refill();
      this.#work();
    };
    return setTimeout(resume, Math.min(PAUSE_MS_MAX, Math.max(PAUSE_MS_MIN, debtMs)));
  }
}
