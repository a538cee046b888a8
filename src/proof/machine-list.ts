// Where a cluster file lists its state machines: docs/clusters/formats/cluster.md#the-list-of-machines.

/** From this version of the order on, the list is under `stateMachines`. */
const MOVED_IN_ORDER = 8;

/**
 * What `machines` holds once the list has moved. An auditor up to 0.13.0 replays any order as version 7, and would accuse
 * correct members. It finds only this machine, which it cannot replay, and prints its name.
 */
const NOTICE = [{ name: 'upgrade-to-replay-order-8' }];

interface Listing {
  readonly orderVersion?: unknown;
  readonly machines?: unknown;
  readonly stateMachines?: unknown;
}

/** Moves the list from `machines` to where a file with this version of the order has it. */
export function asWritten<File extends object>(file: File): File {
  const { orderVersion, machines }: Listing = file;
  const isMoved = typeof orderVersion === 'number' && orderVersion >= MOVED_IN_ORDER;
  return isMoved && machines !== undefined ? { ...file, machines: NOTICE, stateMachines: machines } : file;
}

/** The inverse of `asWritten`. */
export function asRead<File extends Listing>(file: File): File {
  const { stateMachines, ...rest } = file;
  return stateMachines === undefined ? file : ({ ...rest, machines: stateMachines } as File);
}

/** Whether a file has its list where its version of the order demands. */
export function isListInPlace(file: Listing): boolean {
  const listsOf = ({ machines, stateMachines }: Listing): string => JSON.stringify([machines, stateMachines]);
  return listsOf(asWritten(asRead(file))) === listsOf(file);
}
