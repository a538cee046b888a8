/**
 * Deals roles. The members shuffle rows of each player's role box and its *seat*, and open the keys alone. The key in row i has role i,
 * and only its owner knows whose it is. Seat s is 2ˢ·G, so a sum of seats is a set of players, which does not tell who sits in which row.
 */

import { at } from '../../base/assert.ts';
import { type Box, faceUp, total } from '../crypto/box.ts';
import { G, type Point, times, ZERO } from '../crypto/curve.ts';
import { range, sliced } from '../crypto/lists.ts';
import type { Restriction } from '../messages/move.ts';
import type { Turns } from '../steps/turns.ts';
import { mix } from './mix.ts';
import type { Keys } from './opening.ts';
import { unlock, unlockToAll } from './unlock.ts';

export interface Dealt {
  /** In the order of their seats. */
  readonly players: readonly string[];
  /** By row: the key that has this role, and the box with its owner's seat. */
  readonly roleKeys: readonly Point[];
  readonly seats: readonly Box[];
  /** This member's row, and the other players that it knows. Undefined without a role. */
  readonly own: { readonly row: number; readonly knows: readonly string[] } | undefined;
}

const seatPoint = (seat: number): Point => times(1n << BigInt(seat), G);

/** Compares with all points, so that the time does not tell the result. */
const indexAmong = (points: readonly Point[], P: Point): number =>
  points.map((Q) => Q.equals(P)).indexOf(true);

/**
 * `known` lists for each row the rows whose players it learns. In a rehearsal, `order` can choose the row of each player.
 * @throws Blocked
 */
export async function dealRoles(
  turns: Turns,
  keys: Keys,
  players: readonly string[],
  known: readonly (readonly number[])[],
  order?: readonly number[],
): Promise<Dealt> {
  const { group, pause } = turns.steps.session;
  const rows = await mix(
    turns,
    keys.K,
    players.map((player, seat) => [keys.roleBoxes.get(player) as Box, faceUp(seatPoint(seat))]),
    order && players.map((_, row) => order.indexOf(row)),
  );
  const column = (k: number): Box[] => rows.map((row) => at(row, k));
  const seats = column(1);
  const roleKeys = await unlockToAll(turns, keys, column(0));
  // Every row gets a set, and every player searches all sets. Otherwise the time that a page takes would tell its role.
  const sets = roleKeys.map((Y, row) => ({
    Y,
    boxes: [total(at(known, row).map((other) => at(seats, other)))],
  }));
  const read = known.some(({ length }) => length > 0) ? await unlock(turns, keys, sets) : undefined;
  if (keys.role === undefined || !players.includes(group.name))
    return { players, roleKeys, seats, own: undefined };

  const row = indexAmong(roleKeys, times(keys.role.y, G));
  const M = read === undefined ? ZERO : at(await read(row, keys.role.y), 0);
  let P = G.negate();
  const matches = await sliced(pause, range(2 ** players.length), () => {
    P = P.add(G);
    return P.equals(M);
  });
  const set = matches.indexOf(true);
  const knows = players.filter((player, seat) => player !== group.name && ((set >> seat) & 1) === 1);
  return { players, roleKeys, seats, own: { row, knows } };
}

/**
 * Gives each player, in the order of the seats, a box with the face of its row. The members shuffle rows of seat and face, and open the
 * seats alone. That shuffle hides which row a seat came from, and equal faces look alike when they are opened.
 * @throws Blocked
 */
export async function roleCards(
  turns: Turns,
  keys: Keys,
  { players, seats }: Dealt,
  faces: readonly Point[],
): Promise<Box[]> {
  const rows = await mix(
    turns,
    keys.K,
    seats.map((seat, row) => [seat, faceUp(at(faces, row))]),
  );
  const opened = await unlockToAll(
    turns,
    keys,
    rows.map((row) => at(row, 0)),
  );
  return players.map((_, seat) => at(at(rows, indexAmong(opened, seatPoint(seat))), 1));
}

/** What a move must prove, if only the players of these rows count. */
export function restrictionTo(
  { roleBoxes, role }: Keys,
  { players, roleKeys, own }: Dealt,
  rows: readonly number[],
  blank: number,
): Restriction {
  const key = own === undefined ? -1 : rows.indexOf(own.row);
  return {
    blank,
    keys: rows.map((row) => at(roleKeys, row)),
    boxes: new Map(players.map((player) => [player, roleBoxes.get(player) as Box])),
    own: role === undefined || key < 0 ? undefined : { key, r: role.r },
  };
}
