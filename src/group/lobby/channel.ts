/** Carries a lobby's messages over a transport, encrypted. */

import { reasonOf } from '../../base/reason.ts';
import type { Cipher } from '../links/cipher.ts';
import type { GroupTransport } from '../member/transport.ts';
import type { GroupPlatform } from '../platforms/platform.ts';
import type { Invitation } from './invitation.ts';
import { decodeMessage, type Message, openPacket, sealPacket } from './messages.ts';

/** The two names in a lobby's room. Everybody who has the final list listens as `host`, and so hears those who still ask. */
export type Side = 'host' | 'guests';

/** A transport that connects, or reconnects, within this time has no problem worth showing. */
const GRACE_MS = 1_500;

export class Channel {
  readonly #invitation: Invitation;
  readonly #platform: GroupPlatform;
  readonly #cipher: Cipher;
  readonly #isPaused: () => boolean;
  readonly #onMessage: (message: Message, signed: Uint8Array) => void;
  #open: { readonly transport: GroupTransport; readonly side: Side; readonly stop: () => void } | undefined;
  #sendProblem: string | undefined;
  #troubleSinceMs: number | undefined;

  constructor(
    invitation: Invitation,
    platform: GroupPlatform,
    isPaused: () => boolean,
    onMessage: (message: Message, signed: Uint8Array) => void,
  ) {
    this.#invitation = invitation;
    this.#platform = platform;
    this.#cipher = platform.cipher();
    this.#isPaused = isPaused;
    this.#onMessage = onMessage;
  }

  get side(): Side | undefined {
    return this.#open?.side;
  }

  /** Why the transport does not work; undefined if it does. */
  problem(): string | undefined {
    const status = this.#open?.transport.status?.();
    const problem = status?.connected === false ? status.reason : this.#sendProblem;
    const nowMs = this.#platform.clock.nowMs();
    this.#troubleSinceMs = problem === undefined ? undefined : (this.#troubleSinceMs ?? nowMs);
    return nowMs - (this.#troubleSinceMs ?? nowMs) >= GRACE_MS ? problem : undefined;
  }

  /** Listens as `side`, in place of what it did before. */
  listen(transport: GroupTransport, side: Side): void {
    this.close();
    const stop = transport.listen((packet) => {
      if (this.#isPaused()) return;
      const signed = openPacket(this.#invitation, this.#cipher, packet);
      const message = signed && decodeMessage(signed);
      if (signed && message) this.#onMessage(message, signed);
    }, side);
    this.#open = { transport, side, stop };
  }

  /** Sends a signed message to the other side, and returns the length of its packet. */
  send(signed: Uint8Array): number {
    const packet = sealPacket(this.#invitation, this.#cipher, this.#platform.random, signed);
    if (this.#isPaused()) return packet.length;
    try {
      this.#open?.transport.send(this.#open.side === 'host' ? 'guests' : 'host', packet);
      this.#sendProblem = undefined;
    } catch (error) {
      this.#sendProblem = reasonOf(error);
    }
    return packet.length;
  }

  close(): void {
    try {
      this.#open?.stop();
    } catch (error) {
      this.#platform.listenerThrew(`the transport could not stop: ${reasonOf(error)}`, error);
    }
    this.#open = undefined;
  }
}
