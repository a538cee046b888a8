/** One WebSocket that carries bytes. */
export interface Socket {
  /** Only valid after `open`. Keeps no reference to the message. */
  send(message: Uint8Array): void;
  /** The bytes that wait to be written. */
  backlogBytes(): number;
  close(): void;
}

/** No event is raised before `openSocket` returns. Events may follow `close`. */
export interface SocketEvents {
  open(): void;
  message(bytes: Uint8Array): void;
  close(reason: string): void;
}

export function closeReason(code: number, reason: string): string {
  return `the connection to the relay has closed with code ${code}${reason && `: ${JSON.stringify(reason)}`}`;
}
