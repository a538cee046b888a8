import type { Signal } from '../base/index.ts';
import type { Node } from '../runtime/index.ts';
import type { MachineMessages } from './machine/index.ts';
import type { OrderAccess } from './order-access.ts';
import type { ProvenOffer, SealOffer } from './peer-messages.ts';
import type { Peers } from './peers.ts';
import { isProven, offerText } from './seal-proof.ts';

const ASK_MS = 250;
/** After this time without a change a search asks less often. */
const EAGER_MS = 5_000;
const SLOW_ASK_MS = 2_000;
/** The offers of a peer that has not answered for this long are forgotten: it may be gone. */
const OFFER_MS = 3 * SLOW_ASK_MS;
/** Proofs are checked only after this time, in which f+1 peers usually offer one seal. */
const PROOF_AFTER_MS = 1_000;

/** A seal, and the members that offer exactly this. */
export interface Vouched {
  readonly offer: SealOffer;
  readonly peers: readonly string[];
}

export interface SealSearchOptions {
  readonly node: Node;
  readonly order: OrderAccess;
  readonly peers: Peers;
  readonly machine: string;
  readonly messages: MachineMessages;
  readonly signal: Signal;
}

/** What one peer has answered. */
interface Answers {
  heardMs: number;
  offers: readonly SealOffer[];
  /** Its last proof, until that is checked. */
  unchecked: ProvenOffer | undefined;
  /** The time of the question whose answer was last checked; infinite while a check runs. */
  checkedMs: number;
  /** The last seal that it has proved. */
  proven: SealOffer | undefined;
  /** When a fetch last turned to it for that. */
  triedMs: number;
}

/** Collects the seals that peers offer. A seal is true if f+1 members of one epoch state it: over their links, or in a proof. */
export class SealSearch {
  readonly #options: SealSearchOptions;
  readonly #answers = new Map<string, Answers>();
  #epoch = 0;
  #sinceMs: number | undefined;
  #askedMs = Number.NEGATIVE_INFINITY;

  constructor(options: SealSearchOptions) {
    this.#options = options;
  }

  /** The answers that count now. Each epoch has its own f, and its own liars. */
  #current(): Map<string, Answers> {
    const { order, node } = this.#options;
    const { number } = order.epoch;
    if (number !== this.#epoch) this.end();
    this.#epoch = number;
    const nowMs = node.ports.clock.nowMs();
    for (const [peer, { heardMs }] of this.#answers)
      if (nowMs - heardMs > OFFER_MS) this.#answers.delete(peer);
    return this.#answers;
  }

  /** Asks for offers if that is due. Unless they are `satisfying`, it asks for a new seal from the second time on. */
  ask(nowMs: number, satisfying: boolean): void {
    this.#current();
    const isFirst = this.#sinceMs === undefined;
    this.#sinceMs ??= nowMs;
    if (!isFirst && nowMs - this.#askedMs < (nowMs - this.#sinceMs < EAGER_MS ? ASK_MS : SLOW_ASK_MS)) return;
    this.#askedMs = nowMs;
    this.#options.peers.sendAll({ kind: 'want', fresh: !isFirst && !satisfying });
  }

  receive(from: string, answer: { readonly offers: readonly SealOffer[] } | ProvenOffer): void {
    const all = this.#current();
    if (this.#sinceMs === undefined) return;
    const heardMs = this.#options.node.ports.clock.nowMs();
    const answers = all.get(from) ?? {
      heardMs,
      offers: [],
      unchecked: undefined,
      checkedMs: Number.NEGATIVE_INFINITY,
      proven: undefined,
      triedMs: this.#sinceMs,
    };
    all.set(from, answers);
    answers.heardMs = heardMs;
    if ('offers' in answer) answers.offers = answer.offers;
    else answers.unchecked = answer;
  }

  /** Forgets all offers. */
  end(): void {
    this.#answers.clear();
    this.#sinceMs = undefined;
  }

  /** All seals on offer, the newest first. Any of them may be false. */
  get all(): readonly Vouched[] {
    const groups = new Map<string, { offer: SealOffer; peers: string[] }>();
    for (const [peer, { offers }] of this.#current()) {
      for (const offer of offers) {
        const text = offerText(offer);
        const group = groups.get(text) ?? { offer, peers: [] };
        groups.set(text, group);
        if (!group.peers.includes(peer)) group.peers.push(peer);
      }
    }
    return [...groups.values()].sort((a, b) => b.offer.index - a.offer.index || b.offer.size - a.offer.size);
  }

  /** The most peers that offer a seal at one index, at or after this one. */
  showing(indexMin: number): number {
    const lists = [...this.#current().values()].map(({ offers }) => offers.map(({ index }) => index));
    const counts = lists
      .flat()
      .map((index) => (index < indexMin ? 0 : lists.filter((list) => list.includes(index)).length));
    return Math.max(0, ...counts);
  }

  /** The newest seal at or after this index that so many peers offer. */
  best(indexMin: number, peersMin: number): Vouched | undefined {
    return this.all.find(({ offer, peers }) => offer.index >= indexMin && peers.length >= peersMin);
  }

  /**
   * A true seal at or after this index. If f+1 peers offer one after which this member's log has all messages, it is the newest of
   * those. Otherwise it is a proven one, which may lie before the log. A liar can prove a seal that nobody gives, so the peers take
   * turns with theirs: see `tried`.
   */
  trusted(indexMin: number): Vouched | undefined {
    const { order, node, peers } = this.#options;
    const { first, epoch } = order;
    if (first === undefined) return undefined;
    const offered = this.best(Math.max(indexMin, first - 1), epoch.f + 1);
    const nowMs = node.ports.clock.nowMs();
    if (offered !== undefined || nowMs - (this.#sinceMs ?? nowMs) < PROOF_AFTER_MS) return offered;
    for (const answers of this.#answers.values()) this.#check(answers);
    // A proof outlasts its outcome log, which a correct member may have left for a later one.
    const isUsable = ({ base, index }: SealOffer): boolean =>
      index >= indexMin && peers.withLog((other) => other > base).length <= epoch.f;
    const [next] = [...this.#answers]
      .flatMap(([peer, { proven, triedMs }]) =>
        proven !== undefined && isUsable(proven) ? [{ peer, offer: proven, triedMs }] : [],
      )
      .sort((a, b) => a.triedMs - b.triedMs || b.offer.index - a.offer.index);
    return next && { offer: next.offer, peers: [next.peer] };
  }

  /** A fetch turns to these peers now. The proofs of the others come first next time. */
  tried({ peers }: Vouched): void {
    const nowMs = this.#options.node.ports.clock.nowMs();
    for (const [peer, answers] of this.#answers) if (peers.includes(peer)) answers.triedMs = nowMs;
  }

  /** Checks at most one proof of a peer for each time that it has asked. A correct peer repeats one that cannot be checked yet. */
  #check(answers: Answers): void {
    const { unchecked, proven, checkedMs } = answers;
    if (unchecked === undefined || checkedMs >= this.#askedMs) return;
    answers.unchecked = undefined;
    if (proven !== undefined && offerText(proven) === offerText(unchecked.offer)) return;
    const askedMs = this.#askedMs;
    answers.checkedMs = Number.POSITIVE_INFINITY;
    void isProven(this.#options, unchecked, this.#options.signal)
      .catch(() => false)
      .then((isTrue) => {
        answers.checkedMs = askedMs;
        if (isTrue) answers.proven = unchecked.offer;
      });
  }
}
