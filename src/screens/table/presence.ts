// Who is away, and whether the table has stopped. Only the page reads this, never the rules. Nothing here depends on the game.
import { listThresholds } from '../../group/lobby/table/list-thresholds.ts';
import type { GroupStatus } from '../../group/member/types.ts';
import type { Seat } from './seat.ts';

/** An ordinary step, or a new connection, takes less than this. */
const MOMENT_MS = 4_000;
/** A reload or a change of network takes less than this. */
const PAUSE_MS = 15_000;
/** Players connect only once they have checked a new list, which takes longer. */
const ARRIVAL_MS = 90_000;
/** Far longer than a page computes for a small step. The time to think does not count. */
const STALL_MS = 30_000;

export interface Presence {
  /** The members without a connection. */
  readonly away: readonly string[];
  /** Those of them whose page is open, and asks its player to check the list. */
  readonly checking: readonly string[];
  /** The others. */
  readonly gone: readonly string[];
  /** The members whose players have said no to the list. */
  readonly declined: readonly string[];
  /** Without how many members the table goes on. */
  readonly spare: number;
  /** The members for whose pages the game has waited for some seconds. */
  readonly awaited: readonly string[];
  /** Whom a question awaits beyond its deadline, and whose messages they lack. */
  readonly flood: GroupStatus['flood'];
  /** Why the table has stopped: this page has failed, pages ask different questions, too many are `away` or have `declined`, or a connected page withholds its part. */
  readonly halt: 'error' | 'conflict' | 'absence' | 'refusal' | 'stall' | undefined;
}

interface Memory {
  /** Since when each condition has held. */
  since: Map<string, number>;
  /** The latest list of which enough members were connected. */
  arrived?: string | undefined;
}

const memories = new WeakMap<Seat['state'], Memory>();

/** Whether a game is running. The state `leaving` does not tell. */
export function isGameOn({ state, status }: Seat): boolean {
  const { state: step, games } = status();
  return step === 'playing' || (step === 'leaving' && state.about?.number === games + 1);
}

/** It measures how long conditions last, so the page calls it whenever it draws. */
export function presenceAt(seat: Seat): Presence {
  const { state, status } = seat;
  const { state: step, seats, unanimous = false, fingerprint, error, knocks } = status();
  const memory: Memory = memories.get(state) ?? { since: new Map() };
  memories.set(state, memory);
  const before = memory.since;
  memory.since = new Map();
  function hasLasted(condition: string, ms: number): boolean {
    const since = before.get(condition) ?? Date.now();
    memory.since.set(condition, since);
    return Date.now() - since >= ms;
  }

  const isPlaying = isGameOn(seat);
  const absent = seats.filter(({ isPresent }) => !isPresent).map(({ member }) => member);
  const checking = seats.filter(({ isConfirming }) => isConfirming).map(({ member }) => member);
  const spare = seats.length === 0 ? 0 : seats.length - listThresholds(seats.length, unanimous).quorum;
  const isPaused = absent.length > spare;
  // For the first seconds of a list, all its seats count as present.
  if (step === 'break' && !isPaused && hasLasted(`quorum ${fingerprint}`, PAUSE_MS))
    memory.arrived = fingerprint;
  const patienceMs = state.isListNew && memory.arrived !== fingerprint ? ARRIVAL_MS : PAUSE_MS;
  const { waitingFor = [], flood } = (isPlaying && state.group?.status()) || {};
  const wait = isPlaying ? state.secrets?.wait : undefined;
  // A liar can make the group wait for its own messages. That holds up nobody while the time for an answer runs.
  const isTimed = !unanimous && ((state.move ?? wait)?.dueAt ?? 0) > Date.now();
  const isHeldUp =
    isPlaying && !isPaused && (state.standings !== undefined || (waitingFor.length > spare && !isTimed));
  const stallMs = STALL_MS + (state.secrets?.computingMs ?? 0);

  let halt: Presence['halt'];
  if (isHeldUp && hasLasted(`stall ${waitingFor} ${wait?.number}`, stallMs)) halt = 'stall';
  if (wait?.isNeeded && !isPaused && hasLasted(`needed ${wait.number}`, stallMs)) halt = 'stall';
  // That wait has a notice of its own, and ends by itself.
  if (flood !== undefined) halt = undefined;
  // Without enough members no answer counts, so the question then awaits correct members too.
  const late = wait && !isPaused && hasLasted(`wait ${wait.number}`, MOMENT_MS) ? wait.awaited : [];
  const lacking = waitingFor.filter((member) => hasLasted(`awaited ${member}`, MOMENT_MS));
  const away = absent.filter((member) => hasLasted(`away ${member}`, MOMENT_MS));
  const isGone = (member: string): boolean => !checking.includes(member);
  const gone = away.filter(isGone);
  if (absent.filter(isGone).length > spare && hasLasted('pause', patienceMs)) halt = 'absence';
  // Whoever asks from a new device is not reloading the old one.
  if (gone.length > spare && knocks.some(({ replaces = '' }) => gone.includes(replaces))) halt = 'absence';
  const declined = seats.filter(({ hasDeclined }) => hasDeclined).map(({ member }) => member);
  if (step === 'break' && declined.length > 0 && new Set([...gone, ...declined]).size > spare)
    halt = 'refusal';
  if (isPlaying && state.isStopped) halt = 'conflict';
  if (error !== undefined || (isPlaying && state.error !== undefined)) halt = 'error';
  return {
    away,
    checking,
    gone,
    declined,
    spare,
    awaited: lacking.length > 0 ? lacking : late,
    flood,
    halt,
  };
}
