/**
 * Decides when one member votes `late` in one open round, and which deadline it shows. `docs/design/ask.md` has the rules and their
 * reasons. A *return* is a reload, or hearing a quorum again after a silence. The *grace* is the time that is left after one.
 *
 * Invariants:
 * - The grace is fixed once this member has heard a quorum after its deadline. Neither a later return nor a reload renews it.
 * - The times that peers report change only `dueAt`, never the vote.
 * - No vote comes while a flood excuses an asked peer. That wait has a limit, which a reload does not renew.
 * - A peer that is heard keeps the time that a reply has promised it, also across a reload.
 * - No vote comes before `mayVote`, however long that takes.
 * - If no member may be absent, there is no query and no grace.
 */

import type { NodeId } from '../../base/committee/committee.ts';
import type { Cancel, NodeClock } from '../../node/clock.ts';
import { HEALTHY_MS } from '../links/peer-link.ts';
import type { ForwardClock } from './forward-clock.ts';
import { SERIALS, type TimeMessage } from './time-messages.ts';
import { UnderWay, type UnderWayPorts } from './under-way.ts';

/** It covers the longest pause of `webSocketTransport`, and a handshake. */
const GRACE_MS = 8_000;
/** After its time is up, a member waits this long for answers that are under way. */
const UNDER_WAY_MS = 2_000;
const UNDER_WAY_POLL_MS = 20;
/** A reply that leaves the deadline more uncertain than this is requested again. */
const UNCERTAIN_MS = 1_000;
/** A shorter round causes no write and no query, and a smaller difference is not shown. A sleep is noticed within this time. */
const BRIEF_MS = 250;
const NEVER = Number.POSITIVE_INFINITY;

/** What a reload keeps of a deadline. */
export interface StoredDeadline {
  /** In milliseconds since 1970. */
  readonly at: number;
  /** Whether it includes its grace, or has none. */
  readonly isFixed: boolean;
  /** By peer: until when a reply has excused it, on the same clock. */
  readonly promised?: Promised | undefined;
}

export type Promised = Readonly<Record<NodeId, number>>;

/** What a deadline needs of its member and its round. */
export interface DeadlinePorts extends UnderWayPorts {
  readonly time: ForwardClock;
  readonly after: NodeClock['after'];
  readonly peers: readonly NodeId[];
  /** The number of votes that close a round: n-f. */
  readonly quorum: number;
  hasQuorum(): boolean;
  /** Whether this member has given an answer that the order lacks. */
  isAnswering(): boolean;
  /** The connected, asked peers whose answers the order lacks. */
  awaitedPeers(): readonly NodeId[];
  /** How much longer a flood excuses a peer, once `overtimeMs` has passed since the deadline. See `Arrears.leftMs`. */
  excusedMs(peer: NodeId, overtimeMs: number, promisedMs: number): number;
  /** See `Arrears.delayersOf`. */
  delayersOf(peer: NodeId, overtimeMs: number): readonly NodeId[];
  /** Returns a test of whether all that is delivered by now from the awaited members has been ordered. */
  watchDelivered(): () => boolean;
  send(peer: NodeId, message: Omit<TimeMessage, 'id'>): void;
  store(deadline: StoredDeadline): void;
  /** False while a vote could break a promise of an earlier process. */
  mayVote(): boolean;
  vote(): void;
  /** Asks for a call of `advance` in a later task, and for `dueAt` and `isOverdue` to be read again. */
  wake(): void;
}

/** In their sequence. The comment of each says what ends it. */
type Stage =
  /** The deadline. */
  | { readonly name: 'running' }
  /** A quorum has been heard. */
  | { readonly name: 'listening'; readonly since: number; readonly heard: Set<NodeId> }
  /** The deadline, which is now fixed. */
  | { readonly name: 'grace' }
  /** A flood excuses no asked peer. */
  | { readonly name: 'overtime'; hasWaited?: true }
  /** This member's own answer is ordered, if it gave one. */
  | { readonly name: 'answering' }
  /** No other answer is under way, or `until` has passed and none is sure to be. The member then votes, as soon as it may. */
  | {
      readonly name: 'settling';
      readonly until: number;
      readonly isOrdered: () => boolean;
      readonly underWay: UnderWay;
    }
  | { readonly name: 'over' };

/** All private times are those of the `ForwardClock`. */
export class Deadline {
  readonly #ports: DeadlinePorts;
  /** How many members may be absent. */
  readonly #absentMax: number;
  readonly #graceMs: number;
  #stage: Stage;
  #at: number;
  /** When the grace of the last return ends. It is not shown before it is fixed, since the others may have none. */
  #graceAt = 0;
  /** Keeps reloads from renewing the wait for replies. */
  readonly #repliesUntil: number;
  #stored: StoredDeadline | undefined;
  readonly #storeAt: number;
  #queryAt: number;
  /** By peer: that of the latest query. */
  readonly #serials = new Map<NodeId, number>();
  /** The peers that have not replied to it, and when it was sent to each. */
  readonly #unreplied = new Map<NodeId, number>();
  #promised: Promised | undefined;
  /** Until when each peer has been excused. */
  readonly #excusedUntil = new Map<NodeId, number>();
  /** The deadline that each peer has reported last. */
  readonly #reports = new Map<NodeId, number>();
  /** The serial of each peer's query that waits for a reply. */
  readonly #queries = new Map<NodeId, number>();
  #cancelTimer: Cancel | undefined;

  /** `stored` and `hasVoted` are what an earlier process has left. */
  constructor(
    ports: DeadlinePorts,
    timeoutMs: number,
    stored: StoredDeadline | undefined,
    hasVoted: boolean,
  ) {
    const now = ports.time.now();
    this.#ports = ports;
    this.#absentMax = ports.peers.length + 1 - ports.quorum;
    this.#graceMs = Math.min(GRACE_MS, timeoutMs);
    this.#stage = { name: hasVoted ? 'over' : stored?.isFixed === true ? 'grace' : 'running' };
    // The limit matters if the wall clock was set back between two processes.
    const limitMs = hasVoted ? 0 : this.#isFixed ? this.#graceMs : timeoutMs;
    this.#at = now + Math.min(limitMs, (stored?.at ?? NEVER) - ports.time.toWall(now));
    this.#repliesUntil = this.#isFixed ? this.#at + UNDER_WAY_MS : NEVER;
    this.#stored = stored;
    this.#promised = stored?.promised;
    for (const peer of ports.peers)
      this.#excusedUntil.set(peer, now + (this.#promised?.[peer] ?? 0) - ports.time.toWall(now));
    this.#storeAt = this.#queryAt = now + BRIEF_MS;
    if (stored !== undefined) this.#returned(now);
    this.#setTimer(now);
  }

  /**
   * The deadline to show, in milliseconds since 1970. With the votes of f liars, n-2f peers can close the round. That many reports
   * also include a correct one.
   */
  get dueAt(): number {
    const { time, quorum } = this.#ports;
    const theirs = [...this.#reports.values()].sort((a, b) => a - b)[quorum - this.#absentMax - 1] ?? NEVER;
    return time.toWall(theirs < this.#at - BRIEF_MS ? theirs : this.#at);
  }

  /** Whether the deadline has passed, and no grace is running. */
  get isOverdue(): boolean {
    return this.#stage.name !== 'running' && this.#stage.name !== 'grace';
  }

  /** The peers for which this member puts off its vote. */
  get excusedPeers(): readonly NodeId[] {
    if (this.#stage.name === 'overtime') return this.#excused;
    return this.#stage.name === 'settling' ? [...new Set([...this.#excused, ...this.#delayers])] : [];
  }

  get #excused(): readonly NodeId[] {
    return this.#ports.unansweredPeers().filter((peer) => this.#excusedMs(peer) > 0);
  }

  /** The connected, asked peers that have not denied that an answer is under way. */
  get #awaited(): readonly NodeId[] {
    return this.#ports.awaitedPeers().filter((peer) => this.#unreplied.has(peer));
  }

  /** Without the liars' votes, such an answer needs those of every correct member, also of one that a queue delays. */
  get #delayers(): readonly NodeId[] {
    return this.#awaited.flatMap((peer) => this.#ports.delayersOf(peer, this.#ports.time.now() - this.#at));
  }

  get #isFixed(): boolean {
    return this.#stage.name !== 'running' && this.#stage.name !== 'listening';
  }

  /** Call it for each new packet, with the result of `Hearing.heard`. */
  heard(peer: NodeId, isReturn: boolean): void {
    if (isReturn) this.#returned(this.#ports.time.now());
    if (this.#stage.name !== 'listening' || this.#stage.heard.has(peer)) return;
    this.#stage.heard.add(peer);
    this.#ports.wake();
  }

  /** Call it when a peer may have missed all earlier messages. */
  linked(peer: NodeId): void {
    if (this.#unreplied.has(peer)) this.#ask(peer);
  }

  /** Handles a query or a reply. Only a peer's first reply to the latest query counts. */
  receive(peer: NodeId, { serial, leftMs }: Omit<TimeMessage, 'id'>): void {
    const now = this.#ports.time.now();
    // A reply may have waited in a queue for all this time.
    const lateMs = Math.max(0, now - (this.#unreplied.get(peer) ?? now) - BRIEF_MS);
    if (leftMs === undefined) {
      this.#queries.set(peer, serial);
      this.#reply(now);
    } else if (serial === this.#serials.get(peer) && this.#unreplied.delete(peer)) {
      const knownMs = Math.max(0, (this.#reports.get(peer) ?? NEVER) - now);
      const sureMs = Math.max(0, leftMs - lateMs);
      if (Math.abs(sureMs - knownMs) > BRIEF_MS) this.#reports.set(peer, now + sureMs);
      // The query may have waited instead, and then the peer has more time.
      if (lateMs > UNCERTAIN_MS && !this.isOverdue) this.#ask(peer);
      this.#ports.wake();
    }
  }

  /** Does what is due. Call it whenever the round may have changed. */
  advance(): void {
    const now = this.#ports.time.now();
    for (let next = this.#nextStage(now); next !== undefined; next = this.#nextStage(now)) this.#stage = next;
    // On a narrow line the first query would delay the own answer, after which the countdown matters less.
    if (now >= this.#queryAt && this.#serials.size === 0 && this.#ports.isAnswering())
      this.#queryAt = now + UNDER_WAY_MS;
    if (now >= this.#queryAt && !this.isOverdue) this.#query();
    if (now >= this.#storeAt || this.#stored !== undefined) this.#store();
    this.#reply(now);
    this.#setTimer(now);
  }

  /** Call it when the round has closed, or the call has failed. */
  cancel(): void {
    this.#stage = { name: 'over' };
    this.#unreplied.clear();
    this.#cancelTimer?.();
  }

  /** Ends the present stage, and returns the next. Returns undefined if the present one goes on. */
  #nextStage(now: number): Stage | undefined {
    const ports = this.#ports;
    const stage = this.#stage;
    switch (stage.name) {
      case 'running':
      case 'grace':
        if (now < this.#at) return undefined;
        // The links of every release acknowledge this at once. Idle ones would be heard only after two seconds.
        this.#query();
        if (stage.name === 'grace' || this.#absentMax === 0) return { name: 'overtime' };
        return { name: 'listening', since: now, heard: new Set() };
      case 'listening':
        if (1 + stage.heard.size < ports.quorum) return undefined;
        if (now - stage.since > HEALTHY_MS) this.#returned(now);
        if (this.#graceAt <= now) return { name: 'overtime' };
        this.#at = this.#graceAt;
        return { name: 'grace' };
      case 'overtime':
        if (this.#excused.length > 0) {
          stage.hasWaited = true;
          return undefined;
        }
        // An answer may have been given since the last replies.
        if (stage.hasWaited) this.#query();
        return { name: 'answering' };
      case 'answering':
        if (ports.isAnswering()) return undefined;
        // Answers that are delivered later gain a liar no time.
        return {
          name: 'settling',
          until: now + UNDER_WAY_MS,
          isOrdered: ports.watchDelivered(),
          underWay: new UnderWay(ports, now),
        };
      case 'settling': {
        if (this.#excused.length > 0) return { name: 'overtime' };
        const awaited = this.#awaited;
        if (this.#absentMax > 0 && stage.underWay.hasAnswer(awaited, now)) return undefined;
        if (this.#delayers.length > 0) return undefined;
        if (now < stage.until && (!stage.isOrdered() || (now < this.#repliesUntil && awaited.length > 0)))
          return undefined;
        if (!ports.mayVote()) return undefined;
        ports.vote();
        return { name: 'over' };
      }
      case 'over':
        return undefined;
    }
  }

  #excusedMs(peer: NodeId): number {
    const now = this.#ports.time.now();
    const ms = this.#ports.excusedMs(peer, now - this.#at, (this.#excusedUntil.get(peer) ?? now) - now);
    if (ms > 0) this.#excusedUntil.set(peer, now + ms);
    return ms;
  }

  #returned(now: number): void {
    if (!this.#isFixed) this.#graceAt = now + this.#graceMs;
    this.#queryAt = now + BRIEF_MS;
  }

  #query(): void {
    this.#queryAt = NEVER;
    if (this.#absentMax === 0) return;
    for (const peer of this.#ports.peers) this.#ask(peer);
  }

  #ask(peer: NodeId): void {
    const serial = ((this.#serials.get(peer) ?? 0) + 1) % SERIALS;
    this.#serials.set(peer, serial);
    this.#unreplied.set(peer, this.#ports.time.now());
    this.#ports.send(peer, { serial });
  }

  /** A reply also says that no answer of this member is under way. */
  #reply(now: number): void {
    if (this.#queries.size === 0 || this.#ports.isAnswering()) return;
    // Without a quorum, a return and its grace are still to come.
    const leastMs = this.#isFixed || this.#ports.hasQuorum() ? 0 : this.#graceMs;
    const leftMs = Math.max(leastMs, this.#at - now, this.#graceAt - now);
    for (const [peer, serial] of this.#queries) {
      const excusedMs = this.#stage.name === 'over' ? 0 : this.#excusedMs(peer);
      if (excusedMs > leftMs) this.#promise(peer, this.#ports.time.toWall(now + excusedMs));
      this.#ports.send(peer, { serial, leftMs: Math.max(leftMs, excusedMs) });
    }
    this.#queries.clear();
  }

  #promise(peer: NodeId, until: number): void {
    if (until < (this.#promised?.[peer] ?? 0) + BRIEF_MS) return;
    this.#promised = { ...this.#promised, [peer]: until };
    this.#store();
  }

  #store(): void {
    const at = this.#ports.time.toWall(this.#at);
    const [isFixed, promised, stored] = [this.#isFixed, this.#promised, this.#stored];
    if (at === stored?.at && isFixed === stored.isFixed && promised === stored.promised) return;
    this.#stored = { at, isFixed, promised };
    this.#ports.store(this.#stored);
  }

  /** Timers can stand still in a sleep, so a long one would end too late. */
  #setTimer(now: number): void {
    const { after, wake } = this.#ports;
    this.#cancelTimer?.();
    if (this.#stage.name === 'settling') this.#cancelTimer = after(UNDER_WAY_POLL_MS, wake);
    else if (this.#stage.name === 'overtime') this.#cancelTimer = after(BRIEF_MS, wake);
    else if (!this.isOverdue) {
      const nextAt = Math.min(now + BRIEF_MS, this.#at, this.#queryAt);
      this.#cancelTimer = after(Math.max(0, Math.ceil(nextAt - now)), wake);
    }
  }
}
