import { bytesEqual, concatBytes } from '../../../base/bytes.ts';
import { ByteReader } from '../../../base/codec/byte-reader.ts';
import { ByteWriter } from '../../../base/codec/byte-writer.ts';
import type { Sha256 } from '../../../base/crypto/digest.ts';
import { CHECKSUM_BYTES, checked, withChecksum } from '../../../node/record/checksum.ts';
import type { Folder } from '../../../node/record/folder.ts';
import type { MachinePlatform } from '../executor/model/platform.ts';
import type { CallTexts } from '../executor/model/steps.ts';

/** The start of every block: the ASCII letters "QCHL" and the format version. */
const MAGIC = Uint8Array.of(0x51, 0x43, 0x48, 0x4c, 1);
const HEADER_BYTES = MAGIC.length + 8 + 4;
/** The separators of fields and records. Neither character can occur in JSON or in the code of a refusal. */
const [END_OF_FIELD, END_OF_RECORD] = ['\x1f', '\x1e'];
/** A block is closed once its records reach `BLOCK_LENGTH`, and a segment file once it reaches `SEGMENT_BYTES`. */
const BLOCK_LENGTH = 65_536;
const SEGMENT_BYTES = 2_097_152;
const UNFLUSHED_BYTES_MAX = 8_388_608;
/** The number of segments that stay in memory after they were read. */
const CACHED_SEGMENTS = 2;
/**
 * A segment accepts records for the retention time divided by this number, so that its first record is kept only
 * slightly longer than the retention time.
 */
const RETENTION_PARTS = 10;
const SEGMENT_NAME = /^(\d+)-(\d+)-(\d+)\.qch$/;

/** The records of consecutive leaves, with header and checksum. */
interface Block {
  readonly first: number;
  readonly bytes: Uint8Array;
}

/** A placeholder block for the damaged or truncated rest of a file, which cannot be split into blocks. */
const UNREADABLE: Block = { first: Number.POSITIVE_INFINITY, bytes: new Uint8Array(0) };

/** One file. `offset` is the size of all segments before it, including the deleted ones. */
interface Segment {
  readonly offset: number;
  readonly base: number;
  readonly first: number;
}

/** A segment that is still growing, or not yet durable. */
interface OpenSegment extends Segment {
  readonly begunMs: number;
  readonly blocks: Block[];
  written: { readonly blocks: number; readonly bytes: number };
}

export interface HistoryLogOptions {
  readonly folder: Folder;
  readonly sha256: Sha256;
  readonly codec: Pick<MachinePlatform, 'bytesOf' | 'textOf'>;
  /** The oldest segment is deleted once the others have this size. */
  readonly retentionBytes: number;
  /** The storage deletes a file this long after its last write. May be infinite. */
  readonly retentionMs: number;
  readonly wallMs: () => number;
  readonly onDamage: (path: string) => void;
}

/**
 * Keeps the texts of recent commands and results, of which the outcome log has only digests. It is local to this
 * member: nobody signs it, and it has a gap wherever the member has fetched a state.
 *
 * Call `open`, then `add` for each entry of the outcome log, and `flush` before each commit of the state, one at a time.
 *
 * Nothing is ever overwritten. Entries that are computed again, as after a crash, go into a new segment, which hides
 * what older segments have from its first leaf on.
 */
export class HistoryLog {
  readonly #options: HistoryLogOptions;
  /** Oldest first. All of `#open` are newer than all of `#closed`. */
  #closed: Segment[];
  readonly #open: OpenSegment[] = [];
  readonly #cache = new Map<Segment, Promise<Block[]>>();
  #decoded: { readonly block: Block; readonly records: readonly string[] } | undefined;
  /** The offset of the next block. */
  #end = 0;
  #flushedEnd = 0;
  /**
   * The buffered records that are not encoded into a block yet. They belong to the outcome log entries just before
   * `#next`.
   */
  #records: string[] = [];
  #length = 0;
  #next = 0;
  /** When `#forgetDeleted` last listed the folder. */
  #listedMs: number;

  private constructor(options: HistoryLogOptions, segments: Segment[]) {
    this.#options = options;
    this.#closed = segments;
    this.#listedMs = options.wallMs();
  }

  /** @throws QuorumcastError ERR_DATA_DIR */
  static async open(options: HistoryLogOptions): Promise<HistoryLog> {
    const segments = (await options.folder.list()).flatMap((name) => {
      const [, offset, base = 0, first = 0] = SEGMENT_NAME.exec(name)?.map(Number) ?? [];
      return offset === undefined ? [] : [{ offset, base, first }];
    });
    const last = segments.sort((a, b) => a.offset - b.offset).at(-1);
    const log = new HistoryLog(options, segments);
    // A crash can leave an empty file, whose offset must not be used again.
    if (last !== undefined) log.#end = last.offset + Math.max(1, (await log.#read(last)).length);
    log.#flushedEnd = log.#end;
    return log;
  }

  /**
   * Adds the command, result and events for entry `leaf` of the outcome log that starts after index `base`. Returns
   * true if so much is buffered that a flush cannot wait for the next commit.
   */
  add(base: number, leaf: number, { now, input, output, events }: CallTexts): boolean {
    const segment = this.#open.at(-1);
    // Continue the open segment only if this entry follows closely. Seals have no texts and cause
    // short jumps, which are filled with empty records. A long jump means that a state was fetched.
    const isNext = segment?.base === base && leaf >= this.#next && leaf - this.#next < BLOCK_LENGTH;
    if (!isNext || this.#end - segment.offset >= SEGMENT_BYTES || this.#isOld(segment.begunMs)) {
      this.#endBlock();
      const begunMs = this.#options.wallMs();
      this.#open.push({
        offset: this.#end,
        base,
        first: leaf,
        begunMs,
        blocks: [],
        written: { blocks: 0, bytes: 0 },
      });
    }
    if (this.#records.length > 0) for (; this.#next < leaf; this.#next += 1) this.#records.push('');
    const record = now + END_OF_FIELD + input + END_OF_FIELD + output + END_OF_FIELD + events;
    this.#records.push(record);
    this.#length += record.length;
    this.#next = leaf + 1;
    if (this.#length + this.#records.length >= BLOCK_LENGTH) this.#endBlock();
    if (this.#end - this.#flushedEnd < UNFLUSHED_BYTES_MAX) return false;
    this.#flushedEnd = this.#end;
    return true;
  }

  /**
   * Whether a segment is due for rotation. A clock that was set back also counts, because it would otherwise stop the
   * rotation.
   */
  #isOld(sinceMs: number): boolean {
    const { retentionMs, wallMs } = this.#options;
    return Number.isFinite(retentionMs) && Math.abs(wallMs() - sinceMs) >= retentionMs / RETENTION_PARTS;
  }

  /** From time to time, drops the texts in memory that a file has, and the segments whose files the storage has deleted. */
  async #forgetDeleted(): Promise<void> {
    if (!this.#isOld(this.#listedMs)) return;
    this.#listedMs = this.#options.wallMs();
    const [open] = this.#open;
    const isDurable =
      this.#open.length === 1 && this.#records.length === 0 && open?.written.blocks === open?.blocks.length;
    if (open !== undefined && isDurable && this.#isOld(open.begunMs)) this.#close(open);
    const listed = new Set(this.#closed);
    const names = new Set(await this.#options.folder.list());
    this.#closed = this.#closed.filter((segment) => !listed.has(segment) || names.has(nameOf(segment)));
    this.#cache.clear();
    this.#decoded = undefined;
  }

  /**
   * Moves a durable segment from `#open` to `#closed`. Does nothing if a read has already moved the segment while
   * `flush` was waiting for the disk.
   */
  #close(segment: OpenSegment): void {
    if (this.#open[0] !== segment) return;
    this.#open.shift();
    this.#closed.push({ offset: segment.offset, base: segment.base, first: segment.first });
  }

  #endBlock(): void {
    const { codec, sha256 } = this.#options;
    const segment = this.#open.at(-1);
    if (segment === undefined || this.#records.length === 0) return;
    const first = this.#next - this.#records.length;
    const text = codec.bytesOf(this.#records.join(END_OF_RECORD));
    const writer = new ByteWriter(HEADER_BYTES + text.length).raw(MAGIC).u64(first).u32(text.length);
    const bytes = withChecksum(sha256, nameOf(segment), writer.raw(text).takeWhole());
    segment.blocks.push({ first, bytes });
    this.#end += bytes.length;
    this.#records = [];
    this.#length = 0;
  }

  /** Makes all records durable, and deletes old ones. It is safe to retry. @throws QuorumcastError ERR_STORAGE_FAILED */
  async flush(): Promise<void> {
    const { folder, retentionBytes } = this.#options;
    this.#endBlock();
    this.#flushedEnd = this.#end;
    const segments = [...this.#open];
    for (const segment of segments) {
      const { blocks, written } = segment;
      const count = blocks.length;
      const bytes = concatBytes(...blocks.slice(written.blocks).map((block) => block.bytes));
      if (bytes.length > 0) await folder.write(nameOf(segment), [{ position: written.bytes, bytes }]);
      segment.written = { blocks: count, bytes: written.bytes + bytes.length };
      if (segment === segments.at(-1)) break;
      this.#close(segment);
    }
    for (let [oldest] = this.#closed; oldest !== undefined; [oldest] = this.#closed) {
      const next = this.#closed[1] ?? this.#open[0];
      if (next === undefined || this.#end - next.offset < retentionBytes) break;
      await folder.remove(nameOf(oldest));
      if (this.#closed[0] === oldest) this.#closed.shift();
    }
  }

  /** Returns the texts of an entry; undefined if this member does not have them. @throws QuorumcastError ERR_DATA_DIR */
  async get(base: number, leaf: number): Promise<CallTexts | undefined> {
    const { first, records, blocks, segment } = await this.#around(base, leaf);
    // This is damage, not the trace of a crash: records that a crash has truncated are superseded by a newer segment,
    // and are never looked up here.
    if (segment && !records[leaf - first] && blocks.at(-1) === UNREADABLE) this.#reportDamage(segment);
    const [now, input, output = '', events = ''] = records[leaf - first]?.split(END_OF_FIELD) ?? [];
    return input === undefined ? undefined : { now: Number(now), input, output, events };
  }

  /**
   * Skips a gap in the history: returns a later position in the outcome log such that no entry between `leaf` and that
   * position has stored texts. Returns Infinity if no later entry has any.
   */
  async after(base: number, leaf: number): Promise<number> {
    const { first, records, blocks } = await this.#around(base, leaf);
    const inBlock = records.findIndex((record, at) => first + at > leaf && record !== '');
    if (inBlock >= 0) return first + inBlock;
    const unblocked = { base: this.#open.at(-1)?.base, first: this.#next - this.#records.length };
    const starts = [...this.#closed, ...this.#open, unblocked].filter((start) => start.base === base);
    return [...starts, ...blocks].reduce(
      (least, start) => (start.first > leaf ? Math.min(least, start.first) : least),
      Number.POSITIVE_INFINITY,
    );
  }

  /** Finds the records of the block that would hold entry `leaf` of the outcome log, and all blocks of that segment. */
  async #around(
    base: number,
    leaf: number,
  ): Promise<{
    first: number;
    records: readonly string[];
    blocks: readonly Block[];
    segment?: Segment | undefined;
  }> {
    await this.#forgetDeleted();
    const covers = (segment: Segment): boolean => segment.base === base && segment.first <= leaf;
    const open = this.#open.findLast(covers);
    const first = this.#next - this.#records.length;
    if (open !== undefined && open === this.#open.at(-1) && leaf >= first)
      return { first, records: this.#records, blocks: [] };
    const segment = open ?? this.#closed.findLast(covers);
    const blocks = open?.blocks ?? (segment === undefined ? [] : await this.#blocksOf(segment));
    const block = lastUpTo(blocks, leaf);
    return {
      segment,
      first: block?.first ?? 0,
      records: segment && block ? this.#decode(segment, block) : [],
      blocks,
    };
  }

  #decode(segment: Segment, block: Block): readonly string[] {
    if (this.#decoded?.block === block) return this.#decoded.records;
    const { codec, sha256 } = this.#options;
    const bytes = checked(sha256, nameOf(segment), block.bytes);
    if (bytes === undefined) this.#reportDamage(segment);
    const text = bytes && codec.textOf(bytes.subarray(HEADER_BYTES));
    this.#decoded = { block, records: text?.split(END_OF_RECORD) ?? [] };
    return this.#decoded.records;
  }

  #reportDamage(segment: Segment): void {
    this.#options.onDamage(`${this.#options.folder.path}/${nameOf(segment)}`);
  }

  #blocksOf(segment: Segment): Promise<Block[]> {
    const cache = this.#cache;
    const known = cache.get(segment);
    if (known !== undefined) return known;
    const blocks = this.#read(segment).then(blocksIn);
    blocks.catch(() => cache.delete(segment));
    for (const oldest of cache.set(segment, blocks).keys())
      if (cache.size > CACHED_SEGMENTS) cache.delete(oldest);
    return blocks;
  }

  async #read(segment: Segment): Promise<Uint8Array> {
    // Double the read size until the whole file fits. Its last block can be very long, because one `onTick` call may
    // emit megabytes of events.
    for (let length = SEGMENT_BYTES + 4 * BLOCK_LENGTH; ; length *= 2) {
      const bytes = await this.#options.folder.read(nameOf(segment), 0, length);
      if (bytes.length < length) return bytes;
    }
  }
}

function nameOf({ offset, base, first }: Segment): string {
  return `${String(offset).padStart(16, '0')}-${base}-${first}.qch`;
}

/** Splits a file into blocks, up to the first one that is cut short or has no header. Checksums are verified later. */
function blocksIn(file: Uint8Array): Block[] {
  const blocks: Block[] = [];
  for (const reader = new ByteReader(file); ; ) {
    const start = file.length - reader.remaining;
    const isBlock = bytesEqual(reader.view(MAGIC.length), MAGIC);
    const first = reader.u64();
    reader.view(reader.u32() + CHECKSUM_BYTES);
    if (!isBlock || reader.error !== undefined) return start < file.length ? [...blocks, UNREADABLE] : blocks;
    blocks.push({ first, bytes: file.subarray(start, file.length - reader.remaining) });
  }
}

/**
 * Returns the last block that begins at or before entry `leaf`. Uses binary search, because a state machine with little
 * traffic writes one block for each command.
 */
function lastUpTo(blocks: readonly Block[], leaf: number): Block | undefined {
  let low = 0;
  for (let high = blocks.length; low < high; ) {
    const middle = (low + high) >>> 1;
    if ((blocks[middle] as Block).first <= leaf) low = middle + 1;
    else high = middle;
  }
  return blocks[low - 1];
}
