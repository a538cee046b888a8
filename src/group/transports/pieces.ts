import { concatBytes } from '../../base/bytes.ts';
import {
  FIRST_PIECE,
  LAST_PIECE,
  PIECE_BYTES_MIN,
  PIECE_HEADER_BYTES,
  PIECED_BYTES_MAX,
} from '../../base/codec/lanes.ts';

/** Joins the pieces into which a relay cuts long envelopes. It holds at most one envelope for each of 256 lanes. */
export class Pieces {
  readonly #lanes = new Map<number, Uint8Array[]>();

  /** Returns the envelope that this piece completes. */
  add(piece: Uint8Array): Uint8Array | undefined {
    const [, lane = 0, flags = 0] = piece;
    const parts = flags & FIRST_PIECE ? [] : this.#lanes.get(lane);
    const part = piece.subarray(PIECE_HEADER_BYTES);
    this.#lanes.delete(lane);
    if (
      parts === undefined ||
      parts.reduce((sum, { length }) => sum + length, part.length) > PIECED_BYTES_MAX
    )
      return undefined;
    if (flags & LAST_PIECE) return concatBytes(...parts, part);
    if (part.length >= PIECE_BYTES_MIN) this.#lanes.set(lane, [...parts, part.slice()]);
    return undefined;
  }
}
