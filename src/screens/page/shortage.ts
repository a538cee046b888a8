// What the page says when the table has fewer players than the game needs, or a vote would leave fewer.
import type { Seat } from '../table/seat.ts';
import { peopleOf } from './words.ts';

/** How many seats stay without `going`. This player's earlier votes count as successful. */
export function countWithout(seat: Seat, going: readonly string[]): number {
  const { seats, member = '' } = seat.status();
  const stays = (one: (typeof seats)[number]): boolean =>
    !one.isLeaving && !going.includes(one.member) && !one.against.includes(member);
  return seats.filter(stays).length;
}

/** Empty if enough players are left without `going`. */
export function shortageWithout(seat: Seat, going: readonly string[]): string {
  const [count, { playersMin }] = [countWithout(seat, going), seat.terms];
  if (count >= playersMin) return '';
  if (going.length === 0) return seat.texts.shortage(count, playersMin);
  return seat.texts.shortageWithout(peopleOf(seat, going), count, playersMin);
}
