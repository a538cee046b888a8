/**
 * Decides when the relay handles what one connection has sent. Pausing the socket is not enough: one read brings up to 64 KiB, which
 * can be 16,000 envelopes in bundles, each with a copy for every connection of the room.
 *
 * Invariants:
 * - Envelopes are handled in their order. A sender exceeds its rate by at most one envelope, bundled or not.
 * - Other connections get their turn after `TURN_STEPS_MAX` envelopes and copies.
 * - The socket is not read while anything waits here, so at most one read waits.
 */

import type { RelaySocket } from './socket.ts';

/** Every envelope counts as this much more than its length, so that tiny ones are limited too. */
export const OVERHEAD_BYTES = 256;
/** For one turn of the event loop. The rate cannot ensure this, since a slow relay earns a sender credit as fast as it is spent. */
const TURN_STEPS_MAX = 1_024;
const PAUSE_MS_MIN = 10;
const PAUSE_MS_MAX = 1_000;
/** How long the last envelopes of a closed connection may still wait. */
const LINGER_MS = 1_000;

export interface IntakeHandlers {
  /** Returns the envelopes of a message. */
  split(message: Buffer): Buffer[];
  /** Handles an envelope, and returns the number of its recipients. */
  take(envelope: Buffer): number;
  /** The sender must wait for its rate. */
  onDebt(): void;
}

export class Intake {
  readonly #socket: RelaySocket;
  readonly #bytesPerSecond: number;
  readonly #handlers: IntakeHandlers;
  #messages: Buffer[] = [];
  /** The rest of the current message. */
  #envelopes: Buffer[] = [];
  /** A token bucket that holds one second of the rate. */
  #credit: number;
  #updatedMs = performance.now();
  #debtTimer: NodeJS.Timeout | undefined;
  #turnSteps = 0;
  #isPaused = false;
  #isDiscarding = false;
  #hasEnded = false;

  constructor(socket: RelaySocket, bytesPerSecond: number, handlers: IntakeHandlers) {
    this.#socket = socket;
    this.#bytesPerSecond = bytesPerSecond;
    this.#credit = bytesPerSecond;
    this.#handlers = handlers;
    socket.on('close', () => {
      if (this.#messages.length + this.#envelopes.length === 0) this.#end();
      else setTimeout(() => this.#end(), LINGER_MS);
    });
  }

  add(message: Buffer): void {
    if (this.#isDiscarding) this.#charge(message.length, 1);
    else this.#messages.push(message);
    this.#work();
  }

  /** Charges a ping or a pong. */
  addControlFrame(): void {
    this.#charge(0, 1);
    this.#work();
  }

  /** Drops what waits, and all that follows. The rate still holds, since a refused client may go on sending. */
  discard(): void {
    this.#isDiscarding = true;
    this.#messages = [];
    this.#envelopes = [];
  }

  #end(): void {
    this.#hasEnded = true;
    clearTimeout(this.#debtTimer);
  }

  get #mustWait(): boolean {
    return this.#credit < 0 || this.#turnSteps >= TURN_STEPS_MAX;
  }

  #work(): void {
    if (this.#hasEnded) return;
    while (!this.#mustWait) {
      const envelope = this.#next();
      if (envelope === undefined) break;
      this.#charge(envelope.length, Math.max(1, this.#handlers.take(envelope)));
    }
    if (this.#credit < 0) this.#debtTimer ??= this.#waitForCredit();
    if (this.#isPaused === this.#mustWait) return;
    this.#isPaused = this.#mustWait;
    if (this.#isPaused) this.#socket.pause();
    else this.#socket.resume();
  }

  #next(): Buffer | undefined {
    const message = this.#envelopes.length === 0 ? this.#messages.shift() : undefined;
    if (message !== undefined) this.#envelopes = this.#handlers.split(message);
    return this.#envelopes.shift();
  }

  #charge(bytes: number, copies: number): void {
    this.#refill();
    this.#credit -= copies * (bytes + OVERHEAD_BYTES);
    if (this.#turnSteps === 0) setImmediate(this.#beginTurn);
    this.#turnSteps += copies;
  }

  readonly #beginTurn = (): void => {
    this.#turnSteps = 0;
    this.#work();
  };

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
