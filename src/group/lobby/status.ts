import type { QuorumcastError } from '../../base/quorumcast-error.ts';
import type { Role } from './role.ts';
import { seatsOf } from './roster.ts';
import type { SeatStore } from './seat-store.ts';
import type { LobbyStatus, Roster } from './types.ts';

interface Facts {
  readonly role: Role;
  readonly store: SeatStore;
  /** The host's public key. */
  readonly host: string;
  readonly roster: Roster | undefined;
  readonly transportProblem: string | undefined;
  readonly isRoomFull: boolean;
  readonly transports: LobbyStatus['transports'];
  readonly ending: { readonly error: QuorumcastError | undefined } | undefined;
}

export function lobbyStatusOf(facts: Facts): LobbyStatus {
  const { role, roster, transportProblem, transports, ending } = facts;
  const isWaiting = ending === undefined && roster === undefined;
  const absent = isWaiting ? role.absent() : [];
  const error = isWaiting ? role.refusal : ending?.error;
  let waitingFor: LobbyStatus['waitingFor'];
  let reason = '';
  if (isWaiting && transportProblem !== undefined)
    [waitingFor, reason] = ['relay', `no connection to the relay: ${transportProblem}`];
  else if (absent.includes(facts.host)) [waitingFor, reason] = ['host', 'the host does not answer'];
  const isRoomFull = isWaiting && facts.isRoomFull;
  if (isRoomFull) reason = "the lobby's room at the relay is full: the host can go on with a new invitation";
  return {
    state: stateOf(facts),
    seats: seatsOf(role.list).map((seat) => ({ ...seat, isPresent: !absent.includes(seat.publicKey) })),
    seatsMax: role.list?.seatsMax,
    data: role.list?.data ?? '',
    fingerprint: roster?.fingerprint,
    ...(roster?.unanimous && { unanimous: true }),
    ...(isWaiting && transports && { transports }),
    ...(isRoomFull && { isRoomFull }),
    waitingFor,
    reason: reason || (error?.message ?? ''),
    error,
  };
}

function stateOf({ role, store, roster, ending }: Facts): LobbyStatus['state'] {
  if (ending !== undefined) return 'ended';
  if (roster !== undefined) return 'started';
  if (role.list?.seats.some(({ publicKey }) => publicKey === store.key.publicKey)) return 'seated';
  return store.record.names[0] ? 'joining' : 'unnamed';
}
