import { Buffer } from 'node:buffer';
import { join } from 'node:path';
import { toHex } from '../../base/bytes.ts';
import { type OrderJournal, OrderLog, type OrderRecord } from '../../node/engine/ordering/order-log.ts';
import { TaskQueue } from '../../node/promises/task-queue.ts';
import { cannotWrite } from '../platform/durable-file.ts';
import { QuorumcastError } from '../platform/errors.ts';
import { DISK, type Disk } from './disk.ts';
import { readIfThere, replaceFile } from './files.ts';
import {
  decodeOrder,
  ORDER_FORMAT_VERSION,
  type OrderContents,
  OrderEncoder,
  type OrderWriter,
} from './order-format.ts';
import { checkUnnamedOrder, type OrderWitness } from './stored/unnamed-order.ts';

const NAME = 'order.qco';
/** The file is compacted once it reaches this length and half of it is obsolete. */
const REWRITE_BYTES = 4_194_304;

/** The member that opens an order file, in its current epoch. */
export interface OrderOwner {
  readonly cluster: {
    readonly epoch: number;
    readonly digest: Uint8Array;
    readonly previous?: Uint8Array | undefined;
  };
  /** The member's name, which stays the same across epochs. */
  readonly member: string;
  /** The id of the member's message log in that epoch. */
  readonly logId: Uint8Array;
}

/** Options of `openOrderLog`. */
export interface OrderFileOptions {
  /**
   * Lists the definitions that the data directory records for an epoch. Needed because the file may have been created
   * in an earlier epoch.
   */
  readonly inEpoch?: ((epoch: number) => readonly OrderOwner['cluster'][]) | undefined;
  /**
   * Whether this member joined a running cluster. If so, and it has no order yet, it must learn the current position of
   * the order from its peers.
   */
  readonly joined?: boolean;
  /** The message log, for validating a version 1 file, which does not identify its writer. */
  readonly witness?: OrderWitness;
  readonly disk?: Disk;
  /** Called if the file is corrupt from this byte on. */
  readonly onDamage?: (path: string, byte: number) => void;
}

/** Opens the total order stored in this data directory. @throws QuorumcastError ERR_DATA_DIR, ERR_STORAGE_FAILED */
export async function openOrderLog(
  dir: string,
  owner: OrderOwner,
  options: OrderFileOptions = {},
): Promise<OrderLog> {
  const { joined = false, disk = DISK } = options;
  const path = join(dir, NAME);
  const writer = writerOf(owner);
  const file = new OrderFile(path, writer, disk);
  const found = await decoded(path, disk);
  const log = new OrderLog(checked(path, found, writer, options), joined, file);
  const mayResume = disk.replace !== undefined && found?.writer?.cluster === writer.cluster;
  const count = mayResume ? countUpToState(found.records, log) : 0;
  await (found !== undefined && count > 0 ? file.resume(found, count) : file.begin(() => log.records()));
  return log;
}

/**
 * Counts the records up to the state from which `log` continues. Returns 0 without a state, or if later indexes precede it, as
 * they can just after a compaction: those are derived again, and would be in the file twice.
 */
function countUpToState(records: readonly OrderRecord[], log: OrderLog): number {
  const count = records.findLastIndex(({ kind }) => kind === 'state') + 1;
  return OrderLog.withAllIndexes(records.slice(0, count)).length === log.state?.ordered ? count : 0;
}

/**
 * Reads every index in the file, including those that startup would derive again. Does not modify the file.
 * @throws QuorumcastError
 */
export async function readOrderLog(
  dir: string,
  owner: OrderOwner,
  options: OrderFileOptions,
): Promise<OrderLog> {
  const path = join(dir, NAME);
  const found = await decoded(path, options.disk ?? DISK);
  return OrderLog.withAllIndexes(checked(path, found, writerOf(owner), options));
}

function writerOf({ cluster, member, logId }: OrderOwner): OrderWriter {
  return { epoch: cluster.epoch, cluster: toHex(cluster.digest), member, logId: toHex(logId) };
}

/**
 * Reads the order of a stopped member, and changes nothing. Returns undefined if there is none.
 * @throws QuorumcastError ERR_DATA_DIR if it is of another member or a later release
 */
export async function checkOrderFile(
  dir: string,
  member: string,
): Promise<{ readonly path: string; readonly damagedAt: number | undefined } | undefined> {
  const path = join(dir, NAME);
  const found = await decoded(path, DISK);
  if (found === undefined) return undefined;
  const { writer, damagedAt } = found;
  if (writer !== undefined && writer.member !== member)
    throw foreign(`${path} belongs to member ${writer.member}, not to ${member}`);
  return { path, damagedAt };
}

/** Returns the last index in the order's file of a data directory; 0 if there is none. @throws QuorumcastError ERR_DATA_DIR */
export async function lastOrderedIndex(dir: string, disk: Disk): Promise<number> {
  return OrderLog.withAllIndexes((await decoded(join(dir, NAME), disk))?.records ?? []).length;
}

/**
 * Returns the last epoch in which this member has ordered messages; undefined if the file does not say.
 * @throws QuorumcastError ERR_DATA_DIR
 */
export async function lastOrderedEpoch(
  dir: string,
  member: string | undefined,
  disk: Disk,
): Promise<number | undefined> {
  const { writer, records = [] } = (await decoded(join(dir, NAME), disk)) ?? {};
  if (writer === undefined || writer.member !== member) return undefined;
  // Use the last state record, not the epoch in the header: a member that downloads the history writes this file before
  // it has a log.
  return records.findLast((record) => record.kind === 'state')?.state.epoch;
}

/** The records of an `OrderLog` in one file, see `docs/reference/formats/log.md#format-of-orderqco`. */
class OrderFile implements OrderJournal {
  readonly #path: string;
  readonly #writer: OrderWriter;
  readonly #disk: Disk;
  readonly #encoder = new OrderEncoder();
  #fd: number | undefined;
  #bytes = 0;
  #waiting: OrderRecord[] = [];
  readonly #writing = new TaskQueue();
  /** The error that stopped all writing, if any. */
  #failed: QuorumcastError | undefined;

  constructor(path: string, writer: OrderWriter, disk: Disk) {
    this.#writer = writer;
    this.#path = path;
    this.#disk = disk;
  }

  /**
   * Writes the current records to a new file. That is done at each start, because the end of the old file may not be
   * durable.
   */
  begin(records: () => Iterable<OrderRecord>): Promise<void> {
    this.#enqueue(() => this.#rewrite(records));
    return this.#written();
  }

  /** In place of `begin`: keeps the first `count` records as they are stored, and of the rest each consumer's last position. */
  async resume({ bytes, records }: Decoded, count: number): Promise<void> {
    const positions = new Map<string, OrderRecord>();
    for (const record of records.slice(count))
      if (record.kind === 'consumer') positions.set(record.consumer, record);
    const kept = this.#encoder.resume(bytes, count);
    const blocks = Buffer.concat([kept, this.#encoder.next(positions.values())]);
    this.#fd = await replaceFile(this.#path, blocks, this.#disk, kept.length);
    this.#bytes = blocks.length;
  }

  get failed(): QuorumcastError | undefined {
    return this.#failed;
  }

  append(record: OrderRecord): void {
    this.#waiting.push(record);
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
    await this.#writing.idle;
    const fd = this.#fd;
    this.#fd = undefined;
    if (fd !== undefined) await this.#disk.close(fd).catch(() => undefined);
  }

  /** Runs steps one after another. A failed step fails all later ones. */
  #enqueue(step: () => Promise<void>): void {
    void this.#writing.run(async () => {
      if (this.#failed !== undefined) return;
      await step().catch((cause: unknown) => {
        this.#failed = cause instanceof QuorumcastError ? cause : cannotWrite(this.#path, cause);
      });
    });
  }

  async #write(): Promise<void> {
    const blocks = this.#encoder.next(this.#waiting);
    this.#waiting = [];
    if (blocks.length === 0 || this.#fd === undefined) return;
    await this.#disk.write(this.#fd, [blocks], this.#bytes);
    this.#bytes += blocks.length;
  }

  async #written(): Promise<void> {
    await this.#writing.idle;
    if (this.#failed !== undefined) throw this.#failed;
  }

  /** Replaces the file by one with the records that are still needed. */
  async #rewrite(records: () => Iterable<OrderRecord>): Promise<void> {
    if (this.#fd === undefined && this.#bytes > 0) return;
    this.#waiting = [];
    const blocks = Buffer.concat([this.#encoder.begin(this.#writer), this.#encoder.next(records())]);
    const before = this.#fd;
    this.#fd = await replaceFile(this.#path, blocks, this.#disk);
    this.#bytes = blocks.length;
    if (before !== undefined) await this.#disk.close(before);
  }
}

interface Decoded extends OrderContents {
  readonly bytes: Buffer;
  readonly damagedAt: number | undefined;
}

/** Reads and decodes an order file; undefined if it does not exist. */
async function decoded(path: string, disk: Disk): Promise<Decoded | undefined> {
  const bytes = await readIfThere(path, disk).catch((cause: unknown) => {
    throw new QuorumcastError('ERR_DATA_DIR', `${path} cannot be read`, {
      hint: 'it must belong to the user that runs the node',
      cause,
    });
  });
  if (bytes === undefined) return undefined;
  const found = decodeOrder(bytes);
  const { version, validBytes } = found;
  if (version > ORDER_FORMAT_VERSION) {
    throw new QuorumcastError(
      'ERR_DATA_DIR',
      `${path} has format version ${version}; this program knows versions up to ${ORDER_FORMAT_VERSION}`,
      { hint: 'run the version of quorumcast that wrote it, or a later one' },
    );
  }
  return {
    ...found,
    bytes,
    damagedAt: validBytes < bytes.length || bytes.length === 0 ? validBytes : undefined,
  };
}

function checked(
  path: string,
  found: Decoded | undefined,
  own: OrderWriter,
  { inEpoch, witness, onDamage }: OrderFileOptions,
): readonly OrderRecord[] {
  if (found === undefined) return [];
  const { version, writer, records, damagedAt } = found;
  const other = writer && otherOwner(writer, own, digestsOf(writer.epoch, inEpoch));
  if (other !== undefined) throw foreign(`${path} belongs to ${other}`);
  const verdict = version === 1 && witness ? checkUnnamedOrder(records, own.epoch, witness) : { records };
  if ('misfit' in verdict) throw foreign(`${path} does not fit the log of ${own.member}: ${verdict.misfit}`);
  if (damagedAt !== undefined) onDamage?.(path, damagedAt);
  return verdict.records;
}

function foreign(message: string): QuorumcastError {
  return new QuorumcastError('ERR_DATA_DIR', message, {
    hint: "put this member's own file back, or remove this one: the member then derives the order of its epoch again",
  });
}

/**
 * Returns the definition digests that the data directory knows for an epoch. If the epoch's own file is lost, the next
 * epoch's file still contains its digest.
 */
function digestsOf(epoch: number, inEpoch: OrderFileOptions['inEpoch'] = () => []): string[] {
  const own = inEpoch(epoch).map(({ digest }) => digest);
  const named = own.length > 0 ? own : inEpoch(epoch + 1).flatMap(({ previous }) => previous ?? []);
  return named.map((digest) => toHex(digest));
}

/**
 * Describes the file's owner if that is not this member; undefined if this member created the file in this epoch or an
 * earlier one.
 */
function otherOwner(found: OrderWriter, own: OrderWriter, digests: readonly string[]): string | undefined {
  const isPresent = found.cluster === own.cluster;
  const isEarlier = found.epoch < own.epoch && digests.includes(found.cluster);
  if (!isPresent && !isEarlier)
    return `epoch ${found.epoch} of cluster ${found.cluster.slice(0, 16)}…, in which this data directory has not been`;
  if (found.member !== own.member) return `member ${found.member}, not to ${own.member}`;
  return isPresent && found.logId !== own.logId ? 'another log of this member' : undefined;
}
