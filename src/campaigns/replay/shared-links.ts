import { bytesEqual } from '../../base/bytes.ts';
import { LOG_ID_BYTES } from '../../base/codec/handshake.ts';
import type { NodeId } from '../../base/committee/committee.ts';
import type { ClusterDefinition } from '../../clusters/host/membership/definition/definition.ts';
import { VirtualEndpoint } from '../../clusters/lab/virtual-ports/endpoint.ts';
import type { LinkEvents, LinkPort, NodeLinks } from '../../node/ports.ts';

/** The liar always shows this log, so that peers notice neither a second copy nor a restored disk. */
const CLAIM = { logId: new Uint8Array(LOG_ID_BYTES).fill(1), position: 1 };

interface Copy {
  readonly cluster: ClusterDefinition;
  readonly endpoint: VirtualEndpoint;
  /** The peers that this copy takes to be connected. */
  readonly linked: Set<NodeId>;
}

export interface SharedLinksOptions {
  readonly name: string;
  readonly port: LinkPort<ClusterDefinition>;
  readonly nowMs: () => number;
  /** Gets what a copy sends to a connected peer. Nothing leaves unless it calls `send`. */
  readonly onSend: (copy: number, peer: NodeId, frames: Uint8Array) => void;
}

/**
 * The links of one key, shared by the copies of a node that run with it. Each copy hears all peers. The links stay open
 * while no copy runs.
 */
export class SharedLinks {
  /** The epoch of the links. */
  cluster: ClusterDefinition | undefined;
  readonly #options: SharedLinksOptions;
  readonly #copies = new Map<number, Copy>();
  readonly #connected = new Set<NodeId>();
  #links: NodeLinks | undefined;

  constructor(options: SharedLinksOptions) {
    this.#options = options;
  }

  /** The epoch in which this copy has opened its links; undefined if it has none open. */
  clusterOf(number: number): ClusterDefinition | undefined {
    const copy = this.#copies.get(number);
    return copy?.endpoint.isOpen === true ? copy.cluster : undefined;
  }

  portOf(number: number): LinkPort<ClusterDefinition> {
    const { name, nowMs, onSend } = this.#options;
    return {
      open: (cluster, events) => {
        this.unplug(number);
        const linked = new Set<NodeId>();
        const self = cluster.memberNamed(name)?.id ?? cluster.committee.member(0);
        const endpoint = new VirtualEndpoint(cluster, self, events, {
          nowMs,
          send: (peer, frames) => {
            if (linked.has(peer) && endpoint.isOpen) onSend(number, peer, frames);
            return linked.has(peer);
          },
          queuedBytes: () => 0,
          drop: (peer, reason) => (linked.has(peer) ? this.#links?.drop(peer, reason) : undefined),
          pause: () => undefined,
          close: () => undefined,
        });
        this.#copies.set(number, { cluster, endpoint, linked });
        return endpoint;
      },
    };
  }

  unplug(number: number): void {
    this.#copies.get(number)?.endpoint.kill();
    this.#copies.delete(number);
  }

  send(peer: NodeId, frames: Uint8Array): boolean {
    return this.#links?.send(peer, frames) ?? false;
  }

  /** Keeps the links open in this epoch, and connects the copies that are in it. Call it in every step. */
  step(cluster: ClusterDefinition): void {
    if (this.cluster === undefined || !bytesEqual(this.cluster.digest, cluster.digest)) {
      for (const peer of this.#connected) this.#onDown(peer);
      this.cluster = cluster;
      this.#links = this.#options.port.open(cluster, this.#events) as NodeLinks;
    }
    // A peer repeats what a new process needs only on a new link.
    for (const { linked } of this.#present())
      for (const peer of this.#connected) if (!linked.has(peer)) this.#links?.drop(peer, 'restarted');
  }

  /** The copies that are in the epoch of the links. */
  #present(): Copy[] {
    const digest = this.cluster?.digest ?? new Uint8Array(0);
    return [...this.#copies.values()].filter(
      ({ cluster, endpoint }) => endpoint.isOpen && bytesEqual(cluster.digest, digest),
    );
  }

  #onDown(peer: NodeId): void {
    this.#connected.delete(peer);
    for (const { endpoint, linked } of this.#copies.values())
      if (linked.delete(peer)) endpoint.down(peer, 'ended');
  }

  readonly #events: LinkEvents = {
    claim: () => CLAIM,
    admit: () => 'ok',
    onUp: (peer) => {
      this.#connected.add(peer);
      for (const { endpoint, linked } of this.#present()) {
        linked.add(peer);
        endpoint.up(peer);
      }
    },
    onDown: (peer) => this.#onDown(peer),
    onDrain: (peer) => {
      for (const { endpoint, linked } of this.#copies.values()) if (linked.has(peer)) endpoint.drained(peer);
    },
    receiver: {
      frame: (from, body, kind) => {
        for (const { endpoint, linked } of this.#copies.values())
          if (linked.has(from)) endpoint.receive(from, [{ kind, body: body.slice(), messages: [] }]);
      },
    },
  };
}
