import { bytesEqual } from '../base/bytes.ts';
import type { NodeId } from '../base/committee/committee.ts';
import type { Prng } from '../base/prng.ts';
import { QuorumcastError } from '../base/quorumcast-error.ts';
import type { ClusterDefinition } from '../clusters/host/membership/definition/definition.ts';
import { VirtualEndpoint } from '../clusters/lab/virtual-ports/endpoint.ts';
import { framesIn } from '../clusters/lab/virtual-ports/links.ts';
import type { VisitHandler, VisitPort } from '../clusters/member/epochs/internals.ts';
import type { LinkPort } from '../node/ports.ts';

/** The longest time that bytes take from one member to another. */
const DELAY_MS_MAX = 20;

/** The links of one process in one epoch. */
interface Listener {
  readonly cluster: ClusterDefinition;
  readonly endpoint: VirtualEndpoint;
  readonly isVisitsOnly: boolean;
  /** By peer: the bytes in flight to it, while the link is up. */
  readonly wires: Map<NodeId, Wire>;
}

interface Wire {
  readonly to: Listener;
  readonly packets: { readonly bytes: Uint8Array; readonly atMs: number }[];
  /** Whether one end has dropped the link. */
  isDropped: boolean;
}

/** Tampers with traffic: returns the byte strings to send over the link instead of `bytes`. */
export type Bend = (
  bytes: Uint8Array,
  from: string,
  to: string,
  epoch: ClusterDefinition,
) => readonly Uint8Array[];

/** A network in virtual time on which members find each other by name. As over TLS, only members of the same epoch connect. */
export class VirtualNetwork {
  readonly #prng: Prng;
  readonly #nowMs: () => number;
  readonly #onSend: (bytes: Uint8Array) => void;
  readonly #bend: Bend;
  readonly #listeners = new Map<string, Listener>();
  readonly #visitHandlers = new Map<string, VisitHandler>();
  /** The pending visits, which arrive at the next `deliver`. */
  readonly #visits: (() => void)[] = [];
  /** The members on the far side of a partition. They reach only each other. */
  readonly partitioned = new Set<string>();
  /** Tampers with the answer to a visit. Returning undefined drops the answer. */
  bendVisit: (answer: Uint8Array, from: string, to: string, question: Uint8Array) => Uint8Array | undefined =
    (answer) => answer;

  constructor(
    prng: Prng,
    nowMs: () => number,
    onSend: (bytes: Uint8Array) => void,
    bend: Bend = (bytes) => [bytes],
  ) {
    this.#bend = bend;
    this.#prng = prng;
    this.#nowMs = nowMs;
    this.#onSend = onSend;
  }

  /** Returns the links of the member of this name. */
  portOf(name: string): LinkPort<ClusterDefinition> {
    return {
      open: (cluster, events) => {
        this.unplug(name);
        const self = cluster.memberNamed(name)?.id ?? cluster.committee.member(0);
        const wires = new Map<NodeId, Wire>();
        const endpoint = new VirtualEndpoint(cluster, self, events, {
          nowMs: this.#nowMs,
          send: (peer, bytes) => {
            const wire = wires.get(peer);
            if (wire === undefined || !endpoint.isOpen) return false;
            for (const bent of this.#bend(bytes, name, cluster.member(peer).name, cluster))
              this.#put(wire, bent);
            return true;
          },
          queuedBytes: (peer) =>
            wires.get(peer)?.packets.reduce((sum, { bytes }) => sum + bytes.length, 0) ?? 0,
          drop: (peer) => {
            const wire = wires.get(peer);
            if (wire !== undefined) wire.isDropped = true;
          },
          // Nothing to do for `pause` and `close`: the next `deliver` reads both from the endpoint.
          pause: () => undefined,
          close: () => undefined,
        });
        this.#listeners.set(name, { cluster, endpoint, wires, isVisitsOnly: events.isVisitsOnly === true });
        return endpoint;
      },
    };
  }

  /**
   * Returns the port through which the named member sends and answers visits. As over
   * TLS, a member answers as long as it listens, whatever its epoch.
   */
  visitsOf(name: string): VisitPort {
    return {
      serve: (handler) => void this.#visitHandlers.set(name, handler),
      ask: async ({ name: called }, { publicKey }, question) => {
        await new Promise<void>((arrive) => void this.#visits.push(arrive));
        const isListening =
          this.#listeners.get(called)?.endpoint.isOpen === true && this.#reaches(name, called);
        const answer = isListening
          ? await this.#visitHandlers.get(called)?.(publicKey, question, name)
          : undefined;
        const bent = answer && this.bendVisit(answer, called, name, question);
        if (bent !== undefined) return bent;
        throw new QuorumcastError('ERR_UNREACHABLE', `${called} does not answer`, { retryable: true });
      },
    };
  }

  #reaches(from: string, to: string): boolean {
    return this.partitioned.has(from) === this.partitioned.has(to);
  }

  /** Sends bytes over a member's link, bypassing its node. They are lost if the link is down. */
  inject(bytes: Uint8Array, from: string, to: string): void {
    const listener = this.#listeners.get(from);
    const peer = listener?.cluster.memberNamed(to)?.id;
    const wire = peer === undefined ? undefined : listener?.wires.get(peer);
    if (wire !== undefined) this.#put(wire, bytes);
  }

  #put({ packets }: Wire, bytes: Uint8Array): void {
    this.#onSend(bytes);
    packets.push({ bytes: bytes.slice(), atMs: this.#nowMs() + this.#prng.below(DELAY_MS_MAX) });
  }

  /** Disconnects a member whose process has ended. */
  unplug(name: string): void {
    this.#listeners.get(name)?.endpoint.kill();
    this.#listeners.delete(name);
  }

  /** Hands over what has arrived by now, and ends the links that are broken. */
  deliver(): void {
    for (const arrive of this.#visits.splice(0)) arrive();
    for (const [name, { cluster, endpoint, wires }] of this.#listeners) {
      for (const [peer, { to, packets, isDropped }] of wires) {
        const isCut = this.partitioned.size > 0 && !this.#reaches(name, cluster.member(peer).name);
        if (isDropped || isCut || !endpoint.isOpen || !to.endpoint.isOpen) {
          wires.delete(peer);
          to.wires.delete(endpoint.self);
          endpoint.down(peer, 'ended');
          to.endpoint.down(endpoint.self, 'ended');
          continue;
        }
        if (packets.length === 0 || to.endpoint.paused.has(endpoint.self)) continue;
        for (let next = packets[0]; next !== undefined && next.atMs <= this.#nowMs(); next = packets[0]) {
          packets.shift();
          to.endpoint.receive(endpoint.self, framesIn(next.bytes));
        }
        if (packets.length === 0) endpoint.drained(peer);
      }
    }
  }

  /** Every member dials the peers to which it has no link. */
  dial(): void {
    for (const [name, here] of this.#listeners) {
      for (const { id: peer, name: called } of here.cluster.members) {
        if (called === name || here.wires.has(peer) || !here.endpoint.isOpen || here.isVisitsOnly) continue;
        const there = this.#listeners.get(called);
        if (there?.endpoint.isOpen !== true || there.isVisitsOnly || !this.#reaches(name, called))
          here.endpoint.down(peer, 'connection-refused');
        else if (there.cluster.memberNamed(name) === undefined)
          here.endpoint.refused(peer, 'not-a-member', true);
        else if (!bytesEqual(there.cluster.digest, here.cluster.digest))
          here.endpoint.refused(peer, 'wrong-epoch', true);
        else if (!there.wires.has(here.endpoint.self)) shakeHands(here, there);
      }
    }
  }
}

function shakeHands(one: Listener, other: Listener): void {
  const bothWays = [
    [one, other],
    [other, one],
  ] as const;
  for (const [{ endpoint: here }, { endpoint: there }] of bothWays) {
    const admission = here.admit(there) ?? 'ended';
    if (admission === 'ok') continue;
    here.refused(there.self, admission, false);
    there.refused(here.self, admission, true);
    return;
  }
  for (const [here, to] of bothWays) here.wires.set(to.endpoint.self, { to, packets: [], isDropped: false });
  for (const [here, there] of bothWays) here.endpoint.up(there.endpoint.self);
}
