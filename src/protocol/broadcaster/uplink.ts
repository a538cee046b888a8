/**
 * Decides when messages go to the transport. Its send queue may be narrow, shared by all links, and drop what does not fit, and liars
 * choose much of what this member sends. `docs/design/broadcaster.md#a-shared-send-queue` has the argument.
 *
 * Invariants:
 * - What peers wish for, answers and repetitions, leaves in *bursts*. The next waits until the last has left the queue, or
 *   until a flush ends.
 * - A stream that stands still leads to a *flush*: nothing but PING and PONG is sent until the queue has room. Then the peer and the
 *   stream that go first are drawn by lot.
 * - A packet never passes an earlier message: it echoes no tick later than that of a waiting request, and has no tick later than that
 *   of a held message.
 */

import type { NodeId } from '../../base/committee/committee.ts';
import type { Prng } from '../../base/prng.ts';
import { Bursts } from './bursts.ts';
import type { LossyLink } from './lossy-link.ts';
import type { Message, Signal } from './messages.ts';
import { PacketCodec } from './packet.ts';
import { type Lead, Ping } from './ping.ts';
import type { Settings } from './settings.ts';

/** A flush ends after so many ticks even without answers. The queue has room by then, and liars may be crowding out the PONGs. */
const FLUSH_TICKS_MAX = 80;
/** Between two flushes lie so many ticks, and for each member so many times the idle ticks of the last, up to a minute. */
const FLUSH_PAUSE_TICKS = 20;
const FLUSH_PAUSE_FACTOR = 5;
const FLUSH_PAUSE_TICKS_MAX = 2_400;
const PONGS_PER_TICK = 2;

type Emit = (to: NodeId, packet: Uint8Array<ArrayBuffer>) => void;

export class Uplink {
  readonly #settings: Settings;
  readonly #links: readonly LossyLink[];
  readonly #codec: PacketCodec;
  /** A short queue drops the last packets of a turn. They must not always be for the same peers, or about the same senders. */
  readonly #prng: Prng;
  readonly #emit: Emit;
  readonly #bursts: Bursts;
  /** The open one, for which wishes wait. */
  #ping: Ping | undefined;
  #pings = 0;
  #lead: Lead | undefined;
  #now = 0;
  #hasPosted = false;
  #hasWishes = false;
  /** The tick at which the present flush began. It lasts until its messages are sent. */
  #flushTick: number | undefined;
  #nextFlushTick = 0;

  constructor(settings: Settings, links: readonly LossyLink[], prng: Prng, emit: Emit) {
    this.#settings = settings;
    this.#links = links;
    this.#codec = new PacketCodec(settings);
    this.#bursts = new Bursts(links, settings.committee.f);
    this.#prng = prng;
    this.#emit = emit;
  }

  /** Whether messages wait for the queue to empty. */
  get isHolding(): boolean {
    return this.#flushTick !== undefined && this.#ping !== undefined;
  }

  post(link: LossyLink, message: Message): void {
    if (!this.isHolding) this.#put(link, message);
    else if (this.#isWorthHolding(message)) link.held.push(message);
  }

  /** Call it after adding to a link's `wishes`. */
  wished(): void {
    this.#hasWishes = true;
  }

  onPing(link: LossyLink, number: number): void {
    if (link.pongs >= PONGS_PER_TICK) return;
    link.pongs += 1;
    this.#put(link, this.#signal('pong', number));
  }

  onPong(link: LossyLink, number: number): void {
    const lead = this.#lead;
    if (lead?.number === number && !lead.offsets.has(link.peer))
      lead.offsets.set(link.peer, link.peerTick - lead.tick);
    this.#ping?.onPong(link, number, this.#now);
    this.#bursts.onPong(link, number, this.#now);
  }

  /** Call it first in each tick. `isBusy`: whether a sender waits for this member's line. Returns whether a flush ends with this turn. */
  tick(now: number, isBusy: boolean): boolean {
    const [ping, flushTick] = [this.#ping, this.#flushTick];
    const lateTicks = ping && this.#lateTicksOf(ping);
    this.#now = now;
    for (const link of this.#links) link.pongs = 0;
    if (lateTicks !== undefined) {
      this.#bursts.left(flushTick === undefined ? ping : undefined);
      this.#ping = undefined;
    }
    this.#bursts.tick(now, isBusy);
    if (flushTick !== undefined && (lateTicks !== undefined || now - flushTick >= FLUSH_TICKS_MAX)) {
      this.#release(now - flushTick - (lateTicks ?? 0));
      return true;
    }
    const mayFlush = flushTick === undefined && now >= this.#nextFlushTick;
    if (mayFlush && this.#links.some(({ wishes }) => wishes.needFlush)) {
      this.#flushTick = now;
      this.#beginPing(undefined);
    } else this.#postPings();
    this.#hasWishes = this.#links.some(({ wishes }) => wishes.isDue(now));
    return false;
  }

  /** Call it last in each turn. */
  send(): void {
    if (this.#hasWishes && this.#ping === undefined) this.#serve();
    if (this.#hasPosted) this.#sendPackets();
  }

  /** A flush ends with a new STATUS. A peer that needs a forwarded shard requests it. */
  #isWorthHolding({ sender, body }: Message): boolean {
    return body.kind !== 'status' && (body.kind !== 'shard' || sender === this.#settings.self);
  }

  #put(link: LossyLink, message: Message): void {
    if (link.outbox === undefined) link.outbox = [message];
    else link.outbox.push(message);
    this.#hasPosted = true;
  }

  #signal(kind: Signal['kind'], instance: number): Message {
    return { sender: this.#settings.self, instance, body: { kind } };
  }

  #beginPing(lead: Lead | undefined): void {
    this.#pings += 1;
    this.#ping = new Ping(this.#pings, this.#settings.committee.quorums.adopt, this.#now, lead);
    this.#postPings();
  }

  #postPings(): void {
    const ping = this.#ping;
    if (ping === undefined) return;
    const message = this.#signal('ping', ping.number);
    for (const link of this.#links) if (ping.isDue(link.peer, this.#now)) this.#put(link, message);
  }

  /** Any packet that echoes a tick from after the PING answers it too, since a liar can make a peer lose its PONGs. */
  #lateTicksOf(ping: Ping): number | undefined {
    const laterTick = this.#flushTick ?? ping.sinceTick + 1;
    for (const link of this.#links) if (link.echoedTick >= laterTick) ping.answered(link, this.#now);
    return ping.lateTicks;
  }

  /** Ends a flush that has left the line idle for so many ticks. */
  #release(ticks: number): void {
    this.#ping = undefined;
    // A sender may need every correct member, so the flushes of all add up.
    const pauseTicks = FLUSH_PAUSE_TICKS + FLUSH_PAUSE_FACTOR * this.#settings.committee.n * ticks;
    this.#nextFlushTick = this.#now + Math.min(pauseTicks, FLUSH_PAUSE_TICKS_MAX);
    for (const link of this.#links) {
      for (const message of link.held.splice(0)) this.#put(link, message);
      link.wishes.flush(this.#now);
    }
    this.#hasWishes = true;
  }

  /** After late PINGs, a burst gets a `Lead`. That goes a tick earlier, or a short queue would have no place left. */
  #serve(): void {
    const lead = this.#lead?.tick === this.#now - 1 ? this.#lead : undefined;
    if (lead !== undefined || this.#flushTick !== undefined || !this.#bursts.wasLate(this.#now)) {
      this.#sendBurst();
      if (this.#bursts.needPing) this.#beginPing(lead);
    } else if (this.#lead?.tick !== this.#now) {
      this.#pings += 1;
      this.#lead = { number: this.#pings, tick: this.#now, offsets: new Map() };
      for (const link of this.#links) this.#put(link, this.#signal('ping', this.#pings));
    }
  }

  #sendBurst(): void {
    const { n } = this.#settings.committee;
    const first = this.#prng.below(n);
    const byLot = (a: { readonly sender: NodeId }, b: { readonly sender: NodeId }): number =>
      ((a.sender + first) % n) - ((b.sender + first) % n);
    const isFlush = this.#flushTick !== undefined;
    const links = this.#links.filter(({ wishes }) => isFlush || wishes.isDue(this.#now));
    for (const { wishes } of links) wishes.sort(byLot);
    this.#bursts.serve(links, this.#now);
    if (isFlush) for (const { outbox } of links) outbox?.sort(byLot);
    this.#sendPackets();
    for (const { wishes } of links) wishes.clear();
    this.#hasWishes = false;
    this.#flushTick = undefined;
  }

  #sendPackets(): void {
    const links = this.#links;
    const tick = this.#flushTick ?? this.#now;
    const first = this.#prng.below(links.length);
    for (let at = first; at < first + links.length; at += 1) {
      const link = links[at % links.length] as LossyLink;
      const { outbox: messages, peer, wishes, peerTick } = link;
      if (messages === undefined) continue;
      link.outbox = undefined;
      const echoedTick = wishes.requestTick ?? peerTick;
      this.#codec.encode({ tick, echoedTick, messages }, (packet) => this.#emit(peer, packet));
    }
    this.#codec.forget();
    this.#hasPosted = false;
  }
}
