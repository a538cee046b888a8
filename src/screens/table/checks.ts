// What the table tells only the screens about the codes that people compare.
import {
  CHECKS,
  type CheckCalls,
  type Checks,
  type ShortCode,
  type WithChecks,
} from '../../group/lobby/table/checks.ts';
import type { Roster, Table, TableStatus } from '../../lobby.ts';

export type { Consent, ShortCode } from '../../group/lobby/table/checks.ts';

/** Further options of `joinTable`. */
export const WITH_SHORT_CODES: WithChecks<boolean> = { [CHECKS]: true };

const NO_CODE: ShortCode = { digits: undefined, isComing: false, missing: [] };
const NO_CHECKS: Checks = {
  own: NO_CODE,
  isStart: false,
  unheardMax: 0,
  canRenew: false,
  isRenewed: false,
  knocks: {},
  arrivals: [],
  isUnconfirmed: false,
  consent: undefined,
  door: { list: undefined, obstacle: undefined },
  refused: [],
  isLeftBehind: false,
  isCatchingUp: false,
  news: undefined,
};

/** Where the table says nothing, people compare the long codes. */
export function checksOf(status: TableStatus): Checks {
  return (status as WithChecks<Checks>)[CHECKS] ?? NO_CHECKS;
}

/** The status moves on to a new list before `confirm` asks about it. Its digits or consent must not show beside the old one. */
export function checksOfList(status: TableStatus, { fingerprint }: Roster): Checks {
  return status.fingerprint === fingerprint ? checksOf(status) : NO_CHECKS;
}

/** Whoever is left alone has nobody to ask. But liars can sign such a list too, with any result. */
export function isLeftAlone(status: TableStatus, roster: Roster): boolean {
  return roster.seats.length === 1 && checksOfList(status, roster).consent !== undefined;
}

export function shortCodeOfKnock(status: TableStatus, code: string): ShortCode {
  return checksOf(status).knocks[code] ?? NO_CODE;
}

/** Lists a knock even in a crowd, and casts no vote. Resolves to its code. @throws QuorumcastError ERR_USAGE for a malformed one */
export async function seekKnock(table: Table, typed: string): Promise<string> {
  return (await (table as WithChecks<CheckCalls>)[CHECKS]?.seek(typed)) ?? typed;
}

export function keepAsking(table: Table): void {
  (table as WithChecks<CheckCalls>)[CHECKS]?.keepAsking();
}

export function tell(table: Table, game: number, news: string | undefined): void {
  if (news !== undefined) (table as WithChecks<CheckCalls>)[CHECKS]?.tell(game, news);
}

/** Only a tap may call this. */
export async function renewDigits(table: Table): Promise<void> {
  await (table as WithChecks<CheckCalls>)[CHECKS]?.renew();
}
