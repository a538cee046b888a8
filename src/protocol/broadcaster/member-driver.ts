import { bytesEqual, copyBytes } from '../../base/bytes.ts';
import type { NodeId } from '../../base/committee/committee.ts';
import { Prng } from '../../base/prng.ts';
import { QuorumcastError, UsageError } from '../../base/quorumcast-error.ts';
import { encodeUtf8 } from '../../base/utf8.ts';
import type { FaultCode } from '../protocol.ts';
import { Backlog } from './backlog.ts';
import { Blame } from './blame.ts';
import { CallbackQueue } from './callback-queue.ts';
import { type Hashing, PORTABLE_HASHING } from './hashing.ts';
import { LinkErrors } from './link-errors.ts';
import { LossyLink } from './lossy-link.ts';
import type { Message } from './messages.ts';
import type { Broadcaster, BroadcasterOptions } from './options.ts';
import { bytesIn, type Packet, PacketCodec } from './packet.ts';
import { SenderStream } from './sender-stream.ts';
import { memberOf, type Settings, settingsOf } from './settings.ts';
import type { Turn } from './turn.ts';
import { Uplink } from './uplink.ts';

/** Call `tick` at this interval. */
export const TICK_MS = 25;

/**
 * One member of a broadcast over a transport that may lose, duplicate and reorder packets. It passes packets and ticks to a
 * `SenderStream` for each sender, whose messages the `Uplink` passes to the transport.
 *
 * Each call is one turn. The user's callbacks run only after the turn, one at a time, so they may call this object again. The same
 * calls have the same effects. Nothing is durable.
 */
export class MemberDriver implements Broadcaster, Turn {
  readonly settings: Settings;
  readonly links: readonly LossyLink[];
  readonly uplink: Uplink;
  now = 0;
  readonly #options: BroadcasterOptions;
  readonly #codec: PacketCodec;
  /** Both by member. */
  readonly #links: readonly (LossyLink | undefined)[];
  readonly #streams: readonly SenderStream[];
  readonly #backlog: Backlog;
  readonly #blame: Blame;
  readonly #linkErrors = new LinkErrors((error) =>
    this.#callbacks.add(() => this.#options.onLinkError?.(error)),
  );
  readonly #callbacks: CallbackQueue = new CallbackQueue(
    (to, packet) => this.#options.send(to, packet),
    (to, cause) => {
      if (!this.#isClosed) this.#linkErrors.add(to, 'send-failed', cause);
    },
  );
  readonly #prng: Prng;
  #deliveredBytes = 0;
  #isClosed = false;

  /** Sends nothing before the first `broadcast`, `receive` or `tick`. All members start with empty streams, so links need no handshake. */
  constructor(options: BroadcasterOptions, hashing: Hashing = PORTABLE_HASHING) {
    this.settings = settingsOf(options, hashing);
    const { committee, self } = this.settings;
    this.#options = options;
    this.#codec = new PacketCodec(this.settings);
    this.#prng = new Prng(self);
    this.#links = committee.ids.map((peer) =>
      peer === self ? undefined : new LossyLink(peer, committee.n, this.#prng),
    );
    this.links = this.#links.filter((link) => link !== undefined);
    this.uplink = new Uplink(this.settings, this.links, this.#prng, (to, packet) =>
      this.#callbacks.add({ to, packet }),
    );
    this.#streams = committee.ids.map((sender) => new SenderStream(this, sender));
    this.#backlog = new Backlog(this.settings, this.#stream(self));
    this.#blame = new Blame(committee, self, (accused, code) =>
      this.#callbacks.add(() => this.#options.onFault?.({ accused, code })),
    );
  }

  broadcast(payload: Uint8Array | string): number {
    if (this.#blame.hasRestarted) throw stateLost();
    if (this.#isClosed) throw new UsageError('this broadcaster is closed');
    const message = typeof payload === 'string' ? encodeUtf8(payload) : bytesIn(payload);
    if (message === undefined) throw new UsageError('the payload must be a Uint8Array or a string');
    const seq = this.#backlog.add(message);
    // The message is accepted, so nothing may be thrown: the caller would broadcast it again.
    this.#endTurn();
    return seq;
  }

  receive(from: number, input: Uint8Array | ArrayBuffer): void {
    const peer = memberOf(this.settings.committee, from, 'from');
    const link = this.#links[peer];
    if (link === undefined || this.#isClosed) return;
    const bytes = bytesIn(input);
    const packet = bytes && this.#codec.decode(bytes);
    if (typeof packet === 'object') this.#handlePacket(link, packet);
    else if (packet === undefined) this.#blame.notBinary(peer, input);
    else if (packet === 'invalid') this.#blame.invalidPacket(peer);
    else if (packet === 'other-name') this.#linkErrors.otherName(peer, this.now);
    else this.#linkErrors.add(peer, packet);
    this.#endTurn();
    this.#callbacks.rethrow();
  }

  /** Advances the timers, and sends the requests and reports that are due. Call it every `TICK_MS`. */
  tick(): void {
    if (this.#isClosed) return;
    this.now += 1;
    this.#blame.tick(this.now);
    const endsFlush = this.uplink.tick(
      this.now,
      this.#backlog.hasWaiting || this.#streams.some(({ isBusy }) => isBusy),
    );
    const first = this.#prng.below(this.#streams.length);
    const streams = [...this.#streams.slice(first), ...this.#streams.slice(0, first)];
    let [deliveredBytes, keptBytes, fetching] = [0, 0, 0];
    for (const stream of streams) {
      deliveredBytes += stream.deliveredBytes;
      keptBytes += stream.delivered.messages.bytes;
      fetching += Number(stream.lookahead.isActive);
    }
    for (const link of this.links) {
      link.wishes.allowance.tick(deliveredBytes - this.#deliveredBytes, keptBytes);
      link.requests.closeBefore(link.echoedTick);
    }
    this.#deliveredBytes = deliveredBytes;
    for (const stream of streams) stream.tick(fetching + Number(!stream.lookahead.isActive));
    this.#backlog.tick();
    for (const link of this.links) {
      const differs = (): boolean => streams.some((stream) => stream.differsFrom(link.peer));
      if (link.isStatusDue(this.now, differs) || endsFlush)
        for (const stream of streams) stream.sendStatus(link, stream.differsFrom(link.peer));
    }
    this.#endTurn();
    this.#callbacks.rethrow();
  }

  close(): void {
    this.#isClosed = true;
    this.#callbacks.clear();
    this.#callbacks.rethrow();
  }

  linkTo(peer: NodeId): LossyLink {
    return this.#links[peer] as LossyLink;
  }

  accuse(accused: NodeId, code: FaultCode): void {
    this.#blame.fault(accused, code, this.now);
  }

  deliver(sender: NodeId, seq: number, bytes: Uint8Array): void {
    // A decoded payload is followed by its padding, and all empty results of bad shards are one array.
    const payload = this.settings.code === undefined ? bytes : copyBytes(bytes);
    this.#callbacks.add(() => this.#options.onDeliver({ sender, seq, payload }));
  }

  reportGap(sender: NodeId, fromSeq: number, nextSeq: number): void {
    this.#callbacks.add(() => this.#options.onGap({ sender, fromSeq, nextSeq }));
  }

  knowsEarlierRun(peer: NodeId): void {
    this.#blame.knowsEarlierRun(peer);
  }

  later(step: () => void): void {
    this.#callbacks.add(() => {
      step();
      this.#endTurn();
    });
  }

  #handlePacket(link: LossyLink, packet: Packet): void {
    const { peer } = link;
    const { echoedTick, messages } = packet;
    this.#blame.validPacket();
    this.#linkErrors.validPacket(peer);
    link.received(packet, this.now);
    for (const message of messages) {
      if (this.#isOfEarlierRun(message)) this.knowsEarlierRun(peer);
      else this.#stream(message.sender).handle(link, message, echoedTick);
    }
    if (echoedTick > this.now) this.#blame.excuseFlood(peer);
  }

  /** Whether the message names progress that this run has not made, or an own message that it has not sent. */
  #isOfEarlierRun({ sender, instance, body }: Message): boolean {
    const [stream, isOwn] = [this.#stream(sender), sender === this.settings.self];
    if (body.kind === 'status')
      return body.yours > stream.base || (isOwn && instance > this.#backlog.proposed + 1);
    if (!isOwn || !('digest' in body) || instance < stream.base) return false;
    const proposed = stream.open.get(instance)?.echoed;
    return proposed === undefined || !bytesEqual(proposed, body.digest);
  }

  #stream(sender: NodeId): SenderStream {
    return this.#streams[sender] as SenderStream;
  }

  #endTurn(): void {
    if (this.#blame.hasRestarted) this.#stop();
    else {
      this.#backlog.send();
      this.uplink.send();
    }
    this.#callbacks.run();
  }

  /** Ends a member that has restarted, before it delivers anything under a number that an earlier run has used. */
  #stop(): void {
    this.#isClosed = true;
    this.#callbacks.clear();
    this.#callbacks.add(() => {
      if (this.#options.onFault === undefined) throw stateLost();
      this.#options.onFault({ accused: this.settings.self, code: 'restarted' });
    });
  }
}

function stateLost(): QuorumcastError {
  return new QuorumcastError(
    'ERR_STATE_LOST',
    'this member has restarted, or runs twice: its peers know of messages or deliveries that it has not made',
    { hint: 'a broadcaster cannot rejoin its group; start all members anew, with a new name' },
  );
}
