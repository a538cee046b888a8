import { randomInt } from 'node:crypto';
import type { IncomingMessage } from 'node:http';
import type { Writable } from 'node:stream';
// @ts-expect-error: ws ships no types; `NodeWebSocket` declares what this file uses.
import { Sender, WebSocket } from '#ws';
import { closeReason, type Socket, type SocketEvents } from './socket.ts';

interface NodeWebSocket {
  readonly OPEN: number;
  readonly readyState: number;
  readonly bufferedAmount: number;
  on(event: 'upgrade', listener: (response: IncomingMessage) => void): void;
  on(event: 'open', listener: () => void): void;
  on(event: 'message', listener: (data: Uint8Array, isBinary: boolean) => void): void;
  on(event: 'error', listener: (error: Error) => void): void;
  on(event: 'close', listener: (code: number, reason: Buffer) => void): void;
  send(message: Uint8Array): void;
  close(): void;
}

/** A relay that does not answer the closing handshake keeps the process alive for this long. */
const CLOSE_WITHIN_MS = 250;

/** From this length on, ws would allocate a buffer for each message, and collecting those costs more than sending them. */
const LONG_BYTES = 4_096;
/** One binary frame, which is masked in place. */
const FRAME = { fin: true, opcode: 2, mask: true, readOnly: false };

/** Holds a long message while it is written. */
let scratch = Buffer.alloc(0);

function writeLong(stream: Writable, message: Uint8Array): void {
  if (scratch.length < message.length) scratch = Buffer.allocUnsafeSlow(message.length);
  scratch.set(message);
  stream.cork();
  for (const part of Sender.frame(scratch.subarray(0, message.length), FRAME)) stream.write(part);
  stream.uncork();
  // The stream has kept it.
  if (stream.writableLength > 0) scratch = Buffer.alloc(0);
}

/** Opens a socket in Node. Node 20 has no WebSocket, and the standard one cannot limit the length of a message. */
export function openSocket(url: string, messageBytesMax: number, events: SocketEvents): Socket {
  const socket: NodeWebSocket = new WebSocket(url, {
    maxPayload: messageBytesMax,
    perMessageDeflate: false,
    closeTimeout: CLOSE_WITHIN_MS,
    // ws masks a message into a buffer of its own. With a mask of zeros it would keep the caller's instead.
    generateMask: (mask: Buffer) => mask.writeUInt32BE(randomInt(1, 2 ** 32)),
  });
  let stream: Writable | undefined;
  socket.on('upgrade', (response) => {
    stream = response.socket;
  });
  socket.on('open', events.open);
  socket.on('message', (data, isBinary) => {
    // A plain view, because `slice` of a Buffer does not copy.
    if (isBinary) events.message(new Uint8Array(data.buffer, data.byteOffset, data.length));
  });
  socket.on('error', ({ message }) => events.close(`the connection to the relay has failed: ${message}`));
  socket.on('close', (code, reason) => events.close(closeReason(code, reason.toString())));
  return {
    send(message) {
      if (stream !== undefined && message.length >= LONG_BYTES && socket.readyState === socket.OPEN)
        writeLong(stream, message);
      else socket.send(message);
    },
    backlogBytes: () => socket.bufferedAmount,
    // Destroying the socket at once would drop the last packets, which TLS has not written yet.
    close: () => socket.close(),
  };
}
