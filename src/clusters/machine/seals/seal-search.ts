import type { Signal } from '../../../base/signal.ts';
import type { Node } from '../../../node/node.ts';
import type { MachineMessages } from '../executor/outgoing.ts';
import type { OrderAccess } from '../messaging/order-access.ts';
import type { ProvenOffer, SealOffer } from '../messaging/peer-messages.ts';
import type { Peers } from '../messaging/peers.ts';
import { isProven, offerText } from './seal-proof.ts';

const ASK_MS = 250;
/** A search that has lasted this long asks less often. */
const EAGER_MS = 5_000;
const SLOW_ASK_MS = 2_000;
/** The offers of a peer that has not answered for this long are forgotten: it may be gone. */
const OFFER_MS = 3 * SLOW_ASK_MS;
/**
 * A single peer's proof of a seal is checked only after this time, within which f+1 peers usually
 * offer the same seal anyway.
 */
const PROOF_AFTER_MS = 1_000;

/** A seal, and the peers that offer exactly this seal for download. */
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
  /** The peer's last proof, until it is checked. */
  unchecked: ProvenOffer | undefined;
  /**
   * When this member sent the request whose proof it last verified; infinite during a verification. This limits each
   * peer to one verification per request.
   */
  checkedMs: number;
  /** The last seal for which the peer has sent a valid proof that f+1 members confirm it. */
  proven: SealOffer | undefined;
  /** When a fetch last chose this peer. */
  triedMs: number;
}

/**
 * Asks peers which seals they can serve, and decides which to trust. A seal is trusted if f+1 members of one epoch
 * vouch for it, either directly over their links or in a proof that one peer presents.
 *
 * Call `ask` regularly, pass the answers to `receive`, and read the result from `trusted` or `best`. `end` stops the
 * search.
 */
export class SealSearch {
  readonly #options: SealSearchOptions;
  readonly #answers = new Map<string, Answers>();
  #epoch = 0;
  #sinceMs: number | undefined;
  #askedMs = Number.NEGATIVE_INFINITY;

  constructor(options: SealSearchOptions) {
    this.#options = options;
  }

  /**
   * Returns the answers that are still valid. A new epoch discards all, because it has its own f and its own faulty
   * members.
   */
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

  /**
   * Asks all peers which seals they offer, unless they were asked too recently. If the caller has
   * no usable offer yet (`satisfying` is false), every request after the first also asks for a new seal.
   */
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

  /** All seals that peers offer for download, the newest first. They are unverified. */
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

  /**
   * The largest number of peers that offer a seal at the same index, at or after `indexMin`. Their seals need not be
   * equal.
   */
  showing(indexMin: number): number {
    const lists = [...this.#current().values()].map(({ offers }) => offers.map(({ index }) => index));
    const counts = lists
      .flat()
      .map((index) => (index < indexMin ? 0 : lists.filter((list) => list.includes(index)).length));
    return Math.max(0, ...counts);
  }

  /** The newest seal at or after `indexMin` that at least `peersMin` peers offer. */
  best(indexMin: number, peersMin: number): Vouched | undefined {
    return this.all.find(({ offer, peers }) => offer.index >= indexMin && peers.length >= peersMin);
  }

  /**
   * Returns a trusted seal at or after `indexMin`. The first choice is the newest seal that f+1 peers offer and after
   * which this member's log has all messages. The second is a seal with a proof, which may be older than the log. A
   * faulty peer can prove a seal and then not serve it, so the peers with proofs take turns: see `tried`.
   */
  trusted(indexMin: number): Vouched | undefined {
    const { order, node, peers } = this.#options;
    const { first, epoch } = order;
    if (first === undefined) return undefined;
    const offered = this.best(Math.max(indexMin, first - 1), epoch.f + 1);
    const nowMs = node.ports.clock.nowMs();
    if (offered !== undefined || nowMs - (this.#sinceMs ?? nowMs) < PROOF_AFTER_MS) return offered;
    for (const answers of this.#answers.values()) this.#check(answers);
    // The proof of a seal stays valid after its outcome log was replaced. So skip the seal if f+1 peers, and thus a
    // correct one, report an outcome log that starts at a later index (`base`).
    const isUsable = ({ base, index }: SealOffer): boolean =>
      index >= indexMin && peers.withLog((other) => other > base).length <= epoch.f;
    const [next] = [...this.#answers]
      .flatMap(([peer, { proven, triedMs }]) =>
        proven !== undefined && isUsable(proven) ? [{ peer, offer: proven, triedMs }] : [],
      )
      .sort((a, b) => a.triedMs - b.triedMs || b.offer.index - a.offer.index);
    return next && { offer: next.offer, peers: [next.peer] };
  }

  /** Records that a fetch now uses these peers, so that the proofs of the others are preferred next time. */
  tried({ peers }: Vouched): void {
    const nowMs = this.#options.node.ports.clock.nowMs();
    for (const [peer, answers] of this.#answers) if (peers.includes(peer)) answers.triedMs = nowMs;
  }

  /**
   * Checks at most one proof from each peer for each request sent. If a proof cannot be checked yet, a correct peer
   * sends it again.
   */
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
