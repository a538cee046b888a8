// What a player reads of an error. The texts of browsers, of the library and of the rules are for programmers.
import type { LobbyError } from '../../lobby.ts';
import { PlayerError } from '../table/player-error.ts';
import { sentence } from './words.ts';

/** The errors of quorumcast have a `code` and a `hint`. */
export type Failure = Error & { readonly code?: unknown; readonly hint?: string };

const BLOCKED =
  'This browser blocks the storage that the game needs. Allow cookies and site data for it, or leave the private window.';
const FULL = 'This browser has no room to save the game. Free some space on this device, and try again.';
const LATER = 'A later version of this game has saved this table. Reload the page.';
const UNSAVED = 'This browser has failed to save the game. Reload the page.';
const REFUSED = 'This browser has refused that. Try again, or reload the page.';
const DAMAGED = 'What this browser has saved of the game is damaged, or out of date.';
const FAULT = 'The game has failed on this page. If that happens again, tell whoever has made it.';
const BY_CODE = new Map<unknown, string>([
  ['ERR_DATA_DIR_LOCKED', 'This table is open in another tab. Play there, or close it.'],
  ['ERR_DATA_DIR', UNSAVED],
  ['ERR_STORAGE_FAILED', UNSAVED],
  ['ERR_STORAGE_CORRUPT', DAMAGED],
  ['ERR_STATE_LOST', DAMAGED],
  ['ERR_STATE_ROLLED_BACK', DAMAGED],
  ['ERR_UNVERIFIED', 'This game cannot go on, since another page has sent something false.'],
  ['ERR_CLOSED', 'This page has closed its table. Reload it.'],
]);
/** The messages of the other refusals suit players. */
const BY_REASON: Partial<Record<LobbyError['reason'], string>> = {
  cancelled: 'The host has closed this table. Ask for a new link.',
  declined:
    'You have said no to these players, so the others may be waiting. Tap “Try again” to be asked again, or tap Leave.',
  'invalid-list': 'The page of the host has sent a false list of players. Ask for a new link.',
  started: 'This table has already started.',
  'too-few': 'Too few players are here to start.',
};
/** Causes could form a circle. */
const CAUSES_MAX = 8;

/** The browser's error that this one is, or that has caused it. */
export function browserErrorOf(error: unknown): DOMException | undefined {
  let cause = error;
  for (let depth = 0; depth < CAUSES_MAX && cause; depth += 1) {
    if (cause instanceof DOMException) return cause;
    cause = (cause as Error).cause;
  }
  return undefined;
}

/** Browsers report blocked storage under many names, so all other failures to open it count. */
export function isStorageBlocked(error: Failure): boolean {
  const name = browserErrorOf(error)?.name;
  if (name === undefined || name === 'QuotaExceededError' || name === 'VersionError') return false;
  return error.code === 'ERR_DATA_DIR';
}

/** Whether a reload would meet the same damage. */
export const isDamage = ({ code }: Failure): boolean => BY_CODE.get(code) === DAMAGED;

/** Undefined unless the error is meant for players. Only a lobby's errors have both a `code` and a `reason`. */
function ownWordsOf(error: Failure): string | undefined {
  if (error instanceof PlayerError) return error.message;
  const { reason, code, message, hint = '' } = error as Partial<LobbyError> & Failure;
  if (typeof reason !== 'string' || !`${code}`.startsWith('ERR_')) return undefined;
  return BY_REASON[reason] ?? `${sentence(message)} ${sentence(hint)}`;
}

/** What only the maker of the game can use; undefined if the explanation says all. */
export const detailsOf = (error: Failure): string | undefined =>
  explain(error) === FAULT ? `${sentence(`${error.message}`)} ${sentence(`${error.hint ?? ''}`)}` : undefined;

export function explain(error: Failure): string {
  const name = browserErrorOf(error)?.name;
  if (name === undefined) return ownWordsOf(error) ?? BY_CODE.get(error.code) ?? FAULT;
  if (name === 'QuotaExceededError') return FULL;
  if (name === 'VersionError') return LATER;
  if (isStorageBlocked(error)) return BLOCKED;
  return error.code === 'ERR_STORAGE_FAILED' ? UNSAVED : REFUSED;
}
