import { Buffer } from 'node:buffer';
import { join } from 'node:path';
import { crc32 } from 'node:zlib';
import { type OrderJournal, OrderLog, type OrderRecord, type OrderState } from '../../engine/index.ts';
import { cannotWrite } from '../platform/durable-file.ts';
import { QuorumcastError } from '../platform/errors.ts';
import { DISK, type Disk } from './disk.ts';
import { readIfThere, replaceFile } from './files.ts';

const NAME = 'order.qco';
/** Length, kind, checksum of the content: 4 bytes each. */
const HEAD_BYTES = 12;
const KIND = { begin: 1, placed: 2, state: 3, consumer: 4 } as const;
/** Written again from the beginning once it is so long, and half of it is needed no more. */
const REWRITE_BYTES = 4_194_304;
const UNKNOWN = -1;

/**
 * Opens the order of this data directory. If there is none yet and the member has `joined`, it has to learn where the order
 * stands. @throws QuorumcastError ERR_DATA_DIR, ERR_STORAGE_FAILED
 */
export async function openOrderLog(dir: string, joined = false, disk: Disk = DISK): Promise<OrderLog> {
  const path = join(dir, NAME);
  const file = new OrderFile(path, disk);
  const log = new OrderLog(await read(path, disk), joined, file);
  await file.begin(() => log.records());
  return log;
}

/** The records of an `OrderLog` in one file, see `docs/storage.md`. */
class OrderFile implements OrderJournal {
  readonly #path: string;
  readonly #disk: Disk;
  #fd: number | undefined;
  #bytes = 0;
  #waiting: Buffer[] = [];
  #writing: Promise<void> = Promise.resolve();
  /** Why nothing more is written; undefined while all is well. */
  #failed: QuorumcastError | undefined;

  constructor(path: string, disk: Disk) {
    this.#path = path;
    this.#disk = disk;
  }

  /** Each start writes a new file, because the end of the old one may not be durable. */
  begin(records: () => Iterable<OrderRecord>): Promise<void> {
    this.#enqueue(() => this.#rewrite(records));
    return this.#written();
  }

  get failed(): QuorumcastError | undefined {
    return this.#failed;
  }

  append(record: OrderRecord): void {
    this.#waiting.push(blockOf(record));
    if (this.#waiting.length === 1) this.#enqueue(() => this.#write());
  }

  async sync(): Promise<void> {
    this.#enqueue(async () => {
      if (this.#fd !== undefined) await this.#disk.sync(this.#fd);
    });
    await this.#written();
  }

  shorten(kept: number, records: () => Iterable<OrderRecord>): void {
    const needed = 2 * 8 * kept;
    if (this.#bytes > REWRITE_BYTES && needed < this.#bytes / 2) this.#enqueue(() => this.#rewrite(records));
  }

  async close(): Promise<void> {
    this.#enqueue(() => this.#write());
    await this.#writing;
    const fd = this.#fd;
    this.#fd = undefined;
    if (fd !== undefined) await this.#disk.close(fd).catch(() => undefined);
  }

  /** Runs steps one after another. A failed step fails all later ones. */
  #enqueue(step: () => Promise<void>): void {
    this.#writing = this.#writing.then(async () => {
      if (this.#failed !== undefined) return;
      await step().catch((cause: unknown) => {
        this.#failed = cause instanceof QuorumcastError ? cause : cannotWrite(this.#path, cause);
      });
    });
  }

  async #write(): Promise<void> {
    const blocks = Buffer.concat(this.#waiting);
    this.#waiting = [];
    if (blocks.length === 0 || this.#fd === undefined) return;
    await this.#disk.write(this.#fd, [blocks], this.#bytes);
    this.#bytes += blocks.length;
  }

  async #written(): Promise<void> {
    await this.#writing;
    if (this.#failed !== undefined) throw this.#failed;
  }

  /** Replaces the file by one with the records that are still needed. */
  async #rewrite(records: () => Iterable<OrderRecord>): Promise<void> {
    if (this.#fd === undefined && this.#bytes > 0) return;
    this.#waiting = [];
    const blocks = Buffer.concat([...records()].map(blockOf));
    const before = this.#fd;
    this.#fd = await replaceFile(this.#path, blocks, this.#disk);
    this.#bytes = blocks.length;
    if (before !== undefined) await this.#disk.close(before);
  }
}

async function read(path: string, disk: Disk): Promise<readonly OrderRecord[]> {
  const bytes = await readIfThere(path, disk).catch((cause: unknown) => {
    throw new QuorumcastError('ERR_DATA_DIR', `${path} cannot be read`, {
      hint: 'it must belong to the user that runs the node',
      cause,
    });
  });
  return bytes === undefined ? [] : [...recordsIn(bytes)];
}

function blockOf(record: OrderRecord): Buffer {
  const content = contentOf(record);
  const head = Buffer.alloc(HEAD_BYTES);
  head.writeUInt32LE(content.length, 0);
  head.writeUInt32LE(KIND[record.kind], 4);
  head.writeUInt32LE(crc32(content), 8);
  return Buffer.concat([head, content]);
}

function contentOf(record: OrderRecord): Buffer {
  if (record.kind === 'begin') return numbers([record.ordered ?? UNKNOWN]);
  if (record.kind === 'state') return json(record.state);
  if (record.kind === 'consumer') return json({ consumer: record.consumer, index: record.index });
  return numbers([record.floor, ...record.instances.flatMap(({ number, count }) => [number, count])]);
}

/** Up to the first that is not whole: what came after it was never synced. */
function* recordsIn(bytes: Buffer): Iterable<OrderRecord> {
  for (let at = 0; at + HEAD_BYTES <= bytes.length; ) {
    const length = bytes.readUInt32LE(at);
    const kind = bytes.readUInt32LE(at + 4);
    const content = bytes.subarray(at + HEAD_BYTES, at + HEAD_BYTES + length);
    if (content.length < length || crc32(content) !== bytes.readUInt32LE(at + 8)) return;
    at += HEAD_BYTES + length;
    const record = recordOf(kind, content);
    if (record !== undefined) yield record;
  }
}

function recordOf(kind: number, content: Buffer): OrderRecord | undefined {
  if (kind === KIND.state) return { kind: 'state', state: JSON.parse(String(content)) as OrderState };
  if (kind === KIND.consumer)
    return { kind: 'consumer', ...(JSON.parse(String(content)) as { consumer: string; index: number }) };
  const [first = 0, ...rest] = numbersIn(content);
  if (kind === KIND.begin) return { kind: 'begin', ordered: first === UNKNOWN ? undefined : first };
  if (kind !== KIND.placed) return undefined;
  const instances = Array.from({ length: rest.length / 2 }, (_, i) => ({
    number: rest[2 * i] ?? 0,
    count: rest[2 * i + 1] ?? 0,
  }));
  return { kind: 'placed', floor: first, instances };
}

function json(value: unknown): Buffer {
  return Buffer.from(JSON.stringify(value));
}

function numbers(values: readonly number[]): Buffer {
  const bytes = Buffer.allocUnsafe(values.length * 8);
  for (const [i, value] of values.entries()) bytes.writeDoubleLE(value, i * 8);
  return bytes;
}

function numbersIn(bytes: Buffer): readonly number[] {
  return Array.from({ length: bytes.length / 8 }, (_, i) => bytes.readDoubleLE(i * 8));
}
