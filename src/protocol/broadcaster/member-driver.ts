import { concatBytes, copyBytes } from '../../base/bytes.ts';
import { decodeBatch } from '../../base/codec/batch.ts';
import type { CodedMessage, InstanceMessage, MemberMessage } from '../../base/codec/message.ts';
import { encodedBytes, isVote } from '../../base/codec/message-codec.ts';
import type { NodeId } from '../../base/committee/committee.ts';
import type { Digest } from '../../base/crypto/digest.ts';
import { QuorumcastError, UsageError } from '../../base/quorumcast-error.ts';
import { encodeUtf8 } from '../../base/utf8.ts';
import type { MemberEffect } from '../member/effect.ts';
import { Member } from '../member/member.ts';
import { Blame } from './blame.ts';
import { CallbackQueue } from './callback-queue.ts';
import { type Hashing, PORTABLE_HASHING } from './hashing.ts';
import { INSTANCES_AHEAD, Lookahead } from './lookahead.ts';
import { LossyLink } from './lossy-link.ts';
import type { Broadcaster, BroadcasterOptions } from './options.ts';
import { bytesIn, DIGESTS_MAX, type Packet, PacketCodec, RESTARTED } from './packet.ts';
import { RetainedStream, type Retention } from './retained-stream.ts';
import { memberOf, NARROW_WINDOW, RETENTION, type Settings, settingsOf } from './settings.ts';
import { Shards } from './shards.ts';

/** Call `tick` at this interval. */
export const TICK_MS = 25;
/** A gap within this many ticks of the last shows that peers drop messages faster than this member can resume with them. */
const NEXT_GAP_TICKS = 200;
/** The wide window is for short messages. More bytes in flight would soon displace what a slow peer needs. */
const WIDE_BYTES_MAX = 1_048_576;

/** An instance of a sender's stream. */
type Place = { readonly sender: NodeId; readonly instance: number };
type Effect<Kind extends MemberEffect['kind']> = Extract<MemberEffect, { readonly kind: Kind }>;

/**
 * Drives a `Member` over a transport that may lose, duplicate and reorder packets. `Member` runs the protocol. This class adds
 * what a node gets from its log and its links: `RetainedStream` answers peers that lag, `LossyLink` decides when to repeat, and
 * `Lookahead` catches up.
 *
 * Each call is one turn of the member. The user's callbacks run only after the turn, one at a time, so they may call this object
 * again. Memory is bounded by the member's window, `Lookahead` and `Retention`, whatever peers send. Nothing is durable.
 */
export class MemberDriver implements Broadcaster {
  readonly #options: BroadcasterOptions;
  readonly #settings: Settings;
  readonly #member: Member;
  readonly #codec: PacketCodec;
  readonly #shards: Shards;
  readonly #links = new Map<NodeId, LossyLink>();
  /** The same as a list, which is faster to walk after every packet. */
  readonly #peers: { readonly peer: NodeId; readonly link: LossyLink }[] = [];
  /**
   * These four are indexed by sender. `#spoken` has the highest instance that this member has voted in or delivered.
   */
  readonly #retained: readonly RetainedStream[];
  readonly #spoken: number[];
  readonly #lookaheads = new Map<NodeId, Lookahead>();
  readonly #gapTicks = new Map<NodeId, number>();
  /** The streams whose lookahead has received something in this turn. */
  readonly #fetched = new Set<NodeId>();
  /** The peers that have sent FETCH. Those of earlier releases never do. */
  readonly #fetchers = new Set<NodeId>();
  /** In `broadcast` a packet that fails counts as lost. If `send` keeps throwing, its repetition brings the exception to light. */
  readonly #callbacks = new CallbackQueue(
    (to, packet) => this.#options.send(to, packet),
    () => this.#isInBroadcast,
  );
  readonly #blame: Blame;
  /**
   * The last `keep` effect (a payload to store). It names no instance, so it is held until the next proposal or ECHO
   * with the same digest does.
   */
  #kept: Effect<'keep'> | undefined;
  /** The highest own instance that this run has proposed. */
  #proposed = 0;
  /** The base of the own stream at the end of the last turn. */
  #ownBase = 1;
  /** Whether nothing has happened since the last whole turn, but for votes that crossed no threshold. Most votes cross none. */
  #isQuiet = false;
  #isInBroadcast = false;
  #tick = 0;
  #isClosed = false;

  /** Sends nothing before the first `broadcast`, `receive` or `tick`. */
  constructor(
    options: BroadcasterOptions,
    retention: Retention = RETENTION,
    hashing: Hashing = PORTABLE_HASHING,
  ) {
    this.#settings = settingsOf(options, hashing);
    const { committee, self, limits, digest } = this.#settings;
    this.#options = options;
    this.#shards = new Shards(this.#settings);
    this.#member = new Member({ ...this.#settings, coding: this.#shards.coding });
    this.#member.narrow(NARROW_WINDOW, WIDE_BYTES_MAX);
    this.#codec = new PacketCodec({ committee, limits, epoch: 1 }, digest, hashing);
    this.#retained = committee.ids.map(() => new RetainedStream(retention, limits.window));
    this.#blame = new Blame(committee, self, (accused, code) =>
      this.#callbacks.add(() => this.#options.onFault?.({ accused, code })),
    );
    this.#spoken = committee.ids.map(() => 0);
    // All members start with empty streams, so links need no handshake.
    for (const peer of committee.ids.filter((id) => id !== self)) {
      const link = new LossyLink(committee.n, limits.window);
      this.#links.set(peer, link);
      this.#peers.push({ peer, link });
      this.#member.linkUp(peer);
      this.#member.handle(peer, { kind: 'status', bases: [...link.bases], resync: false });
    }
  }

  broadcast(payload: Uint8Array | string): number {
    if (this.#blame.hasRestarted) throw stateLost();
    if (this.#isClosed) throw new UsageError('this broadcaster is closed');
    const message = typeof payload === 'string' ? encodeUtf8(payload) : bytesIn(payload);
    if (message === undefined) throw new UsageError('the payload must be a Uint8Array or a string');
    const { messages, bytes } = this.#member.pending;
    if (messages >= RETENTION.instances || bytes >= RETENTION.bytes) {
      throw new QuorumcastError(
        'ERR_BACKLOG_FULL',
        `${messages} earlier messages are still waiting to be sent`,
        {
          hint: 'retry after onDeliver has received some of them; if it receives none, too few members are reachable',
          retryable: true,
        },
      );
    }
    const seq = this.#member.submit(copyBytes(message));
    if (this.#shards.submitted(seq, message.length, this.#tick)) this.#greet();
    // The message is accepted, so nothing may be thrown: the caller would broadcast it again.
    const wasInBroadcast = this.#isInBroadcast;
    this.#isInBroadcast = true;
    this.#endTurn();
    this.#isInBroadcast = wasInBroadcast;
    return seq;
  }

  receive(from: number, bytes: Uint8Array | ArrayBuffer): void {
    const peer = memberOf(this.#settings.committee, from, 'from');
    const link = this.#links.get(peer);
    if (link === undefined || this.#isClosed) return;
    const packet = this.#codec.decode(bytes);
    if (packet !== undefined) this.#handlePacket(peer, link, packet);
    else if (bytesIn(bytes) === undefined) this.#blame.notBinary(peer, bytes);
    else this.#blame.invalidPacket(peer);
    if (this.#blame.hasRestarted) this.#stop();
    else if (this.#isQuiet) this.#callbacks.run();
    else this.#endTurn();
    this.#callbacks.rethrow();
  }

  /** Advances the timers and sends the STATUS messages that are due. Call it every `TICK_MS`. */
  tick(): void {
    if (this.#isClosed) return;
    this.#tick += 1;
    this.#blame.tick(this.#tick);
    this.#carryOut(this.#member.tick());
    const links = [...this.#links.values()];
    const statuses = { tell: this.#status(false), ask: this.#status(true) };
    for (const link of links) {
      const due = link.statusDue(this.#tick, this.#spoken);
      if (due !== undefined) link.outbox.push(statuses[due]);
    }
    const { ids, f } = this.#settings.committee;
    for (const sender of ids) {
      const stream = this.#stream(sender);
      stream.dropBelow(Math.min(...links.map((link) => link.bases[sender] ?? 1)));
      if (this.#shards.areOn) this.#notePassed(sender);
      const mayBegin = sender !== this.#settings.self && !this.#lookaheads.has(sender);
      if (mayBegin && Lookahead.isNeeded(f, sender, stream.base, links))
        this.#lookaheads.set(
          sender,
          new Lookahead(this.#settings, sender, stream, this.#links, this.#shards),
        );
      this.#supply(sender);
      this.#lookaheads.get(sender)?.tick(this.#tick);
    }
    // The f slowest peers hold up no sender. But it slows down before one of them would miss messages, so that it can catch up.
    const { self } = this.#settings;
    const isTooFast = links.some((link) => this.#stream(self).isAtRisk(link.bases[self] ?? 1));
    this.#member.narrow(NARROW_WINDOW, isTooFast ? 0 : WIDE_BYTES_MAX);
    this.#endTurn();
    this.#callbacks.rethrow();
  }

  #status(resync: boolean): MemberMessage {
    return { kind: 'status', bases: this.#retained.map(({ base }) => base), resync };
  }

  /** Sends all peers a packet in this turn. */
  #greet(): void {
    const status = this.#status(false);
    this.#isQuiet = false;
    for (const { link } of this.#peers) link.outbox.push(status);
  }

  #notePassed(sender: NodeId): void {
    const stream = this.#stream(sender);
    const bases = [stream.base, ...this.#peers.map(({ link }) => link.bases[sender] ?? 1)];
    stream.passed = bases.sort((a, b) => a - b)[this.#settings.committee.f] ?? 1;
    stream.trim();
  }

  close(): void {
    this.#isClosed = true;
    this.#callbacks.clear();
    this.#callbacks.rethrow();
  }

  /** Ends a member that has restarted, before it delivers anything under a number that an earlier run has used. */
  #stop(): void {
    this.#isClosed = true;
    this.#callbacks.clear();
    this.#callbacks.add(() => {
      if (this.#options.onFault === undefined) throw stateLost();
      this.#options.onFault({ accused: this.#settings.self, code: 'restarted' });
    });
    this.#callbacks.run();
  }

  #handlePacket(peer: NodeId, link: LossyLink, packet: Packet): void {
    const { echoedTick, messages } = packet;
    this.#blame.validPacket();
    if (echoedTick === RESTARTED) this.#blame.knowsEarlierRun(peer);
    for (const message of messages) if (this.#isOfEarlierRun(message)) this.#blame.knowsEarlierRun(peer);
    if (this.#blame.hasRestarted) return;
    link.received(packet, this.#tick);
    this.#member.setWindow(peer, link.window);
    if (this.#shards.heard(peer, packet)) this.#greet();
    for (const message of messages) this.#handle(peer, link, message, echoedTick);
    if (echoedTick > this.#tick) this.#blame.excuseFlood(peer);
  }

  /** Whether the message reports an own instance that this run has not proposed, or has proposed with another payload. */
  #isOfEarlierRun(message: MemberMessage): boolean {
    const { self } = this.#settings;
    if (message.kind === 'status') return (message.bases[self] ?? 1) > this.#proposed + 1;
    if (message.kind !== 'instance' || message.sender !== self) return false;
    const own = this.#stream(self);
    const { instance, body } = message;
    return 'digest' in body && instance >= own.base && own.payload(instance, body.digest) === undefined;
  }

  #handle(peer: NodeId, link: LossyLink, message: MemberMessage, echoedTick: number): void {
    if (isVote(message)) {
      this.#carryOut(this.#member.handle(peer, message));
      return;
    }
    this.#isQuiet = false;
    if (message.kind === 'status' && message.bases.length === link.bases.length) {
      // The flag only asks for a STATUS: this member's `LossyLink` decides when to retransmit.
      if (message.resync) link.asked(this.#tick);
      link.reported(message.bases, echoedTick, this.#tick);
      this.#carryOut(this.#passStatus(peer, link));
      const last = link.endRound(echoedTick, this.#tick, this.#spoken);
      if (last !== undefined) this.#retransmit(peer, link, last);
    } else if (message.kind === 'catch-up') {
      const { sender, instance, body } = message;
      if (body.kind === 'fetch') this.#answerFetch(peer, link, sender, instance, body.count);
      else if (body.kind === 'digests')
        this.#fetching(sender)?.named(peer, instance, body.digests, this.#tick);
    } else if (message.kind === 'instance' && message.body.kind === 'pull') {
      this.#answerPull(peer, link, message, message.body.digest, echoedTick);
    } else if (message.kind === 'instance' && ('payload' in message.body || 'shard' in message.body)) {
      this.#handleBytes(peer, message);
    } else if (message.kind === 'history' && message.body.kind === 'horizon') {
      this.#carryOut(this.#member.handle(peer, { ...message, instance: this.#resumeAt(link, message) }));
    } else this.#carryOut(this.#member.handle(peer, message));
  }

  /**
   * Tells `Member` the peer's progress, but in the own stream no more than this member's. `Member` would take it for votes, although
   * the peer may have delivered the messages of an earlier run.
   */
  #passStatus(peer: NodeId, link: LossyLink): readonly MemberEffect[] {
    return this.#member.handle(peer, { kind: 'status', bases: this.#basesOf(link), resync: false });
  }

  #basesOf({ bases }: LossyLink): readonly number[] {
    const { self } = this.#settings;
    return bases.with(self, Math.min(bases[self] ?? 1, this.#stream(self).base));
  }

  /** Repeats what the peer lacks of each sender's instances up to `last`. Messages about later ones may be in transit. */
  #retransmit(peer: NodeId, link: LossyLink, last: readonly number[]): void {
    const before = link.outbox.length;
    this.#carryOut(this.#member.repeat(peer, this.#basesOf(link), last));
    for (const message of link.outbox.slice(before)) link.charge(this.#costOf(message), this.#tick);
  }

  /** A shard of an own message costs as much as the payload, all of which was encoded for it. */
  #costOf(message: MemberMessage): number {
    const isOwn = message.kind === 'instance' && message.sender === this.#settings.self;
    return isOwn && message.body.kind === 'shard' ? message.body.length : encodedBytes(message);
  }

  /**
   * Where to resume, if the peer has dropped what this member needs next. That is the oldest message which the peer retains, unless
   * this has just been tried: a busy sender displaces that message before it can be requested.
   */
  #resumeAt(link: LossyLink, { sender, instance }: Place): number {
    const sinceGap = this.#tick - (this.#gapTicks.get(sender) ?? Number.NEGATIVE_INFINITY);
    if (sinceGap > NEXT_GAP_TICKS || instance <= this.#stream(sender).base) return instance;
    return Math.max(instance, (link.bases[sender] ?? 1) - NARROW_WINDOW);
  }

  /**
   * Answers a peer's request for a payload. `Member` would answer only once per connection, but this transport can lose a response
   * without disconnecting. So this answers again if the peer has since received a later packet, and has allowance left.
   */
  #answerPull(peer: NodeId, link: LossyLink, place: Place, digest: Digest, echoedTick: number): void {
    const { sender, instance } = place;
    const stream = this.#stream(sender);
    const answer = stream.answer(instance, digest);
    if (answer === undefined || instance < (link.bases[sender] ?? 1)) return;
    const answeredTick = stream.answeredTick(instance, peer);
    if (answeredTick !== undefined) {
      if (echoedTick <= answeredTick || !link.hasAllowance(this.#tick)) return;
      link.charge((answer.kind === 'shard' ? answer.shard : answer.payload).length, this.#tick);
    }
    stream.answered(instance, peer, this.#tick);
    this.#send(peer, sender, instance, answer);
  }

  /** Answers with digests only. Broadcasters request payloads one by one. */
  #answerFetch(peer: NodeId, link: LossyLink, sender: NodeId, from: number, count: number): void {
    this.#fetchers.add(peer);
    if (from < (link.bases[sender] ?? 1) || !link.hasAllowance(this.#tick)) return;
    const all = this.#stream(sender).digests(from, from + Math.min(count, INSTANCES_AHEAD));
    for (let at = 0; at < all.length; at += DIGESTS_MAX) {
      const body = {
        kind: 'digests',
        digests: concatBytes(...all.slice(at, at + DIGESTS_MAX)),
        bytes: 0,
      } as const;
      link.charge(body.digests.length, this.#tick);
      link.outbox.push({ kind: 'catch-up', sender, instance: from + at, body });
    }
  }

  /** Handles an INITIAL, a PAYLOAD or a SHARD. */
  #handleBytes(peer: NodeId, message: Extract<MemberMessage, { readonly kind: 'instance' }>): void {
    const { sender, instance, body } = message;
    // Only a faulty sender gets this far ahead of n−f members. Its messages are repeated once they have caught up.
    if (this.#stream(sender).isOverfull(2 * this.#settings.limits.bytesPerSender)) return;
    if (body.kind === 'shard') this.#fetching(sender)?.receivedShard(peer, instance);
    const lookahead = body.kind === 'payload' ? this.#fetching(sender) : undefined;
    if ('payload' in body && lookahead?.received(peer, instance, body.payload, this.#tick) === 'wrong')
      this.#blame.fault(peer, 'wrong-payload', this.#tick);
    else this.#carryOut(this.#member.handle(peer, message));
  }

  /** The lookahead of this sender's stream, if it has one. The end of the turn lets it go on. */
  #fetching(sender: NodeId): Lookahead | undefined {
    this.#fetched.add(sender);
    return this.#lookaheads.get(sender);
  }

  /** Gives `Member` what the lookahead has of the next instances, as the DONEs and the PAYLOAD that peers would have sent. */
  #supply(sender: NodeId): void {
    const [stream, lookahead] = [this.#stream(sender), this.#lookaheads.get(sender)];
    for (let next = lookahead?.next(); next !== undefined; next = lookahead?.next()) {
      const about = { kind: 'instance', sender, instance: stream.base } as const;
      const pass = (peers: Iterable<NodeId>, body: InstanceMessage): void => {
        for (const peer of peers)
          if (stream.base === about.instance) this.#carryOut(this.#member.handle(peer, { ...about, body }));
      };
      pass(next.witnesses, { kind: 'done', digest: next.digest });
      // `Member` takes a payload only from a peer that it has asked, and ignores the others.
      pass(this.#links.keys(), { kind: 'payload', payload: next.payload });
      // A witness that has voted for another digest does not count. Further witnesses will follow.
      if (stream.base === about.instance) return;
    }
  }

  #carryOut(effects: readonly MemberEffect[]): void {
    if (effects.length === 0) return;
    this.#isQuiet = false;
    for (const effect of effects) {
      if (effect.kind === 'send') this.#post(effect);
      else if (effect.kind === 'keep') this.#kept = effect;
      else if (effect.kind === 'said') this.#remember(effect);
      else if (effect.kind === 'deliver') this.#deliver(effect);
      else if (effect.kind === 'skip') this.#skip(effect);
      else if (effect.kind === 'fault') this.#blame.fault(effect.accused, effect.code, this.#tick);
      else if (effect.kind === 'recall' || effect.kind === 'recall-said') this.#repeat(effect);
      else if (effect.kind === 'recall-count') {
        const { to, sender, instance } = effect;
        const body = { kind: 'count', messages: instance - 1 } as const;
        this.#links.get(to)?.outbox.push({ kind: 'history', sender, instance, body });
      }
      // The remaining kinds of effect are ignored: they answer requests that full nodes send, and broadcasters do not.
    }
  }

  #post({ to, message }: Effect<'send'>): void {
    const isPull = message.kind === 'instance' && message.body.kind === 'pull';
    if (isPull && this.#lookaheads.get(message.sender)?.takesOver(to, message.instance, this.#tick)) return;
    this.#links.get(to)?.outbox.push(message);
  }

  #remember({ sender, instance, statement, digest }: Effect<'said'>): void {
    this.#spokeAbout(sender, instance);
    if (statement === 'initial') this.#proposed = instance;
    if (statement === 'echo') this.#stream(sender).echoed(instance, digest);
    if (statement === 'ready' || this.#kept?.digest !== digest || this.#kept.replaces) return;
    const { payload } = this.#kept;
    const shard = this.#shards.ownShardIn(sender, instance, digest, payload);
    this.#stream(sender).hold(instance, digest, shard ?? { kind: 'payload', payload });
  }

  #deliver({ sender, instance, digest, payload }: Effect<'deliver'>): void {
    this.#spokeAbout(sender, instance);
    if (payload.length > 0) this.#stream(sender).delivered(digest, payload, payload.length);
    else this.#stream(sender).delivered(digest, undefined, this.#settings.limits.payloadBytes);
    // Only a faulty sender makes an instance without a message. All correct members deliver that as an empty one.
    const batch = decodeBatch(payload, this.#settings.limits);
    const message = copyBytes((batch.ok ? batch.value[0] : undefined) ?? new Uint8Array(0));
    this.#callbacks.add(() => this.#options.onDeliver({ sender, seq: instance, payload: message }));
  }

  #skip({ sender, instance }: Effect<'skip'>): void {
    const gap = { sender, fromSeq: this.#stream(sender).base, nextSeq: instance };
    this.#spokeAbout(sender, instance - 1);
    this.#stream(sender).skipTo(instance);
    this.#gapTicks.set(sender, this.#tick);
    this.#callbacks.add(() => this.#options.onGap(gap));
  }

  /**
   * Retransmits what a peer needs of instances that this member has delivered or skipped, or tells the peer that they
   * are no longer retained.
   */
  #repeat(effect: Effect<'recall' | 'recall-said'>): void {
    const { to, sender, from, until } = effect;
    const stream = this.#stream(sender);
    const horizon = stream.horizonFor(from);
    if (from < horizon)
      this.#links
        .get(to)
        ?.outbox.push({ kind: 'history', sender, instance: horizon, body: { kind: 'horizon' } });
    const isFull = effect.kind === 'recall' && effect.full;
    const { self, limits } = this.#settings;
    const window = this.#links.get(to)?.window ?? NARROW_WINDOW;
    // Requests alone would keep a peer some round trips behind a busy sender for ever. So the sender adds the payloads of its last
    // window, and all for a peer that does not fetch ahead, if they are so short that the peer has room for a window of them.
    const isWanted = stream.base - from <= window || !this.#fetchers.has(to);
    const places = stream.base - from <= NARROW_WINDOW ? NARROW_WINDOW : window;
    const bytesMax = isFull ? Number.POSITIVE_INFINITY : isWanted ? limits.bytesPerSender / places : 0;
    // A peer that is further behind fetches the digests, and a wide window of votes would only crowd its line.
    const base = this.#links.get(to)?.bases[sender] ?? 1;
    const end = stream.base - base > window ? Math.min(until, base + NARROW_WINDOW) : until;
    for (let instance = from; instance < end; instance += 1) {
      const [digest] = sender === self ? stream.digests(instance, instance + 1) : [];
      const payload = digest && stream.payload(instance, digest);
      if (digest && payload && payload.length <= bytesMax)
        for (const body of this.#shards.beginning(instance, digest, payload, to))
          this.#send(to, sender, instance, body);
      for (const body of stream.votes(instance, isFull)) this.#send(to, sender, instance, body);
    }
  }

  #send(to: NodeId, sender: NodeId, instance: number, body: CodedMessage): void {
    this.#links.get(to)?.outbox.push({ kind: 'instance', sender, instance, body });
  }

  #spokeAbout(sender: NodeId, instance: number): void {
    this.#spoken[sender] = Math.max(this.#spoken[sender] ?? 0, instance);
  }

  #stream(sender: NodeId): RetainedStream {
    return this.#retained[sender] as RetainedStream;
  }

  #endTurn(): void {
    this.#isQuiet = true;
    if (this.#fetched.size > 0) this.#goOnFetching();
    this.#releaseOwnProgress();
    this.#member.closeFrom(this.#shards.waitingSeq(this.#tick));
    this.#carryOut(this.#member.flush());
    for (const { peer, link } of this.#peers) {
      const { outbox, peerTick, isCurrent } = link;
      if (outbox.length === 0) continue;
      const packets = this.#codec.encode({
        tick: this.#tick,
        echoedTick: peerTick,
        messages: outbox,
        isCurrent,
        takesShards: this.#shards.isTaking,
      });
      // Unlike `splice`, `pop` leaves the outbox its memory.
      while (outbox.length > 0) outbox.pop();
      for (const packet of packets) this.#callbacks.add({ to: peer, packet });
    }
    this.#callbacks.run();
  }

  #goOnFetching(): void {
    for (const sender of this.#fetched) {
      this.#supply(sender);
      this.#lookaheads.get(sender)?.request(this.#tick);
    }
    this.#fetched.clear();
  }

  /** Passes on the peers' progress that `#passStatus` has held back, so that the send window moves. */
  #releaseOwnProgress(): void {
    const { self } = this.#settings;
    const before = this.#ownBase;
    const { base } = this.#stream(self);
    this.#ownBase = base;
    if (base === before) return;
    for (const [peer, link] of this.#links)
      if ((link.bases[self] ?? 1) > before) this.#carryOut(this.#passStatus(peer, link));
  }
}

function stateLost(): QuorumcastError {
  return new QuorumcastError(
    'ERR_STATE_LOST',
    'this member has restarted, or runs twice: its peers know of messages or deliveries that it has not made',
    { hint: 'a broadcaster cannot rejoin its group; start all members anew, on fresh links' },
  );
}
