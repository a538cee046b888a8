// What a player reads of an error. The texts of browsers, of the library and of the rules are for programmers.

import type { LinkFlaw } from '../../group/lobby/invitation.ts';
import type { LobbyError } from '../../lobby.ts';
import { PlayerError } from '../table/player-error.ts';
import type { Phrase } from '../texts/english.ts';
import { capitalized } from '../texts/grammar.ts';

/** The errors of quorumcast have a `code` and a `hint`. */
export type Failure = Error & { readonly code?: unknown; readonly hint?: string };

const BY_CODE = new Map<unknown, Phrase>([
  ['ERR_DATA_DIR_LOCKED', 'otherTab'],
  ['ERR_DATA_DIR', 'unsaved'],
  ['ERR_STORAGE_FAILED', 'unsaved'],
  ['ERR_STORAGE_CORRUPT', 'storageDamaged'],
  ['ERR_STATE_LOST', 'storageDamaged'],
  ['ERR_STATE_ROLLED_BACK', 'storageDamaged'],
  ['ERR_UNVERIFIED', 'unverified'],
  ['ERR_CLOSED', 'reloadClosed'],
]);
const BY_REASON: Record<LobbyError['reason'], Phrase> = {
  cancelled: 'cancelled',
  'damaged-link': 'linkDamaged',
  declined: 'declined',
  full: 'tableFull',
  'invalid-list': 'invalidList',
  'invalid-name': 'invalidName',
  'name-taken': 'nameTaken',
  removed: 'seatLost',
  started: 'started',
  'too-few': 'tooFewToStart',
};
const BY_FLAW: Record<LinkFlaw, Phrase> = { cut: 'linkDamaged', exposed: 'linkExposed', later: 'linkLater' };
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
export const isDamage = ({ code }: Failure): boolean => BY_CODE.get(code) === 'storageDamaged';

/** Undefined unless the error is meant for players. Only a lobby's errors have both a `code` and a `reason`. */
function ownPhraseOf(error: Failure): Phrase | undefined {
  if (error instanceof PlayerError) return error.phrase;
  const { reason, code, flaw } = error as Partial<LobbyError> & Failure & { readonly flaw?: LinkFlaw };
  if (typeof reason !== 'string' || !`${code}`.startsWith('ERR_')) return undefined;
  return (flaw && BY_FLAW[flaw]) ?? BY_REASON[reason];
}

const sentence = (text: string): string => capitalized(text).replace(/[^.!?]$/, '$&.');

/** What only the maker of the game can use; undefined if the explanation says all. */
export const detailsOf = (error: Failure): string | undefined =>
  explain(error) === 'fault'
    ? `${sentence(`${error.message}`)} ${sentence(`${error.hint ?? ''}`)}`
    : undefined;

export function explain(error: Failure): Phrase {
  if ('lacksWebAssembly' in error) return 'noWebAssembly';
  const name = browserErrorOf(error)?.name;
  if (name === undefined) return ownPhraseOf(error) ?? BY_CODE.get(error.code) ?? 'fault';
  if (name === 'QuotaExceededError') return 'storageFull';
  if (name === 'VersionError') return 'storageLater';
  if (isStorageBlocked(error)) return 'storageBlocked';
  return error.code === 'ERR_STORAGE_FAILED' ? 'unsaved' : 'browserRefused';
}
