import { assert } from '../../base/assert.ts';
import { ByteReader } from '../../base/codec/byte-reader.ts';
import { asDigest, type Digest } from '../../base/crypto/digest.ts';

const LENGTH_BYTES = 4;
const PAGE_BYTES = 16_384;
/** The index has the offset of one message in so many. */
const INDEX_STEP = 64;

/** A delivered message. `digest` is missing where digests are not kept. */
export interface Entry {
  readonly payload: Uint8Array;
  readonly digest: Digest | undefined;
}

/**
 * The last delivered messages of one sender, packed: for each the length of its payload, perhaps its digest, and the payload. A
 * PIECE has the same bytes, so all correct members have equal pieces, and count equal bytes for the same messages.
 *
 * The bytes lie in pages. An *offset* counts them from the stream's start, or from the last gap.
 */
export class KeptMessages {
  /** The instances `first <= instance < base` are here. */
  first = 1;
  base = 1;
  readonly #digestBytes: number;
  #pages: Uint8Array[] = [];
  /** The offsets of the first page, of `first` and of `base`. */
  #pagesAt = 0;
  #start = 0;
  #end = 0;
  /** The offsets of `#indexedFrom`, and of every `INDEX_STEP`th instance after it. */
  #index: number[] = [];
  #indexedFrom = 1;

  constructor(digestBytes: number) {
    this.#digestBytes = digestBytes;
  }

  get bytes(): number {
    return this.#end - this.#start;
  }

  /** The bytes that a message of this length takes. */
  costOf(payloadBytes: number): number {
    return LENGTH_BYTES + this.#digestBytes + payloadBytes;
  }

  /** Copies the message of the instance `base`. */
  append(payload: Uint8Array, digest: Digest | undefined): void {
    if ((this.base - this.#indexedFrom) % INDEX_STEP === 0) this.#index.push(this.#end);
    for (let at = 0; at < LENGTH_BYTES; at += 1) LENGTH[at] = payload.length >>> (24 - 8 * at);
    this.#write(LENGTH);
    if (this.#digestBytes > 0) {
      assert(digest !== undefined, 'where shards exist, each message must come with its digest');
      this.#write(digest);
    }
    this.#write(payload);
    this.base += 1;
  }

  /** Drops the messages below this instance. */
  dropBelow(instance: number): void {
    const first = Math.min(instance, this.base);
    if (first <= this.first) return;
    this.#start = this.#offsetOf(first);
    this.first = first;
    const pages = Math.floor((this.#start - this.#pagesAt) / PAGE_BYTES);
    this.#pages.splice(0, pages);
    this.#pagesAt += pages * PAGE_BYTES;
    const steps = Math.floor((first - this.#indexedFrom) / INDEX_STEP);
    this.#index.splice(0, steps);
    this.#indexedFrom += steps * INDEX_STEP;
  }

  /** Drops all, and goes on with this instance. */
  skipTo(instance: number): void {
    [this.first, this.base, this.#indexedFrom] = [instance, instance, instance];
    [this.#pagesAt, this.#start, this.#end] = [0, 0, 0];
    [this.#pages, this.#index] = [[], []];
  }

  /** The lowest instance that is here, and from which the messages take at most so many bytes. */
  firstWithin(bytes: number): number {
    let [low, high] = [this.first, this.bytes <= bytes ? this.first : this.base];
    while (low < high) {
      const middle = Math.floor((low + high) / 2);
      if (this.#end - this.#offsetOf(middle) <= bytes) high = middle;
      else low = middle + 1;
    }
    return low;
  }

  /** Returns undefined unless the instance is here. */
  entry(instance: number): Entry | undefined {
    if (instance < this.first || instance >= this.base) return undefined;
    return this.readEntry(new ByteReader(this.piece(instance, 1, 0)));
  }

  /** A copy of `count` messages that are here, or of as many of them as fit into `bytesMax`, but at least of one. */
  piece(from: number, count: number, bytesMax: number): Uint8Array {
    const start = this.#offsetOf(from);
    let end = this.#after(start);
    for (let taken = 1; taken < count && this.#after(end) - start <= bytesMax; taken += 1)
      end = this.#after(end);
    const piece = new Uint8Array(end - start);
    for (let at = start; at < end; at += PAGE_BYTES - (at % PAGE_BYTES)) {
      const inPage = at % PAGE_BYTES;
      piece.set(this.#pageOf(at).subarray(inPage, inPage + end - at), at - start);
    }
    return piece;
  }

  /** Copies the next message of a piece. */
  readEntry(reader: ByteReader): Entry {
    const length = reader.u32();
    const digest = this.#digestBytes > 0 ? asDigest(reader.copy(this.#digestBytes)) : undefined;
    return { digest, payload: reader.copy(length) };
  }

  /** The number of messages in a piece. */
  countIn(piece: Uint8Array): number {
    const reader = new ByteReader(piece);
    let count = 0;
    for (; reader.remaining > 0 && reader.error === undefined; count += 1)
      reader.skip(this.#digestBytes + reader.u32());
    return count;
  }

  #write(bytes: Uint8Array): void {
    for (let done = 0; done < bytes.length; ) {
      const inPage = this.#end % PAGE_BYTES;
      if (inPage === 0) this.#pages.push(new Uint8Array(PAGE_BYTES));
      const part = Math.min(bytes.length - done, PAGE_BYTES - inPage);
      this.#pageOf(this.#end).set(part === bytes.length ? bytes : bytes.subarray(done, done + part), inPage);
      this.#end += part;
      done += part;
    }
  }

  #offsetOf(instance: number): number {
    if (instance === this.base) return this.#end;
    const step = Math.floor((instance - this.#indexedFrom) / INDEX_STEP);
    // The messages between the first entry of the index and `first` are gone.
    let at = step === 0 ? this.first : this.#indexedFrom + step * INDEX_STEP;
    let offset = step === 0 ? this.#start : (this.#index[step] as number);
    for (; at < instance; at += 1) offset = this.#after(offset);
    return offset;
  }

  /** The offset of the message that follows the one at this offset. */
  #after(offset: number): number {
    let length = 0;
    for (let at = offset; at < offset + LENGTH_BYTES; at += 1)
      length = 256 * length + (this.#pageOf(at)[at % PAGE_BYTES] as number);
    return offset + this.costOf(length);
  }

  #pageOf(offset: number): Uint8Array {
    return this.#pages[Math.floor((offset - this.#pagesAt) / PAGE_BYTES)] as Uint8Array;
  }
}

/** Reused for each length. */
const LENGTH = new Uint8Array(LENGTH_BYTES);
