import type { GroupTransport } from '../member/transport.ts';

/**
 * Makes a relay within this program, for tests and examples. Pass it to every member as its `transport`. To lose or delay
 * packets, give a member `{ ...relay, send }` with a `send` of your own that calls `relay.send`.
 */
export function createMemoryRelay(): GroupTransport {
  const listeners = new Set<{ readonly self: string; readonly onPacket: (packet: Uint8Array) => void }>();
  return {
    send(to, packet) {
      for (const { self, onPacket } of listeners) if (self === to) onPacket(packet);
    },
    listen(onPacket, self) {
      const listener = { self, onPacket };
      listeners.add(listener);
      return () => void listeners.delete(listener);
    },
  };
}
