/**
 * Tells for which peers a question waits beyond its deadline: those that lag while a flood explains it. A member must download all
 * that is ordered before it sees the next question. `docs/design/ask.md#floods` has the rules and their reasons.
 *
 * Invariants:
 * - No sender is slowed, and no message or timer is added.
 * - Time that is bought runs out, whether it is used or not. Only a new link buys more: once in a flood, and once in a new group.
 * - A peer that has been silent for `SILENT_MS` is not awaited.
 */

import { at } from '../../base/assert.ts';
import type { Committee, NodeId } from '../../base/committee/committee.ts';
import { thresholdsOf } from '../../base/committee/thresholds.ts';
import { type Keeping, PEER_RENEWAL } from '../../node/engine/backlog/renewing-quota.ts';
import type { Undelivered } from '../../protocol/stream/stream.ts';
import type { Added } from '../policy/quota.ts';
import type { ForwardClock } from './forward-clock.ts';
import { HeavyPlay } from './heavy-play.ts';
import { Loads, NONE_STUCK } from './loads.ts';
import { NarrowLine, narrowBytesPerMs } from './narrow-line.ts';
import { GAP_MS, LAG_MS, Spell } from './spell.ts';

/** As long as a grace, so it covers a reload. */
const SILENT_MS = 8_000;
/** What it takes to connect and to learn what is missing, on the narrow line beside junk. */
const RETURN_MS = 20_000;
/** From this length on, a queue delays a peer's votes, even if it is no flood. */
const QUEUE_MS = 500;
/** Votes need two trips through it, so it counts for this much longer, for each member. */
const VOTES_MS = 1_000;
const UPDATE_MS = 250;
/** A smaller change causes no write. */
const STORED_MS = 2_000;
/** Where a flood need never end, a question waits so many times its limit, and a flood buys at most so much time ahead. */
const ENDLESS = { limits: 2, boughtMs: 3_600_000 };
/** A sender is named if it has bought this share of what the heaviest has. */
const NAMED_SHARE = 1 / 4;

/** What a reload keeps of a peer. `freeAt` and `excusedAt` are in milliseconds since 1970. */
export type StoredArrears = readonly [
  peer: NodeId,
  freeAt: number,
  excusedAt: number,
  lostMs: number,
  boughtMs: readonly number[],
];

/** What `Arrears` needs of its member. */
export interface ArrearsPorts extends Partial<Record<keyof Keeping, number | undefined>> {
  readonly committee: Committee;
  readonly self: NodeId;
  readonly time: ForwardClock;
  readonly notes: { arrears: readonly StoredArrears[]; save(): void };
  /** By sender: what has been delivered since the last call. */
  takeAdded(): readonly Added[];
  undeliveredOf(sender: NodeId): Undelivered;
  /** By sender: the lowest instance that a member has not delivered, as far as this member knows. */
  basesOf(member: NodeId): readonly number[];
}

interface Account {
  readonly line: NarrowLine;
  play: HeavyPlay;
  /** This member's bases at `goalAt`. */
  goal: readonly number[];
  goalAt: number;
  /** The peer's lag that a flood or a late start explains. */
  readonly spell: Spell;
  /** The line's `boughtMs` at the end of `spell`. */
  boughtMs: readonly number[];
  /** When the peer last lagged behind any queue. */
  queuedAt?: number;
  /** Whether a new link has bought time in this spell of lagging. */
  isRelinked: boolean;
  heardAt: number;
  /** Until when its late start explains its lag. Undefined until its first link. */
  startedUntil?: number;
}

const reaches = (bases: readonly number[], goal: readonly number[]): boolean =>
  goal.every((base, sender) => base <= at(bases, sender));

/** All private times are those of the `ForwardClock`. */
export class Arrears {
  readonly #ports: ArrearsPorts;
  /** What the quotas of f members take on the narrow line; undefined if they are unlimited, or renew faster than it carries them. */
  readonly #quotasMs: number | undefined;
  readonly #loads: Loads;
  readonly #accounts = new Map<NodeId, Account>();
  /** When the start of the group ends. */
  readonly #newUntil: number;
  #updatedAt: number;
  #isPlayEnded = false;

  constructor(ports: ArrearsPorts) {
    const { committee, self, time, notes, quotaBytes = Infinity, keepMs = Infinity } = ports;
    const now = time.now();
    const quotasMs = (thresholdsOf(committee).liars * quotaBytes) / narrowBytesPerMs(committee);
    this.#ports = ports;
    this.#loads = new Loads(committee);
    this.#quotasMs = PEER_RENEWAL * quotasMs < keepMs ? quotasMs : undefined;
    this.#updatedAt = now;
    this.#newUntil = this.#hasDelivered ? 0 : now + RETURN_MS;
    const msMax = this.#quotasMs ?? ENDLESS.boughtMs;
    // The limits matter if the wall clock was set back between two processes.
    const restored = (wallMs: number, aheadMs: number): number =>
      now + Math.min(aheadMs, wallMs - time.toWall(now));
    for (const id of committee.ids) {
      if (id === self) continue;
      const [, freeAt = 0, excusedAt = 0, lostMs = 0, boughtMs = []] =
        notes.arrears.find(([peer]) => peer === id) ?? [];
      this.#accounts.set(id, {
        line: new NarrowLine(committee, id, msMax, restored(freeAt, msMax) - now, boughtMs),
        play: new HeavyPlay(committee, id),
        goal: ports.basesOf(self),
        goalAt: now - LAG_MS,
        spell: new Spell(restored(excusedAt + STORED_MS, 0), lostMs),
        boughtMs,
        isRelinked: false,
        heardAt: now,
      });
    }
  }

  /** Call it for each new packet of a peer. */
  heard(peer: NodeId): void {
    const account = this.#accounts.get(peer);
    if (account !== undefined) account.heardAt = this.#ports.time.now();
    this.#update();
  }

  /** Call it for each new link. */
  linked(peer: NodeId): void {
    const account = this.#accounts.get(peer);
    if (account === undefined || account.isRelinked) return;
    this.#update();
    const { line, spell, startedUntil } = account;
    const now = this.#ports.time.now();
    line.add(this.#loads.repeated, 0);
    if (startedUntil !== undefined) {
      account.isRelinked = line.isFlooded;
      line.prolong(RETURN_MS);
    } else if (now < this.#newUntil && this.#hasDelivered) {
      [account.startedUntil, spell.lastAt] = [this.#newUntil, now];
      spell.lostMs = now + RETURN_MS - this.#newUntil;
    } else account.startedUntil = 0;
  }

  /** Call it when a question is over. */
  closed(): void {
    for (const { play } of this.#accounts.values()) play.dropQuestion();
  }

  /** Makes the next update forget heavy play, so that it covers all that is delivered by now. */
  endHeavyPlay(): void {
    this.#isPlayEnded = true;
  }

  /** Whether a peer is heard, and has yet to get through a flood that must end. */
  isFlooded(peer: NodeId): boolean {
    this.#update();
    const { self, time, basesOf } = this.#ports;
    const account = this.#accounts.get(peer);
    if (this.#quotasMs === undefined || !account?.line.isFlooded) return false;
    return time.now() - account.heardAt < SILENT_MS && !reaches(basesOf(peer), basesOf(self));
  }

  /**
   * How much longer a question with this limit waits for a peer, as things stand; at most 0 if it does not. `overtimeMs` has passed
   * since its deadline. The deadline moves by the time that the peer has lost since the opening, and is no sooner than as long after its
   * lag, up to the whole limit. In heavy play it moves only by what is lost beyond half of the limit.
   * `promisedMs` is what is left of an earlier result. That holds although its spell may be forgotten.
   */
  leftMs(peer: NodeId, timeoutMs: number, overtimeMs: number, promisedMs = 0): number {
    this.#update();
    const now = this.#ports.time.now();
    const account = this.#accounts.get(peer);
    if (account === undefined || now - account.heardAt >= SILENT_MS) return 0;
    const { spell, play } = account;
    const openedAt = now - overtimeMs - timeoutMs;
    const excusedMs = Math.max(
      promisedMs,
      spell.lostSince(openedAt) - overtimeMs,
      spell.lastAt + Math.max(GAP_MS, Math.min(spell.lostMs, timeoutMs)) - now,
      play.spell.lostSince(openedAt) - timeoutMs / 2 - overtimeMs,
    );
    return Math.min(excusedMs, this.#overtimeMax(timeoutMs) - overtimeMs);
  }

  /**
   * The others whose votes on a peer's answer may stand behind a queue, whoever has caused it. A member that has caught up on a flood
   * may still be getting copies of it. Other queues name no sender, so they count only once after the deadline or a flood.
   */
  delayersOf(peer: NodeId, timeoutMs: number, overtimeMs: number): readonly NodeId[] {
    this.#update();
    const { time, committee } = this.#ports;
    const [now, votesMs] = [time.now(), VOTES_MS * committee.n];
    return [...this.#accounts].flatMap(([id, { heardAt, queuedAt = -Infinity, spell, play, line }]) => {
      const unnamedMs = line.slackMs + votesMs + (now - play.spell.lastAt < votesMs ? timeoutMs : 0);
      const isQueued = now - queuedAt < votesMs && Math.min(overtimeMs, now - spell.lastAt) < unnamedMs;
      const isDelayed =
        now - heardAt < SILENT_MS && (isQueued || (line.isFlooded && !spell.isForgotten(now)));
      return isDelayed && id !== peer && overtimeMs < this.#overtimeMax(timeoutMs) ? id : [];
    });
  }

  /** The members that have sent the flood which excuses this peer. */
  sendersFor(peer: NodeId): readonly NodeId[] {
    const boughtMs = this.#accounts.get(peer)?.boughtMs ?? [];
    const leastMs = NAMED_SHARE * Math.max(0, ...boughtMs);
    return this.#ports.committee.ids.filter((sender) => (boughtMs[sender] ?? 0) > leastMs);
  }

  #overtimeMax(timeoutMs: number): number {
    return this.#quotasMs ?? ENDLESS.limits * timeoutMs;
  }

  get #hasDelivered(): boolean {
    return this.#ports.basesOf(this.#ports.self).some((base) => base > 1);
  }

  #update(): void {
    const { committee, self, time, takeAdded, undeliveredOf, basesOf } = this.#ports;
    const [since, now] = [this.#updatedAt, time.now()];
    if (now - since < UPDATE_MS) return;
    this.#updatedAt = now;
    // Its own instances stand still whenever this member is cut off.
    const stuck = committee.ids.map((id) => (id === self ? NONE_STUCK : undeliveredOf(id)));
    const added = takeAdded();
    const period = this.#loads.next(added, stuck, now);
    const bases = basesOf(self);
    for (const [peer, one] of this.#accounts) {
      const { line, play, spell } = one;
      line.add(period, now - since);
      if (this.#isPlayEnded) one.play = new HeavyPlay(committee, peer);
      else play.add(added, now - since);
      if (reaches(basesOf(peer), one.goal)) [one.goal, one.goalAt] = [bases, now];
      const isOver = spell.isForgotten(now) && !line.isFlooded;
      if (isOver) one.isRelinked = false;
      if (now - one.goalAt < LAG_MS) continue;
      if (line.isFlooded || now < (one.startedUntil ?? 0)) spell.extend(now);
      if (line.isFlooded) one.boughtMs = line.boughtMs;
      if (line.queuedMs > QUEUE_MS || play.isHeavy) one.queuedAt = now;
      if (!play.isHeavy) continue;
      // The senders of an earlier flood must not be named for it.
      if (isOver && play.spell.isForgotten(now)) one.boughtMs = [];
      play.spell.extend(now);
    }
    this.#isPlayEnded = false;
    this.#store(now);
  }

  /** Only a peer that is heard and lags causes writes, so a busy group has none. */
  #store(now: number): void {
    const { notes, time } = this.#ports;
    const wall = (at: number): number => Math.round(time.toWall(at));
    const next = [...this.#accounts]
      .filter(([, { spell }]) => now < spell.lastAt + spell.lostMs)
      .map(
        ([peer, { line, spell, boughtMs }]): StoredArrears => [
          peer,
          wall(line.isFlooded ? now + line.queuedMs : spell.lastAt),
          wall(spell.lastAt),
          Math.round(spell.lostMs),
          boughtMs.map(Math.round),
        ],
      );
    const isNew = ([peer, freeAt, excusedAt]: StoredArrears): boolean => {
      const [, oldFreeAt = 0, oldExcusedAt = 0] = notes.arrears.find(([id]) => id === peer) ?? [];
      const isHeard = now - (this.#accounts.get(peer)?.heardAt ?? 0) < SILENT_MS;
      return isHeard && Math.max(Math.abs(freeAt - oldFreeAt), excusedAt - oldExcusedAt) > STORED_MS;
    };
    if (!next.some(isNew)) return;
    notes.arrears = next;
    notes.save();
  }
}
