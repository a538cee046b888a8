import type { LookupFunction } from 'node:net';
import { clearTimeout, setTimeout } from 'node:timers';
import { connect, type TLSSocket } from 'node:tls';
import type { NodeId } from '../../../base/committee/committee.ts';
import type { Identity } from '../membership/identity/identity.ts';
import { type Address, parseAddress } from '../platform/address.ts';
import type { Ending, LinkContext } from './connection.ts';
import { SYSTEM_NAMES } from './name-resolver.ts';
import { type DownReason, reasonOfSocketError } from './reasons.ts';
import { ALPN_PROTOCOL, peerKey, tlsOptions } from './tls.ts';

/** Callbacks to the owner of a dialler. */
export interface DiallerOwner {
  /** The peer has proved its key. The callee owns the socket from here on. */
  onConnected(socket: TLSSocket, peer: NodeId): void;
  /** An attempt has failed before the peer proved its key. */
  onFailed(peer: NodeId, address: string, ending: Ending): void;
  /** HOST:PORT each, tried in turn. Called before every attempt. */
  addressesOf(peer: NodeId): readonly string[];
}

/** Dials one peer until it is connected, with random and growing delays up to a bound. Tries its addresses in turn. */
export class Dialler {
  readonly peer: NodeId;
  readonly #identity: Identity;
  readonly #context: LinkContext;
  readonly #owner: DiallerOwner;
  #attempts = 0;
  #failures = 0;
  #timer: NodeJS.Timeout | undefined;
  #socket: TLSSocket | undefined;
  #closed = false;

  constructor(peer: NodeId, identity: Identity, context: LinkContext, owner: DiallerOwner) {
    this.peer = peer;
    this.#identity = identity;
    this.#context = context;
    this.#owner = owner;
    this.#timer = setTimeout(() => this.#dial(), 0);
  }

  /** The connection has ended: dials again. `upMs`: how long the link was up. */
  again(upMs: number): void {
    if (upMs >= this.#context.times.steadyMs) this.#failures = 0;
    this.#retry();
  }

  close(): void {
    this.#closed = true;
    clearTimeout(this.#timer);
    this.#socket?.destroy();
  }

  #retry(): void {
    if (this.#closed) return;
    const { backoffMinMs, backoffMaxMs } = this.#context.times;
    // Full jitter: members that lost their links at the same time do not all reconnect at the same time.
    const boundMs = Math.min(backoffMaxMs, backoffMinMs * 2 ** Math.min(this.#failures, 16));
    this.#failures += 1;
    clearTimeout(this.#timer);
    this.#timer = setTimeout(() => this.#dial(), Math.random() * boundMs);
  }

  #dial(): void {
    const addresses = this.#owner.addressesOf(this.peer);
    const count = Math.max(1, addresses.length);
    const text = addresses[this.#attempts % count] ?? '';
    const round = Math.floor(this.#attempts / count);
    this.#attempts += 1;
    const address = parseAddress(text);
    if (address === undefined) {
      const detail = text === '' ? 'no address' : `"${text}" is not a valid address`;
      this.#fail(text, { reason: 'name-not-found', detail, byPeer: false });
      return;
    }
    const socket = connect({
      ...tlsOptions(this.#identity),
      ...dialOptions(address, { round, timeoutMs: this.#context.times.connectMs }),
      // Send and check no server name: the peer is authenticated by its key alone.
      servername: '',
      checkServerIdentity: () => undefined,
    });
    this.#await(socket, text);
  }

  /** Waits until the peer has proved its key, or the attempt has failed. */
  #await(socket: TLSSocket, address: string): void {
    this.#socket = socket;
    const settle = (ending: Ending | undefined): void => {
      clearTimeout(timer);
      socket.off('error', onError).off('close', onClose).off('secureConnect', onSecure);
      this.#socket = undefined;
      if (ending === undefined) {
        this.#owner.onConnected(socket, this.peer);
      } else {
        socket.on('error', () => undefined);
        socket.destroy();
        this.#fail(address, ending);
      }
    };
    const onError = (error: Error): void => settle({ ...reasonOfSocketError(error), byPeer: false });
    const onClose = (): void =>
      settle({ reason: 'ended', detail: 'during the TLS handshake', byPeer: false });
    const onSecure = (): void => settle(this.#checkPeerKey(socket));
    const timer = setTimeout(() => {
      settle({ reason: 'timeout', detail: 'no answer', byPeer: false });
    }, this.#context.times.connectMs);
    socket.on('error', onError).on('close', onClose).on('secureConnect', onSecure);
  }

  /** Checks the key of the other end. Returns the reason for refusing it; undefined if it is the expected peer. */
  #checkPeerKey(socket: TLSSocket): Ending | undefined {
    const { cluster, self } = this.#context;
    const refused = (reason: DownReason, detail: string): Ending => ({ reason, detail, byPeer: false });
    const key = peerKey(socket);
    if (key === 'none') return refused('no-certificate', '');
    const member = key === undefined ? undefined : cluster.memberWithKey(key);
    if (member === undefined) return refused('not-a-member', 'another key answers at this address');
    if (member.id === self)
      return refused('own-identity', 'this address leads to a member with the same key');
    if (member.id !== this.peer) return refused('wrong-member', `${member.name} answers at this address`);
    if (socket.alpnProtocol !== ALPN_PROTOCOL) return refused('wrong-version', 'no common ALPN protocol');
    return undefined;
  }

  #fail(address: string, ending: Ending): void {
    if (this.#closed) return;
    this.#owner.onFailed(this.peer, address, ending);
    this.#retry();
  }
}

/** A look-up may take this part of an attempt's time, so that it is reported before the attempt times out. */
const LOOKUP_PART = 0.9;

/** One attempt to reach a member. */
export interface Attempt {
  /** Number of earlier attempts at this address. Each attempt starts with another IP address of its host name. */
  readonly round: number;
  /** Time for TCP and TLS together. */
  readonly timeoutMs: number;
}

/**
 * Options for `connect`. A name may have several addresses; Node gives each a quarter of a second, too little for a distant
 * member. TCP takes one of the three round trips of a handshake, so it gets a third of the time.
 */
export function dialOptions({ host, port }: Address, attempt: Attempt, names = SYSTEM_NAMES) {
  const rotated: LookupFunction = (name, options, done) => {
    names.resolve(name, options, LOOKUP_PART * attempt.timeoutMs).then(
      (found) => {
        const first = attempt.round % found.length;
        const addresses = [...found.slice(first), ...found.slice(0, first)];
        const [one] = addresses;
        if (options.all === true || one === undefined) done(null, addresses);
        else done(null, one.address, one.family);
      },
      (error: Error) => done(error, []),
    );
  };
  return {
    host,
    port,
    lookup: rotated,
    autoSelectFamily: true,
    autoSelectFamilyAttemptTimeout: Math.max(250, Math.ceil(attempt.timeoutMs / 3)),
  } as const;
}
