import { HASHING } from '../../../src/host/platform/node-crypto.ts';
import { MemberDriver } from '../../../src/protocol/broadcaster/member-driver.ts';
import { Committee, Prng } from '../../../src/protocols.ts';
import { wireOf } from './wire.ts';

const text = new TextDecoder();

/**
 * Broadcasters on a network in virtual time. Each liar runs two broadcasters, and each correct member hears only one of them.
 * `lostPercent` of the packets are lost, as many are duplicated, and each takes up to `delayTicks`.
 * Packets longer than `packetBytesMax` are always lost.
 */
export class Network {
  tick = 0;
  /** Members whose packets are all lost, in both directions. */
  cutOff = new Set();
  /** By correct member: what its callbacks got. */
  delivered = [];
  gaps = [];
  faults = [];
  bytesSent = 0;
  /** Sees each packet, also one that is lost. */
  onSend = (_from, _to, _bytes) => undefined;
  onDeliver = (_delivery) => undefined;
  /** Returns the messages to send in place of those of a packet, or undefined to leave it as it is. */
  alter = undefined;
  #actors;
  #inTransit = [];

  constructor({
    n = 4,
    f = 1,
    liars = [],
    seed = 1,
    lostPercent = 0,
    delayTicks = 0,
    keepBytes = undefined,
    payloadBytes = undefined,
    hashing = HASHING,
    packetBytesMax = Number.POSITIVE_INFINITY,
  } = {}) {
    const committee = new Committee(n, f);
    Object.assign(this, { prng: new Prng(seed), lostPercent, delayTicks, packetBytesMax });
    this.correct = committee.ids.filter((id) => !liars.includes(id));
    this.faceFor = committee.ids.map(() => this.prng.below(2));
    this.#actors = committee.ids.flatMap((self) =>
      (liars.includes(self) ? [0, 1] : [undefined]).map((face) => {
        const options = {
          name: 'test',
          committee,
          self,
          payloadBytes,
          keepBytes,
          send: (to, bytes) => {
            for (const packet of this.#altered(self, to, bytes)) this.#send(self, face, to, packet);
          },
        };
        const start = () => {
          const callbacks =
            face === undefined ? this.#recording(self, n) : { onDeliver() {}, onGap() {}, onFault() {} };
          return new MemberDriver({ ...options, ...callbacks }, hashing);
        };
        return { self, face, start, driver: start() };
      }),
    );
    this.wire = wireOf({ committee, payloadBytes, keepBytes });
  }

  /** Hands a member these messages, in packets that echo its present tick. */
  tell(from, to, messages, fields = {}) {
    for (const bytes of this.wire.encode({ echoedTick: this.tick, messages, ...fields }))
      this.member(to).receive(from, bytes);
  }

  /** Replaces a correct member by one that knows nothing. */
  restart(id) {
    const actor = this.#actors.find(({ self }) => self === id);
    actor.driver = actor.start();
  }

  member(id, face = undefined) {
    return this.#actors.find((actor) => actor.self === id && actor.face === face).driver;
  }

  pass(ticks) {
    for (const end = this.tick + ticks; this.tick < end; this.tick += 1) {
      const due = this.#inTransit.filter(({ at }) => at <= this.tick);
      this.#inTransit = this.#inTransit.filter(({ at }) => at > this.tick);
      for (const { from, receiver, bytes } of due) receiver.driver.receive(from, bytes);
      for (const { driver } of this.#actors) driver.tick();
    }
  }

  until(holds, ticksMax = 8_000) {
    for (const end = this.tick + ticksMax; !holds(); this.pass(1))
      if (this.tick > end) throw new Error(`timed out waiting for ${holds}`);
  }

  #recording(self, n) {
    this.delivered[self] = Array.from({ length: n }, () => []);
    this.gaps[self] = [];
    return {
      onDeliver: ({ sender, seq, payload }) => {
        this.delivered[self][sender].push(`${seq} ${text.decode(payload).trimEnd()}`);
        this.onDeliver({ self, sender, seq, payload });
      },
      onGap: (gap) => this.gaps[self].push(gap),
      onFault: (fault) => this.faults.push(fault),
    };
  }

  #altered(from, to, bytes) {
    const packet = this.alter && this.wire.decode(bytes);
    const messages = this.alter?.(from, to, packet.messages);
    return messages === undefined ? [bytes] : this.wire.encode({ ...packet, messages });
  }

  #send(from, face, to, bytes) {
    this.bytesSent += bytes.length;
    this.onSend(from, to, bytes);
    if (this.cutOff.has(from) || this.cutOff.has(to) || bytes.length > this.packetBytesMax) return;
    for (const receiver of this.#actors) {
      if (receiver.self !== to || (face !== undefined && face !== (receiver.face ?? this.faceFor[to])))
        continue;
      for (let copies = this.prng.chance(this.lostPercent, 100) ? 2 : 1; copies > 0; copies -= 1)
        if (!this.prng.chance(this.lostPercent, 100))
          this.#inTransit.push({
            from,
            receiver,
            bytes,
            at: this.tick + this.prng.below(this.delayTicks + 1),
          });
    }
  }
}

/** The entries of `Network.delivered` for the messages `from` to `to` that `textOf` gives. */
export function numbered(from, to, textOf) {
  return Array.from({ length: to - from + 1 }, (_, at) => `${from + at} ${textOf(from + at)}`);
}
