/** The access lines of a group's members in virtual time: each has one uplink to the relay and one downlink from it. */

import type { GroupWorld } from '../../lab/virtual/group-world.ts';

/** What a member's two directions carry, in kbit/s. */
export interface Line {
  readonly upKbits: number;
  /** Default: unlimited. */
  readonly downKbits?: number;
  /** What it carries beside `downKbits` from each sender with a lane. Default: unlimited. */
  readonly laneKbits?: number;
}

/** Options of `throttle`. */
export interface LinesOptions {
  readonly lineOf: (name: string) => Line;
  /** Whether this sender's packets have a lane of their own to each member. Default: never. */
  readonly hasLane?: (name: string) => boolean;
  /** A direction drops packets while this much waits. Default: 4 MiB, as a WebSocket. */
  readonly queueBytes?: number;
  /** What the transport adds to each packet. Default: nothing. */
  readonly headerBytes?: number;
}

/** What a member has put on its uplink. */
export interface Uploaded {
  packets: number;
  bytes: number;
}

/**
 * Puts each member's uplink before the world's present relay, and its downlink behind whatever that relay delivers. Returns
 * what each member has uploaded, by its name.
 */
export function throttle(world: GroupWorld, options: LinesOptions): Record<string, Uploaded> {
  const { lineOf, hasLane, queueBytes = 4 * 2 ** 20, headerBytes = 0 } = options;
  const uploaded = Object.fromEntries(world.names.map((name) => [name, { packets: 0, bytes: 0 }]));
  const freeMs = new Map<string, number>();
  function pass(direction: string, kbits: number, packet: Uint8Array, next: () => void): void {
    const waitMs = Math.max(0, (freeMs.get(direction) ?? 0) - world.nowMs);
    if ((waitMs * kbits) / 8 > queueBytes) return;
    const takesMs = waitMs + (8 * (packet.length + headerBytes)) / kbits;
    freeMs.set(direction, world.nowMs + takesMs);
    if (takesMs === 0) next();
    else world.after(takesMs, next);
  }
  const { relay, arrive } = world;
  /** The senders of the packets that have a lane. */
  const laned = new WeakMap<Uint8Array, string>();
  world.relay = (sent) =>
    pass(`up ${sent.from}`, lineOf(sent.from).upKbits, sent.packet, () => {
      const counts = uploaded[sent.from] as Uploaded;
      counts.packets += 1;
      counts.bytes += sent.packet.length;
      if (hasLane?.(sent.from) === true) laned.set(sent.packet, sent.from);
      relay(sent);
    });
  world.arrive = (to, packet) => {
    const from = laned.get(packet);
    const kbits = lineOf(to)[from === undefined ? 'downKbits' : 'laneKbits'] ?? Number.POSITIVE_INFINITY;
    pass(`down ${to} ${from}`, kbits, packet, () => arrive(to, packet));
  };
  return uploaded;
}
