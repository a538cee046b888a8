import { OPEN_FILES_HINT } from '../host/platform/open-files-hint.ts';

/** The limits of a relay. `docs/guides/relay.md` says what happens beyond each. */
export interface RelayLimits {
  /** Default: as many as `connections`. */
  readonly rooms: number;
  /** Default 4,096, or as many as the limit on open files allows. */
  readonly connections: number;
  readonly connectionsPerRoom: number;
  /** The connections beyond `connectionsPerRoom` that have proven a key. As many more may be about to prove one. */
  readonly extrasPerRoom: number;
  readonly connectionsPerAddress: number;
  readonly packetBytes: number;
  /** Of one sender. */
  readonly bytesPerSecond: number;
  /** For one slow reader. */
  readonly backlogBytes: number;
  readonly allBacklogBytes: number;
  readonly joinMs: number;
  readonly idleMs: number;
}

export const RELAY_LIMITS: RelayLimits = {
  rooms: 4_096,
  connections: 4_096,
  // A lobby of 64 needs room for those whom it turns away, and for connections that a change of network has left behind.
  connectionsPerRoom: 128,
  extrasPerRoom: 1_024,
  connectionsPerAddress: 256,
  packetBytes: 64 * 1_024,
  bytesPerSecond: 16 * 2 ** 20,
  backlogBytes: 4 * 2 ** 20,
  allBacklogBytes: 256 * 2 ** 20,
  joinMs: 10_000,
  idleMs: 150_000,
};

/** A longer timer would fire at once. */
const TIMER_MS_MAX = 2 ** 31 - 1;

/** The files that the process needs besides connections. Node itself has about 20. */
const OWN_FILES = 32;
/** So many connections beyond a limit stay open until they are told which. They also keep the metrics of a full relay readable. */
const SPARE_MAX = 256;
/** Where files are scarce, only so many are withheld from clients that could be admitted. */
const SPARE_MIN = 16;

/** Divides the files that the process may open between admitted connections and spare ones. */
export function connectionRoom(
  filesMax: number,
  wanted: number = RELAY_LIMITS.connections,
): { readonly admitted: number; readonly spare: number } {
  const room = Math.max(2, filesMax - OWN_FILES);
  const spare = Math.min(SPARE_MAX, Math.ceil(room / 4), Math.max(SPARE_MIN, room - wanted));
  return { admitted: room - spare, spare };
}

/** Says how the limit on open files restricts a relay; undefined if its connections fit. */
export function openFilesWarning(
  { connections }: Partial<RelayLimits>,
  filesMax: number,
): string | undefined {
  const { admitted } = connectionRoom(filesMax, connections);
  if ((connections ?? RELAY_LIMITS.connections) <= admitted) return undefined;
  const effect =
    connections === undefined
      ? `so the relay admits only ${admitted} connections`
      : `which is enough for ${admitted} of the ${connections} connections. Further clients and /livez may get no response`;
  return `this process may have ${filesMax} open files, ${effect}: ${OPEN_FILES_HINT}`;
}

/** `filesMax` is the limit on open files. @throws RangeError */
export function limitsOf(chosen: Partial<RelayLimits>, filesMax: number): RelayLimits {
  for (const [name, value] of Object.entries(chosen)) {
    if (!Object.hasOwn(RELAY_LIMITS, name)) throw new RangeError(`there is no limit named ${name}`);
    if (!Number.isSafeInteger(value) || value < 1) throw new RangeError(`${name} must be a positive integer`);
  }
  const { connections = Math.min(RELAY_LIMITS.connections, connectionRoom(filesMax).admitted) } = chosen;
  const limits = { ...RELAY_LIMITS, connections, rooms: connections, ...chosen };
  return {
    ...limits,
    joinMs: Math.min(limits.joinMs, TIMER_MS_MAX),
    idleMs: Math.min(limits.idleMs, TIMER_MS_MAX),
  };
}
