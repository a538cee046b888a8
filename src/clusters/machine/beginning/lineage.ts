// Decides whether a peer's outcome log continues this member's state, or began when the state machine was reset to its
// initial state. See src/clusters/machine/beginning/README.md.
import type { Began } from '../messaging/peer-messages.ts';
import type { Peers } from '../messaging/peers.ts';

/**
 * A state that is in use at this member. If the others have since restarted the machine from its initial state, only an
 * operator may replace this state by theirs.
 */
export interface UsedState {
  /** The index after which the state's outcome log starts; undefined if it has no such log yet. */
  readonly base: number | undefined;
  /**
   * Whether the state may have been imported from the files of an earlier release, which kept no outcome log. Only then
   * can a log that starts later continue the same state.
   */
  readonly mayBeImported: boolean;
}

/**
 * How the outcome log that starts after index `base` began: `anew` if the machine was reset there, undefined if it was
 * not. Unless `base` is 0, either answer needs the reports of f+1 peers; without them the result is `unknown`.
 */
export function beganAt(base: number, peers: Peers, f: number): Began {
  const isConfirmed = (how: Began): boolean =>
    peers.withLog((other, began) => other === base && began === how).length > f;
  if (base === 0 || isConfirmed(undefined)) return undefined;
  return isConfirmed('anew') ? 'anew' : 'unknown';
}

/**
 * Whether the outcome log that starts after index `base` continues this state, with no reset of the machine in between.
 */
export function continues(state: UsedState, base: number, peers: Peers, f: number): boolean {
  if (base === state.base) return true;
  return state.mayBeImported && base > (state.base ?? -1) && beganAt(base, peers, f) === undefined;
}

/**
 * The connected members that report having restarted the machine from its initial state after this state's outcome log
 * began.
 */
export function begunAnewAt(state: UsedState, peers: Peers): readonly string[] {
  return peers.withLog(
    (base, began) => base > (state.base ?? 0) && (began === 'anew' || !state.mayBeImported),
  );
}
