import { randomInt } from 'node:crypto';
// @ts-expect-error: ws ships no types; `NodeWebSocket` declares what this file uses.
import { WebSocket } from '#ws';
import { closeReason, type Socket, type SocketEvents } from './socket.ts';

interface NodeWebSocket {
  readonly bufferedAmount: number;
  on(event: 'open', listener: () => void): void;
  on(event: 'message', listener: (data: Uint8Array, isBinary: boolean) => void): void;
  on(event: 'error', listener: (error: Error) => void): void;
  on(event: 'close', listener: (code: number, reason: Buffer) => void): void;
  send(message: Uint8Array): void;
  close(): void;
}

/** A relay that does not answer the closing handshake keeps the process alive for this long. */
const CLOSE_WITHIN_MS = 250;

/** Opens a socket in Node. Node 20 has no WebSocket, and the standard one cannot limit the length of a message. */
export function openSocket(url: string, messageBytesMax: number, events: SocketEvents): Socket {
  const socket: NodeWebSocket = new WebSocket(url, {
    maxPayload: messageBytesMax,
    perMessageDeflate: false,
    closeTimeout: CLOSE_WITHIN_MS,
    // ws masks a message into a buffer of its own. With a mask of zeros it would keep the caller's instead.
    generateMask: (mask: Buffer) => mask.writeUInt32BE(randomInt(1, 2 ** 32)),
  });
  socket.on('open', events.open);
  socket.on('message', (data, isBinary) => {
    // A plain view, because `slice` of a Buffer does not copy.
    if (isBinary) events.message(new Uint8Array(data.buffer, data.byteOffset, data.length));
  });
  socket.on('error', ({ message }) => events.close(`the connection to the relay has failed: ${message}`));
  socket.on('close', (code, reason) => events.close(closeReason(code, reason.toString())));
  return {
    send: (message) => socket.send(message),
    backlogBytes: () => socket.bufferedAmount,
    // Destroying the socket at once would drop the last packets, which TLS has not written yet.
    close: () => socket.close(),
  };
}
