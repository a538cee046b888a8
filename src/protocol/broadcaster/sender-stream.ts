/**
 * One sender's stream at one member: delivers its instances in order, and gives each peer what it lacks of them. An instance is
 * delivered by its own votes (`OpenInstances`), or because f+1 peers have delivered it (`Lookahead`). It is skipped only below
 * the horizon on which 2f+1 members agree (`Delivered`). `docs/design/broadcaster.md` argues why nobody waits for ever.
 */

import { bytesEqual } from '../../base/bytes.ts';
import { ByteReader } from '../../base/codec/byte-reader.ts';
import type { NodeId } from '../../base/committee/committee.ts';
import { Delivered } from './delivered.ts';
import type { Entry } from './kept-messages.ts';
import { Lookahead } from './lookahead.ts';
import type { LossyLink } from './lossy-link.ts';
import { type Body, type InstanceBody, type Message, messageBytes, type Status } from './messages.ts';
import { OpenInstances, type Owner } from './open-instances.ts';
import { Rounds } from './rounds.ts';
import type { Span } from './span.ts';
import { Standstill } from './standstill.ts';
import type { Turn } from './turn.ts';

/** So many deliveries, or a quarter of `flightBytes`, are reported without waiting for a tick, since the sender may need that. */
const REPORTED_AT_ONCE = 16;
/** The most fetched messages that wait for `onDeliver` at once. Each takes much more memory there than in its piece. */
const FETCHED_PER_TURN = 4_096;
/** A stream without a delivery for so many ticks is stuck, and not busy. */
const BUSY_TICKS = 80;

export class SenderStream implements Owner {
  readonly sender: NodeId;
  readonly delivered: Delivered;
  readonly open: OpenInstances;
  readonly lookahead: Lookahead;
  /** The bytes of all messages that were delivered. */
  deliveredBytes = 0;
  readonly #turn: Turn;
  /** By peer: the instance below which it gets messages as they arise, and when they are repeated. */
  readonly #takesUntil: number[];
  readonly #rounds: (Rounds | undefined)[] = [];
  readonly #standstills: (Standstill | undefined)[] = [];
  /** `base` and `deliveredBytes` at the last report to all peers. */
  #toldBase = 1;
  #toldBytes = 0;
  #deliveredTick = Number.NEGATIVE_INFINITY;
  /** A peer with a lower base has no room for new payloads. It would drop them, after they have crowded its line. */
  #farBelow = 1;
  /** Whether a later turn will go on delivering. */
  #isPausing = false;

  constructor(turn: Turn, sender: NodeId) {
    const { committee, window } = turn.settings;
    this.#turn = turn;
    this.sender = sender;
    this.delivered = new Delivered(turn.settings, sender);
    this.open = new OpenInstances(turn, this);
    this.lookahead = new Lookahead(turn, sender, this.delivered, this.open);
    this.#takesUntil = committee.ids.map(() => 1 + window);
  }

  get base(): number {
    return this.delivered.messages.base;
  }

  /** The highest instance that this member has voted in, delivered or skipped. */
  get spoken(): number {
    return Math.max(this.open.spoken, this.base - 1);
  }

  /** Whether the sender has so much in flight that any delay of votes may slow it down. */
  get isBusy(): boolean {
    const { now, settings } = this.#turn;
    return now - this.#deliveredTick < BUSY_TICKS && 4 * (this.spoken - this.base) >= settings.window;
  }

  /** Whether the peer or this member lags behind the other. */
  differsFrom(peer: NodeId): boolean {
    return this.delivered.bases.of(peer) !== this.spoken + 1;
  }

  sendStatus(link: LossyLink, asks: boolean): void {
    const { horizons, bases } = this.delivered;
    const [horizon, yours] = [horizons.of(this.#turn.settings.self), bases.of(link.peer)];
    this.#turn.uplink.post(link, {
      sender: this.sender,
      instance: this.base,
      body: { kind: 'status', horizon, yours, asks },
    });
  }

  propose(instance: number, payload: Uint8Array): void {
    this.open.propose(instance, payload);
    this.#advance();
  }

  say(instance: number, body: InstanceBody, to?: NodeId): void {
    const message = { sender: this.sender, instance, body };
    for (const link of to === undefined ? this.#turn.links : [this.#turn.linkTo(to)]) {
      const { peer } = link;
      if (instance < (this.#takesUntil[peer] as number) && instance >= this.delivered.bases.of(peer))
        this.#turn.uplink.post(link, message);
    }
  }

  isFetching(instance: number): boolean {
    return instance < this.lookahead.confirmedUntil;
  }

  /** `echoedTick` is that of the message's packet. */
  handle(link: LossyLink, { instance, body }: Message, echoedTick: number): void {
    switch (body.kind) {
      case 'status':
        this.#onStatus(link, instance, body, echoedTick);
        break;
      case 'pull':
      case 'fetch':
        link.wishes.request(
          { sender: this.sender, serve: () => this.#answer(link, instance, body) },
          link.peerTick,
        );
        this.#turn.uplink.wished();
        return;
      case 'ping':
        this.#turn.uplink.onPing(link, instance);
        return;
      case 'pong':
        this.#turn.uplink.onPong(link, instance);
        return;
      case 'piece':
      case 'hash':
      case 'gone':
        this.lookahead.answered(link, instance, body);
        break;
      default:
        if (instance < this.base) return;
        this.#onInstance(link.peer, instance, body);
    }
    this.#advance();
  }

  /** `streams`: how many are catching up. */
  tick(streams: number): void {
    const { settings, links, uplink } = this.#turn;
    const { messages, bases } = this.delivered;
    this.delivered.trim();
    // Requests would pile up during a flush.
    if (!uplink.isHolding) this.lookahead.tick(streams);
    this.open.tick();
    this.#advance();
    if (!uplink.isHolding) this.#skip();
    this.#farBelow = messages.firstWithin(2 * settings.flightBytes);
    for (const { peer } of links)
      if (bases.of(peer) < this.#farBelow)
        this.#takesUntil[peer] = Math.min(this.#takesUntil[peer] as number, this.spoken + 1);
    if (this.base > this.#toldBase) this.#report();
  }

  #onInstance(from: NodeId, instance: number, body: InstanceBody): void {
    const { window } = this.#turn.settings;
    // Correct members stay within the window that this member has reported.
    if (instance >= this.base + 2 * window) this.#turn.accuse(from, 'future-flood');
    const begins = from === this.sender && (body.kind === 'initial' || body.kind === 'shard');
    if (instance < this.base + window && !(begins && this.delivered.refusesSender))
      this.open.handle(from, instance, body);
  }

  #onStatus(link: LossyLink, reported: number, { horizon, asks }: Status, echoedTick: number): void {
    const { now, settings, uplink } = this.#turn;
    const { bases, horizons } = this.delivered;
    const { peer, wishes } = link;
    const known = bases.of(peer);
    if (asks) link.asked();
    horizons.raise(peer, horizon);
    if (reported === 1 && known === 1 && this.spoken === 0 && !asks && !this.#rounds[peer]) return;
    const rounds = this.#rounds[peer] ?? new Rounds();
    this.#rounds[peer] = rounds;
    if (reported > known) rounds.rose();
    bases.raise(peer, reported);

    const [base, before] = [bases.of(peer), this.#takesUntil[peer] as number];
    const until = base + settings.window;
    if (until > before && base >= this.#farBelow) {
      this.#takesUntil[peer] = until;
      this.#sendOwed(link, Math.max(base, before), until - 1, false);
    }
    this.#watch(link, asks);
    if (wishes.allowance.isSpent || wishes.repeats(this.sender)) return;
    const last = rounds.end(base, Math.min(this.spoken, until - 1), echoedTick, now);
    if (last === 0) return;
    const serve = (): void => {
      rounds.repeated(this.#turn.now);
      this.#sendOwed(link, bases.of(peer), last, true);
    };
    wishes.repeat({ sender: this.sender, serve });
    uplink.wished();
  }

  /** Asks for a flush if the stream stands still on this link. `asks`: whether the peer says that one end lags. */
  #watch(link: LossyLink, asks: boolean): void {
    const { now, settings } = this.#turn;
    const { bases } = this.delivered;
    const { peer } = link;
    const standstill = this.#standstills[peer] ?? new Standstill();
    this.#standstills[peer] = standstill;
    if (!standstill.isDue(Math.min(bases.of(peer), this.base), asks || this.differsFrom(peer), now)) return;
    const serve = (): void => {
      const base = bases.of(peer);
      const last = standstill.flushed(base, link.echoedTick, this.#turn.now);
      this.#sendOwed(link, base, Math.min(last, base + settings.window - 1), true);
    };
    link.wishes.repeatInFlush({ sender: this.sender, serve });
  }

  /** Sends this member's part in these instances. A peer fetches those that are settled. Only a repetition is charged to it. */
  #sendOwed(link: LossyLink, from: number, to: number, isRepetition: boolean): void {
    const last = Math.min(to, this.spoken);
    if (from > last) return;
    const [{ peer }, { allowance }] = [link, link.wishes];
    const { messages, settled } = this.delivered;
    const isOwn = this.sender === this.#turn.settings.self;
    for (
      let instance = Math.max(from, messages.first, Math.min(settled, this.base));
      instance <= last;
      instance += 1
    ) {
      if (isRepetition && (allowance.isSpent || allowance.share <= 0)) return;
      const entry = messages.entry(instance);
      const owed = entry ? this.delivered.owedTo(peer, instance, entry) : this.open.owedTo(peer, instance);
      let [sentBytes, readBytes] = [0, entry?.payload.length ?? 0];
      for (const body of owed) {
        const message = { sender: this.sender, instance, body };
        // For a shard of an own message, all of the payload was encoded.
        if (isOwn && body.kind === 'shard') readBytes = body.length;
        sentBytes += messageBytes(message);
        this.#turn.uplink.post(link, message);
      }
      if (isRepetition && sentBytes > 0) allowance.charge(sentBytes, readBytes);
    }
  }

  #answer(link: LossyLink, instance: number, request: Extract<Body, { kind: 'pull' | 'fetch' }>): void {
    const { sender, base, delivered } = this;
    let [body, readBytes]: readonly [Body | undefined, number] = [undefined, 0];
    if (request.kind === 'pull')
      body = instance < base ? delivered.answerPull(instance) : this.open.answer(instance, request.digest);
    else if (instance + request.count <= base) [body, readBytes] = delivered.answerFetch(instance, request);
    const message = body && { sender, instance, body };
    link.wishes.allowance.charge(message ? messageBytes(message) : 0, readBytes);
    if (message) this.#turn.uplink.post(link, message);
  }

  /** Delivers all that is next in order. */
  #advance(): void {
    for (let fetched = 0; !this.#isPausing; ) {
      const output = this.open.get(this.base)?.output;
      if ((output === undefined && !this.lookahead.isActive) || !this.#hasRoom()) break;
      if (output !== undefined) this.#deliver(output);
      else if (fetched >= FETCHED_PER_TURN) this.#pause();
      else {
        const span = this.lookahead.take();
        if (span === undefined) break;
        fetched += span.count;
        this.#adopt(span);
      }
    }
    const isMuch = 4 * (this.deliveredBytes - this.#toldBytes) >= this.#turn.settings.flightBytes;
    if (isMuch || this.base - this.#toldBase >= REPORTED_AT_ONCE) this.#report();
  }

  #hasRoom(): boolean {
    if (this.delivered.isFull) this.delivered.trim();
    return !this.delivered.isFull;
  }

  #pause(): void {
    this.#isPausing = true;
    this.#turn.later(() => {
      this.#isPausing = false;
      this.#advance();
    });
  }

  #adopt({ from, until, piece, confirmed }: Span): void {
    const reader = new ByteReader(piece?.bytes as Uint8Array);
    for (let instance = from; instance < until; instance += 1) {
      const entry = this.delivered.messages.readEntry(reader);
      if (instance < this.base) continue;
      if (this.sender === this.#turn.settings.self && !this.#hasProposed(instance, entry)) {
        for (const peer of confirmed?.witnesses ?? []) this.#turn.knowsEarlierRun(peer);
        return;
      }
      this.#deliver(entry);
    }
  }

  #hasProposed(instance: number, entry: Entry): boolean {
    const echoed = this.open.get(instance)?.echoed;
    return echoed !== undefined && bytesEqual(echoed, this.delivered.digestOf(instance, entry));
  }

  #deliver(entry: Entry): void {
    const { base, delivered } = this;
    delivered.add(entry, this.open.get(base));
    this.open.close(base);
    this.#deliveredTick = this.#turn.now;
    this.deliveredBytes += delivered.messages.costOf(entry.payload.length);
    this.#turn.deliver(this.sender, base, entry.payload);
  }

  #skip(): void {
    // What a sender has in flight is within every horizon.
    if (this.#isPausing || this.sender === this.#turn.settings.self) return;
    const [from, next] = [this.base, this.lookahead.resumePoint];
    if (next === from) return;
    this.open.closeBelow(next);
    this.delivered.skipTo(next);
    this.#turn.reportGap(this.sender, from, next);
    this.#advance();
  }

  #report(): void {
    this.#toldBase = this.base;
    this.#toldBytes = this.deliveredBytes;
    this.delivered.trim();
    for (const link of this.#turn.links) this.sendStatus(link, false);
  }
}
