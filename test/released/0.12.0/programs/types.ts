// The new types, as a program uses them. Compiled, never run.
import type { TableStatus } from 'quorumcast/lobby';
import type { Relay } from 'quorumcast/relay';

export const confirming = ({ seats }: TableStatus): string[] => seats.filter(({ isConfirming }) => isConfirming === true).map(({ name }) => name);

export const figures = (relay: Relay): number[] => Object.values(relay.stats()).flatMap((figure) => (typeof figure === 'number' ? figure : Object.values(figure)));
export const packets = (relay: Relay): number => relay.stats().receivedPackets;
