/**
 * The *opening* makes the joint key, and collects all that needs a particular player. It takes four questions: own keys, deals,
 * complaints, and role keys. Afterwards any t members can shuffle and open, so the rules never wait for one page.
 *
 * Invariants:
 * - At least t deals count, so no fewer members know the joint secret, and one dealer is correct.
 * - Every player has had its chance to complain about each of them, or the game is called off.
 */

import { at } from '../../base/assert.ts';
import { type Box, boxIn, faceUp, total } from '../crypto/box.ts';
import { Fn, G, type Point, sum, times } from '../crypto/curve.ts';
import { hash, scalarOf } from '../crypto/hash.ts';
import { range, sliced } from '../crypto/lists.ts';
import { encode, pointAt } from '../crypto/words.ts';
import { accusedIn, Complaints, type Recipient } from '../messages/complaints.ts';
import { Deal, type Holder, valueAt } from '../messages/deal.ts';
import { OwnKey } from '../messages/own-key.ts';
import { RoleKey, type RoleSecret } from '../messages/role-key.ts';
import type { Shares } from '../messages/unlocking.ts';
import { Blocked } from '../steps/steps.ts';
import type { Turns, Valid } from '../steps/turns.ts';

/** The result of the opening at one member. */
export interface Keys {
  readonly K: Point;
  /** All players, and the other members that came in time. */
  readonly holders: ReadonlyMap<string, Holder>;
  /** This member has no share if it is no holder, or sits out and was too late to complain about a wrong one. */
  readonly shares: Shares;
  /** The secret of this member's own key. */
  readonly y: bigint;
  /** By player: the box that holds its role key. */
  readonly roleBoxes: ReadonlyMap<string, Box>;
  /** What opens this member's role box, if it plays. */
  readonly role: RoleSecret | undefined;
}

/** @throws Blocked if the game must be called off */
export async function openGame(turns: Turns, players: readonly string[]): Promise<Keys> {
  const { group, derive, pause } = turns.steps.session;
  const y = scalarOf(derive('own key'));
  const holders = await announceKeys(turns, players, y);
  const terms = new Deal(holders, turns.t);
  const deals = [...(await collectDeals(turns, players, terms, y)).values()];
  // A false complaint can leave too few members for the first shuffle.
  turns.enoughOf(group.members, turns.t);

  const all = await sliced(pause, deals, ({ bytes }) => terms.commitmentsIn(bytes));
  const commitments = range(turns.t).map((k) => sum(all.map((points) => at(points, k))));
  const X = await sliced(pause, holders, ({ name, place }) => [name, valueAt(commitments, place)] as const);
  const parts = deals.flatMap(({ share }) => share ?? []);
  const x = parts.length === deals.length ? Fn.create(parts.reduce((a, b) => a + b)) : undefined;
  turns.steps.bind(...terms.statement, encode(...commitments));
  const K = at(commitments, 0);
  return {
    K,
    holders: new Map(holders.map((holder) => [holder.name, holder])),
    shares: { X: new Map(X), self: group.name, x },
    y,
    ...(await collectRoleKeys(turns, players, K)),
  };
}

/** @throws Blocked */
function demandAll(players: readonly string[], valid: Valid): void {
  const lacking = players.filter((player) => !valid.has(player));
  if (lacking.length > 0) throw new Blocked(lacking);
}

async function announceKeys(turns: Turns, players: readonly string[], y: bigint): Promise<Holder[]> {
  const { members } = turns.steps.session.group;
  const message = new OwnKey(y);
  const announced = await turns.askPatiently(message, members, players);
  demandAll(players, announced);
  for (const ask of turns.until(announced, members, 'opening'))
    for (const [name, bytes] of await ask(message)) announced.set(name, bytes);
  return members
    .filter((name) => announced.has(name))
    .map((name, i) => ({ name, place: i + 1, Y: pointAt(announced.get(name) as Uint8Array, 0) }));
}

/** A deal against which nobody has a valid complaint, with this member's share of it. */
interface Accepted {
  readonly bytes: Uint8Array;
  readonly share: bigint | undefined;
}

async function collectDeals(
  turns: Turns,
  players: readonly string[],
  terms: Deal,
  y: bigint,
): Promise<Map<string, Accepted>> {
  const { group, pause } = turns.steps.session;
  const names = terms.holders.map(({ name }) => name);
  const holder = terms.holders.find(({ name }) => name === group.name);
  const accepted = new Map<string, Accepted>();
  for (const ask of turns.until(accepted, names, 'opening')) {
    const fresh = await ask(terms);
    if (fresh.size === 0) continue;
    const deals = [...fresh.values()];
    const own: Recipient | undefined = holder && {
      holder,
      y,
      shares: await sliced(pause, deals, (deal) => terms.shareIn(deal, holder, times(y, pointAt(deal, 0)))),
    };
    // Also those who have missed the deals are asked: a liar may have spoilt their shares for that reason.
    const complaints = await turns.askPatiently(new Complaints(terms, deals, own), names, players);
    const accused = new Set([...complaints.values()].flatMap(accusedIn));
    for (const [number, [dealer, bytes]] of [...fresh].entries())
      if (accused.has(number)) turns.exclude(dealer);
      else accepted.set(dealer, { bytes, share: own?.shares[number] });
  }
  return accepted;
}

async function collectRoleKeys(
  turns: Turns,
  players: readonly string[],
  K: Point,
): Promise<Pick<Keys, 'roleBoxes' | 'role'>> {
  const { group, derive, pause } = turns.steps.session;
  const [r, y] = [scalarOf(derive('role mask')), scalarOf(derive('role key'))];
  const given = await turns.askPatiently(new RoleKey(K, { r, y }), players, players);
  demandAll(players, given);
  const bytesOf = (player: string): Uint8Array => given.get(player) as Uint8Array;
  // Each key is moved by the hash of its message, so that two liars cannot have the same one, and with it each other's roles.
  const offsetOf = (player: string): bigint => scalarOf(hash('offset', encode(K), player, bytesOf(player)));
  const boxes = await sliced(
    pause,
    players,
    (player) => [player, total([boxIn(bytesOf(player)), faceUp(times(offsetOf(player), G))])] as const,
  );
  return {
    roleBoxes: new Map(boxes),
    role: given.has(group.name) ? { r, y: y + offsetOf(group.name) } : undefined,
  };
}
