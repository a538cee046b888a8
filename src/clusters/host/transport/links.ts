import { performance } from 'node:perf_hooks';
import { clearInterval, clearTimeout, setInterval, setTimeout } from 'node:timers';
import type { TLSSocket } from 'node:tls';
import { assert } from '../../../base/assert.ts';
import { readU32 } from '../../../base/codec/byte-reader.ts';
import type { NodeId } from '../../../base/committee/committee.ts';
import { requireMember } from '../membership/definition/signatures.ts';
import { type Address, formatAddress } from '../platform/address.ts';
import { Acceptor } from './acceptor.ts';
import { Connection, type ConnectionOwner, type Ending, type LinkContext, type Role } from './connection.ts';
import { Dialler } from './dialler.ts';
import {
  LINK_LIMITS_DEFAULT,
  LINK_TIMES_DEFAULT,
  type LinksOptions,
  type LinkTimes,
  type Refusal,
} from './options.ts';
import { type LinkView, PeerRecord } from './peer-record.ts';
import { isRefusal, type RefusalReason } from './reasons.ts';

/** Longest and shortest time between two checks of the deadlines. */
const SWEEP_MS_MAX = 250;
const SWEEP_MS_MIN = 5;
/**
 * Frames of at least this length count as long: `isReceiving` reports them while they arrive, so that the member can
 * wait for the payload.
 */
const LONG_FRAME_BYTES = 16_384;
/** If this long passes between two periodic checks of the deadlines, the process itself was stalled. */
const STALL_MS = 1_000;

/**
 * The authenticated links of one member to all others. The member with the lower number dials. Frames arrive in order and at
 * most once. A broken link loses frames in flight, and members repeat what their peers still need.
 *
 * `open` listens and begins to dial, and broken links are dialled again until `close`. `send` takes frames only while
 * the link to that peer is up.
 */
export class Links {
  readonly #options: LinksOptions;
  readonly #context: LinkContext;
  /** The state of each peer, indexed by NodeId; undefined for this member. */
  readonly #records: readonly (PeerRecord | undefined)[];
  readonly #diallers = new Map<NodeId, Dialler>();
  readonly #connections = new Set<Connection>();
  readonly #sockets = new Set<TLSSocket>();
  readonly #refusals = new Map<RefusalReason, number>();
  #acceptor: Acceptor | undefined;
  #sweepTimer: NodeJS.Timeout | undefined;
  #sweptAt = performance.now();
  readonly #paused = new Set<NodeId>();
  #closed = false;
  #closing: Promise<void> | undefined;
  readonly #connectionOwner: ConnectionOwner = {
    onUp: (connection) => this.#onUp(connection),
    onDrain: ({ peer }) => {
      if (!this.#closed) this.#options.onDrain?.(peer);
    },
    onPings: ({ peer }) => {
      if (!this.#closed) this.#options.onPings?.(peer);
    },
    onEnd: (connection, ending) => this.#onEnd(connection, ending),
  };

  private constructor(options: LinksOptions) {
    const { cluster, claim, admit, receiver } = options;
    const self = requireMember(cluster, options.identity).id;
    const times = { ...LINK_TIMES_DEFAULT, ...options.times };
    const limits = { ...LINK_LIMITS_DEFAULT, ...options.limits };
    this.#options = options;
    this.#context = { cluster, self, claim, admit, receiver, limits, times };
    this.#records = cluster.members.map((member) =>
      member.id === self ? undefined : new PeerRecord(member),
    );
  }

  /**
   * Listens and begins to dial. Signatures of the definition must be checked before, by `requireSignatures`.
   * @throws QuorumcastError ERR_NOT_A_MEMBER, ERR_ADDRESS_IN_USE, ERR_LISTEN
   */
  static async open(options: LinksOptions): Promise<Links> {
    const links = new Links(options);
    await links.#open();
    return links;
  }

  /** The address on which this member actually listens. */
  get address(): Address {
    return this.#acceptor?.address ?? this.#options.listen;
  }

  /** The address on which this member actually listens, as HOST:PORT. */
  get listening(): string {
    return formatAddress(this.address);
  }

  /** Number of refused connections in both directions, by reason. */
  get refusals(): ReadonlyMap<RefusalReason, number> {
    return this.#refusals;
  }

  /**
   * Sends complete frames, kept by reference until they are written. All frames that are sent in one synchronous call leave
   * in one write. False if the link is not up, or its queue has just overflowed: then the link ends.
   */
  send(peer: NodeId, frames: Uint8Array): boolean {
    const link = this.#records[peer]?.link;
    return link?.send(frames, countFrames(frames)) ?? false;
  }

  /**
   * Ends the link in a later turn of the event loop, because the peer violated the protocol. `detail`: also sent to the peer.
   */
  drop(peer: NodeId, detail: string): void {
    this.#records[peer]?.link?.endSoon('malformed-frame', detail);
  }

  /**
   * Pauses or resumes reading from a peer, also on later links. The peer sends more than this member can handle, and is
   * slowed down by backpressure.
   */
  pause(peer: NodeId, paused: boolean): void {
    if (paused) this.#paused.add(peer);
    else this.#paused.delete(peer);
    this.#records[peer]?.link?.pause(paused);
  }

  /** Bytes queued for this peer. */
  queuedBytes(peer: NodeId): number {
    return this.#records[peer]?.link?.queuedBytes ?? 0;
  }

  /** Whether a long frame of this peer is incomplete. */
  isReceiving(peer: NodeId): boolean {
    return (this.#records[peer]?.link?.partialBytes ?? 0) >= LONG_FRAME_BYTES;
  }

  /** All other members, by NodeId. */
  peers(): readonly LinkView[] {
    return this.#records.flatMap((record) => (record === undefined ? [] : [record.view()]));
  }

  /** Closes everything within `timeoutMs`. Sends queued frames if peers accept them. Idempotent. */
  close(timeoutMs = 1_000): Promise<void> {
    this.#closing ??= this.#close(timeoutMs);
    return this.#closing;
  }

  async #open(): Promise<void> {
    const { cluster, identity, listen, isVisitsOnly = false } = this.#options;
    this.#acceptor = await Acceptor.open(listen, identity, this.#context, {
      onMember: (socket, peer) => (isVisitsOnly ? socket.destroy() : this.#onMember(socket, peer)),
      onRefused: (refusal) => this.#onRefused(refusal),
      onVisit: this.#options.onVisit,
    });
    for (const { id } of cluster.members) {
      if (isVisitsOnly || id <= this.#context.self) continue;
      const dialler = new Dialler(id, identity, this.#context, {
        onConnected: (socket, peer) => this.#connect(socket, peer, 'dialler'),
        onFailed: (peer, address, ending) => this.#onDialFailed(peer, address, ending),
        addressesOf: (peer) => this.#addressesOf(peer),
      });
      this.#diallers.set(id, dialler);
    }
    this.#sweepTimer = setInterval(() => this.#sweep(), sweepMs(this.#context.times));
  }

  async #close(timeoutMs: number): Promise<void> {
    this.#closed = true;
    clearInterval(this.#sweepTimer);
    for (const dialler of this.#diallers.values()) dialler.close();
    this.#acceptor?.close();
    const closed = [...this.#sockets].map(
      (socket) => new Promise<void>((resolve) => socket.once('close', () => resolve())),
    );
    const timer = setTimeout(() => {
      for (const socket of this.#sockets) socket.destroy();
    }, timeoutMs);
    for (const connection of [...this.#connections]) connection.finish(timeoutMs);
    await Promise.all(closed);
    clearTimeout(timer);
  }

  #addressesOf(peer: NodeId): readonly string[] {
    const member = this.#options.cluster.member(peer);
    return this.#options.addressOverrides?.get(member.name) ?? member.addresses;
  }

  #onMember(socket: TLSSocket, peer: NodeId): void {
    const record = this.#record(peer);
    record.joining?.end('replaced');
    record.joining = this.#connect(socket, peer, 'acceptor');
  }

  #connect(socket: TLSSocket, peer: NodeId, role: Role): Connection {
    this.#sockets.add(socket);
    socket.once('close', () => this.#sockets.delete(socket));
    const connection = new Connection(socket, peer, role, this.#context, this.#connectionOwner);
    this.#connections.add(connection);
    return connection;
  }

  #onUp(connection: Connection): void {
    if (this.#closed) return;
    const record = this.#record(connection.peer);
    if (record.joining === connection) record.joining = undefined;
    // The newest link replaces the others: the peer knows best which of its links are dead.
    record.link?.end('replaced');
    record.connected(connection);
    connection.pause(this.#paused.has(connection.peer));
    this.#options.onUp(connection.peer, connection.wireVersion);
  }

  #onEnd(connection: Connection, ending: Ending): void {
    this.#connections.delete(connection);
    const record = this.#record(connection.peer);
    if (record.joining === connection) record.joining = undefined;
    const wasUp = record.link === connection;
    const upMs = wasUp ? record.disconnected(connection) : 0;
    record.failed(ending);
    if (this.#closed) return;
    const { reason, detail, byPeer } = ending;
    if (isRefusal(reason) && !(byPeer && reason === 'shutting-down')) {
      this.#onRefused({
        direction: connection.role === 'dialler' ? 'outbound' : 'inbound',
        peer: connection.peer,
        address: connection.address,
        reason,
        detail,
        byPeer,
      });
    }
    if (wasUp) this.#options.onDown(connection.peer, reason, detail);
    if (connection.role === 'dialler') this.#diallers.get(connection.peer)?.again(upMs);
  }

  #onDialFailed(peer: NodeId, address: string, ending: Ending): void {
    const record = this.#record(peer);
    record.address = address;
    record.failed(ending);
    const { reason, detail, byPeer } = ending;
    if (isRefusal(reason) && reason !== 'timeout') {
      this.#onRefused({ direction: 'outbound', peer, address, reason, detail, byPeer });
    }
  }

  #onRefused(refusal: Refusal): void {
    this.#refusals.set(refusal.reason, (this.#refusals.get(refusal.reason) ?? 0) + 1);
    if (!this.#closed) this.#options.onRefused?.(refusal);
  }

  #sweep(): void {
    const now = performance.now();
    const lostMs = now - this.#sweptAt;
    this.#sweptAt = now;
    if (lostMs > STALL_MS) {
      // This process was stalled, so data that arrived meanwhile has not been read yet. Extend the deadlines, so that
      // peers are not blamed, and check them next time.
      for (const connection of this.#connections) connection.extendDeadlines(lostMs);
      return;
    }
    this.#acceptor?.sweep(now);
    for (const connection of [...this.#connections]) connection.sweep(now);
  }

  #record(peer: NodeId): PeerRecord {
    const record = this.#records[peer];
    assert(record !== undefined, 'a member must not open a link to itself');
    return record;
  }
}

function sweepMs(times: LinkTimes): number {
  const shortest = Math.min(times.handshakeMs, times.pingMs, times.idleMs, times.frameMs);
  return Math.min(SWEEP_MS_MAX, Math.max(SWEEP_MS_MIN, shortest / 4));
}

function countFrames(frames: Uint8Array): number {
  let count = 0;
  for (let at = 0; at < frames.length; at += 4 + readU32(frames, at)) count += 1;
  return count;
}
