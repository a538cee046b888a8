import type { QuorumcastError } from '../../../base/quorumcast-error.ts';
import type { Channel } from '../../../node/channels.ts';
import type { NodeClock } from '../../../node/clock.ts';
import type { HashBytes } from '../../../proof/trie/byte-string.ts';
import type { Gone, Part } from './messages.ts';
import { Source } from './source.ts';
import type { Difference, TrieWalk } from './walk.ts';

/**
 * How long a peer may keep the client waiting in its first turn. This doubles after each turn that times out, up to
 * `PATIENCE_MS_MAX`.
 */
const PATIENCE_MS = 3_000;
const PATIENCE_MS_MAX = 30 * 60_000;

/** The ways in which a peer can violate the transfer protocol. */
export type TransferFault = 'malformed-transfer' | 'false-piece';

/** Options of `TransferClient`. */
export interface TransferClientOptions {
  readonly channel: Channel;
  readonly clock: NodeClock;
  readonly hash: HashBytes;
  readonly onFault: (peer: string, fault: TransferFault) => void;
}

/**
 * Requests pieces from peers for one fetch or comparison, one peer at a time. Call `next` to choose a peer, then `turn`
 * to read from it, and repeat until the walk is complete.
 *
 * No peer is ever excluded, and the timeout of a slow peer grows, so a correct peer eventually gets a turn that is long
 * enough. A faulty peer wastes only its own turns.
 */
export class TransferClient {
  readonly #options: TransferClientOptions;
  /** The time budget of each peer's next turn. The peer whose turn began most recently comes last. */
  readonly #patienceMs = new Map<string, number>();
  #source: Source | undefined;
  #stopped: QuorumcastError | undefined;
  #wake: (() => void) | undefined;

  constructor(options: TransferClientOptions) {
    this.#options = options;
  }

  /** Returns the connected peer among `peers` that has gone longest without a turn. */
  next(peers: readonly string[]): string | undefined {
    const connected = this.#options.channel.peers();
    const asked = [...this.#patienceMs.keys()];
    return peers
      .filter((peer) => connected.includes(peer))
      .sort((a, b) => asked.indexOf(a) - asked.indexOf(b))[0];
  }

  /**
   * Yields the differences that one peer shows, and lets other work run in between. Ends when the walk is complete, or the peer
   * fails. @throws the reason of `stop`
   */
  async *turn(walk: TrieWalk, peer: string): AsyncGenerator<Difference[]> {
    const { channel, clock, hash, onFault } = this.#options;
    const patienceMs = this.#patienceMs.get(peer) ?? PATIENCE_MS;
    this.#patienceMs.delete(peer);
    this.#patienceMs.set(peer, patienceMs);
    this.throwIfStopped();
    const source = new Source({ peer, root: walk.root, patienceMs, channel, clock, hash });
    this.#source = source;
    try {
      const pieces = walk.differences(source);
      let step = await pieces.next();
      for (; !step.done; step = await pieces.next()) {
        yield step.value;
        await new Promise<void>((resolve) => clock.soon(resolve));
        this.throwIfStopped();
      }
      this.throwIfStopped();
      if (step.value === 'slow') this.#patienceMs.set(peer, Math.min(2 * patienceMs, PATIENCE_MS_MAX));
      if (step.value === 'false') onFault(peer, 'false-piece');
    } finally {
      source.end('stopped');
      this.#source = undefined;
    }
  }

  /** @throws the reason of `stop` */
  async pause(ms: number): Promise<void> {
    this.throwIfStopped();
    await new Promise<void>((resolve) => {
      const cancel = this.#options.clock.after(ms, resolve);
      this.#wake = () => {
        cancel();
        resolve();
      };
    });
    this.throwIfStopped();
  }

  receive(from: string, message: Part | Gone): void {
    if (this.#source?.peer === from) this.#source.receive(message);
  }

  linked(peer: string): void {
    if (this.#source?.peer === peer) this.#source.repeat();
  }

  /** Ends the turn of this peer, if it has one. */
  interrupt(peer: string): void {
    if (this.#source?.peer === peer) this.#source.end('stopped');
  }

  stop(reason: QuorumcastError): void {
    this.#stopped ??= reason;
    this.#source?.end('stopped');
    this.#wake?.();
  }

  throwIfStopped(): void {
    if (this.#stopped !== undefined) throw this.#stopped;
  }
}
