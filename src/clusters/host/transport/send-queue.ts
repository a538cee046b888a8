/** Approximate number of bytes per write. TLS encrypts them synchronously, which blocks everything else. */
const WRITE_BYTES = 262_144;
/** If less than this would remain of a long chunk after a write, the remainder is included in that write. */
const REST_BYTES_MIN = 65_536;
/** Most bytes per write. */
export const WRITE_BYTES_MAX = WRITE_BYTES + REST_BYTES_MIN;
/** Initial size of the buffer in which chunks are joined. */
const GATHERED_BYTES_MIN = 65_536;
/** A resolved promise, for scheduling microtasks. `queueMicrotask` is avoided because fake timers replace it. */
const NOW = Promise.resolve();

/** The part of a socket that a send queue uses. */
export interface ByteSink {
  write(bytes: Uint8Array, done: () => void): unknown;
  end(): unknown;
}

/**
 * The bounded queue of one link. Everything pushed in one turn of the event loop leaves in one write; everything pushed
 * during a write leaves in the next. Keeps references to the bytes until they are written.
 */
export class SendQueue {
  readonly #sink: ByteSink;
  readonly #onWritten: () => void;
  readonly #gatheredBytesMax: number;
  #chunks: Uint8Array[] = [];
  /** The index of the first chunk that is not completely written. `#headWritten` counts its bytes that are. */
  #head = 0;
  #headWritten = 0;
  #queuedBytes = 0;
  #inFlightBytes = 0;
  #scheduled = false;
  #finishing = false;
  #closed = false;
  /** The buffer in which short chunks are joined. It is free again when the write has finished. */
  #gather: Buffer | undefined;

  /**
   * `onWritten`: called after every completed write. `frameBytesMax`: most bytes that are joined for one write. Each link
   * reserves memory for that (`docs/clusters/reference/limits.md`).
   */
  constructor(sink: ByteSink, frameBytesMax: number, onWritten: () => void) {
    this.#sink = sink;
    this.#onWritten = onWritten;
    this.#gatheredBytesMax = Math.max(GATHERED_BYTES_MIN, Math.min(WRITE_BYTES, frameBytesMax));
  }

  /** Bytes that the system has not accepted yet. */
  get queuedBytes(): number {
    return this.#queuedBytes + this.#inFlightBytes;
  }

  /** Queues complete frames. */
  push(bytes: Uint8Array): void {
    if (this.#closed || bytes.length === 0) return;
    this.#chunks.push(bytes);
    this.#queuedBytes += bytes.length;
    this.#schedule();
  }

  /** Drops queued chunks, except the rest of a partly written one, so that frames stay complete. */
  clear(): void {
    const head = this.#headWritten > 0 ? this.#chunks[this.#head] : undefined;
    this.#chunks = head === undefined ? [] : [head];
    this.#head = 0;
    this.#queuedBytes = head === undefined ? 0 : head.length - this.#headWritten;
  }

  /** Ends the sink once everything queued is written. */
  finish(): void {
    this.#finishing = true;
    this.#schedule();
  }

  /** Writes nothing from here on. */
  close(): void {
    this.#closed = true;
    this.#chunks = [];
    this.#queuedBytes = 0;
    this.#inFlightBytes = 0;
  }

  #schedule(): void {
    if (this.#scheduled || this.#closed || this.#inFlightBytes > 0) return;
    this.#scheduled = true;
    void NOW.then(() => {
      this.#scheduled = false;
      this.#writeNext();
    });
  }

  #writeNext(): void {
    if (this.#closed || this.#inFlightBytes > 0) return;
    if (this.#queuedBytes === 0) {
      if (this.#finishing) this.#sink.end();
      return;
    }
    const bytes = this.#nextWrite();
    this.#queuedBytes -= bytes.length;
    this.#inFlightBytes = bytes.length;
    this.#sink.write(bytes, () => {
      if (this.#closed) return;
      this.#inFlightBytes = 0;
      this.#onWritten();
      this.#writeNext();
    });
  }

  /** The next bytes to write: a piece of a long chunk, or as many whole chunks as fit. */
  #nextWrite(): Uint8Array {
    const head = this.#chunks[this.#head] ?? EMPTY;
    const rest = this.#headWritten > 0 ? head.subarray(this.#headWritten) : head;
    if (rest.length >= WRITE_BYTES_MAX) {
      this.#headWritten += WRITE_BYTES;
      return rest.subarray(0, WRITE_BYTES);
    }
    let length = rest.length;
    let next = this.#head + 1;
    for (; next < this.#chunks.length; next += 1) {
      const more = this.#chunks[next]?.length ?? 0;
      if (length + more > this.#gatheredBytesMax) break;
      length += more;
    }
    const bytes = next === this.#head + 1 ? rest : this.#joinChunks(rest, next, length);
    this.#dropUntil(next);
    return bytes;
  }

  /**
   * Joins `first` and the chunks after the head up to `until`. Allocating a new buffer for each write would cost more than
   * copying.
   */
  #joinChunks(first: Uint8Array, until: number, length: number): Uint8Array {
    const gather = this.#gatherOf(length);
    gather.set(first, 0);
    let at = first.length;
    for (let index = this.#head + 1; index < until; index += 1) {
      const chunk = this.#chunks[index] ?? EMPTY;
      gather.set(chunk, at);
      at += chunk.length;
    }
    return gather.subarray(0, length);
  }

  #gatherOf(length: number): Buffer {
    if (this.#gather !== undefined && this.#gather.length >= length) return this.#gather;
    const bytes = length <= GATHERED_BYTES_MIN ? GATHERED_BYTES_MIN : this.#gatheredBytesMax;
    this.#gather = Buffer.allocUnsafeSlow(bytes);
    return this.#gather;
  }

  #dropUntil(next: number): void {
    this.#headWritten = 0;
    if (next === this.#chunks.length) {
      this.#chunks = [];
      this.#head = 0;
    } else {
      this.#chunks.fill(EMPTY, this.#head, next);
      this.#head = next;
      if (next > 1_024) {
        this.#chunks.splice(0, next);
        this.#head = 0;
      }
    }
  }
}

const EMPTY = new Uint8Array(0);
