import { Buffer } from 'node:buffer';
import { type FileHandle, open, readFile, rename, rm } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { crc32 } from 'node:zlib';
import { codeOf } from '../../base/index.ts';
import { type OrderJournal, OrderLog, type OrderRecord, type OrderState } from '../../engine/index.ts';
import { cannotWrite, makeFolder, syncFile, syncFolder } from '../platform/durable-file.ts';
import { QuorumcastError } from '../platform/errors.ts';

const NAME = 'order.qco';
/** Length, kind, checksum of the content: 4 bytes each. */
const HEAD_BYTES = 12;
const KIND = { begin: 1, placed: 2, state: 3, consumer: 4 } as const;
/** Written again from the beginning once it is so long, and half of it is needed no more. */
const REWRITE_BYTES = 4_194_304;
const UNKNOWN = -1;

/**
 * Opens the order of this data directory; undefined keeps it in memory. `joined`: if there is none yet, it has to learn where
 * it begins. @throws QuorumcastError ERR_DATA_DIR, ERR_STORAGE_FAILED
 */
export async function openOrderLog(dir: string | undefined, joined = false): Promise<OrderLog> {
  if (dir === undefined) return new OrderLog([], joined);
  const path = join(dir, NAME);
  const log = new OrderLog(await read(path), joined);
  log.journal = await OrderFile.create(path, () => log.records());
  return log;
}

/** The records of an `OrderLog` in one file, see `docs/storage.md`. */
class OrderFile implements OrderJournal {
  readonly #path: string;
  readonly #records: () => Iterable<OrderRecord>;
  #file: FileHandle | undefined;
  #bytes = 0;
  #waiting: Buffer[] = [];
  #writing: Promise<void> = Promise.resolve();
  /** Why nothing more is written; undefined while all is well. */
  #failed: QuorumcastError | undefined;

  private constructor(path: string, records: () => Iterable<OrderRecord>) {
    this.#path = path;
    this.#records = records;
  }

  /** Always a new file: the end of the one before may not be durable. */
  static async create(path: string, records: () => Iterable<OrderRecord>): Promise<OrderFile> {
    const file = new OrderFile(path, records);
    file.#enqueue(() => file.#rewrite());
    await file.#written();
    return file;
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
      if (this.#file !== undefined) await syncFile(this.#file.fd);
    });
    await this.#written();
  }

  shorten(kept: number): void {
    const needed = 2 * 8 * kept;
    if (this.#bytes > REWRITE_BYTES && needed < this.#bytes / 2) this.#enqueue(() => this.#rewrite());
  }

  async close(): Promise<void> {
    this.#enqueue(() => this.#write());
    await this.#writing;
    await this.#file?.close().catch(() => undefined);
    this.#file = undefined;
  }

  /** Runs steps one after another. A failed step fails all later ones. */
  #enqueue(step: () => Promise<void>): void {
    this.#writing = this.#writing.then(async () => {
      if (this.#failed !== undefined) return;
      await step().catch((cause: unknown) => {
        this.#failed = cannotWrite(this.#path, cause);
      });
    });
  }

  async #write(): Promise<void> {
    const blocks = Buffer.concat(this.#waiting);
    this.#waiting = [];
    if (blocks.length > 0) await this.#file?.appendFile(blocks);
    this.#bytes += blocks.length;
  }

  async #written(): Promise<void> {
    await this.#writing;
    if (this.#failed !== undefined) throw this.#failed;
  }

  /** All that is still needed, in a new file in the place of the old one. */
  async #rewrite(): Promise<void> {
    this.#waiting = [];
    const blocks = Buffer.concat([...this.#records()].map(blockOf));
    await makeFolder(dirname(this.#path), 0o700);
    const file = await open(`${this.#path}.new`, 'w', 0o600);
    try {
      await file.appendFile(blocks);
      await syncFile(file.fd);
      await rename(`${this.#path}.new`, this.#path);
      await syncFolder(dirname(this.#path));
    } catch (error) {
      await file.close();
      await rm(`${this.#path}.new`, { force: true }).catch(() => undefined);
      throw error;
    }
    await this.#file?.close();
    this.#file = file;
    this.#bytes = blocks.length;
  }
}

async function read(path: string): Promise<readonly OrderRecord[]> {
  const bytes = await readFile(path).catch((cause: unknown) => {
    if (codeOf(cause) === 'ENOENT') return Buffer.alloc(0);
    throw new QuorumcastError('ERR_DATA_DIR', `${path} cannot be read`, {
      hint: 'it must belong to the user that runs the node',
      cause,
    });
  });
  return [...recordsIn(bytes)];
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
