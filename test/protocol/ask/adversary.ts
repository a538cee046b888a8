// An adversary for sealed rock-paper-scissors. It plays members 0 to f-1, reads every message before it is ordered, controls the
// order, and decides whose time is up. It never reads the book or the secret of a correct member.
import { concatBytes, toHex } from '../../../src/base/bytes.ts';
import { decodeUtf8, encodeUtf8 } from '../../../src/base/utf8.ts';
import { decodeAsk, encodeAsk } from '../../../src/protocol/ask/codec.ts';
import { roundKeyOf, seal, unseal } from '../../../src/protocol/ask/sealing.ts';
import { run, secretOf } from './scene.ts';

export const SIGNS = ['rock', 'paper', 'scissors'];
export const beating = (sign) => SIGNS[(SIGNS.indexOf(sign) + 1) % SIGNS.length];
/** The liar whose answers are asked for. */
export const PLAYER = 0;

/** What could recur in a sealed answer: each eight bytes with their place, and the length. */
function featuresOf({ salt, box, text }) {
  const pieces = toHex(concatBytes(salt, box, text)).match(/.{16}/g);
  return [...pieces.map((piece, place) => `${place} ${piece}`), `length ${text.length}`];
}

/** The ways to play a hand, once the victim has broadcast its answer. */
export const TRICKS = {
  /** Goes as far as it can without a close, and answers by what it has seen then. */
  peek(adversary) {
    adversary.timeOutAllButOne();
    adversary.answer();
  },
  /** Spoils its own point, so that the box might open only without its key. */
  spoil(adversary) {
    adversary.answer((box) => box.with(40, box[40] ^ 1));
  },
  /** Lets the round close without its answer, which it gives once the keys are out. */
  wait(adversary) {
    adversary.timeOutAllButOne();
    adversary.voteLate(PLAYER);
  },
};

export class Adversary {
  /** By feature: the sign of the last answer that had it. */
  #signs = new Map();

  constructor(scene, victim, prng) {
    Object.assign(this, { scene, victim, prng });
  }

  /** Has the liars' entries ordered first, which makes them holders. */
  open(topic, terms) {
    const { scene } = this;
    this.topic = topic;
    this.starts = scene.streams.map((stream) => stream.length);
    for (const liar of scene.liars) scene.call(liar, topic, terms);
    scene.settle(scene.committee.ids);
    this.scope = scene.scope(PLAYER, topic);
    for (const liar of scene.liars) scene.round(liar, topic).withdraw();
  }

  /** Orders n-f-1 votes. All correct members send theirs, but f of those are held back. */
  timeOutAllButOne() {
    const { scene, topic } = this;
    const { n, f } = scene.committee;
    scene.settle();
    for (const member of scene.correct) scene.voteLate(member, topic);
    for (const liar of scene.liars.slice(1)) this.voteLate(liar);
    scene.place([...scene.liars, ...scene.correct.slice(0, n - 2 * f)]);
    for (const member of scene.correct) scene.read(member);
  }

  voteLate(liar) {
    this.scene.say(liar, this.topic, { type: 'late' });
  }

  answer(change = (box) => box) {
    this.sign = beating(this.#guess());
    const sealed = run(seal(this.scope, PLAYER, secretOf(PLAYER), encodeUtf8(this.sign)));
    this.scene.say(PLAYER, this.topic, { type: 'sealed', ...sealed, box: change(sealed.box) });
  }

  /**
   * Lets the round close, and reads the victim's sign before any correct key is ordered. Then it sends the winning answer, and false
   * keys unless it has won already. Only the victim gets its true key directly. Returns the sign that it has read.
   */
  finish() {
    const { scene, topic, victim } = this;
    scene.place();
    for (const member of scene.correct) scene.read(member);
    const sign = this.#guess();
    const hasWon = this.sign === beating(sign);
    this.answer();
    for (const liar of scene.liars)
      scene.say(liar, topic, { type: 'key', key: hasWon ? this.#keyOf(liar) : this.prng.bytes(32) });
    scene.members[victim].book.direct(PLAYER, encodeAsk(topic, { type: 'key', key: this.#keyOf(PLAYER) }));
    scene.settle();
    for (const feature of featuresOf(this.#seen(victim, 'sealed'))) this.#signs.set(feature, sign);
    return sign;
  }

  /** Tries all keys that it has, however few, and then looks for a part of an earlier answer. */
  #guess() {
    const { scene, scope, victim } = this;
    const sealed = this.#seen(victim, 'sealed');
    const keys = scope.holders.flatMap(([holder]) => {
      const key = scene.liars.includes(holder) ? this.#keyOf(holder) : this.#seen(holder, 'key')?.key;
      return key === undefined ? [] : [[holder, key]];
    });
    const [opened] = run(unseal(scope, [[victim, sealed]], keys));
    if (opened !== undefined) return decodeUtf8(opened[1]);
    const known = featuresOf(sealed).find((feature) => this.#signs.has(feature));
    return this.#signs.get(known) ?? this.prng.pick(SIGNS);
  }

  #keyOf(liar) {
    return roundKeyOf(this.scope, secretOf(liar));
  }

  /** A member's message of this hand, whether or not it is ordered. */
  #seen(member, type) {
    const { streams, committee } = this.scene;
    const messages = streams[member]
      .slice(this.starts[member])
      .map((bytes) => decodeAsk(bytes, committee).message);
    return messages.find((message) => message.type === type);
  }
}
