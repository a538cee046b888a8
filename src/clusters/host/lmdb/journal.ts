// A state store that is held in memory and persisted to one journal file. It replaces lmdb on simulated disks, and
// wherever lmdb's native module cannot be loaded. src/clusters/machine/store.md#without-lmdb describes the file.
import { QuorumcastError } from '../../../base/quorumcast-error.ts';
import { reasonOf } from '../../../base/reason.ts';
import { crc32 } from '../../../host/platform/crc32.ts';
import { nativeHashBytes } from '../../../host/platform/sha256.ts';
import type { Disk } from '../../../host/storage/disk.ts';
import { readIfThere, replaceFile } from '../../../host/storage/files.ts';
import type { ByteString } from '../../../proof/trie/byte-string.ts';
import { damagedState } from '../../../proof/trie/errors.ts';
import { MemoryBackend, type RecordChanges } from '../../../proof/trie/memory.ts';
import { type StateStore, TrieStore } from '../../../proof/trie/store.ts';
import { cannotCommit, notPermitted } from './failures.ts';
import { checkLabel, LABEL, type Label, labelRecord } from './label.ts';

const MAGIC = Buffer.from('quorumcast state journal 1\n');
/** A frame begins with its checksum and the length of its body. */
const FRAME_HEAD_BYTES = 8;
/**
 * The offset of the first commit. The frame before it records how much of the file has been synced, so that corruption
 * in the synced part is not mistaken for a torn write.
 */
const COMMITS_AT = MAGIC.length + FRAME_HEAD_BYTES + 6;
/** The length value that marks a deleted record. */
const DELETED = 0xffff_ffff;
/** The file is compacted when it has grown to twice its initial length plus this many bytes. */
const SLACK_BYTES = 65_536;

type Records = Map<ByteString, ByteString>;

/** Options of `openJournalState`. */
export interface JournalOptions {
  readonly path: string;
  readonly disk: Disk;
  /** The expected owner. Undefined opens an existing state without checking its owner. */
  readonly label: Label | undefined;
  readonly pause?: (() => Promise<void>) | undefined;
}

/** Opens the state in a journal, which its first commit creates. @throws QuorumcastError */
export async function openJournalState(options: JournalOptions): Promise<StateStore> {
  const { path, disk, label } = options;
  const bytes = await readIfThere(path, disk).catch((cause: unknown) => {
    const details = { hint: 'repair the disk, and restart the node', cause };
    throw (
      notPermitted(path, cause) ??
      new QuorumcastError('ERR_STORAGE_FAILED', `cannot read ${path}: ${reasonOf(cause)}`, details)
    );
  });
  const records: Records = bytes === undefined ? new Map() : replay(bytes, path);
  if (bytes !== undefined) checkLabel({ place: path, get: (name) => records.get(name) }, label);
  const backend = new JournalBackend(options, records, bytes?.length ?? 0);
  if (label !== undefined) records.set(LABEL, labelRecord(label));
  return new TrieStore(backend, nativeHashBytes);
}

class JournalBackend extends MemoryBackend {
  readonly #path: string;
  readonly #disk: Disk;
  readonly #records: Records;
  /**
   * Undefined initially and after a failed write, when the contents on disk are unknown. The next commit then rewrites
   * the whole file.
   */
  #fd: number | undefined;
  #length: number;
  #lengthMax = 0;

  constructor({ path, disk, pause }: JournalOptions, records: Records, length: number) {
    super({ place: path, hash: nativeHashBytes, records, pause });
    this.#path = path;
    this.#disk = disk;
    this.#records = records;
    this.#length = length;
  }

  override get diskBytes(): number {
    return this.#length;
  }

  override close(): Promise<void> {
    return this.#closeFile();
  }

  protected override async save(changes: RecordChanges): Promise<void> {
    try {
      if (this.#fd !== undefined && this.#length < this.#lengthMax) await this.#append(this.#fd, changes);
      else await this.#rewrite(changes);
    } catch (error) {
      await this.#closeFile();
      throw cannotCommit(this.#path, error instanceof QuorumcastError ? error.cause : error);
    }
  }

  async #append(fd: number, changes: RecordChanges): Promise<void> {
    const frame = commitFrame([...changes]);
    await this.#disk.write(fd, [frame], this.#length);
    await this.#disk.sync(fd);
    this.#length += frame.length;
    await this.#disk.write(fd, [syncedFrame(this.#length)], MAGIC.length);
  }

  async #rewrite(changes: RecordChanges): Promise<void> {
    await this.#closeFile();
    const frame = commitFrame([...this.#records, ...changes]);
    const length = COMMITS_AT + frame.length;
    this.#fd = await replaceFile(this.#path, Buffer.concat([MAGIC, syncedFrame(length), frame]), this.#disk);
    this.#length = length;
    this.#lengthMax = 2 * length + SLACK_BYTES;
  }

  async #closeFile(): Promise<void> {
    const fd = this.#fd;
    this.#fd = undefined;
    // Every commit that has resolved is synced, so a failure to close loses nothing.
    if (fd !== undefined) await this.#disk.close(fd).catch(() => undefined);
  }
}

function commitFrame(changes: readonly [ByteString, ByteString | undefined][]): Buffer {
  const length = changes.reduce((sum, [name, record = '']) => sum + 6 + name.length + record.length, 0);
  const frame = Buffer.alloc(FRAME_HEAD_BYTES + length);
  let at = FRAME_HEAD_BYTES;
  for (const [name, record] of changes) {
    at = frame.writeUInt32BE(record?.length ?? DELETED, frame.writeUInt16BE(name.length, at));
    at += frame.write(name + (record ?? ''), at, 'latin1');
  }
  return withHead(frame);
}

function syncedFrame(length: number): Buffer {
  const frame = Buffer.alloc(COMMITS_AT - MAGIC.length);
  frame.writeUIntBE(length, FRAME_HEAD_BYTES, 6);
  return withHead(frame);
}

function withHead(frame: Buffer): Buffer {
  frame.writeUInt32BE(frame.length - FRAME_HEAD_BYTES, 4);
  frame.writeUInt32BE(crc32(frame, 4, frame.length));
  return frame;
}

/** Returns the body of the frame at `at`; undefined if it is incomplete or damaged. */
function bodyAt(file: Buffer, at: number): Buffer | undefined {
  if (at + FRAME_HEAD_BYTES > file.length) return undefined;
  const end = at + FRAME_HEAD_BYTES + file.readUInt32BE(at + 4);
  const isWhole = end <= file.length && crc32(file, at + 4, end) === file.readUInt32BE(at);
  return isWhole ? file.subarray(at + FRAME_HEAD_BYTES, end) : undefined;
}

function replay(file: Buffer, path: string): Records {
  if (!file.subarray(0, MAGIC.length).equals(MAGIC))
    throw damagedState(path, 'it is not the journal of a state');
  const records: Records = new Map();
  let end = COMMITS_AT;
  for (let body = bodyAt(file, end); body !== undefined; body = bodyAt(file, end)) {
    for (let at = 0; at < body.length; ) {
      const nameEnd = at + 6 + body.readUInt16BE(at);
      const name = body.toString('latin1', at + 6, nameEnd);
      const length = body.readUInt32BE(at + 2);
      at = length === DELETED ? nameEnd : nameEnd + length;
      if (length === DELETED) records.delete(name);
      else records.set(name, body.toString('latin1', nameEnd, at));
    }
    end += FRAME_HEAD_BYTES + body.length;
  }
  // The frame with the synced length is overwritten in place, so it can be torn too. The length then counts as 0.
  const synced = bodyAt(file, MAGIC.length)?.readUIntBE(0, 6) ?? 0;
  if (end < synced) throw damagedState(path, `it had ${synced} bytes, and only the first ${end} are intact`);
  return records;
}
