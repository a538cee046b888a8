import { WIRE_VERSION_MAX } from '../../../base/codec/frame.ts';
import type { NodeId } from '../../../base/committee/committee.ts';
import type { Members } from '../../../node/calls/members.ts';
import type { LinkState } from '../../../node/calls/status.ts';
import type { Transport } from '../../../node/engine/driver.ts';
import type { Admission } from '../../../node/engine/peer-logs.ts';
import type { LinkEvents, NodeLinks } from '../../../node/ports.ts';
import type { PacketFrame } from './links.ts';

/** What a virtual network does for one member. */
export interface VirtualWires extends Pick<Transport, 'send' | 'queuedBytes' | 'drop' | 'pause'> {
  readonly nowMs: () => number;
  /** The member has closed its links. */
  readonly close: () => void;
}

interface Peer {
  readonly connected: boolean;
  readonly atMs: number;
  readonly reason: string | undefined;
}

/** One member's end of a virtual network: the links that its node sees, and the calls by which the network reaches the node. */
export class VirtualEndpoint implements NodeLinks {
  readonly listening = '';
  readonly refusals = new Map<string, number>();
  readonly cluster: Members;
  readonly self: NodeId;
  readonly send: NodeLinks['send'];
  readonly queuedBytes: NodeLinks['queuedBytes'];
  readonly drop: NodeLinks['drop'];
  /** The peers from which this member has paused reading. */
  readonly paused = new Set<NodeId>();
  readonly #wires: VirtualWires;
  readonly #peers = new Map<NodeId, Peer>();
  /** The node's handlers for link events. Undefined once this endpoint is closed. */
  #events: LinkEvents | undefined;

  constructor(cluster: Members, self: NodeId, events: LinkEvents, wires: VirtualWires) {
    this.cluster = cluster;
    this.self = self;
    this.#events = events;
    this.#wires = wires;
    this.send = wires.send;
    this.queuedBytes = wires.queuedBytes;
    this.drop = wires.drop;
    for (const id of cluster.committee.ids) if (id !== self) this.#note(id, false, undefined);
  }

  get isOpen(): boolean {
    return this.#events !== undefined;
  }

  isReceiving(): boolean {
    return false;
  }

  pause(peer: NodeId, isPaused: boolean): void {
    if (isPaused) this.paused.add(peer);
    else this.paused.delete(peer);
    this.#wires.pause(peer, isPaused);
  }

  peers(): readonly LinkState[] {
    return Array.from(this.#peers, ([id, { connected, atMs, reason }]) => ({
      member: this.cluster.member(id),
      connected,
      sinceMs: this.#wires.nowMs() - atMs,
      lastFailure: reason === undefined ? undefined : { reason, detail: '' },
      address: '',
      reconnects: 0,
      rttMs: undefined,
      queuedBytes: 0,
      sentBytes: 0,
      receivedBytes: 0,
    }));
  }

  async close(): Promise<void> {
    if (!this.isOpen) return;
    this.kill();
    this.#wires.close();
  }

  /** Marks the process as ended, so that the node receives no more events. */
  kill(): void {
    this.#events = undefined;
  }

  /**
   * Checks the log position that the other end reports, as in a handshake. Returns undefined if either end is closed.
   */
  admit(other: VirtualEndpoint): Admission | undefined {
    const claim = other.#events?.claim();
    return claim && this.#events?.admit(other.self, claim.logId, claim.position);
  }

  up(peer: NodeId): void {
    this.#note(peer, true, undefined);
    this.#events?.onUp(peer, WIRE_VERSION_MAX);
  }

  /** The link to a peer is down, or stays down, for this reason. */
  down(peer: NodeId, reason: string): void {
    const wasUp = this.#peers.get(peer)?.connected === true;
    this.#note(peer, false, reason);
    if (wasUp) this.#events?.onDown(peer, reason, '');
  }

  /** A handshake has failed. */
  refused(peer: NodeId, reason: string, byPeer: boolean): void {
    this.down(peer, reason);
    this.refusals.set(reason, (this.refusals.get(reason) ?? 0) + 1);
    this.#events?.onRefused?.({ peer, address: '', reason, detail: '', byPeer });
  }

  receive(from: NodeId, frames: readonly PacketFrame[]): void {
    for (const { body, kind } of frames) this.#events?.receiver.frame(from, body, kind);
  }

  /** Everything that was sent to this peer has arrived. */
  drained(peer: NodeId): void {
    this.#events?.onDrain?.(peer);
  }

  #note(peer: NodeId, connected: boolean, reason: string | undefined): void {
    const before = this.#peers.get(peer);
    const atMs = before?.connected === connected ? before.atMs : this.#wires.nowMs();
    this.#peers.set(peer, { connected, atMs, reason });
  }
}
