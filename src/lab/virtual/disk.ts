import { assert } from '../../base/assert.ts';
import type { Prng } from '../../base/prng.ts';
import type { Disk, ReadableFile } from '../../host/storage/disk.ts';

/** The unit in which a kernel writes. In a power failure, each page of a longer write can be lost independently. */
const PAGE_BYTES = 4_096;

/** Logs preallocate their files with zeros. Runs of at least this many zeros are stored without using memory. */
const ZEROS = Buffer.alloc(262_144);
const ZEROS_MIN = 4_096;

/** Bytes at an offset in a file, followed by a run of zeros. */
interface Stretch {
  readonly position: number;
  readonly bytes: Uint8Array;
  readonly zeros: number;
}

/** A write that has not reached the device yet. */
interface Write extends Stretch {
  /** Whether a sync of this write failed. The data can still be read, but no later sync makes it durable. */
  lost: boolean;
}

/** The bytes of a file. Zeros at its end are only counted. */
class Content {
  #bytes = EMPTY;
  /** The number of bytes in use. The rest of `#bytes` is zero. */
  #used = 0;
  #length = 0;

  put({ position, bytes, zeros }: Stretch): void {
    const end = position + bytes.length;
    if (end > this.#bytes.length) {
      const grown = Buffer.alloc(Math.max(end, 2 * this.#bytes.length, 1_024));
      this.#bytes.copy(grown, 0, 0, this.#used);
      this.#bytes = grown;
    }
    this.#bytes.set(bytes, position);
    if (end < this.#used && zeros > 0) this.#bytes.fill(0, end, Math.min(this.#used, end + zeros));
    this.#used = Math.max(this.#used, end);
    this.#length = Math.max(this.#length, end + zeros);
  }

  /** Copies from byte `position` on into `into`; how many bytes there were. */
  read(into: Uint8Array, position: number): number {
    const count = Math.max(0, Math.min(into.length, this.#length - position));
    const until = Math.min(this.#used, position + count);
    const copied = position < until ? this.#bytes.copy(into, 0, position, until) : 0;
    into.fill(0, copied, count);
    return count;
  }

  /** Returns the whole content in a new buffer. */
  whole(): Buffer {
    const bytes = Buffer.alloc(this.#length);
    this.#bytes.copy(bytes, 0, 0, this.#used);
    return bytes;
  }

  copy(): Content {
    const copy = new Content();
    copy.put({ position: 0, bytes: this.#bytes.subarray(0, this.#used), zeros: this.#length - this.#used });
    return copy;
  }
}

const EMPTY = Buffer.alloc(0);

/** A file: its durable content on the device, and the writes that are only in the page cache. */
class File {
  readonly #device = new Content();
  readonly #cached: Write[] = [];
  /** Whether a failed sync has broken this file, so that later writes do not reach the device either. */
  #isLost = false;

  /** The content as a process reads it, including unsynced writes. */
  get content(): Content {
    if (this.#cached.length === 0) return this.#device;
    const content = this.#device.copy();
    for (const write of this.#cached) content.put(write);
    return content;
  }

  write({ position, bytes, zeros }: Stretch): void {
    this.#cached.push({ position, bytes, zeros, lost: false });
  }

  /** Makes all writes durable that the kernel still considers dirty. */
  flush(): void {
    if (this.#isLost) return;
    let left = 0;
    for (const write of this.#cached) {
      if (write.lost) this.#cached[left++] = write;
      else this.#device.put(write);
    }
    this.#cached.length = left;
  }

  /**
   * Simulates a failed sync: the dirty pages are considered clean from now on. Some file systems also lose later writes
   * to the file.
   */
  lose(prng: Prng): void {
    for (const write of this.#cached) write.lost = true;
    this.#isLost ||= prng.chance(1, 2);
  }

  /** Simulates a power failure: a random subset of the unsynced pages survives. */
  losePower(prng: Prng): void {
    const pages = this.#cached.filter(({ lost }) => !lost && !this.#isLost).flatMap(pagesOf);
    const share = prng.below(3);
    for (const page of pages) if (prng.below(2) < share) this.#device.put(page);
    this.#cached.length = 0;
    this.#isLost = false;
  }
}

function pagesOf({ position, bytes, zeros }: Stretch): Stretch[] {
  const pages = [];
  const all = zeros === 0 ? bytes : Buffer.concat([bytes, Buffer.alloc(zeros)]);
  for (let at = 0; at < all.length; ) {
    const end = Math.min(all.length, at + PAGE_BYTES - ((position + at) % PAGE_BYTES));
    pages.push({ position: position + at, bytes: all.subarray(at, end), zeros: 0 });
    at = end;
  }
  return pages;
}

/** Joins the buffers of one write call. A final buffer of preallocation zeros is only counted, to save memory. */
function stretchOf(parts: readonly Uint8Array[], position: number): Stretch {
  const last = parts.at(-1);
  const isAhead =
    last !== undefined &&
    last.length >= ZEROS_MIN &&
    last.length <= ZEROS.length &&
    ZEROS.compare(last, 0, last.length, 0, last.length) === 0;
  if (!isAhead) return { position, bytes: Buffer.concat(parts), zeros: 0 };
  return { position, bytes: Buffer.concat(parts.slice(0, -1)), zeros: last.length };
}

/** The first `length` bytes of a write. */
function beginningOf({ position, bytes, zeros }: Stretch, length: number): Stretch {
  const rest = length - bytes.length;
  return { position, bytes: bytes.subarray(0, length), zeros: Math.min(zeros, Math.max(0, rest)) };
}

/**
 * When a process dies during a disk call: before the call has any effect, with a part of it done, after it has
 * completed unnoticed, or after it has failed unnoticed.
 */
export const CRASH_WAYS = ['before', 'torn', 'after', 'failed'] as const;
export type CrashWay = (typeof CRASH_WAYS)[number];

/** A pending call that modifies the disk. */
interface Call {
  act(): void;
  /** Performs a part of the call. If undefined, the call is atomic. */
  tear?(): void;
  /** Applies the damage that a failure of this call causes. */
  spoil?(): void;
  /** Whether the call needs free space. */
  readonly grows?: boolean;
}

class WriteCall implements Call {
  readonly grows = true;
  readonly #disk: VirtualDisk;
  readonly #file: File;
  readonly #stretch: Stretch;
  readonly #isDurable: boolean;

  constructor(disk: VirtualDisk, file: File, stretch: Stretch, isDurable: boolean) {
    this.#disk = disk;
    this.#file = file;
    this.#stretch = stretch;
    this.#isDurable = isDurable;
  }

  act(): void {
    this.#file.write(this.#stretch);
    if (this.#isDurable && !this.#disk.lies) this.#file.flush();
  }

  tear(): void {
    const { bytes, zeros } = this.#stretch;
    this.#file.write(beginningOf(this.#stretch, this.#disk.prng.below(bytes.length + zeros + 1)));
  }

  spoil(): void {
    this.tear();
    if (this.#isDurable) this.#file.lose(this.#disk.prng);
  }
}

class SyncCall implements Call {
  readonly #disk: VirtualDisk;
  readonly #file: File;

  constructor(disk: VirtualDisk, file: File) {
    this.#disk = disk;
    this.#file = file;
  }

  act(): void {
    if (!this.#disk.lies) this.#file.flush();
  }

  spoil(): void {
    this.#file.lose(this.#disk.prng);
  }
}

/** A pending disk call, with the callbacks that settle its promise. */
interface Waiting {
  /** The file or folder that the call changes. */
  readonly path: string;
  readonly call: Call;
  readonly resolve: () => void;
  readonly reject: (error: Error) => void;
}

/** The disk of one computer. It outlives processes, and everything that was synced survives a power failure. */
export class VirtualDisk {
  readonly prng: Prng;
  /** Whether the disk reports syncs as successful without making anything durable. */
  readonly lies: boolean;
  /** Whether the disk can write and sync in one call. */
  readonly writesDurably: boolean;
  #names = new Map<string, File>();
  /** The directory entries on the device; undefined if they equal the current ones. */
  #durableNames: Map<string, File> | undefined;

  constructor(prng: Prng, { lies = false, writesDurably = false } = {}) {
    this.lies = lies;
    this.writesDurably = writesDurably;
    this.prng = prng;
  }

  /** Opens the disk for the next process. The previous process must have ended. */
  open(): DiskCalls {
    return new DiskCalls(this);
  }

  get names(): ReadonlyMap<string, File> {
    return this.#names;
  }

  /** Points a path at a file; undefined removes the path. */
  point(path: string, file: File | undefined): void {
    this.#durableNames ??= new Map(this.#names);
    if (file === undefined) this.#names.delete(path);
    else this.#names.set(path, file);
  }

  syncNames(): void {
    this.#durableNames = undefined;
  }

  /** Replaces all files with durable copies of another disk's files, as a process reads them there. */
  copyFrom(other: VirtualDisk): void {
    this.#names = new Map();
    for (const [path, { content }] of other.#names) {
      const file = new File();
      file.write({ position: 0, bytes: content.whole(), zeros: 0 });
      file.flush();
      this.#names.set(path, file);
    }
    this.syncNames();
  }

  /** Simulates a power failure. Synced data survives, and so does a random part of the rest. */
  losePower(): void {
    const files = new Set([...this.#names.values(), ...(this.#durableNames?.values() ?? [])]);
    for (const file of files) file.losePower(this.prng);
    if (this.prng.chance(1, 2)) this.#names = this.#durableNames ?? this.#names;
    this.syncNames();
  }
}

/**
 * One process's access to its disk. Modifying calls wait until `step` performs them, one at a time. After `end` no call
 * returns, just as no code runs after `kill -9`.
 */
export class DiskCalls implements Disk {
  /** Calls carried out so far that change something. */
  done = 0;
  /** How often a file was read or opened for reading. */
  reads = 0;
  #reading = 0;
  readonly #disk: VirtualDisk;
  readonly #files = new Map<number, File>();
  readonly #paths = new Map<number, string>();
  /** The folders that this process has made. */
  readonly #made = new Set<string>();
  #opened = 0;
  readonly #waiting: Waiting[] = [];
  #ended = false;
  readonly writeDurably?: NonNullable<Disk['writeDurably']>;

  constructor(disk: VirtualDisk) {
    this.#disk = disk;
    if (disk.writesDurably) this.writeDurably = (...about) => this.#write(...about, true);
  }

  isOf(disk: VirtualDisk | undefined): boolean {
    return this.#disk === disk;
  }

  /** Calls that wait to be carried out. */
  get waiting(): number {
    return this.#ended ? 0 : this.#waiting.length;
  }

  get openFiles(): number {
    return this.#files.size + this.#reading;
  }

  /** Whether the oldest call needs room on the disk. */
  get grows(): boolean {
    return this.waiting > 0 && this.#waiting[0]?.call.grows === true;
  }

  /** The file or folder that the oldest call changes. */
  get path(): string {
    return this.#waiting[0]?.path ?? '';
  }

  /** Carries out the oldest call. */
  step(): void {
    const waiting = this.#waiting.shift();
    this.done += 1;
    waiting?.call.act();
    waiting?.resolve();
  }

  /** Makes the oldest call fail. It may have taken effect in part. */
  fail(code: 'EIO' | 'ENOSPC'): void {
    const waiting = this.#waiting.shift();
    waiting?.call.spoil?.();
    waiting?.reject(Object.assign(new Error(`${code}: simulated disk failure`), { code }));
  }

  /** Kills the process, during its oldest pending call if there is one. */
  end(way: CrashWay): void {
    const call = this.#waiting[0]?.call;
    this.#ended = true;
    this.#waiting.length = 0;
    if (way === 'after') call?.act();
    if (way === 'torn') call?.tear?.();
    if (way === 'failed') call?.spoil?.();
  }

  open(path: string, how: 'existing' | 'new'): Promise<number> {
    const { names } = this.#disk;
    assert(
      how === 'existing' ? names.has(path) : !names.has(path),
      `virtual disk: cannot open ${path}, which was expected to be ${how}`,
    );
    const file = names.get(path) ?? new File();
    this.#opened += 1;
    const fd = this.#opened;
    this.#files.set(fd, file);
    this.#paths.set(fd, path);
    return this.#call(path, { act: () => this.#disk.point(path, file) }).then(() => fd);
  }

  write(fd: number, parts: readonly Uint8Array[], position: number): Promise<void> {
    return this.#write(fd, parts, position, false);
  }

  sync(fd: number): Promise<void> {
    return this.#call(this.#paths.get(fd), new SyncCall(this.#disk, this.#file(fd)));
  }

  rename(from: string, to: string): Promise<void> {
    const act = (): void => {
      const file = this.#named(from);
      this.#disk.point(from, undefined);
      this.#disk.point(to, file);
    };
    return this.#call(to, { act });
  }

  syncDirectory(dir?: string): Promise<void> {
    return this.#call(dir, { act: () => this.#disk.syncNames() });
  }

  remove(path: string): Promise<void> {
    return this.#call(path, { act: () => this.#disk.point(path, undefined) });
  }

  close(fd: number): Promise<void> {
    this.#files.delete(fd);
    this.#paths.delete(fd);
    return this.#answer(undefined);
  }

  makeDirectory(dir: string): Promise<void> {
    this.#made.add(dir);
    return this.#answer(undefined);
  }

  lock(): Promise<{ release(): Promise<void> }> {
    return this.#answer({ release: () => this.#answer(undefined) });
  }

  list(dir: string): Promise<readonly string[]> {
    const front = `${dir}/`;
    const below = [...this.#disk.names.keys()].filter((path) => path.startsWith(front));
    const names = new Set(below.map((path) => path.slice(front.length).split('/')[0] ?? ''));
    // A folder exists if it has a file, or if this process made it: the log lists its folder while that is still empty.
    return names.size > 0 || this.#made.has(dir) ? this.#answer([...names]) : this.#missing(dir);
  }

  read(path: string): Promise<Buffer> {
    this.reads += 1;
    if (!this.#disk.names.has(path)) return this.#missing(path);
    return this.#answer(this.#named(path).content.whole());
  }

  readNow(path: string): Buffer {
    this.reads += 1;
    if (!this.#disk.names.has(path)) throw missing(path);
    return this.#named(path).content.whole();
  }

  openToRead(path: string): Promise<ReadableFile> {
    if (!this.#disk.names.has(path)) return this.#missing(path);
    const file = this.#named(path);
    this.reads += 1;
    this.#reading += 1;
    return this.#answer({
      read: (into, position) => this.#answer(file.content.read(into, position)),
      close: () => {
        this.#reading -= 1;
        return this.#answer(undefined);
      },
    });
  }

  #write(fd: number, parts: readonly Uint8Array[], position: number, isDurable: boolean): Promise<void> {
    return this.#call(
      this.#paths.get(fd),
      new WriteCall(this.#disk, this.#file(fd), stretchOf(parts, position), isDurable),
    );
  }

  #file(fd: number): File {
    const file = this.#files.get(fd);
    assert(file !== undefined, `virtual disk: ${fd} is not an open file`);
    return file;
  }

  #named(path: string): File {
    const file = this.#disk.names.get(path);
    assert(file !== undefined, `virtual disk: there is no ${path}`);
    return file;
  }

  #missing(path: string): Promise<never> {
    return this.#ended ? never() : Promise.reject(missing(path));
  }

  #answer<Value>(value: Value): Promise<Value> {
    return this.#ended ? never() : Promise.resolve(value);
  }

  #call(path: string | undefined, call: Call): Promise<void> {
    if (this.#ended) return never();
    return new Promise((resolve, reject) => {
      this.#waiting.push({ path: path ?? '', call, resolve, reject });
    });
  }
}

function missing(path: string): Error {
  return Object.assign(new Error(`ENOENT: there is no ${path}`), { code: 'ENOENT' });
}

/** The result of any call by a process that has ended: a promise that never settles. */
function never(): Promise<never> {
  return new Promise(() => undefined);
}
