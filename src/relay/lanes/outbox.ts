/**
 * What waits at the relay for one reader, in *lanes*. The line has only a short queue, so the outbox decides what goes next.
 *
 * Invariants:
 * - Shares that wait get equal parts of the line, however many lanes each has. So do the lanes of a share.
 * - The packets of a lane keep their order.
 * - When too much waits, the longest lane of the largest share loses its newest packet.
 */

import {
  FIRST_PIECE,
  LAST_PIECE,
  MARKER,
  MARKER_BYTES,
  PIECE,
  PIECE_HEADER_BYTES,
  PIECED_BYTES_MAX,
} from '../../base/codec/lanes.ts';
import { LINE_OVERHEAD_BYTES, LineWindow } from './line-window.ts';

/** What a packet takes in memory, besides its length. */
const MEMORY_OVERHEAD_BYTES = 256;
/** A piece names its lane in one byte. */
const LANES_MAX = 256;

/** The share of all senders whose keys the reader does not know. */
export const STRANGERS = -1;

/** Where a packet waits. A lane can outlive its sender, so `lane` must keep nothing else in memory. */
export interface Source {
  readonly share: number;
  /** Differs between shares too. */
  readonly lane: string | object;
}

interface Share {
  lanes: number;
  bytes: number;
}

interface Lane {
  readonly id: Source['lane'];
  readonly share: Share;
  /** Its number in pieces. */
  readonly slot: number;
  readonly packets: Uint8Array[];
  bytes: number;
  /** How much of the first packet has left, and how much will have after the next piece. */
  at: number;
  end: number;
  /** When that piece is due on the outbox's clock, which counts the bytes that a share has had. */
  due: number;
}

export class Outbox {
  /** What waits, with its overhead. */
  bytes = 0;
  readonly #window: LineWindow;
  readonly #lanes = new Map<Source['lane'], Lane>();
  readonly #shares = new Map<number, Share>();
  readonly #freeSlots: number[] = [];
  #clock = 0;

  /** Sends the first marker. */
  constructor(send: (message: Uint8Array) => void, nowMs: () => number) {
    this.#window = new LineWindow(send, nowMs);
  }

  /** Sends or queues an envelope. Returns false if any packet was dropped, so that at most `bytesMax` wait. */
  add(source: Source, envelope: Uint8Array, bytesMax: number): boolean {
    this.#window.offer(envelope.length, source.share === STRANGERS);
    if (this.#lanes.size === 0 && this.#window.hasRoom && envelope.length <= this.#window.pieceBytes) {
      this.#window.write(envelope);
      return true;
    }
    const known = this.#lanes.get(source.lane);
    const isCrowded = known === undefined && this.#lanes.size === LANES_MAX;
    if (isCrowded) this.#remove(this.#longestBy('lanes'));
    const lane = known ?? this.#open(source);
    lane.packets.push(envelope);
    this.#count(lane, envelope.length + MEMORY_OVERHEAD_BYTES);
    if (known === undefined) this.#schedule(lane);
    this.#pump();
    const isOver = this.bytes > bytesMax;
    while (this.bytes > bytesMax) {
      const longest = this.#longestBy('bytes');
      this.#forget(longest, longest.packets.pop() as Uint8Array);
    }
    // A view would keep alive the whole buffer in which it arrived. Junk that was dropped at once needs no copy.
    if (lane.packets.at(-1) === envelope) lane.packets.splice(-1, 1, new Uint8Array(envelope));
    return !isOver && !isCrowded;
  }

  /** Call it with the packet of each probe. Returns whether that is a returned marker, which gets no response. */
  onProbe(packet: Uint8Array): boolean {
    const isMarker = packet[0] === MARKER && packet.length === MARKER_BYTES;
    if (isMarker) this.#window.onMarker(packet);
    else this.#window.markIfFull();
    this.#pump();
    return isMarker;
  }

  #pump(): void {
    while (this.#lanes.size > 0 && this.#window.hasRoom) {
      const lane = this.#first((one, other) => one.due < other.due);
      const packet = lane.packets[0] as Uint8Array;
      this.#clock = lane.due;
      // The window may have shrunk since the piece was scheduled.
      lane.end = Math.min(lane.end, this.#endOfPiece(lane));
      this.#window.write(lane.end - lane.at === packet.length ? packet : pieceOf(lane, packet));
      lane.at = lane.end % packet.length;
      if (lane.at === 0) this.#forget(lane, lane.packets.shift() as Uint8Array);
      if (lane.packets.length > 0) this.#schedule(lane);
    }
  }

  #schedule(lane: Lane): void {
    lane.end = this.#endOfPiece(lane);
    lane.due = this.#clock + lane.share.lanes * (lane.end - lane.at + LINE_OVERHEAD_BYTES);
  }

  #endOfPiece({ packets, at }: Lane): number {
    const { length } = packets[0] as Uint8Array;
    return length > PIECED_BYTES_MAX ? length : Math.min(length, at + this.#window.pieceBytes);
  }

  #open(source: Source): Lane {
    const share = this.#shares.get(source.share) ?? { lanes: 0, bytes: 0 };
    const slot = this.#freeSlots.pop() ?? this.#lanes.size;
    const lane = { id: source.lane, share, slot, packets: [], bytes: 0, at: 0, end: 0, due: 0 };
    share.lanes += 1;
    this.#shares.set(source.share, share);
    this.#lanes.set(lane.id, lane);
    return lane;
  }

  /** Accounts for a packet that has been taken from its lane. */
  #forget(lane: Lane, { length }: Uint8Array): void {
    this.#count(lane, -length - MEMORY_OVERHEAD_BYTES);
    if (lane.packets.length === 0) this.#remove(lane);
  }

  #remove(lane: Lane): void {
    this.#count(lane, -lane.bytes);
    lane.share.lanes -= 1;
    this.#freeSlots.push(lane.slot);
    this.#lanes.delete(lane.id);
  }

  #count(lane: Lane, bytes: number): void {
    lane.bytes += bytes;
    lane.share.bytes += bytes;
    this.bytes += bytes;
  }

  /** The longest lane of the share that has the most of something. */
  #longestBy(measure: keyof Share): Lane {
    return this.#first(
      (one, other) => (one.share[measure] - other.share[measure] || one.bytes - other.bytes) > 0,
    );
  }

  /** There must be a lane. */
  #first(precedes: (one: Lane, other: Lane) => boolean): Lane {
    let first: Lane | undefined;
    for (const lane of this.#lanes.values()) if (first === undefined || precedes(lane, first)) first = lane;
    return first as Lane;
  }
}

function pieceOf({ slot, at, end }: Lane, packet: Uint8Array): Uint8Array {
  const piece = new Uint8Array(PIECE_HEADER_BYTES + end - at);
  piece.set([PIECE, slot, (at === 0 ? FIRST_PIECE : 0) + (end === packet.length ? LAST_PIECE : 0)]);
  piece.set(packet.subarray(at, end), PIECE_HEADER_BYTES);
  return piece;
}
