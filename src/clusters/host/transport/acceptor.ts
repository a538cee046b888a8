import { once } from 'node:events';
import { createServer as createPlainServer, type Socket } from 'node:net';
import { performance } from 'node:perf_hooks';
import { clearTimeout, setTimeout } from 'node:timers';
import { createServer, type Server, type TLSSocket } from 'node:tls';
import { encodeHandshake, type RejectReason } from '../../../base/codec/handshake.ts';
import type { NodeId } from '../../../base/committee/committee.ts';
import { codeOf, isBytes } from '../../../base/realm.ts';
import { QuorumcastError } from '../../../host/platform/errors.ts';
import type { Identity } from '../membership/identity/identity.ts';
import { type Address, endOf, formatAddress, listenHost, networkOf } from '../platform/address.ts';
import type { LinkContext } from './connection.ts';
import type { LinkLimits, LinksOptions, Refusal } from './options.ts';
import { type RefusalReason, reasonOfTlsError } from './reasons.ts';
import { ALPN_PROTOCOL, peerKey, tlsOptions } from './tls.ts';
import { ALPN_VISIT, answerVisit } from './visit.ts';

/** Callbacks to the owner of an acceptor. */
export interface AcceptorOwner {
  /**
   * Called when a peer has connected and proved its key. Of two members, the one with the lower id dials. The callee
   * owns the socket from here on.
   */
  onMember(socket: TLSSocket, peer: NodeId): void;
  onRefused(refusal: Refusal): void;
  readonly onVisit?: LinksOptions['onVisit'];
}

/** Number of ports to try when looking for a free one. */
const PORTS_TRIED = 20;

/** Listens, and accepts connections of members that prove their key and may dial this one. */
export class Acceptor {
  readonly #server: Server;
  readonly #context: LinkContext;
  readonly #owner: AcceptorOwner;
  readonly #pending: PendingConnections;

  private constructor(server: Server, context: LinkContext, owner: AcceptorOwner) {
    this.#server = server;
    this.#context = context;
    this.#owner = owner;
    this.#pending = new PendingConnections(context.limits, (address, reason) => {
      this.#report(address, reason, '');
    });
    server.on('connection', (socket: Socket) => this.#pending.add(socket, performance.now()));
    server.on('tlsClientError', (error, socket) => {
      const address = this.#pending.addressOf(socket);
      if (address !== undefined) this.#report(address, reasonOfTlsError(error), codeOf(error));
      socket.destroy();
    });
    server.on('secureConnection', (socket) => this.#onSecure(socket));
  }

  /** @throws QuorumcastError ERR_ADDRESS_IN_USE, ERR_LISTEN */
  static async open(
    listen: Address,
    identity: Identity,
    context: LinkContext,
    owner: AcceptorOwner,
  ): Promise<Acceptor> {
    const ALPNProtocols = [ALPN_PROTOCOL, ALPN_VISIT];
    const server = createServer({ ...tlsOptions(identity), ALPNProtocols, requestCert: true });
    const acceptor = new Acceptor(server, context, owner);
    try {
      server.listen({ host: listenHost(listen.host), port: listen.port });
      await once(server, 'listening');
    } catch (cause) {
      throw await describeListenError(listen, cause);
    }
    // Later errors concern a single `accept`, such as a lack of file descriptors.
    server.on('error', (error) => acceptor.#report('', 'too-many-connections', codeOf(error)));
    return acceptor;
  }

  /** The address on which the server actually listens. */
  get address(): Address {
    const address = this.#server.address();
    if (address === null || typeof address === 'string') return { host: '', port: 0 };
    return { host: address.address, port: address.port };
  }

  /** Number of connections that are not authenticated yet. */
  get pending(): number {
    return this.#pending.size;
  }

  /** Drops connections whose handshake has timed out. Call it regularly, with `performance.now()`. */
  sweep(now: number): void {
    this.#pending.sweep(now, this.#context.times.handshakeMs);
  }

  /** Stops listening and drops connections that are not authenticated yet. */
  close(): void {
    this.#server.close();
    this.#pending.close();
  }

  #onSecure(socket: TLSSocket): void {
    if (!this.#pending.has(socket)) {
      socket.destroy();
      return;
    }
    const key = socket.alpnProtocol === ALPN_VISIT && peerKey(socket);
    if (isBytes(key)) {
      // A visitor (a non-member with one request) stays among the pending connections, so their limits and deadline
      // apply to it.
      this.#pending.settle(socket);
      const network = networkOf(socket.remoteAddress ?? '');
      answerVisit(socket, (question) => this.#owner.onVisit?.(key, question, network));
      return;
    }
    const member = this.#memberOf(socket);
    const reason = this.#judge(socket, member);
    if (reason !== undefined || member === undefined) {
      this.#refuse(socket, reason ?? 'not-a-member', member);
    } else {
      this.#pending.release(socket);
      this.#owner.onMember(socket, member);
    }
  }

  /** The member that has proved its key on this socket; undefined if none has. */
  #memberOf(socket: TLSSocket): NodeId | undefined {
    const key = peerKey(socket);
    return isBytes(key) ? this.#context.cluster.memberWithKey(key)?.id : undefined;
  }

  #judge(socket: TLSSocket, member: NodeId | undefined): RejectReason | undefined {
    const { self } = this.#context;
    if (peerKey(socket) === 'none') return 'no-certificate';
    if (member === undefined) return 'not-a-member';
    if (member === self) return 'own-identity';
    if (socket.isSessionReused()) return 'resumed-session';
    if (socket.alpnProtocol !== ALPN_PROTOCOL) return 'wrong-version';
    return member > self ? 'wrong-direction' : undefined;
  }

  /** Sends the reason for the refusal, and closes the connection. Ignores everything it receives. */
  #refuse(socket: TLSSocket, reason: RejectReason, peer: NodeId | undefined): void {
    this.#report(endOf(socket), reason, '', peer);
    this.#pending.settle(socket);
    socket.on('error', () => socket.destroy());
    socket.resume();
    socket.end(encodeHandshake({ kind: 'reject', reason, detail: '' }));
    const timer = setTimeout(() => socket.destroy(), this.#context.times.lingerMs);
    socket.once('close', () => clearTimeout(timer));
  }

  #report(address: string, reason: RefusalReason, detail: string, peer?: NodeId): void {
    this.#owner.onRefused({
      direction: 'inbound',
      ...(peer === undefined ? {} : { peer }),
      address,
      reason,
      detail,
      byPeer: false,
    });
  }
}

/** Turns the system's error of `listen` into ERR_ADDRESS_IN_USE or ERR_LISTEN. */
export async function describeListenError(listen: Address, cause: unknown): Promise<QuorumcastError> {
  const code = codeOf(cause);
  const where = formatAddress(listen);
  if (code !== 'EADDRINUSE') {
    return new QuorumcastError('ERR_LISTEN', `cannot listen on ${where}: ${code || String(cause)}`, {
      hint: HINTS[code] ?? 'check the listen address',
      cause,
    });
  }
  const free = await freePortAfter(listen);
  const other = free === undefined ? 'choose another port' : `port ${free} is free`;
  return new QuorumcastError('ERR_ADDRESS_IN_USE', `port ${listen.port} on ${listen.host} is in use`, {
    hint: `another program listens there, perhaps this member itself; ${other}`,
    retryable: true,
    cause,
  });
}

const HINTS: Readonly<Record<string, string>> = {
  EADDRNOTAVAIL: 'this machine has no such address; [::] listens on all of its addresses',
  EACCES: 'ports below 1024 need a privilege: use a higher one',
  ENOTFOUND: 'the name is unknown here: listen on an IP address',
};

async function freePortAfter(listen: Address): Promise<number | undefined> {
  for (let port = listen.port + 1; port <= Math.min(65_535, listen.port + PORTS_TRIED); port += 1) {
    const server = createPlainServer();
    try {
      server.listen({ host: listenHost(listen.host), port });
      await once(server, 'listening');
      server.close();
      return port;
    } catch {
      // This port is taken, too.
    }
  }
  return undefined;
}

interface Pending {
  readonly socket: Socket;
  readonly address: string;
  /** The network of the client. */
  readonly host: string;
  readonly sinceMs: number;
  /** Whether the outcome of the handshake has already been reported. */
  settled: boolean;
}

/**
 * Connections that are not authenticated yet: bounded in total and per address. When the limit is reached, the connection
 * that has been silent longest is dropped, from the address that has most. So strangers cannot keep a member out, however
 * many connections they open.
 */
class PendingConnections {
  readonly #limits: LinkLimits;
  readonly #onRefused: (address: string, reason: RefusalReason) => void;
  /** By the other end's address and port; in order of arrival. */
  readonly #entries = new Map<string, Pending>();

  constructor(limits: LinkLimits, onRefused: (address: string, reason: RefusalReason) => void) {
    this.#limits = limits;
    this.#onRefused = onRefused;
  }

  get size(): number {
    return this.#entries.size;
  }

  add(socket: Socket, now: number): void {
    const { remoteAddress } = socket;
    if (remoteAddress === undefined) {
      socket.destroy();
      return;
    }
    const address = endOf(socket);
    const host = networkOf(remoteAddress);
    const entry: Pending = { socket, address, host, sinceMs: now, settled: false };
    this.#makeRoom(host);
    this.#entries.set(address, entry);
    socket.once('close', () => {
      if (this.#entries.get(address) === entry) this.#entries.delete(address);
    });
  }

  has(socket: Socket): boolean {
    return this.#find(socket) !== undefined;
  }

  /**
   * Returns the remote address of a connection whose outcome has not been reported yet, and marks the outcome as
   * reported.
   */
  addressOf(socket: Socket): string | undefined {
    const entry = this.#find(socket);
    if (entry === undefined || entry.settled) return undefined;
    entry.settled = true;
    return entry.address;
  }

  /**
   * Marks a connection's outcome as reported. The connection still counts as pending until it closes, but is evicted
   * first.
   */
  settle(socket: Socket): void {
    const entry = this.#find(socket);
    if (entry !== undefined) entry.settled = true;
  }

  /** Stops tracking a connection that has authenticated as a member. */
  release(socket: Socket): void {
    this.#entries.delete(endOf(socket));
  }

  /** Drops connections that are older than `maxMs`. */
  sweep(now: number, maxMs: number): void {
    for (const entry of this.#entries.values()) {
      if (now - entry.sinceMs < maxMs) return;
      this.#drop(entry, 'timeout');
    }
  }

  close(): void {
    for (const { socket } of this.#entries.values()) socket.destroy();
    this.#entries.clear();
  }

  #find(socket: Socket): Pending | undefined {
    return this.#entries.get(endOf(socket));
  }

  #makeRoom(host: string): void {
    const fromHost = [...this.#entries.values()].filter((entry) => entry.host === host);
    if (fromHost.length >= this.#limits.pendingPerAddressMax) {
      this.#dropOneOf(fromHost);
    } else if (this.#entries.size >= this.#limits.pendingMax) {
      this.#dropOneOf(this.#fromBusiestHost());
    }
  }

  #fromBusiestHost(): readonly Pending[] {
    const byHost = new Map<string, Pending[]>();
    let busiest: readonly Pending[] = [];
    for (const entry of this.#entries.values()) {
      const group = byHost.get(entry.host) ?? [];
      group.push(entry);
      byHost.set(entry.host, group);
      if (group.length > busiest.length) busiest = group;
    }
    return busiest;
  }

  /** Evicts one of `entries`, which must be non-empty and in order of arrival. */
  #dropOneOf(entries: readonly Pending[]): void {
    const judged = entries.find(({ settled }) => settled);
    const silent = entries.find(({ socket }) => socket.bytesRead === 0);
    const victim = judged ?? silent ?? entries[0];
    if (victim !== undefined) this.#drop(victim, 'too-many-connections');
  }

  #drop(entry: Pending, reason: RefusalReason): void {
    this.#entries.delete(entry.address);
    if (!entry.settled) this.#onRefused(entry.address, reason);
    entry.settled = true;
    entry.socket.destroy();
  }
}
