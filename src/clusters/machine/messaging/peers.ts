import type { Channel } from '../../../node/channels.ts';
import { TokenBucket } from '../../../node/engine/token-bucket.ts';
import type { Node } from '../../../node/node.ts';
import {
  type Began,
  decodePeerMessage,
  encodePeerMessage,
  type PeerMessage,
  type ReplicaAnnouncement,
} from './peer-messages.ts';

/**
 * The rate limit for each peer, in units of cost a second. A request costs about one unit for each root or offer that
 * it asks for.
 */
const COST_PER_SECOND = 256;

type Hello = Extract<PeerMessage, { kind: 'hello' }>;

/**
 * The channel to the other replicas of one state machine. It limits the rate of each peer's messages, and remembers
 * each peer's last hello, the message in which a replica describes its state and outcome log. A hello is only a claim:
 * a faulty peer can send any.
 */
export class Peers {
  readonly #node: Node;
  readonly #name: string;
  readonly #channel: Channel;
  readonly #hellos = new Map<string, Hello>();
  readonly #budgets = new Map<string, TokenBucket>();
  #own: Hello;
  #lastId = 0;

  constructor(
    node: Node,
    name: string,
    runtime: string,
    receive: (from: string, message: PeerMessage) => void,
  ) {
    this.#node = node;
    this.#name = name;
    this.#own = { kind: 'hello', runtime };
    this.#channel = node.channels.open(`machine/${name}`, {
      linked: (peer) => {
        // Forget the peer's last hello on a new link: the peer may have restarted without this machine.
        this.#hellos.delete(peer);
        this.send(peer, { ...this.#own, asks: true });
      },
      receive: (from, body) => {
        const message = this.#admit(from, body);
        if (message?.kind === 'hello') this.#hellos.set(from, message);
        if (message?.kind === 'hello' && message.asks === true) this.send(from, this.#own);
        if (message !== undefined) receive(from, message);
      },
    });
  }

  #admit(from: string, body: Uint8Array): PeerMessage | undefined {
    const { clock } = this.#node.ports;
    const nowMs = (clock.rateMs ?? clock.nowMs)();
    const budget = this.#budgets.get(from) ?? new TokenBucket(COST_PER_SECOND);
    this.#budgets.set(from, budget);
    if (budget.isOver(nowMs)) return undefined;
    const message = decodePeerMessage(body);
    budget.spend(
      message?.kind === 'probe' ? 1 + message.sizes.length : message?.kind === 'want' ? 8 : 1,
      nowMs,
    );
    return message;
  }

  /** The other members of the present epoch. */
  get all(): readonly string[] {
    const { name, current } = this.#node;
    const { definition } = current;
    return definition.committee.ids.map((id) => definition.member(id).name).filter((other) => other !== name);
  }

  /** The connected members that have announced an outcome log whose starting index (`base`) satisfies `fits`. */
  withLog(fits: (base: number, began: Began) => boolean): readonly string[] {
    return this.#channel.peers().filter((peer) => {
      const { base, began } = this.#hellos.get(peer) ?? {};
      return base !== undefined && fits(base, began);
    });
  }

  /** The connected members that say that they have never had a state that was in use. They need not run the machine. */
  get withoutState(): readonly string[] {
    return this.#channel
      .peers()
      .filter(
        (peer) =>
          this.#hellos.get(peer)?.isNew === true ||
          this.#node.inventory.of(peer)?.kept.includes(this.#name) === false,
      );
  }

  /**
   * The connected members that claim to have no outcome log (Merkle log of command results): those in `withoutState`,
   * and those whose state was imported from the file of an earlier release.
   */
  get withoutLog(): readonly string[] {
    const stateless = this.withoutState;
    return this.#channel
      .peers()
      .filter((peer) => stateless.includes(peer) || this.#hellos.get(peer)?.isImported === true);
  }

  /** The other members, except the connected ones that say that they have never had a state. */
  get mayHaveState(): readonly string[] {
    const connected = this.#channel.peers();
    return this.all.filter((peer) => !connected.includes(peer) || this.#hellos.get(peer)?.isNew !== true);
  }

  /** The members that run the machine, this one first, with their versions of Node.js. */
  get runtimes(): { readonly name: string; readonly runtime: string }[] {
    const others = this.all.flatMap((name) => {
      const hello = this.#hellos.get(name);
      return hello === undefined ? [] : [{ name, runtime: hello.runtime }];
    });
    return [{ name: this.#node.name, runtime: this.#own.runtime }, ...others];
  }

  /** Tells all peers which outcome log this member has from now on, if any. */
  announce(announcement: ReplicaAnnouncement): void {
    this.#own = { kind: 'hello', runtime: this.#own.runtime, ...announcement };
    this.sendAll(this.#own);
  }

  /** Returns an id for a new request. */
  newId(): number {
    this.#lastId += 1;
    return this.#lastId;
  }

  send(peer: string, message: PeerMessage): void {
    this.#channel.send(peer, encodePeerMessage(message));
  }

  sendAll(message: PeerMessage): void {
    const body = encodePeerMessage(message);
    for (const peer of this.#channel.peers()) this.#channel.send(peer, body);
  }

  close(): void {
    this.announce({});
    this.#channel.close();
  }
}
