/** A faulty member that broadcasts and orders correctly, and lies in the messages of `ask`. */

import { at } from '../../base/assert.ts';
import { concatBytes, fromHex } from '../../base/bytes.ts';
import { channelFrame } from '../../base/codec/channel-frame.ts';
import { encodeUtf8 } from '../../base/utf8.ts';
import { ASK_CHANNEL, ASK_MARKER } from '../../group/ask/ask-runner.ts';
import { compute } from '../../group/books/key-exchange.ts';
import type { GroupParts } from '../../group/parts.ts';
import { nodeExchange } from '../../group/platforms/node-ciphers.ts';
import { nativeSha256 as sha256 } from '../../host/platform/sha256.ts';
import type { GroupWorld } from '../../lab/virtual/group-world.ts';
import { allowReserved } from '../../node/calls/reserved.ts';
import { pause } from '../../node/clock.ts';
import { OPEN_ASKS_MAX } from '../../protocol/ask/ask-book.ts';
import type { AskRound } from '../../protocol/ask/ask-round.ts';
import { type AskMessage, type Entry, encodeAsk, type Terms } from '../../protocol/ask/codec.ts';
import { type Computation, publicKeysOf, seal } from '../../protocol/ask/sealing.ts';
import { FIELD_BYTES } from '../../protocol/rounds/codec.ts';
import type { Turn } from './ask-judge.ts';

/** The schema of the campaign accepts only the numbers that are finite. */
const TEXTS = ['-1', '-2', '-3', '-0', '-4'.padStart(1_024), '1e999', '"5"', 'null', '{"a":', ' '];
const NO_KEY = new Uint8Array(0);

export class AskLiar {
  readonly #prng: GroupWorld['prng'];
  readonly #parts: GroupParts;

  constructor({ prng }: GroupWorld, parts: GroupParts) {
    this.#prng = prng;
    this.#parts = parts;
  }

  /** Enters each round before the correct members, so that it is usually a holder. */
  async play(turns: readonly Turn[]): Promise<void> {
    const prng = this.#prng;
    for (const turn of turns) {
      if (prng.chance(1, 20)) this.#flood(turn);
      const secret = prng.bytes(FIELD_BYTES);
      if (prng.chance(7, 8)) this.#say(turn, await this.#entry(turn.terms, secret));
      if (prng.chance(1, 4)) this.#say(turn, { type: 'late' });
      const round = await this.#when(turn, ({ terms }) => terms !== undefined);
      if (round === undefined) continue;
      // Otherwise the member's own code would publish a key.
      round.withdraw();
      if (prng.chance(2, 3)) this.#say(turn, { type: 'late' });
      if (prng.chance(1, 4)) this.#publish(turn, secret);
      void this.#answer(turn, round);
      await this.#when(turn, ({ isClosed }) => isClosed);
      if (prng.chance(2, 3)) this.#publish(turn, secret);
    }
  }

  /** Resolves to undefined if the round finishes first. */
  async #when({ topic }: Turn, holds: (round: AskRound) => boolean): Promise<AskRound | undefined> {
    const { book, changed } = this.#parts.asks.runner;
    for (const id = book.idOf(topic); !book.isFinished(id); await changed.wait()) {
      const round = book.rounds.get(id);
      if (round !== undefined && holds(round)) return round;
    }
    return undefined;
  }

  /** Some entries have other terms, and some a key of small order or any bytes. */
  async #entry(common: Terms, secret: Uint8Array): Promise<Entry> {
    const prng = this.#prng;
    const terms = prng.chance(1, 8) ? { from: [this.#parts.plan.self], sealed: prng.chance(1, 2) } : common;
    const key = prng.chance(1, 4)
      ? prng.pick([new Uint8Array(FIELD_BYTES), prng.bytes(FIELD_BYTES)])
      : at(await this.#compute(publicKeysOf([secret])), 0);
    return { type: 'enter', terms, key: terms.sealed ? key : NO_KEY };
  }

  /** Gives no answer, one or two: at once, after the others, or around the deadline. */
  async #answer(turn: Turn, round: AskRound): Promise<void> {
    const prng = this.#prng;
    await pause(this.#parts.node.ports.clock, prng.pick([0, 0, 300, turn.timeoutMs]));
    for (let left = prng.pick([0, 1, 1, 1, 2]); left > 0; left -= 1) {
      const text = encodeUtf8(prng.pick(TEXTS));
      const [seen] = Object.values(round.state.answers);
      if (seen !== undefined && prng.chance(1, 3)) this.#say(turn, seen);
      else this.#say(turn, turn.terms.sealed ? await this.#sealed(round, text) : { type: 'answer', text });
    }
  }

  /** Half of the boxes have a wrong bit. */
  async #sealed({ id, state }: AskRound, text: Uint8Array): Promise<AskMessage> {
    const prng = this.#prng;
    const { cluster, self } = this.#parts.plan;
    const holders = state.holders.map((holder) => [holder, (state.entries[holder] as Entry).key] as const);
    const scope = { committee: cluster.committee, sha256, id: fromHex(id) as Uint8Array, holders };
    const sealed = await this.#compute(seal(scope, self, prng.bytes(FIELD_BYTES), text));
    const wrong = prng.below(2 * sealed.box.length);
    return { type: 'sealed', ...sealed, box: sealed.box.map((byte, i) => (i === wrong ? byte ^ 1 : byte)) };
  }

  /** Each peer, and the order, gets the true key, a false one or none. So members open the boxes with different keys. */
  #publish(turn: Turn, secret: Uint8Array): void {
    const prng = this.#prng;
    const { node, links } = this.#parts;
    const some = (): AskMessage => ({ type: 'key', key: prng.pick([secret, prng.bytes(FIELD_BYTES)]) });
    for (const { id } of node.peers())
      if (prng.chance(2, 3))
        links.send(id, channelFrame({ topic: ASK_CHANNEL, body: payloadOf(turn.topic, some()) }, sha256));
    if (prng.chance(1, 2)) this.#say(turn, some());
  }

  /** Leaves room for one more entry, or goes beyond the limit. */
  #flood({ topic }: Turn): void {
    const entry = { type: 'enter', terms: { from: [], sealed: false }, key: NO_KEY } as const;
    for (let left = OPEN_ASKS_MAX + this.#prng.pick([-1, 8]); left > 0; left -= 1)
      this.#say({ topic: `${topic}, copy ${left}` }, entry);
  }

  #compute<Result>(computation: Computation<Result>): Promise<Result> {
    return compute(computation, { exchange: nodeExchange, clock: this.#parts.node.ports.clock });
  }

  #say({ topic }: Pick<Turn, 'topic'>, message: AskMessage): void {
    this.#parts.node.broadcast(allowReserved(payloadOf(topic, message))).catch(() => undefined);
  }
}

function payloadOf(topic: string, message: AskMessage): Uint8Array {
  return concatBytes(ASK_MARKER, encodeAsk(topic, message));
}
