import { assert } from '../../../../base/assert.ts';
import { COMMAND_GRACE_MS } from '../../../../proof/signed-command.ts';
import type { ByteString } from '../../../../proof/trie/byte-string.ts';
import { decodeKey } from '../../../../proof/trie/key.ts';
import type { Guard, MachinePlatform } from '../model/platform.ts';
import { ownKey } from '../state/own-keys.ts';
import type { PendingState } from '../state/pending.ts';
import { createFingerprinter, IdIndex } from './id-index.ts';

/** The remembered outcome of a signed command. */
export interface KnownId {
  /** The first `DIGEST_DIGITS` digits of a digest of the command's expiry, version and JSON. */
  readonly command: string;
  readonly accepted: boolean;
  /** The JSON of the result, or the code of the refusal. */
  readonly output: string;
}

/**
 * The length of a slot, which identifies a command: the leading hexadecimal digits of the digest of client key and id.
 */
export const SLOT_DIGITS = 32;
/**
 * The length of a command digest. It is longer than a slot, because a client that found two commands with the same
 * digest would get a receipt for the command that was never applied.
 */
export const DIGEST_DIGITS = 48;

/** Ids that expire within the same span of this length are stored and forgotten together. */
const SPAN_MS = 16_000;
/**
 * The length of the pieces in which ids are stored. It is short because every seal rewrites the last
 * piece of each group of ids that has grown.
 */
const PIECE_LENGTH = 4_096;
/** The number of pieces that are read from the state at once when it is opened. */
const PAGE_PIECES = 256;
/** What a line counts towards its relay's share, besides its characters. The value must be the same at all members. */
const LINE_BYTES = 100;
const STATUS_AT = SLOT_DIGITS + DIGEST_DIGITS;
const IDS = 'client-ids';

/**
 * The ids of client commands that expire in the same `SPAN_MS` interval. They are stored as the lines of one text,
 * which is split across several keys of the state.
 */
class Span {
  readonly number: number;
  /** The offsets of the lines in the text, by the fingerprints of their slots. */
  readonly index = new IdIndex();
  /** The length of the lines that are in `index`, with their line feeds. */
  length = 0;
  /** The bytes that the lines count, by relaying member. */
  readonly bytes = new Map<string, number>();
  /** The span's text is stored in pieces of `PIECE_LENGTH`. `pieces` counts the full ones; `tail` is the rest. */
  pieces = 0;
  tail = '';
  isSaved = true;

  constructor(number: number) {
    this.number = number;
  }
}

/**
 * Remembers the ids of client commands with their outcomes. They are stored in the state; memory holds only an index.
 *
 * An id is always kept until its grace period ends, because forgetting it earlier would let a relay replay the command.
 * The caller must therefore bound the memory, by turning away commands from a relay whose `bytesOf` is too large. Call
 * `save` before the state is frozen.
 */
export class IdMemory {
  readonly #state: PendingState;
  readonly #guard: Guard;
  readonly #fingerprintOf: (slot: string) => number;
  readonly #spans = new Map<number, Span>();
  readonly #bytes = new Map<string, number>();

  constructor(state: PendingState, platform: MachinePlatform) {
    this.#state = state;
    this.#guard = platform.guard;
    this.#fingerprintOf = createFingerprinter(platform);
    // The part of the current line that has been read. The last piece of a span ends with a whole line.
    let line = '';
    for (const [number, piece] of storedPieces(state)) {
      const span = this.#spanOf(number);
      if (piece.length === PIECE_LENGTH) span.pieces += 1;
      else span.tail = piece;
      let start = 0;
      for (let end = piece.indexOf('\n'); end >= 0; end = piece.indexOf('\n', start)) {
        line += piece.slice(start, end);
        this.#index(span, line, line.slice(STATUS_AT + 1, line.indexOf(' ')), line.length);
        line = '';
        start = end + 1;
      }
      line += piece.slice(start);
    }
  }

  /** Returns the bytes that the ids relayed by this member count towards its share. */
  bytesOf(relay: string): number {
    return this.#bytes.get(relay) ?? 0;
  }

  /** Returns the digest of the command that is remembered in this slot, without reading its result. */
  commandOf(slot: string): string | undefined {
    return this.#lineOf(slot, STATUS_AT)?.slice(SLOT_DIGITS, STATUS_AT);
  }

  get(slot: string): KnownId | undefined {
    const line = this.#lineOf(slot, Number.POSITIVE_INFINITY);
    if (line === undefined) return undefined;
    return {
      command: line.slice(SLOT_DIGITS, STATUS_AT),
      accepted: line[STATUS_AT] === '+',
      output: line.slice(line.indexOf(' ') + 1),
    };
  }

  /**
   * Remembers the outcome of a client's command. Returns the length stored, which counts as work towards the next seal.
   */
  add(slot: string, expires: number, relay: string, { command, accepted, output }: KnownId): number {
    const number = Math.floor(expires / SPAN_MS);
    const span = this.#spanOf(number);
    // `join` makes a copy. A substring would keep its whole source string in memory.
    const line = [slot, command, accepted ? '+' : '-', relay, ' ', output].join('');
    this.#index(span, slot, relay, line.length);
    span.tail += `${line}\n`;
    span.isSaved = false;
    for (; span.tail.length >= PIECE_LENGTH; span.tail = span.tail.slice(PIECE_LENGTH))
      this.#write(number, span.pieces++, span.tail.slice(0, PIECE_LENGTH));
    return line.length;
  }

  /** Forgets each group of command ids (`Span`) whose ids all expired at least `COMMAND_GRACE_MS` ago. */
  forget(now: number): void {
    for (const [number, span] of this.#spans) {
      if (now < (number + 1) * SPAN_MS + COMMAND_GRACE_MS) continue;
      for (let piece = 0; piece <= span.pieces; piece += 1) this.#write(number, piece, undefined);
      for (const [relay, bytes] of span.bytes) count(this.#bytes, relay, -bytes);
      this.#spans.delete(number);
    }
  }

  /** Writes the incomplete last piece of each changed span to the pending state. */
  save(): void {
    for (const [number, span] of this.#spans) {
      if (!span.isSaved && span.tail !== '') this.#write(number, span.pieces, span.tail);
      span.isSaved = true;
    }
  }

  #spanOf(number: number): Span {
    const span = this.#spans.get(number) ?? new Span(number);
    this.#spans.set(number, span);
    return span;
  }

  /** Indexes the next line of a span. Only the leading digits of `slot` are read. */
  #index(span: Span, slot: string, relay: string, length: number): void {
    span.index.add(this.#fingerprintOf(slot), span.length);
    span.length += length + 1;
    count(span.bytes, relay, LINE_BYTES + length);
    count(this.#bytes, relay, LINE_BYTES + length);
  }

  /** Returns the line of a slot. A line that is longer than `length` may be cut anywhere after that. */
  #lineOf(slot: string, length: number): string | undefined {
    const fingerprint = this.#fingerprintOf(slot);
    for (const span of this.#spans.values())
      for (let at = span.index.find(fingerprint); at >= 0; at = span.index.find(fingerprint, at)) {
        const line = this.#lineAt(span, at, length);
        if (line.startsWith(slot)) return line;
      }
    return undefined;
  }

  #lineAt(span: Span, offset: number, length: number): string {
    let line = '';
    while (line.length < length) {
      const at = offset + line.length;
      const rest = this.#read(span, Math.floor(at / PIECE_LENGTH)).slice(at % PIECE_LENGTH);
      const end = rest.indexOf('\n');
      if (end >= 0) return line + rest.slice(0, end);
      assert(rest !== '', 'the state holds every full piece of ids');
      line += rest;
    }
    return line;
  }

  #read(span: Span, piece: number): string {
    if (piece === span.pieces) return span.tail;
    // Suspend the determinism guard, because the store may need a clock.
    const { lifted } = this.#guard;
    this.#guard.lifted = true;
    try {
      return JSON.parse(this.#state.get(ownKey(IDS, span.number, piece)) ?? '""');
    } finally {
      this.#guard.lifted = lifted;
    }
  }

  #write(span: number, piece: number, text: string | undefined): void {
    this.#state.set(ownKey(IDS, span, piece), text === undefined ? undefined : JSON.stringify(text));
  }
}

/** Yields the stored pieces in order, each with the number of its span. */
function* storedPieces(state: PendingState): Generator<[number, string]> {
  let after: ByteString | undefined;
  do {
    const page = state.range({ prefix: ownKey(IDS), after, limit: PAGE_PIECES });
    for (const [key, json] of page) yield [Number(decodeKey(key)[1]), JSON.parse(json)];
    after = page[PAGE_PIECES - 1]?.[0];
  } while (after !== undefined);
}

function count(counts: Map<string, number>, relay: string, bytes: number): void {
  const sum = (counts.get(relay) ?? 0) + bytes;
  if (sum === 0) counts.delete(relay);
  else counts.set(relay, sum);
}
