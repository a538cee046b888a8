import { toByteString } from '../../../base/bytes.ts';
import type { Cancel, NodeClock } from '../../../node/clock.ts';
import type { ByteString } from '../../../proof/trie/byte-string.ts';
import type { Path } from '../../../proof/trie/nodes.ts';
import { type MadePiece, makePiece } from '../../../proof/trie/piece.ts';
import type { StateView } from '../../../proof/trie/store.ts';

/**
 * The view of a seal is kept this long after the next seal, so that a peer has time to learn of it
 * and ask for it.
 */
const RECENT_MS = 5_000;
const RECENT_MAX = 16;
/**
 * The snapshots of the last few state checkpoints are kept for this longer time. They cost little, and a member that
 * has diverged compares its keys with them.
 */
const LAST_MS = 60_000;
const LAST_MAX = 3;
/** A peer's lease on a view ends when the peer has sent no request for this long. */
const LEASE_IDLE_MS = 30_000;
/** Even a view that a peer is still downloading is released this long after the next seal. */
const LEASE_MS_MAX = 30 * 60_000;
const REVIEW_MS = 1_000;

interface Offer {
  readonly root: ByteString;
  readonly view: StateView;
  /** When the next seal was offered; infinite for the newest. */
  supersededMs: number;
}

/**
 * A seal from before a restart: a snapshot of the store at startup, and the pieces in which the
 * sealed state differs from that snapshot.
 */
export interface Restored {
  readonly root: ByteString;
  readonly view: StateView;
  readonly pieces: ReadonlyMap<Path, Uint8Array | undefined>;
}

/**
 * Holds read-only views of the state at seals for peers to download, and releases them when they
 * expire. It holds the recent seals, the seal that each peer is downloading (its lease), and the last seal that this
 * member can prove.
 */
export class OfferedViews {
  readonly #clock: NodeClock;
  /** The views of the offered states, newest first. */
  #offers: Offer[] = [];
  readonly #leases = new Map<string, { readonly root: ByteString; readonly askedMs: number }>();
  #kept: ByteString | undefined;
  #restored: Restored | undefined;
  #cancel: Cancel | undefined;

  constructor(clock: NodeClock) {
    this.#clock = clock;
  }

  /** Adds a snapshot (view) of the newest state checkpoint for peers to download, and takes ownership of it. */
  add(view: StateView): void {
    const root = view.trie.head.hash;
    const [newest] = this.#offers;
    if (newest !== undefined) newest.supersededMs = this.#clock.nowMs();
    this.find(root)?.release();
    this.#offers = [
      { root, view, supersededMs: Infinity },
      ...this.#offers.filter((offer) => offer.root !== root),
    ];
    this.#review();
  }

  find(root: ByteString): StateView | undefined {
    return this.#offers.find((offer) => offer.root === root)?.view;
  }

  /** Keeps the state with this root regardless of its age, in place of the one that was kept before. */
  keep(root: ByteString | undefined): void {
    this.#kept = root;
    if (this.#restored?.root !== root) {
      this.#restored?.view.release();
      this.#restored = undefined;
    }
    if (this.#offers.length > 1) this.#review();
  }

  /** Offers a state checkpoint from before a restart again, and takes ownership of its snapshot (view). */
  restore(restored: Restored): void {
    this.keep(undefined);
    this.#restored = restored;
    this.#kept = restored.root;
  }

  /**
   * Encodes the piece at this path of the state with this root, as `makePiece` does; undefined if
   * that state is not held.
   */
  piece(root: ByteString, path: Path, isLong = false): MadePiece | undefined {
    const view = this.find(root);
    if (view !== undefined) return makePiece(view.trie, path, isLong);
    if (this.#restored?.root !== root) return undefined;
    const saved = this.#restored.pieces.get(path);
    if (saved === undefined) return makePiece(this.#restored.view.trie, path, isLong);
    return { bytes: toByteString(saved), readBytes: saved.length };
  }

  /** Leases the view with this root to the peer. This replaces the peer's previous lease. */
  lease(peer: string, root: ByteString): void {
    if (this.find(root) !== undefined) this.#leases.set(peer, { root, askedMs: this.#clock.nowMs() });
  }

  endLease(peer: string, root: ByteString): void {
    if (this.#leases.get(peer)?.root === root) this.#leases.delete(peer);
  }

  close(): void {
    this.#cancel?.();
    for (const { view } of this.#offers.splice(0)) view.release();
    this.keep(undefined);
  }

  #review(): void {
    const nowMs = this.#clock.nowMs();
    for (const [peer, { askedMs }] of this.#leases)
      if (nowMs - askedMs > LEASE_IDLE_MS) this.#leases.delete(peer);
    const leased = new Set([...this.#leases.values()].map(({ root }) => root));
    this.#offers = this.#offers.filter(({ root, view, supersededMs }, position) => {
      const unaskedMs = position < LAST_MAX ? LAST_MS : position < RECENT_MAX ? RECENT_MS : 0;
      const stays =
        root === this.#kept || nowMs - supersededMs < (leased.has(root) ? LEASE_MS_MAX : unaskedMs);
      if (!stays) view.release();
      return stays;
    });
    this.#cancel?.();
    const canExpire = this.#offers.slice(1).some(({ root }) => root !== this.#kept);
    this.#cancel = canExpire ? this.#clock.after(REVIEW_MS, () => this.#review(), false) : undefined;
  }
}
