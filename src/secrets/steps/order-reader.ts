/**
 * Reads the broadcasts of the protocol from a group's deliveries and its order, once for all its games. It runs only while a game does, and the next game
 * continues where it has stopped.
 */

import { bytesToHex, utf8ToBytes } from '@noble/hashes/utils.js';
import type { JoinedGroup } from '../../group.ts';
import { VERSION } from '../crypto/hash.ts';
import { split } from '../crypto/lists.ts';
import { TAG_BYTES } from './checked.ts';
import { closedError, type Session } from './session.ts';

export const PIECE: Uint8Array = utf8ToBytes(`\0${VERSION} piece `);
export const NOTE: Uint8Array = utf8ToBytes(`\0${VERSION} note `);
/** How much of a step's id is in the header of a piece, between `PIECE` and two bytes for the piece's number. */
export const ID_BYTES = 16;
const HEADER_BYTES = PIECE.length + ID_BYTES + 2;

/** A piece that is delivered, and has no place in the order yet. */
interface EarlyPiece {
  readonly bytes: Uint8Array;
}

interface OrderedPiece extends EarlyPiece {
  readonly index: number;
}

export type Piece = EarlyPiece | OrderedPiece;

/** The time for which games read without a break. */
interface Run {
  readonly stop: AbortController;
  games: number;
  failure?: unknown;
}

const startsWith = (payload: Uint8Array, prefix: Uint8Array): boolean =>
  prefix.every((byte, at) => payload[at] === byte);

const nameOf = (sender: string, header: Uint8Array): string => `${sender} ${bytesToHex(header)}`;

/** By the promise `closed`, which all copies of a group share. */
const readers = new WeakMap<object, OrderReader>();

export class OrderReader {
  /** The tags in this member's own notes, in hexadecimal. */
  readonly notedTags = new Set<string>();
  /** The index of the last broadcast that has been read in the order. */
  index = -1;
  /** Each member's quota limits what a liar can put here. */
  readonly #pieces = new Map<string, Piece>();
  readonly #cursors: { ordered?: string; deliveries?: string } = {};
  #run: Run | undefined;
  #waiting: (() => void)[] = [];

  /** The reader of a game's group. It reads at least until that game is over. */
  static of({ group, host: { signal } }: Session): OrderReader {
    const reader = readers.get(group.closed) ?? new OrderReader();
    readers.set(group.closed, reader);
    if (!signal.aborted) reader.#readUntil(signal, group);
    return reader;
  }

  /** Of two pieces with one sender and header, the first counts. The deliveries and the order both keep each sender's sequence. */
  piece(sender: string, header: Uint8Array): Piece | undefined {
    return this.#pieces.get(nameOf(sender, header));
  }

  /** Resolves when a further broadcast has been read, a game has ended, or reading has failed. The next call throws that failure. */
  async next(): Promise<void> {
    if (this.#run?.failure !== undefined) throw this.#run.failure;
    await new Promise<void>((resolve) => this.#waiting.push(resolve));
  }

  #readUntil(signal: AbortSignal, group: JoinedGroup): void {
    const run = this.#run ?? this.#start(group);
    this.#run = run;
    run.games += 1;
    signal.addEventListener('abort', () => {
      run.games -= 1;
      if (run.games === 0) {
        run.stop.abort();
        this.#run = undefined;
      }
      this.#wake();
    });
  }

  #start(group: JoinedGroup): Run {
    const run: Run = { stop: new AbortController(), games: 0 };
    void Promise.race([this.#readOrder(group, run.stop.signal), this.#readDeliveries(group, run.stop.signal)])
      .then(closedError, (error: unknown) => error)
      .then((error) => {
        run.failure = error;
        this.#wake();
      });
    return run;
  }

  async #readOrder(group: JoinedGroup, signal: AbortSignal): Promise<void> {
    const from = this.#cursors.ordered;
    for await (const { senderName, payload, index, cursor } of group.ordered({
      signal,
      ...(from && { from }),
    })) {
      // The next run may have begun.
      if (signal.aborted) return;
      if (startsWith(payload, PIECE)) this.#keep(senderName, payload, index);
      this.index = index;
      this.#cursors.ordered = cursor;
      this.#wake();
    }
  }

  /** Notes come from here, so that a reload meets them as soon as their pieces. */
  async #readDeliveries(group: JoinedGroup, signal: AbortSignal): Promise<void> {
    const from = this.#cursors.deliveries;
    for await (const { senderName, payload, cursor } of group.deliveries({ signal, ...(from && { from }) })) {
      if (signal.aborted) return;
      if (startsWith(payload, PIECE)) this.#keep(senderName, payload);
      else if (senderName === group.name && startsWith(payload, NOTE))
        for (const tag of split(payload.subarray(NOTE.length), TAG_BYTES))
          this.notedTags.add(bytesToHex(tag));
      this.#cursors.deliveries = cursor;
      this.#wake();
    }
  }

  #keep(sender: string, payload: Uint8Array, index?: number): void {
    const name = nameOf(sender, payload.subarray(0, HEADER_BYTES));
    const piece = this.#pieces.get(name) ?? { bytes: Uint8Array.from(payload.subarray(HEADER_BYTES)) };
    this.#pieces.set(name, index === undefined || 'index' in piece ? piece : { ...piece, index });
  }

  #wake(): void {
    for (const wake of this.#waiting.splice(0)) wake();
  }
}
