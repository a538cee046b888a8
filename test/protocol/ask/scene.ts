// Members' books of `ask` on an ideal broadcast and order, whose schedule a test controls. The test may play members 0 to f-1.
import { createPrivateKey, createPublicKey, diffieHellman } from 'node:crypto';
import { fromHex, toHex } from '../../../src/base/bytes.ts';
import { Committee } from '../../../src/base/committee/committee.ts';
import { decodeUtf8, encodeUtf8 } from '../../../src/base/utf8.ts';
import { parseRounds, roundsText } from '../../../src/group/books/rounds-file.ts';
import { pkcs8Of } from '../../../src/group/platforms/x25519.ts';
import { AskBook } from '../../../src/protocol/ask/ask-book.ts';
import { decodeAsk, encodeAsk } from '../../../src/protocol/ask/codec.ts';
import { DIGEST, sha256 } from '../rounds/scene.ts';

/** The stored secret of member i is 32 bytes of i+1. */
export const secretOf = (member) => new Uint8Array(32).fill(member + 1);

const known = new Map();

/** X25519, with zeros for a key of small order. All members of a scene compute the same exchanges, so they are remembered. */
export function x25519(secret, key) {
  const name = toHex(secret) + toHex(key);
  if (known.size > 100_000) known.clear();
  if (known.has(name)) return known.get(name);
  const privateKey = createPrivateKey({ key: Buffer.from(pkcs8Of(secret)), format: 'der', type: 'pkcs8' });
  const jwk = { kty: 'OKP', crv: 'X25519', x: Buffer.from(key).toString('base64url') };
  const publicKey = createPublicKey({ key: jwk, format: 'jwk' });
  try {
    known.set(name, new Uint8Array(diffieHellman({ privateKey, publicKey })));
  } catch {
    known.set(name, new Uint8Array(32));
  }
  return known.get(name);
}

/** Runs a computation of sealing.ts to its end. */
export function run(computation, exchange = x25519) {
  let step = computation.next();
  while (!step.done)
    step = computation.next(step.value.map(({ secret, keys }) => keys.map((key) => exchange(secret, key))));
  return step.value;
}

export class AskScene {
  /** `options` are added to those of each book. */
  constructor(n, f, { Book = AskBook, ...options } = {}) {
    this.committee = new Committee(n, f);
    const { ids } = this.committee;
    [this.Book, this.liars, this.correct] = [Book, ids.slice(0, f), ids.slice(f)];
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
        secret: secretOf(self),
        ...options,
      };
      return { context, book: new Book(context), index: 0 };
    });
  }

  /** A member's state machine for a topic that is not finished there. */
  round(member, topic) {
    const { book } = this.members[member];
    return book.rounds.get(book.idOf(topic));
  }

  call(member, topic, { from = this.committee.ids, sealed = false } = {}) {
    this.members[member].book.join(topic).call({ from, sealed });
    this.speak(member);
  }

  answer(member, topic, text) {
    this.round(member, topic).answer(encodeUtf8(text));
    this.speak(member);
  }

  voteLate(member, topic) {
    this.round(member, topic).voteLate();
    this.speak(member);
  }

  /** Broadcasts any message. */
  say(member, topic, message) {
    this.streams[member].push(encodeAsk(topic, message));
  }

  /** Lets a member compute and broadcast all that is due. */
  speak(member) {
    const { book } = this.members[member];
    for (let work = book.work(); work !== undefined; work = book.work()) run(work);
    for (const round of book.rounds.values())
      for (let message = round.due(); message !== undefined; message = round.due()) {
        this.say(member, round.topic, message);
        round.sent(message);
      }
  }

  /** The messages that a member has broadcast, decoded. */
  said(member) {
    return this.streams[member].map((bytes) => decodeAsk(bytes, this.committee)?.message);
  }

  /** Appends all that these senders have broadcast to the order. */
  place(senders = this.committee.ids) {
    for (const sender of senders) {
      this.order.push(...this.streams[sender].slice(this.placed[sender]).map((bytes) => ({ sender, bytes })));
      this.placed[sender] = this.streams[sender].length;
    }
  }

  /** Lets a member read the order. */
  read(id) {
    const member = this.members[id];
    for (const { sender, bytes } of this.order.slice(member.index))
      member.book.ordered(++member.index, sender, bytes);
    this.speak(id);
  }

  /** Orders the messages of `members`, and those that liars have broadcast, and lets `members` read them until none has more to say. */
  settle(members = this.correct) {
    const senders = [...this.liars, ...members];
    do {
      this.place(senders);
      for (const member of members) this.read(member);
    } while (senders.some((sender) => this.streams[sender].length > this.placed[sender]));
  }

  /** Returns the content of a member's file. */
  save(id) {
    const { index, book } = this.members[id];
    return roundsText({ index, ...book.snapshot() });
  }

  /** The member continues from the content of a file, or from the start of the order, and knows its unordered messages. */
  restart(id, text = undefined) {
    const member = this.members[id];
    const saved = text && parseRounds(text);
    Object.assign(member, { book: new this.Book(member.context, saved), index: saved?.index ?? 0 });
    for (const bytes of this.streams[id].slice(this.placed[id])) member.book.sentEarlier(bytes);
    this.read(id);
  }

  /** What sealing.ts needs to know of a round that is open at a member. */
  scope(member, topic) {
    const { id, state } = this.round(member, topic);
    const holders = state.holders.map((holder) => [holder, state.entries[holder].key]);
    return { committee: this.committee, sha256, id: fromHex(id), holders };
  }

  /** The different outcomes among `members`, each as a text such as "1:rock 2:paper". */
  outcomes(topic, members = this.correct) {
    const shown = members.map((member) => {
      const { book } = this.members[member];
      const outcome = book.outcome(book.idOf(topic));
      return outcome?.texts?.map(([id, text]) => `${id}:${decodeUtf8(text)}`).join(' ') ?? outcome;
    });
    return [...new Set(shown)];
  }
}
