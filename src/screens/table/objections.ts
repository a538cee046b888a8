// Why a page cannot play at a table. Whoever has shown it the list may lie.
import type { TableStatus } from '../../lobby.ts';
import { checksOf } from './checks.ts';
import { readStandings } from './standings.ts';

/** What a game demands of a table. */
export interface Terms {
  readonly version: string;
  readonly playersMin: number;
  readonly playersMax: number;
}

export type Objection = 'otherRules' | 'tooManySeats';

/** To the list of the host, or to one that seats this person. */
export function objectionTo(
  { data, result, seatsMax }: Pick<TableStatus, 'data' | 'result' | 'seatsMax'>,
  terms: Terms,
): Objection | undefined {
  if (seatsMax === undefined) return undefined;
  if (readStandings(terms.version, data, result) === undefined) return 'otherRules';
  return seatsMax > terms.playersMax ? 'tooManySeats' : undefined;
}

/** Whether the list at the door is one that this page could not accept. Anybody with the link can forge it. */
export function doubtsDoor(status: TableStatus, terms: Terms): boolean {
  const { list } = checksOf(status).door;
  if (list === undefined || status.seatsMax !== undefined) return false;
  const { latest: data, seatsMax, hasOtherTerms } = list;
  return hasOtherTerms || objectionTo({ data, result: undefined, seatsMax }, terms) !== undefined;
}
