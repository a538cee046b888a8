/**
 * Decides when messages go to the transport. Its send queue may be narrow, shared by all links, and drop what does not fit, and liars
 * choose much of what this member sends. `docs/design/broadcaster.md#a-shared-send-queue` has the argument.
 *
 * Invariants:
 * - What peers wish for, answers and repetitions, leaves in *bursts*. The next waits until the last has left the queue.
 * - A stream that stands still leads to a *flush*: nothing but PING and PONG is sent until the queue is empty. Then the peer and the
 *   stream that go first are drawn by lot.
 * - A packet never passes an earlier message: it echoes no tick later than that of a waiting request, and has no tick later than that
 *   of a held message.
 */

import type { NodeId } from '../../base/committee/committee.ts';
import type { Prng } from '../../base/prng.ts';
import { Bursts } from './bursts.ts';
import type { LossyLink } from './lossy-link.ts';
import type { Message } from './messages.ts';
import { PacketCodec } from './packet.ts';
import { Ping } from './ping.ts';
import type { Settings } from './settings.ts';

/** Between two flushes lie so many ticks, and so many times the idle ticks of the last, which count up to `FLUSH_TICKS_MAX`. */
const FLUSH_PAUSE_TICKS = 20;
const FLUSH_PAUSE_FACTOR = 16;
const FLUSH_TICKS_MAX = 40;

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
    this.#bursts = new Bursts(links);
    this.#prng = prng;
    this.#emit = emit;
  }

  /** Whether messages wait for the queue to empty. */
  get #isHolding(): boolean {
    return this.#flushTick !== undefined && this.#ping !== undefined;
  }

  post(link: LossyLink, message: Message): void {
    if (!this.#isHolding) this.#put(link, message);
    else if (this.#isWorthHolding(message)) link.held.push(message);
  }

  /** Call it after adding to a link's `wishes`. */
  wished(): void {
    this.#hasWishes = true;
  }

  onPing(link: LossyLink, number: number): void {
    if (link.pongTick === this.#now) return;
    link.pongTick = this.#now;
    this.#put(link, { sender: this.#settings.self, instance: number, body: { kind: 'pong' } });
  }

  onPong(link: LossyLink, number: number): void {
    this.#ping?.answered(link, number, this.#now);
    this.#bursts.onPong(link, number, this.#now);
  }

  /** Call it first in each tick. Returns whether a flush ends with this turn. */
  tick(now: number): boolean {
    const lateTicks = this.#ping?.lateTicks;
    this.#now = now;
    if (lateTicks !== undefined) {
      this.#bursts.left(this.#isHolding ? undefined : this.#ping);
      this.#ping = undefined;
    }
    this.#bursts.tick(now);
    if (lateTicks !== undefined && this.#flushTick !== undefined) {
      this.#release(now - this.#flushTick - lateTicks);
      return true;
    }
    const mayFlush = !this.#isHolding && now >= this.#nextFlushTick;
    if (mayFlush && this.#links.some(({ wishes }) => wishes.needFlush)) {
      this.#flushTick = now;
      this.#beginPing();
    } else this.#postPings();
    return false;
  }

  /** Call it last in each turn. */
  send(): void {
    if (this.#hasWishes && this.#ping === undefined) {
      this.#sendBurst();
      this.#bursts.laterBytes = 0;
      if (this.#bursts.needPing) this.#beginPing();
    }
    if (this.#hasPosted) this.#sendPackets();
  }

  /** A flush can last long, and ends with a new STATUS. A peer that needs a forwarded shard requests it. */
  #isWorthHolding({ sender, body }: Message): boolean {
    return body.kind !== 'status' && (body.kind !== 'shard' || sender === this.#settings.self);
  }

  #put(link: LossyLink, message: Message): void {
    if (link.outbox === undefined) link.outbox = [message];
    else link.outbox.push(message);
    this.#hasPosted = true;
  }

  #beginPing(): void {
    this.#pings += 1;
    this.#ping = new Ping(this.#pings, this.#settings.committee.quorums.adopt, this.#now);
    this.#postPings();
  }

  #postPings(): void {
    const ping = this.#ping;
    if (ping === undefined) return;
    const message: Message = { sender: this.#settings.self, instance: ping.number, body: { kind: 'ping' } };
    for (const link of this.#links) if (ping.isDue(link.peer, this.#now)) this.#put(link, message);
  }

  /** Ends a flush that has left the line idle for so many ticks. */
  #release(ticks: number): void {
    this.#nextFlushTick =
      this.#now + FLUSH_PAUSE_TICKS + FLUSH_PAUSE_FACTOR * Math.min(ticks, FLUSH_TICKS_MAX);
    for (const link of this.#links) {
      for (const message of link.held.splice(0)) this.#put(link, message);
      link.wishes.flush();
    }
    this.#hasWishes = true;
  }

  #sendBurst(): void {
    const { n } = this.#settings.committee;
    const first = this.#prng.below(n);
    const byLot = (a: { readonly sender: NodeId }, b: { readonly sender: NodeId }): number =>
      ((a.sender + first) % n) - ((b.sender + first) % n);
    for (const { wishes } of this.#links) wishes.sort(byLot);
    this.#bursts.serve();
    if (this.#flushTick !== undefined) for (const { outbox } of this.#links) outbox?.sort(byLot);
    this.#sendPackets();
    for (const { wishes } of this.#links) wishes.clear();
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
      this.#codec.encode({ tick, echoedTick: wishes.requestTick ?? peerTick, messages }, (packet) => {
        this.#bursts.laterBytes += packet.length;
        this.#emit(peer, packet);
      });
    }
    this.#codec.forget();
    this.#hasPosted = false;
  }
}
