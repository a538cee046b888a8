import { toHex } from '../../base/bytes.ts';
import type { Prng } from '../../base/prng.ts';
import { nativeSha256 } from '../../host/platform/sha256.ts';
import { contentsOf, type Envelope, type Epoch, envelopesIn, kindOf, routeOf } from './envelopes.ts';

/** The messages of one kind, oldest first. */
export interface Shelf {
  readonly kind: string;
  readonly route: string;
  readonly envelopes: Envelope[];
  /** By the digest of an epoch: how many messages the shelf had before the first of that epoch. */
  readonly starts: Map<string, number>;
  /** How often a message of this kind has been sent again. */
  replays: number;
}

/** How many of the newest messages of a kind count as recent. */
const RECENT = 4;

/** Every message that the liars have seen, by kind. */
export class Memory {
  readonly #prng: Prng;
  readonly #shelves = new Map<string, Shelf>();
  /** The digests of the sends so far. Most frames go to all peers, and are kept once. */
  readonly #sends = new Set<string>();

  constructor(prng: Prng) {
    this.#prng = prng;
  }

  get shelves(): readonly Shelf[] {
    return [...this.#shelves.values()];
  }

  /**
   * Keeps the messages in the frames of one send. With `isCorrect` it also keeps what they ask to have ordered. In a liar's
   * stream that would be its own lies.
   */
  hear(frames: Uint8Array, epoch: Epoch, isCorrect: boolean): void {
    const digest = toHex(nativeSha256(epoch.digest, frames));
    if (this.#sends.has(digest)) return;
    this.#sends.add(digest);
    for (const envelope of envelopesIn(Uint8Array.from(frames), epoch))
      for (const one of [envelope, ...(isCorrect ? contentsOf(envelope) : [])]) this.keep(one);
  }

  keep(envelope: Envelope): void {
    const kind = kindOf(envelope);
    const shelf: Shelf = this.#shelves.get(kind) ?? {
      kind,
      route: routeOf(envelope),
      envelopes: [],
      starts: new Map(),
      replays: 0,
    };
    this.#shelves.set(kind, shelf);
    const epoch = toHex(envelope.epoch.digest);
    if (!shelf.starts.has(epoch)) shelf.starts.set(epoch, shelf.envelopes.length);
    shelf.envelopes.push(envelope);
  }

  /** The shelf with messages like this one; undefined if there is none yet. */
  shelfOf(envelope: Envelope): Shelf | undefined {
    return this.#shelves.get(kindOf(envelope));
  }

  /** Picks a recent message, one of the last from an earlier epoch, or any. */
  pick({ envelopes, starts }: Shelf, present: Epoch): Envelope {
    const prng = this.#prng;
    const end = (prng.chance(1, 2) && starts.get(toHex(present.digest))) || envelopes.length;
    return prng.pick(prng.chance(1, 3) ? envelopes : envelopes.slice(Math.max(0, end - RECENT), end));
  }

  /** Picks a message from which `envelope` can take a field: mostly of its kind or route, and sometimes any. */
  donorFor(envelope: Envelope, present: Epoch): Envelope {
    const prng = this.#prng;
    const own = this.shelfOf(envelope);
    const route = routeOf(envelope);
    const near = this.shelves.filter((shelf) => shelf.route === route);
    if (own !== undefined && prng.chance(1, 2)) return this.pick(own, present);
    const shelves = near.length > 0 && prng.chance(2, 3) ? near : this.shelves;
    return shelves.length === 0 ? envelope : this.pick(prng.pick(shelves), present);
  }
}
