import { assert } from '../../../base/assert.ts';
import { toByteString } from '../../../base/bytes.ts';
import { QuorumcastError } from '../../../base/quorumcast-error.ts';
import { onAbort, type Signal } from '../../../base/signal.ts';
import type { Channel, Channels } from '../../../node/channels.ts';
import type { NodeClock } from '../../../node/clock.ts';
import type { ByteString } from '../../../proof/trie/byte-string.ts';
import type { Path } from '../../../proof/trie/nodes.ts';
import type { StateReader, StateStore, StateView } from '../../../proof/trie/store.ts';
import { TransferClient, type TransferFault } from './client.ts';
import { decodeMessage } from './messages.ts';
import { OfferedViews, type Restored } from './offered.ts';
import { PartialWriter } from './partial-writer.ts';
import { TransferServer } from './server.ts';
import { type Difference, TrieWalk } from './walk.ts';

/** The pause after a peer has failed to supply the whole state, before a fetch tries the next one. */
const RETRY_MS = 250;
/** The assumed size of a key and its value, if the store has no file to measure. */
const KEY_BYTES_GUESS = 1_024;

/** Options of `StateTransfer`. */
export interface TransferOptions {
  readonly store: StateStore;
  readonly clock: NodeClock;
  readonly channels: Pick<Channels, 'open'>;
  readonly topic: string;
  readonly onFault: (peer: string, fault: TransferFault) => void;
  /** Called when this member's own state could not be read for a peer. That peer then asks another member. */
  readonly onError?: (error: unknown) => void;
}

/** Identifies a machine's state by its Merkle root, and names the peers to ask for that state. */
export interface TransferTarget {
  readonly root: Uint8Array;
  /** The members that may hold it, in the order in which to try them. They need not be correct. */
  readonly peers: readonly string[];
}

/** A state to fetch. */
export interface FetchTarget extends TransferTarget {
  /** The metadata for the commit that completes the fetch. */
  readonly meta: string;
}

/** The progress of a fetch. */
export interface FetchProgress {
  /** The number of keys verified so far. It restarts from 0 if the fetch moves on to a newer state. */
  readonly keys: number;
  readonly keysTotal: number;
  /** The bytes of all pieces so far. */
  readonly bytes: number;
  readonly peer: string;
}

/** Options of `StateTransfer.fetch`. */
export interface FetchOptions<Target extends FetchTarget> {
  /** Returns the newest trusted state to fetch, if there is one. It is called again before each attempt with a peer. */
  readonly target: () => Target | undefined;
  readonly signal?: Signal | undefined;
  readonly onProgress?: (progress: FetchProgress) => void;
}

/** Options of `StateTransfer.diff`. */
export interface DiffOptions extends TransferTarget {
  /** This member's state at the same index as the other state. It must stay open during the comparison. */
  readonly base: StateReader;
  readonly limit: number;
  readonly signal?: Signal | undefined;
}

/**
 * Transfers the state of one machine between members, over one channel. `offer` makes a seal available to peers,
 * `fetch` downloads a state into the store, and `diff` lists the keys in which two states differ.
 *
 * Only subtrees that differ are transferred. Every piece is verified against the requested root before it is used, so
 * peers need not be trusted. Choosing a trustworthy root is the caller's job.
 */
export class StateTransfer {
  readonly #options: TransferOptions;
  readonly #channel: Channel;
  readonly #views: OfferedViews;
  readonly #server: TransferServer;
  readonly #clients = new Set<TransferClient>();
  #offeredKeys = 0;
  #isClosed = false;

  constructor(options: TransferOptions) {
    const { store, clock, channels, topic, onError = () => undefined } = options;
    this.#options = options;
    this.#channel = channels.open(topic, {
      receive: (from, body) => this.#receive(from, body),
      linked: (peer) => {
        for (const client of this.#clients) client.linked(peer);
      },
    });
    this.#views = new OfferedViews(clock);
    this.#server = new TransferServer({
      hash: store.trie.hash,
      stateBytes: () => store.diskBytes || this.#offeredKeys * KEY_BYTES_GUESS,
      views: this.#views,
      channel: this.#channel,
      clock,
      onError,
    });
  }

  /**
   * Lets peers download this snapshot (view) of a state checkpoint, and releases it once it has expired. The newest one
   * never expires.
   */
  offer(view: StateView): void {
    this.#offeredKeys = view.size;
    if (this.#isClosed) view.release();
    else this.#views.add(view);
  }

  /** Keeps the offered state with this root from expiring, in place of the one kept before. Undefined keeps none. */
  keep(root: Uint8Array | undefined): void {
    this.#views.keep(root && toByteString(root));
  }

  /**
   * Offers peers a seal from before a restart. The sealed state has this Merkle root, and equals
   * `view` except for the subtrees in `pieces`. Takes ownership of the view.
   */
  restore(root: Uint8Array, view: StateView, pieces: Restored['pieces']): void {
    this.#offeredKeys = view.size;
    this.#views.restore({ root: toByteString(root), view, pieces });
  }

  /** Returns a piece of an offered or kept state, as a peer would get it. */
  piece(root: Uint8Array, path: Path): ByteString | undefined {
    return this.#views.piece(toByteString(root), path)?.bytes;
  }

  /** Finds an offered state. It may be released as soon as the caller yields. */
  offered(root: Uint8Array): StateReader | undefined {
    return this.#views.find(toByteString(root));
  }

  /** Like `offered`, but also leases the state under `name`, as if a peer of that name were fetching it. */
  lend(name: string, root: Uint8Array): StateReader | undefined {
    this.#views.lease(name, toByteString(root));
    return this.offered(root);
  }

  /**
   * Downloads a trusted state from peers into the store, and resolves to the target that was reached. From the first
   * write until then the store is marked `partial`, and nobody else may commit.
   * @throws QuorumcastError ERR_ABORTED, ERR_CLOSED, and the errors of the store. A later call resumes where this one
   * stopped.
   */
  fetch<Target extends FetchTarget>(options: FetchOptions<Target>): Promise<Target> {
    const writer = new PartialWriter(this.#options.store);
    return this.#withClient(options.signal, (client) =>
      this.#follow(client, writer, options).finally(() => writer.settle()),
    );
  }

  /**
   * Lists up to `limit` keys in which `base` differs from another state, and writes nothing. The root may come from a
   * faulty member. The list is not `complete` if more keys differ, or if the state is still incomplete after one turn
   * of each peer.
   * @throws QuorumcastError ERR_ABORTED, ERR_CLOSED, ERR_STORAGE_CORRUPT
   */
  diff({
    root,
    peers,
    base,
    limit,
    signal,
  }: DiffOptions): Promise<{ keys: Difference[]; complete: boolean }> {
    return this.#withClient(signal, async (client) => {
      const walk = new TrieWalk(base, toByteString(root));
      const keys: Difference[] = [];
      for (const peer of peers) {
        if (walk.isComplete || keys.length > limit || client.next([peer]) === undefined) continue;
        for await (const differences of client.turn(walk, peer)) if (keys.push(...differences) > limit) break;
      }
      keys.sort((a, b) => (a.key < b.key ? -1 : 1));
      return { keys: keys.slice(0, limit), complete: keys.length <= limit && walk.isComplete };
    });
  }

  /** Ends fetches and comparisons, and releases all views. Call it before the store is closed. Idempotent. */
  close(): void {
    this.#isClosed = true;
    for (const client of this.#clients) client.stop(closed());
    this.#server.close();
    this.#views.close();
    this.#channel.close();
  }

  async #follow<Target extends FetchTarget>(
    client: TransferClient,
    writer: PartialWriter,
    { target, onProgress }: FetchOptions<Target>,
  ): Promise<Target> {
    const { store } = this.#options;
    let walk: TrieWalk | undefined;
    let bytesBefore = 0;
    for (;;) {
      client.throwIfStopped();
      const seal = target();
      if (seal !== undefined) {
        const root = toByteString(seal.root);
        if (walk?.root !== root) {
          bytesBefore += walk?.bytes ?? 0;
          walk = new TrieWalk(store, root);
        }
        const peer = walk.isComplete ? undefined : client.next(seal.peers);
        if (peer !== undefined) {
          for await (const differences of client.turn(walk, peer)) {
            await writer.add(differences);
            onProgress?.({
              keys: walk.keys,
              keysTotal: walk.keysTotal ?? 0,
              bytes: bytesBefore + walk.bytes,
              peer,
            });
          }
        }
        await writer.flush();
        if (walk.isComplete) {
          assert(
            store.trie.head.hash === root,
            'after a complete state transfer, the root hash must equal the certified one',
          );
          await store.commit(new Map(), seal.meta);
          return seal;
        }
      }
      await client.pause(RETRY_MS);
    }
  }

  async #withClient<Result>(
    signal: Signal | undefined,
    work: (client: TransferClient) => Promise<Result>,
  ): Promise<Result> {
    if (this.#isClosed) throw closed();
    const { store, clock, onFault } = this.#options;
    const client = new TransferClient({ channel: this.#channel, clock, hash: store.trie.hash, onFault });
    const abort = (): void => {
      client.stop(
        new QuorumcastError('ERR_ABORTED', 'the transfer of the state was aborted', {
          cause: signal?.reason,
        }),
      );
    };
    if (signal?.aborted) abort();
    const unwatch = signal && onAbort(signal, abort);
    this.#clients.add(client);
    try {
      return await work(client);
    } finally {
      this.#clients.delete(client);
      unwatch?.();
    }
  }

  #receive(from: string, body: Uint8Array): void {
    const message = decodeMessage(body);
    if (message === 'unknown-version') return;
    if (message === 'malformed') {
      for (const client of this.#clients) client.interrupt(from);
      this.#options.onFault(from, 'malformed-transfer');
    } else if (message.kind === 'ask' || message.kind === 'done') this.#server.receive(from, message);
    else for (const client of this.#clients) client.receive(from, message);
  }
}

function closed(): QuorumcastError {
  return new QuorumcastError('ERR_CLOSED', 'the machine is closed, so the state transfer has stopped');
}
