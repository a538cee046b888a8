import type { ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import { Trigger } from '../../../../base/signal.ts';
import { FairPool, takePlace } from '../fair-pool.ts';

/** One open connection of a listener. */
export interface Connection {
  readonly closed: Trigger;
  /** The number of requests without a complete response; undefined before the first request. */
  requests: number | undefined;
  /**
   * How many of the open `requests` are admitted reads. A connection with such a request does not count against the
   * connection limit for commands, because reads have a limit of their own.
   */
  reads: number;
  /**
   * Whether the rate-limit token for opening this connection was refunded. That happens at most once, when a read on
   * the connection has been charged instead.
   */
  isRefunded?: boolean;
}

/** The connections of one kind of peer. */
interface Group {
  readonly pools: readonly FairPool[];
  /** The open connections, oldest first, each with the function that frees its place. */
  readonly places: Map<Socket, () => void>;
}

/** Limits the connections per address and in total. Configured proxies have a separate pool. */
export class Connections {
  readonly #perAddress: number;
  readonly #direct: Group;
  readonly #proxied: Group;
  readonly #states = new WeakMap<Socket, Connection>();
  readonly #byAddress = new Map<string, Set<Socket>>();

  /** Every connection also takes one of `descriptors`. If these are few, proxies keep three quarters of them. */
  constructor(total: number, perAddress: number, descriptors: FairPool, hasProxies: boolean) {
    const { max } = descriptors;
    const group = (size: number): Group => ({ pools: [new FairPool(size), descriptors], places: new Map() });
    this.#perAddress = perAddress;
    this.#direct = group(hasProxies ? Math.min(total, Math.max(max / 4, max - total)) : total);
    this.#proxied = group(total);
  }

  of(socket: Socket): Connection {
    const known = this.#states.get(socket);
    if (known !== undefined) return known;
    const connection = { closed: new Trigger(), requests: undefined, reads: 0 };
    socket.once('close', () => connection.closed.fire(undefined));
    this.#states.set(socket, connection);
    return connection;
  }

  /** Keeps a connection from counting as idle until this response has ended. */
  countRequest(socket: Socket, outgoing: ServerResponse): Connection {
    const connection = this.of(socket);
    connection.requests = (connection.requests ?? 0) + 1;
    outgoing.once('close', () => {
      connection.requests = (connection.requests ?? 1) - 1;
    });
    return connection;
  }

  /** Admits a connection from a configured proxy. Returns false if the proxies' pool has no room. */
  addProxy(address: string, socket: Socket): boolean {
    return this.#place(this.#proxied, address, socket);
  }

  /** Returns false if the connection exceeds a limit. An address at its limit first loses an idle keep-alive connection. */
  add(address: string, socket: Socket): boolean {
    const sockets = this.#byAddress.get(address) ?? new Set();
    const counted =
      sockets.size < this.#perAddress ? [] : [...sockets].filter((other) => this.of(other).reads === 0);
    if (counted.length >= this.#perAddress) {
      const idle = counted.find((other) => this.#states.get(other)?.requests === 0);
      if (idle === undefined) return false;
      sockets.delete(idle.destroy());
    }
    this.#byAddress.set(address, sockets.add(socket));
    socket.once('close', () => {
      if (sockets.delete(socket) && sockets.size === 0) this.#byAddress.delete(address);
    });
    return this.#place(this.#direct, address, socket);
  }

  /** If no address holds enough to lose a connection, the oldest idle one makes room. */
  #place({ pools, places }: Group, address: string, socket: Socket): boolean {
    const release =
      takePlace(pools, address, socket) ?? (this.#closeIdle(places) && takePlace(pools, address, socket));
    if (!release) return false;
    places.set(socket, release);
    socket.once('close', () => places.delete(socket));
    return true;
  }

  #closeIdle(places: Group['places']): boolean {
    for (const [socket, release] of places) {
      if (socket.destroyed || this.#states.get(socket)?.requests !== 0) continue;
      release();
      socket.destroy();
      return true;
    }
    return false;
  }
}
