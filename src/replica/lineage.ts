// Tells a continuation of this member's state from another beginning of the machine: docs/protocols/state.md, "The beginning".
import type { Peers } from './peers.ts';

/** A state that is in use at this member. Only an operator may replace it by a state of another beginning. */
export interface UsedState {
  /** The base of its outcome log; undefined if it has none yet. */
  readonly base: number | undefined;
  /** Whether the machine can come from state files of an earlier release. Only then can a later log continue the same state. */
  readonly mayBeImported: boolean;
}

/** Whether a correct member says that the machine did not begin anew at this base. */
export function isCarriedOver(peers: Peers, base: number, f: number): boolean {
  return base === 0 || peers.withLog((other, isAnew) => other === base && !isAnew).length > f;
}

/** Whether the outcome log with this base belongs to the same beginning as the state. */
export function continues(state: UsedState, base: number, peers: Peers, f: number): boolean {
  if (base === state.base) return true;
  return state.mayBeImported && base > (state.base ?? -1) && isCarriedOver(peers, base, f);
}

/** The connected members that say that they have begun the machine anew since the beginning of the state. */
export function begunAnewAt(state: UsedState, peers: Peers): readonly string[] {
  return peers.withLog((base, isAnew) => base > (state.base ?? 0) && (isAnew || !state.mayBeImported));
}
