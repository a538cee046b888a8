// Members' books on an ideal broadcast and order, whose schedule a test controls. Members 0 to f-1 may be played by the test.
import { createHash } from 'node:crypto';
import { toHex } from '../../../src/base/bytes.ts';
import { Committee } from '../../../src/base/committee/committee.ts';
import { parseRounds, roundsText } from '../../../src/group/books/rounds-file.ts';
import { exchangeKeyOf, sharedSecret } from '../../../src/group/links/noise.ts';
import { decodeRound, encodeRound } from '../../../src/protocol/rounds/codec.ts';
import { RoundBook } from '../../../src/protocol/rounds/round-book.ts';

export const NO_VALUE = new Uint8Array(0);
export const DIGEST = new Uint8Array(32).fill(0xd1);
export const SIZES = [1, 2, 3].flatMap((f) => [1, 2, 3].map((extra) => [3 * f + extra, f]));

export const sha256 = (...parts) =>
  parts.reduce((hash, part) => hash.update(part), createHash('sha256')).digest();

const keys = [];
const secrets = new Map();

/** The secret key of member i is 32 bytes of i+1. */
export const keyOf = (member) => (keys[member] ??= exchangeKeyOf(new Uint8Array(32).fill(member + 1)));

export function exchange(self, theirs) {
  const name = `${self} ${toHex(theirs)}`;
  if (!secrets.has(name)) secrets.set(name, sharedSecret(keyOf(self), theirs));
  return secrets.get(name);
}

export class Scene {
  /** `contextOf(member)` overrides parts of a member's context. */
  constructor(n, f, { Book = RoundBook, contextOf = () => ({}) } = {}) {
    this.committee = new Committee(n, f);
    const { ids } = this.committee;
    [this.liars, this.correct] = [ids.slice(0, f), ids.slice(f)];
    /** What each member has broadcast, and how much of that is ordered. */
    this.streams = ids.map(() => []);
    this.placed = ids.map(() => 0);
    this.order = [];
    this.members = ids.map((self) => {
      const context = {
        committee: this.committee,
        self,
        sha256,
        digest: DIGEST,
        key: keyOf(self),
        keyOf: (member) => keyOf(member).publicKey,
        exchange: (_, theirs) => exchange(self, theirs),
        accepts: () => true,
        ...contextOf(self),
      };
      return { context, book: new Book(context), index: 0, delivered: ids.map(() => 0), saved: undefined };
    });
  }

  call(member, name, value = NO_VALUE) {
    this.members[member].book.call(name, value);
    this.speak(member);
  }

  /** Broadcasts any message, and returns its sequence number. */
  say(member, topic, message) {
    return this.streams[member].push(encodeRound(topic, message));
  }

  speak(member) {
    for (const { bytes } of this.members[member].book.due()) this.streams[member].push(bytes);
  }

  /** The messages that a member has broadcast, decoded. */
  said(member) {
    return this.streams[member].map((bytes) => decodeRound(bytes, this.committee).message);
  }

  /** Appends a sender's next `count` messages to the order. */
  place(sender, count = Number.POSITIVE_INFINITY) {
    const until = Math.min(this.streams[sender].length, this.placed[sender] + count);
    while (this.placed[sender] < until) this.order.push({ sender, seq: ++this.placed[sender] });
  }

  /** Lets a member read the order. */
  read(id, count = Number.POSITIVE_INFINITY) {
    const member = this.members[id];
    for (const { sender, seq } of this.order.slice(member.index, member.index + count))
      member.book.ordered(++member.index, sender, seq, this.streams[sender][seq - 1]);
    this.speak(id);
  }

  /** Delivers to a member all that these senders have broadcast. */
  deliver(id, senders = this.committee.ids) {
    const { book, delivered } = this.members[id];
    for (const sender of senders)
      for (const bytes of this.streams[sender].slice(delivered[sender]))
        book.delivered(sender, ++delivered[sender], bytes);
    this.speak(id);
  }

  /** Orders every message and lets `members` read it, until nobody has more to say. */
  settle(members = this.correct) {
    do {
      for (const sender of this.committee.ids) this.place(sender);
      for (const member of members) this.read(member);
    } while (this.streams.some(({ length }, sender) => length > this.placed[sender]));
  }

  /** Writes a member's file, and returns its text. */
  save(id) {
    const member = this.members[id];
    member.saved = roundsText({ index: member.index, ...member.book.snapshot() });
    return member.saved;
  }

  /** The member continues from its file. It never sees the deliveries so far again. */
  restart(id) {
    const member = this.members[id];
    const saved = member.saved && parseRounds(member.saved);
    Object.assign(member, { book: new RoundBook(member.context, saved), index: saved?.index ?? 0 });
  }

  result(member, name) {
    const { book } = this.members[member];
    return book.result(book.idOf(name));
  }

  /** The different outcomes among `members`. */
  outcomes(name, members = this.correct) {
    const shown = (outcome) =>
      Array.isArray(outcome)
        ? outcome.map(([id, value]) => `${id}:${toHex(value)}`).join(' ')
        : toHex(outcome);
    const results = members.map((member) => this.result(member, name));
    return [...new Set(results.map((result) => (result?.outcome ? shown(result.outcome) : result)))];
  }
}
