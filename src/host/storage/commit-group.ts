import type { PayloadPlace } from '../../base/crypto/digest.ts';
import type { StoreRecord } from '../../node/log/store.ts';
import { nativeSha256 } from '../platform/sha256.ts';
import {
  bodyOffset,
  CHAIN_BYTES,
  COMMIT_BYTES,
  checksumAt,
  HEAD_BYTES,
  LONG_PAYLOAD_BYTES,
  RECORD_KIND,
  type RecordBuffer,
  type RecordFormat,
  recordBytes,
  writeBody,
  writeHead,
  writePlace,
} from './record.ts';

/** A group begins with a small buffer, and the next ones are longer, up to this. */
const CHUNK_BYTES_MIN = 4_096;
const CHUNK_BYTES_MAX = 262_144;

interface Chunk extends RecordBuffer {
  used: number;
}

/** A payload that is not in the file yet, as it was handed in. */
interface Kept {
  readonly row: number;
  /** Byte offset of its record in the group, and the record's length. */
  readonly offset: number;
  readonly length: number;
  readonly payload: Uint8Array;
}

/**
 * The records of one group commit, encoded as they will be in the file: each byte is copied once, from where
 * the caller has it, and those of long payloads not at all. Sealed by a commit record, without which none of them counts.
 */
export class CommitGroup {
  readonly #format: RecordFormat;
  /** The sequence number of the group's first record. */
  readonly firstSequence: number;
  readonly #chunks: Chunk[] = [];
  /** The completed parts of the group, in order: stretches of chunks, and payloads between them. */
  readonly #done: Uint8Array[] = [];
  readonly #borrowed = new Set<Uint8Array>();
  /** Where in the last chunk the stretch begins that is not complete. */
  #from = 0;
  readonly #kept = new Map<number, Kept>();
  /** By row: what was delivered in it, from wherever it was kept. */
  readonly #delivered = new Map<number, Uint8Array>();
  /** Of its records, in order. */
  readonly #checksums: number[] = [];
  #count = 0;
  #bytes = 0;
  #deliveredBytes = 0;

  /** `spare`: a buffer of an earlier group to be used again. */
  constructor(format: RecordFormat, firstSequence: number, spare?: Buffer) {
    this.#format = format;
    this.firstSequence = firstSequence;
    if (spare !== undefined) this.#chunks.push(chunkOver(spare));
  }

  get count(): number {
    return this.#count;
  }

  /** The sequence number that the record after the group's last will have. */
  get nextSequence(): number {
    return this.firstSequence + this.#count;
  }

  /** Bytes so far; after `seal`, of everything. */
  get bytes(): number {
    return this.#bytes;
  }

  get parts(): Uint8Array[] {
    return [...this.#done, ...this.#rest()];
  }

  get kept(): Iterable<Kept> {
    return this.#kept.values();
  }

  /** Whether payloads were delivered in it. */
  get delivers(): boolean {
    return this.#delivered.size > 0;
  }

  /** Bytes of what was delivered in it. */
  get deliveredBytes(): number {
    return this.#deliveredBytes;
  }

  /**
   * It is in the file, and holds from here on only what was delivered in it: that is what readers want next. Returns a buffer to be
   * used again, if it had one.
   */
  release(): Buffer | undefined {
    // The last one is the longest, unless a long record made one for itself.
    const spare = this.#chunks.findLast(({ bytes }) => bytes.length <= CHUNK_BYTES_MAX)?.bytes;
    this.#chunks.length = 0;
    this.#done.length = 0;
    this.#borrowed.clear();
    this.#kept.clear();
    this.#checksums.length = 0;
    return spare;
  }

  /** Of a `keep`, `row`: its row in the payload table; `place`: sender and instance, if its digest is known to be right. */
  add(record: StoreRecord, row: number, place?: PayloadPlace): void {
    const kind = RECORD_KIND[record.kind];
    const bodyAt = bodyOffset(this.#format, kind);
    const length = recordBytes(record) - HEAD_BYTES + bodyAt;
    const offset = this.#bytes;
    const payload = record.kind === 'keep' ? record.payload : NONE;
    const borrowed = payload.length < LONG_PAYLOAD_BYTES ? NONE : payload;
    const copied = length - borrowed.length;
    const chunk = this.#claim(copied);
    const at = chunk.used - copied;
    const isProven = place !== undefined && borrowed.length > 0 && bodyAt > HEAD_BYTES;
    if (bodyAt > HEAD_BYTES) writePlace(chunk, at + HEAD_BYTES, isProven ? place : undefined);
    writeBody(chunk, at + bodyAt, record, borrowed.length > 0);
    const head = { length, sequence: this.nextSequence, place: this.#count, kind };
    writeHead(chunk, at, this.#format.sentinel, head, borrowed, isProven);
    this.#checksums.push(checksumAt(chunk, at));
    this.#count += 1;
    if (borrowed.length > 0) this.#borrow(borrowed);
    if (record.kind === 'keep') this.#kept.set(row, { row, offset, length, payload });
  }

  /** The payload of this row was delivered in this group. */
  deliver(row: number, payload: Uint8Array): void {
    this.#delivered.set(row, payload);
    this.#deliveredBytes += payload.length;
  }

  /** A payload that was kept or delivered in this group. */
  payload(row: number): Uint8Array | undefined {
    return this.#delivered.get(row) ?? this.#kept.get(row)?.payload;
  }

  /** Adds the commit record; the chain that it carries. Nothing can be added afterwards. */
  seal(chain: Uint8Array): Uint8Array {
    const { chainsChecksums } = this.#format;
    const isLong = !chainsChecksums && this.#borrowed.size > 0;
    const next = chainOn(
      chain,
      chainsChecksums
        ? [checksumBytes(this.#checksums)]
        : this.parts.filter((part) => !this.#borrowed.has(part)),
    );
    const chunk = this.#claim(COMMIT_BYTES);
    const at = chunk.used - COMMIT_BYTES;
    chunk.bytes.set(next, at + HEAD_BYTES);
    // It has the sequence number of the record to come and does not use it up.
    const kind = isLong ? RECORD_KIND.commitOverLong : RECORD_KIND.commit;
    const head = { length: COMMIT_BYTES, sequence: this.nextSequence, place: this.#count, kind };
    writeHead(chunk, at, this.#format.sentinel, head);
    return next;
  }

  #borrow(payload: Uint8Array): void {
    this.#done.push(...this.#rest(), payload);
    this.#borrowed.add(payload);
    this.#from = this.#chunks.at(-1)?.used ?? 0;
    this.#bytes += payload.length;
  }

  #rest(): readonly Uint8Array[] {
    const chunk = this.#chunks.at(-1);
    return chunk === undefined || chunk.used === this.#from
      ? []
      : [chunk.bytes.subarray(this.#from, chunk.used)];
  }

  #claim(length: number): Chunk {
    let chunk = this.#chunks.at(-1);
    if (chunk === undefined || chunk.bytes.length - chunk.used < length) {
      this.#done.push(...this.#rest());
      this.#from = 0;
      const usual = Math.min(CHUNK_BYTES_MAX, 8 * (chunk?.bytes.length ?? CHUNK_BYTES_MIN / 8));
      chunk = chunkOver(Buffer.allocUnsafeSlow(Math.max(usual, length)));
      this.#chunks.push(chunk);
    }
    chunk.used += length;
    this.#bytes += length;
    return chunk;
  }
}

const NONE = new Uint8Array(0);

/** The chain after a group: the front of SHA-256 over the chain before it and what stands for the group's records. */
export function chainOn(chain: Uint8Array, parts: readonly Uint8Array[]): Uint8Array {
  return nativeSha256(chain, ...parts).slice(0, CHAIN_BYTES);
}

/** Checksums one after another, as they stand in their records. */
export function checksumBytes(checksums: readonly number[]): Uint8Array {
  const bytes = new Uint8Array(4 * checksums.length);
  for (let at = 0; at < bytes.length; at += 1)
    bytes[at] = (checksums[at >> 2] as number) >> (24 - 8 * (at & 3));
  return bytes;
}

function chunkOver(bytes: Buffer): Chunk {
  return { bytes, view: new DataView(bytes.buffer, bytes.byteOffset, bytes.length), used: 0 };
}
