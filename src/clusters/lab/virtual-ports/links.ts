import { FRAME_HEADER_BYTES } from '../../../base/codec/frame.ts';
import type { MemberMessage } from '../../../base/codec/message.ts';
import type { NodeId } from '../../../base/committee/committee.ts';

/** Frames that left together, and are handed over together. */
export interface Packet {
  readonly frames: readonly PacketFrame[];
  readonly bytes: number;
  /** The ids of the packet's messages, in order; empty unless the run is recorded. */
  readonly ids: readonly string[];
  /** The delivery priority that the schedule has assigned to this packet. Lower ranks tend to arrive first. */
  rank: number;
}

/** A frame without its head. */
export interface PacketFrame {
  readonly kind: number;
  readonly body: Uint8Array;
  /** The decoded messages; empty unless decoding was requested. */
  readonly messages: readonly MemberMessage[];
}

/** One direction of a link that is up. Packets arrive in order. */
export class Wire {
  readonly from: NodeId;
  readonly to: NodeId;
  readonly packets: Packet[] = [];
  bytes = 0;
  /** Whether everything sent on this wire is lost. */
  isLossy = false;
  /** Whether the receiver has paused reading. */
  isPaused: boolean;
  /** This wire's index in the list of wires that can deliver a packet; -1 if it cannot. */
  at = -1;

  constructor(from: NodeId, to: NodeId, isPaused: boolean) {
    this.from = from;
    this.to = to;
    this.isPaused = isPaused;
  }
}

/** All links that are up. A schedule sees them as the list of wires that can deliver, each with its first packet. */
export class VirtualLinks {
  readonly #n: number;
  /** The wires of the links that are up, at index `sender * n + receiver`. */
  readonly #wires: (Wire | undefined)[];
  readonly #busy: Wire[] = [];

  /** Creates the network of `n` members, with all links down. */
  constructor(n: number) {
    this.#n = n;
    this.#wires = new Array<Wire | undefined>(n * n).fill(undefined);
  }

  wire(from: NodeId, to: NodeId): Wire | undefined {
    return this.#wires[from * this.#n + to];
  }

  /** Brings up one direction. */
  open(from: NodeId, to: NodeId, isPaused: boolean): void {
    this.#wires[from * this.#n + to] = new Wire(from, to, isPaused);
  }

  /** Closes one direction of a link, and discards its packets in flight. */
  close(from: NodeId, to: NodeId): void {
    const wire = this.wire(from, to);
    if (wire === undefined) return;
    this.#wires[from * this.#n + to] = undefined;
    wire.packets.length = 0;
    this.#list(wire);
  }

  send(wire: Wire, packet: Packet): void {
    wire.packets.push(packet);
    wire.bytes += packet.bytes;
    if (wire.at < 0) this.#list(wire);
  }

  /** Removes and returns the oldest packet on this wire. */
  take(wire: Wire): Packet | undefined {
    const packet = wire.packets.shift();
    if (packet !== undefined) wire.bytes -= packet.bytes;
    if (wire.packets.length === 0) this.#list(wire);
    return packet;
  }

  pause(from: NodeId, to: NodeId, isPaused: boolean): void {
    const wire = this.wire(from, to);
    if (wire === undefined) return;
    wire.isPaused = isPaused;
    this.#list(wire);
  }

  get size(): number {
    return this.#busy.length;
  }

  at(index: number): Wire | undefined {
    return this.#busy[index];
  }

  rankAt(index: number): number {
    return this.#busy[index]?.packets[0]?.rank ?? 0;
  }

  least(): number {
    let least = 0;
    for (let index = 1; index < this.#busy.length; index += 1)
      if (this.rankAt(index) < this.rankAt(least)) least = index;
    return least;
  }

  rerank(rank: (from: NodeId, to: NodeId) => number): void {
    for (const wire of this.#wires)
      if (wire !== undefined) for (const packet of wire.packets) packet.rank = rank(wire.from, wire.to);
  }

  /** Keeps a wire in the list exactly while it can deliver a packet. */
  #list(wire: Wire): void {
    const isBusy = wire.packets.length > 0 && !wire.isPaused;
    if (isBusy === wire.at >= 0) return;
    if (isBusy) {
      wire.at = this.#busy.length;
      this.#busy.push(wire);
      return;
    }
    const last = this.#busy.pop();
    if (last !== undefined && last !== wire) {
      this.#busy[wire.at] = last;
      last.at = wire.at;
    }
    wire.at = -1;
  }
}

const NO_MESSAGES: readonly MemberMessage[] = [];

/** Splits the bytes of one send into frames, without decoding them. */
export function framesIn(bytes: Uint8Array): readonly PacketFrame[] {
  const frames: PacketFrame[] = [];
  for (let at = 0, end = 0; at < bytes.length; at = end) {
    end = at + 4 + lengthAt(bytes, at);
    const body = bytes.subarray(at + FRAME_HEADER_BYTES, end);
    frames.push({ kind: bytes[at + 5] ?? 0, body, messages: NO_MESSAGES });
  }
  return frames;
}

/** The length of the frame that begins at `at`, without its own four bytes. */
function lengthAt(bytes: Uint8Array, at: number): number {
  const high = ((bytes[at] ?? 0) << 8) | (bytes[at + 1] ?? 0);
  return high * 65_536 + (((bytes[at + 2] ?? 0) << 8) | (bytes[at + 3] ?? 0));
}
