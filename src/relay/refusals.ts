import { FRAGMENTS_MAX, type RelaySocket } from './socket.ts';

/** For each cause, the WebSocket close code and the reason that the client reads. A browser shows scripts no HTTP status. */
export const REFUSALS = {
  rooms: [1013, 'too many rooms'],
  connectionsPerRoom: [1013, 'the room is full'],
  connections: [1013, 'too many connections (limit connections)'],
  connectionsPerAddress: [1013, 'too many connections from this address (limit connectionsPerAddress)'],
  packetBytes: [1009, 'a packet is too long (limit packetBytes)'],
  fragments: [1008, `a message has more than ${FRAGMENTS_MAX} fragments`],
  joinMs: [1008, 'no name was claimed in time (limit joinMs)'],
  idleMs: [1008, 'no probe has come in time (limit idleMs)'],
  origin: [1008, 'this origin is not allowed'],
  token: [1008, 'the token is missing or wrong'],
  room: [1002, 'a room has up to 128 letters, digits and _ . / -'],
  envelope: [1002, 'expected an envelope of version 1'],
} as const;

/** The limits that slow a connection, or drop its packets, and leave it open. */
export const SOFT_LIMITS = ['bytesPerSecond', 'backlogBytes', 'allBacklogBytes'] as const;

export type Refusal = keyof typeof REFUSALS;
export type SoftLimit = (typeof SOFT_LIMITS)[number];

/** How often each limit or check has closed a connection, paused a sender, or dropped a packet. */
export type RefusalCounts = Record<Refusal | SoftLimit, number>;

export function noRefusals(): RefusalCounts {
  return Object.fromEntries(
    [...Object.keys(REFUSALS), ...SOFT_LIMITS].map((name) => [name, 0]),
  ) as RefusalCounts;
}

export function refuse(socket: RelaySocket, cause: Refusal, counts: RefusalCounts): void {
  if (socket.readyState !== socket.OPEN) return;
  const [code, reason] = REFUSALS[cause];
  counts[cause] += 1;
  socket.close(code, reason);
}
