// What the relay uses of the package ws, which ships no types.
import type { IncomingMessage } from 'node:http';
import type { Duplex } from 'node:stream';
// @ts-expect-error: ws ships no types; `Upgrader` declares what is used.
import { WebSocketServer } from '#ws';

export interface RelaySocket {
  readonly OPEN: number;
  readonly readyState: number;
  readonly bufferedAmount: number;
  /** The option `allowSynchronousEvents`, which ws has no public way to change for one socket. */
  readonly _receiver: { _allowSynchronousEvents: boolean };
  on(event: 'message', listener: (message: Buffer, isBinary: boolean) => void): void;
  on(event: 'error' | 'close' | 'ping' | 'pong', listener: () => void): void;
  send(message: Uint8Array, onWritten: () => void): void;
  pause(): void;
  resume(): void;
  close(code?: number, reason?: string): void;
}

export interface Upgrader {
  readonly clients: ReadonlySet<RelaySocket>;
  handleUpgrade(
    request: IncomingMessage,
    stream: Duplex,
    head: Buffer,
    done: (socket: RelaySocket) => void,
  ): void;
}

/**
 * While this is on, ws parses one message in each turn of the event loop. A pause does not stop it within a read, which can hold
 * 10,000 messages. It is off otherwise, since it delays every message.
 */
export function setSlowParsing(socket: RelaySocket, isOn: boolean): void {
  socket._receiver._allowSynchronousEvents = !isOn;
}

/** In how many WebSocket frames a message may come. */
export const FRAGMENTS_MAX = 64;

/** A connection that does not answer its closing within a second is cut. */
export function createUpgrader(messageBytesMax: number): Upgrader {
  return new WebSocketServer({
    noServer: true,
    maxPayload: messageBytesMax,
    maxFragments: FRAGMENTS_MAX,
    closeTimeout: 1_000,
  });
}
