/**
 * What a card earns a connection in its room. A connection has a *seat*, or it is an *extra* that has found the room full.
 * No relay can tell a group's roster from one that a stranger has made up, so a roster counts only among those who have sent the same.
 *
 * Invariants:
 * - Each key of a reader's roster has one share, however many connections prove it. All other connections together have one.
 * - An extra needs a proven key, and meets only connections with its roster.
 * - A room has at most `extrasPerRoom` admitted extras, and as many that have yet to send their card.
 * - A card that another relay has seen neither enters the lane of its signer, nor displaces it.
 */

import { type Card, laneStatement, placeIn } from '../../base/codec/lanes.ts';
import { LINE_OVERHEAD_BYTES } from './line-window.ts';
import { type Source, STRANGERS } from './outbox.ts';

/** As many as the relays of a member, each of which may have a card of its key. */
const EXTRAS_PER_KEY = 8;
/** For how many extras a seat vouches. By default all seats together vouch for half of the extras, so a rival's seats cannot claim all. */
const EXTRAS_PER_SEAT = 4;
/** What a connection gets between its name and its next message, and how long that bound lasts for one that only listens. */
const EARLY = { bytes: 8_192, ms: 10_000 } as const;

/** Plain data, so that the Worker can keep it while it hibernates. */
export interface Standing {
  readonly address: string;
  isExtra: boolean;
  /** That of its first card that has one, as a text. */
  roster?: string;
  /** Present once it has proven a key of that roster. The share is the key's place, and each site has a lane. */
  source?: Source;
  /** Present between its name and its next message. */
  early?: { bytes: number; readonly untilMs: number } | undefined;
}

/** What must be checked before a connection gets `source`. */
export interface Claim {
  readonly publicKey: Uint8Array;
  readonly statement: Uint8Array;
  readonly signature: Uint8Array;
  readonly source: Source;
}

/** Takes the roster of a card. Only the first counts, so a connection causes at most one check of a signature. */
export function takeCard(self: Standing, card: Card, path: string): Claim | undefined {
  const { roster, proof } = card;
  if (self.roster !== undefined || roster.length === 0) return undefined;
  self.roster = String.fromCharCode(...roster);
  const share = proof && placeIn(roster, proof.publicKey);
  if (proof === undefined || share === undefined) return undefined;
  const { publicKey, site, signature } = proof;
  const source = { share, lane: String.fromCharCode(share, ...site) };
  return { publicKey, statement: laneStatement(path, site, roster), signature, source };
}

/** Call it for each envelope of a connection. */
export function noteHeard(self: Standing, isName: boolean, nowMs: () => number): void {
  self.early = isName ? { bytes: 0, untilMs: nowMs() + EARLY.ms } : undefined;
}

/** A reader whose card may be under way has no window yet, so junk could fill its line for minutes. Returns whether a packet may go. */
export function fitsBeforeCard(self: Standing, bytes: number, nowMs: () => number): boolean {
  const { early } = self;
  if (early === undefined || nowMs() > early.untilMs) return true;
  const fits = early.bytes + bytes <= EARLY.bytes;
  if (fits) early.bytes += bytes + LINE_OVERHEAD_BYTES;
  return fits;
}

export function isAdmitted(self: Standing): boolean {
  return !self.isExtra || self.source !== undefined;
}

export function meet(one: Standing, other: Standing): boolean {
  if (!one.isExtra && !other.isExtra) return true;
  return one.roster === other.roster && isAdmitted(one) && isAdmitted(other);
}

/** Returns the connections that have claimed each name, in their order. So no packet causes a search of its room. */
export function byName<Connection>(
  all: Iterable<Connection>,
  nameOf: (one: Connection) => string | undefined,
): ReadonlyMap<string | undefined, readonly Connection[]> {
  const named = new Map<string | undefined, Connection[]>();
  for (const one of all) {
    const alike = named.get(nameOf(one)) ?? [];
    alike.push(one);
    named.set(nameOf(one), alike);
  }
  return named;
}

/** The source of a connection's packets for readers who do not know its key. */
export function strangerSource(): Source {
  return { share: STRANGERS, lane: {} };
}

/** Returns undefined if the sender is a stranger to this reader. */
export function provenSource(sender: Standing, reader: Standing): Source | undefined {
  return sender.roster === reader.roster ? sender.source : undefined;
}

/**
 * Returns the extra that must go for one that has just entered, or has just been admitted. It can be that one itself.
 * `all` are the connections of the room, the oldest first.
 */
export function displacedBy<Peer extends Standing>(
  self: Peer,
  all: readonly Peer[],
  extrasMax: number,
): Peer | undefined {
  if (!self.isExtra) return undefined;
  const alike = all.filter((one) => one.isExtra && isAdmitted(one) === isAdmitted(self));
  const isOver = alike.length > extrasMax;
  // The oldest has had the most time to send its card.
  if (!isAdmitted(self)) return isOver ? ofBusiestAddress(alike)[0] : undefined;
  const ofKey = alike.filter((one) => one !== self && provenSource(one, self)?.share === self.source?.share);
  const twin = ofKey.find((one) => one.source?.lane === self.source?.lane);
  const replaced = twin ?? (ofKey.length < EXTRAS_PER_KEY ? undefined : ofKey[0]);
  return replaced ?? (isOver ? (ofBusiestAddress(unvouched(alike, all)).at(-1) ?? self) : undefined);
}

/** Each proven seat vouches for some keys of its roster, and so for the oldest extra of each. Returns the other extras. */
function unvouched<Peer extends Standing>(extras: readonly Peer[], all: readonly Peer[]): Peer[] {
  const rosters = new Map<string | undefined, { sharesMax: number; shares: Set<number | undefined> }>();
  for (const { isExtra, roster, source } of all) {
    if (isExtra || source === undefined) continue;
    const sharesMax = (rosters.get(roster)?.sharesMax ?? 0) + EXTRAS_PER_SEAT;
    rosters.set(roster, { sharesMax, shares: new Set() });
  }
  return extras.filter(({ roster, source }) => {
    const seated = rosters.get(roster);
    if (seated === undefined || seated.shares.size === seated.sharesMax || seated.shares.has(source?.share))
      return true;
    seated.shares.add(source?.share);
    return false;
  });
}

/** Returns those whose address has the most, or as many as any other, in their order. */
function ofBusiestAddress<Peer extends Standing>(peers: readonly Peer[]): Peer[] {
  const counts = new Map<string, number>();
  let most = 0;
  for (const { address } of peers) {
    const count = (counts.get(address) ?? 0) + 1;
    counts.set(address, count);
    most = Math.max(most, count);
  }
  return peers.filter(({ address }) => counts.get(address) === most);
}

/** Returns how many seats are free, less than one if none is. */
export function freeSeats(all: readonly Standing[], seats: number): number {
  return seats - all.filter(({ isExtra }) => !isExtra).length;
}

/** Gives free seats to admitted extras, which then meet everybody. Returns those. */
export function seatExtras<Peer extends Standing>(all: readonly Peer[], seats: number): Peer[] {
  const waiting = all.filter((one) => one.isExtra && isAdmitted(one));
  const seated = waiting.slice(0, Math.max(0, freeSeats(all, seats)));
  for (const one of seated) one.isExtra = false;
  return seated;
}
