import type { SealOffer } from './peer-messages.ts';
import type { Peers } from './peers.ts';

const ASK_MS = 250;
/** After this time without a change a search asks less often. */
const EAGER_MS = 5_000;
const SLOW_ASK_MS = 2_000;

/** A seal, and the members that offer exactly this. */
export interface Vouched {
  readonly offer: SealOffer;
  readonly peers: readonly string[];
}

/** Collects the seals that peers offer. The links vouch for who says what, so f+1 equal offers are true. */
export class SealSearch {
  readonly #peers: Peers;
  readonly #offers = new Map<string, readonly SealOffer[]>();
  #epoch = 0;
  #sinceMs: number | undefined;
  #askedMs = Number.NEGATIVE_INFINITY;

  constructor(peers: Peers) {
    this.#peers = peers;
  }

  /** Asks for offers if that is due. Unless they are `satisfying`, it asks for a new seal from the second time on. */
  ask(epoch: number, nowMs: number, satisfying: boolean): void {
    // Each epoch can have f liars of its own.
    if (epoch !== this.#epoch) this.end();
    this.#epoch = epoch;
    const isFirst = this.#sinceMs === undefined;
    this.#sinceMs ??= nowMs;
    if (!isFirst && nowMs - this.#askedMs < (nowMs - this.#sinceMs < EAGER_MS ? ASK_MS : SLOW_ASK_MS)) return;
    this.#askedMs = nowMs;
    this.#peers.sendAll({ kind: 'want', fresh: !isFirst && !satisfying });
  }

  hear(from: string, offers: readonly SealOffer[], epoch: number): void {
    if (this.#sinceMs !== undefined && epoch === this.#epoch) this.#offers.set(from, offers);
  }

  /** Forgets all offers. */
  end(): void {
    this.#offers.clear();
    this.#sinceMs = undefined;
  }

  /** All seals on offer, the newest first. */
  get all(): readonly Vouched[] {
    const groups = new Map<string, { offer: SealOffer; peers: string[] }>();
    for (const [peer, offers] of this.#offers) {
      for (const { base, index, root, version, now, size, edge } of offers) {
        const offer = { base, index, root, version, now, size, edge };
        const text = JSON.stringify(offer);
        const group = groups.get(text) ?? { offer, peers: [] };
        groups.set(text, group);
        if (!group.peers.includes(peer)) group.peers.push(peer);
      }
    }
    return [...groups.values()].sort((a, b) => b.offer.index - a.offer.index || b.offer.size - a.offer.size);
  }

  /** The most peers that offer a seal at one index, at or after this one. */
  showing(indexMin: number): number {
    const lists = [...this.#offers.values()].map((offers) => offers.map(({ index }) => index));
    const counts = lists
      .flat()
      .map((index) => (index < indexMin ? 0 : lists.filter((list) => list.includes(index)).length));
    return Math.max(0, ...counts);
  }

  /** The newest seal at or after this index that so many peers offer. */
  best(indexMin: number, peersMin: number): Vouched | undefined {
    return this.all.find(({ offer, peers }) => offer.index >= indexMin && peers.length >= peersMin);
  }
}
