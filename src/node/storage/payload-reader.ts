import { bytesEqual, isError } from '../../base/index.ts';
import { DIGEST_BYTES, type Digest } from '../../crypto/index.ts';
import type { Location } from '../../store/index.ts';
import { QuorumcastError } from '../platform/errors.ts';
import type { Disk, ReadableFile } from './disk.ts';
import { bodyOffset, payloadOffset, RECORD_KIND, type RecordFormat, readHead } from './record.ts';
import { corrupt } from './segment.ts';

/** Files kept open for reading; those above are opened for each read. */
const OPEN_FILES_MAX = 64;

/** Reads payloads back from the segments, checking what it reads. */
export class PayloadReader {
  readonly #paths: (string | undefined)[];
  readonly #format: RecordFormat;
  readonly #disk: Disk;
  readonly #files = new Map<number, Promise<ReadableFile>>();
  /** Reads under way, by segment: a file is closed when there are none. */
  readonly #busy = new Map<number, number>();
  #first = 0;
  #isClosed = false;

  constructor(paths: readonly string[], format: RecordFormat, disk: Disk) {
    this.#disk = disk;
    this.#paths = [...paths];
    this.#format = format;
  }

  /** How many segments there were: the last has the index one below. */
  get segments(): number {
    return this.#paths.length;
  }

  /** Lets go of the segments below this one: reads of them that are under way may still end well. */
  dropBelow(segment: number): void {
    for (; this.#first < segment; this.#first += 1) {
      this.#paths[this.#first] = undefined;
      if (!this.#busy.has(this.#first)) this.#forget(this.#first);
    }
  }

  /** Takes the next segment in. */
  add(path: string): void {
    this.#paths.push(path);
  }

  /**
   * The payload whose `keep` record is at `location`; undefined if its segment was dropped.
   * @throws QuorumcastError ERR_STORAGE_CORRUPT.
   */
  async read(location: Location, digest: Digest): Promise<Uint8Array | undefined> {
    const { segment } = location;
    const path = this.#paths[segment];
    if (path === undefined || location.length === 0) return undefined;
    this.#busy.set(segment, (this.#busy.get(segment) ?? 0) + 1);
    try {
      return await this.#read(path, location, digest);
    } catch (error) {
      if (segment < this.#first) return undefined;
      throw error;
    } finally {
      const left = (this.#busy.get(segment) ?? 1) - 1;
      if (left > 0) this.#busy.set(segment, left);
      else {
        this.#busy.delete(segment);
        if (segment < this.#first || this.#isClosed) this.#forget(segment);
      }
    }
  }

  async #read(path: string, { segment, offset, length }: Location, digest: Digest): Promise<Uint8Array> {
    const bytes = Buffer.allocUnsafeSlow(length);
    const got = await this.#fill(segment, path, bytes, offset);
    const target = { bytes, view: new DataView(bytes.buffer, bytes.byteOffset, length) };
    const head = got === length ? readHead(target, 0, this.#format) : undefined;
    const digestAt = bodyOffset(this.#format, RECORD_KIND.keep);
    const found = bytes.subarray(digestAt, digestAt + DIGEST_BYTES);
    if (head?.kind !== RECORD_KIND.keep || !bytesEqual(found, digest)) {
      throw corrupt(path, offset, 'the payload that was written here cannot be read back');
    }
    const payloadAt = payloadOffset(this.#format);
    return new Uint8Array(bytes.buffer, bytes.byteOffset + payloadAt, length - payloadAt);
  }

  /** Reads may still be under way, and open files again: the last one closes them. */
  async close(): Promise<void> {
    this.#isClosed = true;
    const files = await Promise.allSettled(this.#files.values());
    this.#files.clear();
    for (const file of files) if (file.status === 'fulfilled') await file.value.close();
  }

  #forget(segment: number): void {
    const file = this.#files.get(segment);
    this.#files.delete(segment);
    // What cannot be closed was never open.
    file?.then((handle) => handle.close()).catch(() => undefined);
  }

  async #fill(segment: number, path: string, bytes: Buffer, offset: number): Promise<number> {
    const kept = this.#files.get(segment);
    if (kept === undefined && this.#files.size >= OPEN_FILES_MAX) {
      const file = await this.#open(path);
      return fill(file, path, bytes, offset).finally(() => file.close());
    }
    const opening = kept ?? this.#open(path);
    if (kept === undefined) this.#files.set(segment, opening);
    return fill(await opening, path, bytes, offset);
  }

  #open(path: string): Promise<ReadableFile> {
    return this.#disk.openToRead(path).catch((error: unknown) => unreadable(path, error));
  }
}

/** Fills `bytes` from the file; how many there were. */
async function fill(file: ReadableFile, path: string, bytes: Buffer, offset: number): Promise<number> {
  let got = 0;
  while (got < bytes.length) {
    const read = await file
      .read(bytes.subarray(got), offset + got)
      .catch((error: unknown) => unreadable(path, error));
    if (read === 0) break;
    got += read;
  }
  return got;
}

function unreadable(path: string, cause: unknown): never {
  const reason = isError(cause) ? cause.message : String(cause);
  throw new QuorumcastError('ERR_STORAGE_FAILED', `cannot read ${path}: ${reason}`, {
    hint: 'Check the disk and the permissions of the data directory.',
    cause,
  });
}
