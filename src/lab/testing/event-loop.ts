interface Port {
  onmessage: (() => void) | null;
  postMessage(message: unknown): void;
  close(): void;
}

/** Exists in browsers and Node alike. Fake timers do not replace it. */
declare const MessageChannel: (new () => { readonly port1: Port; readonly port2: Port }) | undefined;

/**
 * Resolves after one turn of the event loop: whatever does not wait for files, sockets or timers is done then. Resolves at
 * once on a platform without message channels.
 */
export function eventLoopTurn(): Promise<void> {
  if (typeof MessageChannel === 'undefined') return Promise.resolve();
  const { port1, port2 } = new MessageChannel();
  return new Promise((resolve) => {
    port1.onmessage = () => {
      port1.close();
      resolve();
    };
    port2.postMessage(undefined);
  });
}
