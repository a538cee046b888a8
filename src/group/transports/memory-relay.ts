import type { GroupTransport } from '../member/transport.ts';

/** It marks `listen`, which a wrapper of `send` keeps. Another copy of this package knows the symbol too. */
const IN_MEMORY: unique symbol = Symbol.for('quorumcast.memory-relay');

export const isMemoryRelay = ({ listen }: GroupTransport): boolean => IN_MEMORY in listen;

/**
 * Makes a relay within this program, for tests and examples. Pass it to every member as its `transport`. To lose or delay
 * packets, give a member `{ ...relay, send }` with a `send` of your own that calls `relay.send`.
 */
export function createMemoryRelay(): GroupTransport {
  const listeners = new Set<{ readonly self: string; readonly onPacket: (packet: Uint8Array) => void }>();
  const relay: GroupTransport = {
    send(to, packet) {
      for (const { self, onPacket } of listeners) if (self === to) onPacket(packet);
    },
    listen(onPacket, self) {
      const listener = { self, onPacket };
      listeners.add(listener);
      return () => void listeners.delete(listener);
    },
  };
  Object.assign(relay.listen, { [IN_MEMORY]: true });
  return relay;
}
