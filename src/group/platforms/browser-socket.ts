import { closeReason, type Socket, type SocketEvents } from './socket.ts';

/** What this file uses of the standard `WebSocket`. */
declare class WebSocket {
  constructor(url: string);
  binaryType: string;
  readonly bufferedAmount: number;
  onopen: () => void;
  onmessage: (event: { readonly data: ArrayBuffer | string }) => void;
  onclose: (event: { readonly code: number; readonly reason: string }) => void;
  send(message: Uint8Array): void;
  close(): void;
}

/** Replaces `node-socket.ts` in the bundle for browsers. These read a message of any length, so a long one can only be ignored. */
export function openSocket(url: string, messageBytesMax: number, events: SocketEvents): Socket {
  const socket = new WebSocket(url);
  socket.binaryType = 'arraybuffer';
  socket.onopen = events.open;
  socket.onmessage = ({ data }) => {
    if (typeof data !== 'string' && data.byteLength <= messageBytesMax) events.message(new Uint8Array(data));
  };
  socket.onclose = ({ code, reason }) => events.close(closeReason(code, reason));
  return {
    send: (message) => socket.send(message),
    backlogBytes: () => socket.bufferedAmount,
    close: () => socket.close(),
  };
}
