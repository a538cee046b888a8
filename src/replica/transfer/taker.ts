import type { QuorumcastError } from '../../base/index.ts';
import type { Channel, NodeClock } from '../../runtime/index.ts';
import type { HashBytes } from '../../state/index.ts';
import type { Gone, Part } from './messages.ts';
import { LENIENCY_MAX, Source } from './source.ts';
import type { Difference, Walk } from './walk.ts';

/** How a peer has broken the rules of a transfer. */
export type TransferFault = 'malformed-transfer' | 'false-piece';

/** Options of `Taker`. */
export interface TakerOptions {
  readonly channel: Channel;
  readonly clock: NodeClock;
  readonly hash: HashBytes;
  readonly onFault: (peer: string, fault: TransferFault) => void;
}

/** Chooses the peers for one fetch or comparison, one at a time, and remembers how each of them did. */
export class Taker {
  readonly #options: TakerOptions;
  readonly #liars = new Set<string>();
  readonly #slow = new Set<string>();
  /**
   * The peers that were asked first or have sent pieces, the latest last. One that keeps dropping its view, or stalls until the
   * others have dropped theirs, thus leaves the next seal to another.
   */
  readonly #served = new Set<string>();
  #leniency = 0;
  #source: Source | undefined;
  #stopped: QuorumcastError | undefined;
  #wake: (() => void) | undefined;

  constructor(options: TakerOptions) {
    this.#options = options;
  }

  /**
   * Yields the differences of a walk with the peer that showed them, and lets other work run in between. Ends when the walk is
   * complete, or none of `peers` is left. @throws the reason of `stop`
   */
  async *run(walk: Walk, peers: readonly string[]): AsyncGenerator<[Difference[], peer: string]> {
    const { channel, clock, hash, onFault } = this.#options;
    const tried = new Set<string>();
    while (!walk.isComplete) {
      this.throwIfStopped();
      const peer = this.#choose(peers.filter((name) => !tried.has(name)));
      if (peer === undefined) return;
      if (tried.size === 0) this.#moveBack(peer);
      tried.add(peer);
      const source = new Source({ peer, root: walk.root, leniency: this.#leniency, channel, clock, hash });
      this.#source = source;
      try {
        const pieces = walk.differences(source);
        let step = await pieces.next();
        for (; !step.done; step = await pieces.next()) {
          this.#moveBack(peer);
          yield [step.value, peer];
          await new Promise<void>((resolve) => clock.soon(resolve));
          this.throwIfStopped();
        }
        if (step.value === 'slow') this.#slow.add(peer);
        if (step.value === 'false' && !this.#liars.has(peer)) {
          this.#liars.add(peer);
          onFault(peer, 'false-piece');
        }
      } finally {
        source.end('stopped');
        this.#source = undefined;
      }
    }
  }

  /** Gives slow peers another chance, on easier terms: the fault may be this member's link. */
  relent(): void {
    if (this.#slow.size > 0) this.#leniency = Math.min(this.#leniency + 1, LENIENCY_MAX);
    this.#slow.clear();
  }

  /** Tells whether one of these peers has not yet lied or been slow. */
  trustsOneOf(peers: readonly string[]): boolean {
    return this.#choose(peers) !== undefined;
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

  /** Asks this peer no more. */
  distrust(peer: string): void {
    this.#liars.add(peer);
    if (this.#source?.peer === peer) this.#source.end('false');
  }

  stop(reason: QuorumcastError): void {
    this.#stopped ??= reason;
    this.#source?.end('stopped');
    this.#wake?.();
  }

  throwIfStopped(): void {
    if (this.#stopped !== undefined) throw this.#stopped;
  }

  #moveBack(peer: string): void {
    this.#served.delete(peer);
    this.#served.add(peer);
  }

  #choose(peers: readonly string[]): string | undefined {
    const connected = this.#options.channel.peers();
    const served = [...this.#served];
    return peers
      .filter((peer) => connected.includes(peer) && !this.#liars.has(peer) && !this.#slow.has(peer))
      .sort((a, b) => served.indexOf(a) - served.indexOf(b))[0];
  }
}
