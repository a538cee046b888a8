// Each liar runs a member whose messages its tactics change. Beside that, the first liar has a stream for which all of them vote.
import { statusOf } from '../wire.ts';

/** By so many messages the first liar is ahead of the furthest correct member. */
export const LYING_AHEAD = 48;

const withBody = (message, fields) => [{ ...message, body: { ...message.body, ...fields } }];
const spoiled = (bytes) => (bytes.length === 0 ? Uint8Array.of(1) : bytes.with(-1, bytes.at(-1) ^ 1));
const onStatus = (change) => (message, scene) =>
  message.body.kind === 'status' ? change(message, scene) : [message];
const isOfStream = ({ sender, body }, liar) => sender === liar && !['ping', 'pong'].includes(body.kind);
const isAnswer = ({ body }) => ['payload', 'shard', 'piece', 'hash'].includes(body.kind);

/** Each returns what to send in place of a message. */
export const TACTICS = {
  'speak to some only': (message, { isFavoured }) => (isFavoured ? [message] : []),
  'pose as slow': onStatus((message, { isFavoured }) => [
    { ...message, instance: isFavoured ? Math.ceil(message.instance / 3) : 1 },
  ]),
  'pose as ahead': onStatus((message, { isFavoured }) => [
    { ...message, instance: message.instance + (isFavoured ? 2 ** 30 : 3) },
  ]),
  'call messages gone': onStatus((message, { isFavoured, falseHorizon }) =>
    isFavoured ? withBody(message, { horizon: falseHorizon }) : [message],
  ),
  'report a restart': onStatus((message, { isFavoured }) =>
    isFavoured ? withBody(message, { yours: 2 ** 40 }) : [message],
  ),
  'hide the horizon': onStatus((message) => withBody(message, { horizon: 1 })),
  'ignore requests': (message, { prng }) => (isAnswer(message) && prng.chance(9, 10) ? [] : [message]),
  'answer falsely': (message, { prng }) => {
    const { kind, count } = message.body;
    const field = { payload: 'payload', shard: 'shard', piece: 'bytes', hash: 'hash' }[kind];
    if (field === undefined) return [message];
    if (count !== undefined && prng.chance(1, 2)) return [{ ...message, body: { kind: 'gone', count } }];
    return withBody(message, { [field]: spoiled(message.body[field]) });
  },
  'vote falsely': (message, { isFavoured }) =>
    ['echo', 'ready', 'done'].includes(message.body.kind) && !isFavoured
      ? withBody(message, { digest: spoiled(message.body.digest) })
      : [message],
  'ignore pings': (message) => (message.body.kind === 'pong' ? [] : [message]),
  'ask for everything': onStatus((message, { prng }) => {
    const instance = 1 + prng.below(message.instance);
    const body = { kind: 'fetch', count: 1 + prng.below(300), wantsBytes: true };
    return prng.chance(1, 4) ? [message, { ...message, instance, body }] : [message];
  }),
};

export class Liars {
  /** The last message of the first liar. */
  sent = 0;
  /** By instance, how to send each of its last messages. */
  #sendings = new Map();
  #plan;
  #prng;
  #wire;
  #carry;

  /** `carry(from, to, packet)` sends a packet. */
  constructor(plan, prng, wire, carry) {
    [this.#plan, this.#prng, this.#wire, this.#carry] = [plan, prng, wire, carry];
  }

  /** The `send` of a liar's member. */
  send(from, to, bytes) {
    const { liars } = this.#plan;
    const packet = this.#wire.decode(bytes);
    // The members of liars never hear of the first liar's stream.
    const own = packet.messages.filter((message) => !isOfStream(message, liars[0]));
    const messages = this.#changed(own, to);
    this.#say(from, to, { ...packet, messages });
  }

  /** Whether a liar's member gets this packet, and if so with which bytes. */
  heard(bytes) {
    const packet = this.#wire.decode(bytes);
    const messages = packet.messages.filter((message) => !isOfStream(message, this.#plan.liars[0]));
    return messages.length === packet.messages.length ? [bytes] : this.#wire.encode({ ...packet, messages });
  }

  /** The first liar gives enough correct members a message, or shards of it, and the others perhaps another. */
  broadcast() {
    const { liars, correct, options, lengths, badPercent, tellsAll } = this.#plan;
    const [prng, sender] = [this.#prng, liars[0]];
    this.sent += 1;
    const about = { sender, instance: this.sent };
    const [story, other] = [1, 2].map((fill) => {
      const payload = new Uint8Array(Math.max(1, prng.pick(lengths))).fill(fill);
      const isBad = prng.chance(badPercent, 100) || (badPercent > 0 && this.sent === 1);
      if (this.#wire.settings.code === undefined || !(isBad || prng.chance(1, 10)))
        return {
          digest: this.#wire.digestOf(sender, this.sent, payload),
          for: () => this.#wire.initialOf(payload),
        };
      const { digest, shardOf } = this.#wire.wordOf(sender, this.sent, payload, isBad);
      return { digest, for: shardOf };
    });
    const holders = tellsAll ? correct.length : Math.floor((options.n + options.f) / 2) - (liars.length - 1);
    const isTwoFaced = prng.chance(1, 10);
    this.#sendings.set(this.sent, () => {
      for (const [at, to] of correct.toReversed().entries()) {
        const told = at < holders ? story : isTwoFaced && other;
        if (told) this.#say(sender, to, { messages: [{ ...about, body: told.for(to) }] });
        const votes = ['echo', 'ready'].map((kind) => ({ ...about, body: { kind, digest: story.digest } }));
        const votesHere = at < holders || !this.#plan.tactics.includes('speak to some only');
        for (const liar of votesHere ? liars : []) this.#say(liar, to, { messages: votes });
      }
    });
    this.#sendings.get(this.sent)();
    this.#sendings.delete(this.sent - LYING_AHEAD);
  }

  /** Sends the messages after this one again. */
  repeatAfter(seq) {
    for (const [instance, send] of this.#sendings) if (instance > seq) send();
  }

  /** All liars report on the first one's stream. */
  report() {
    const { liars, correct, tactics } = this.#plan;
    const status = statusOf(liars[0], tactics.includes('pose as slow') ? 1 : this.sent + 1);
    for (const to of correct) {
      const messages = this.#changed([status], to);
      for (const liar of liars) this.#say(liar, to, { messages });
    }
  }

  /** All liars ask each correct member for the last messages that it has of one sender. `positions` are by member and sender. */
  nag(positions) {
    const { liars, correct, senders } = this.#plan;
    const sender = this.#prng.pick(senders);
    for (const to of correct) {
      const count = Math.max(1, Math.min(positions[to][sender], 20));
      const instance = Math.max(1, positions[to][sender] + 1 - count);
      const messages = [{ sender, instance, body: { kind: 'fetch', count, wantsBytes: true } }];
      for (const liar of liars) this.#say(liar, to, { messages });
    }
  }

  #changed(messages, to) {
    const { tactics, favoured, falseHorizon } = this.#plan;
    const scene = { prng: this.#prng, isFavoured: favoured.includes(to), falseHorizon };
    return tactics.reduce((all, name) => all.flatMap((one) => TACTICS[name](one, scene)), messages);
  }

  #say(from, to, packet) {
    for (const bytes of this.#wire.encode(packet)) this.#carry(from, to, bytes);
  }
}
