// What the relay uses of the package ws, which ships no types.
import type { IncomingMessage } from 'node:http';
import type { Duplex } from 'node:stream';
// @ts-expect-error: ws ships no types; `Upgrader` declares what is used.
import { WebSocketServer } from '#ws';

export interface RelaySocket {
  readonly OPEN: number;
  readonly readyState: number;
  readonly bufferedAmount: number;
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
