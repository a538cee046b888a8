import { Buffer } from 'node:buffer';
import { crc32 } from 'node:zlib';
import type { OrderRecord, OrderState } from '../../node/engine/ordering/order-log.ts';

/** The version of new files. Version 1 has no header, and checksums that cover only the content of each record. */
export const ORDER_FORMAT_VERSION = 2;
const MAGIC = Buffer.from('qcord\r\n\x1a', 'latin1');
/** The magic, the version, and the checksum of both. */
const HEADER_BYTES = 16;
/** Length, kind and checksum of a record: 4 bytes each. */
const HEAD_BYTES = 12;
const KIND = { begin: 1, placed: 2, state: 3, consumer: 4, writer: 5 } as const;
const UNKNOWN = -1;

// These checks use no schema library, because groups would have to install one and send it to browsers.
type Check<Value> = (value: unknown) => value is Value;
const isCount = (value: unknown): value is number => Number.isSafeInteger(value) && Number(value) >= 0;
const isText = (value: unknown): value is string => typeof value === 'string';
const isBoolean = (value: unknown): value is boolean => typeof value === 'boolean';

function objectWith<Fields>(checks: { [Key in keyof Fields]: Check<Fields[Key]> }): Check<Fields> {
  return (value): value is Fields =>
    typeof value === 'object' &&
    value !== null &&
    Object.entries<Check<unknown>>(checks).every(([key, check]) => check(Reflect.get(value, key)));
}

const isWriter = objectWith({ epoch: isCount, cluster: isText, member: isText, logId: isText });
const isConsumer = objectWith({ consumer: isText, index: isCount });
const isState = objectWith({ epoch: isCount, over: isBoolean, ordered: isCount, checkpoint: objectWith({}) });

/**
 * Identifies the creator of a file: the member's name, its epoch at the time, and that epoch's digest and log id in
 * hex.
 */
export interface OrderWriter {
  readonly epoch: number;
  readonly cluster: string;
  readonly member: string;
  readonly logId: string;
}

/** The valid prefix of an order file. */
export interface OrderContents {
  readonly version: number;
  /** Undefined in version 1, and if the beginning is damaged. */
  readonly writer: OrderWriter | undefined;
  readonly records: readonly OrderRecord[];
  /** The length of the valid part. */
  readonly validBytes: number;
}

/** Encodes one file from its beginning. Each checksum continues the one before, so a record is valid only in its position. */
export class OrderEncoder {
  #chain = 0;

  /** Returns the beginning of the file. */
  begin(writer: OrderWriter): Buffer {
    const header = Buffer.alloc(HEADER_BYTES);
    MAGIC.copy(header);
    header.writeUInt32LE(ORDER_FORMAT_VERSION, 8);
    this.#chain = crc32(header.subarray(0, 12));
    header.writeUInt32LE(this.#chain, 12);
    return Buffer.concat([header, this.#block(KIND.writer, json(writer))]);
  }

  /** In place of `begin`: returns a file of this version up to the end of its first `count` records, which must be valid. */
  resume(file: Buffer, count: number): Buffer {
    let end = HEADER_BYTES;
    // The writer's block comes first.
    for (let block = 0; block <= count; block += 1) {
      this.#chain = file.readUInt32LE(end + 8);
      end += HEAD_BYTES + file.readUInt32LE(end);
    }
    return file.subarray(0, end);
  }

  /** Returns the bytes that follow those returned so far. */
  next(records: Iterable<OrderRecord>): Buffer {
    return Buffer.concat(Array.from(records, (record) => this.#block(KIND[record.kind], contentOf(record))));
  }

  #block(kind: number, content: Buffer): Buffer {
    const head = Buffer.alloc(HEAD_BYTES);
    head.writeUInt32LE(content.length, 0);
    head.writeUInt32LE(kind, 4);
    this.#chain = chained(this.#chain, head, content);
    head.writeUInt32LE(this.#chain, 8);
    return Buffer.concat([head, content]);
  }
}

/** Reads a file up to its first record that is not valid. A file of an unknown version has no records. */
export function decodeOrder(bytes: Buffer): OrderContents {
  const hasHeader =
    bytes.length >= HEADER_BYTES &&
    bytes.subarray(0, 8).equals(MAGIC) &&
    crc32(bytes.subarray(0, 12)) === bytes.readUInt32LE(12);
  if (!hasHeader) return { version: 1, writer: undefined, ...recordsIn(blocksIn(bytes, 0, undefined), 0) };
  const version = bytes.readUInt32LE(8);
  const [first, ...rest] =
    version === ORDER_FORMAT_VERSION ? blocksIn(bytes, HEADER_BYTES, bytes.readUInt32LE(12)) : [];
  const writer = first?.kind === KIND.writer ? parse(first.content) : undefined;
  if (first === undefined || !isWriter(writer))
    return { version, writer: undefined, records: [], validBytes: 0 };
  return { version, writer, ...recordsIn(rest, first.end) };
}

interface Block {
  readonly kind: number;
  readonly content: Buffer;
  /** The offset just past the block. */
  readonly end: number;
}

/** Yields blocks while they match their checksums. `chain` is the header's checksum, and undefined in version 1. */
function* blocksIn(bytes: Buffer, from: number, chain: number | undefined): Iterable<Block> {
  for (let at = from, before = chain; at + HEAD_BYTES <= bytes.length; ) {
    const head = bytes.subarray(at, at + HEAD_BYTES);
    const end = at + HEAD_BYTES + head.readUInt32LE(0);
    if (end > bytes.length) return;
    const content = bytes.subarray(at + HEAD_BYTES, end);
    const checksum = before === undefined ? crc32(content) : chained(before, head, content);
    if (checksum !== head.readUInt32LE(8)) return;
    yield { kind: head.readUInt32LE(4), content, end };
    if (before !== undefined) before = checksum;
    at = end;
  }
}

function chained(before: number, head: Buffer, content: Buffer): number {
  return crc32(content, crc32(head.subarray(0, 8), before));
}

/**
 * Decodes records up to the first block that is not a valid record. The checksum alone is not enough: in version 1,
 * zeros and wrong kinds match their checksums.
 */
function recordsIn(blocks: Iterable<Block>, from: number): Pick<OrderContents, 'records' | 'validBytes'> {
  const records: OrderRecord[] = [];
  let validBytes = from;
  for (const block of blocks) {
    const record = recordOf(block);
    if (record === undefined) break;
    records.push(record);
    validBytes = block.end;
  }
  return { records, validBytes };
}

function contentOf(record: OrderRecord): Buffer {
  if (record.kind === 'begin') return numbers([record.ordered ?? UNKNOWN]);
  if (record.kind === 'state') return json(record.state);
  if (record.kind === 'consumer') return json({ consumer: record.consumer, index: record.index });
  return numbers([record.floor, ...record.instances.flatMap(({ number, count }) => [number, count])]);
}

function recordOf({ kind, content }: Block): OrderRecord | undefined {
  if (kind === KIND.state) {
    const state = parse(content);
    // Validate only the outer fields. The checksum already protects the ordering protocol's checkpoint, whose fields
    // are all passed through.
    return isState(state) ? { kind: 'state', state: state as OrderState } : undefined;
  }
  if (kind === KIND.consumer) {
    const position = parse(content);
    return isConsumer(position) ? { kind: 'consumer', ...position } : undefined;
  }
  if (content.length % 16 !== 8) return undefined;
  const values = Array.from({ length: content.length / 8 }, (_, i) => content.readDoubleLE(i * 8));
  if (!values.every(Number.isSafeInteger)) return undefined;
  const [first = 0, ...rest] = values;
  if (kind === KIND.begin && rest.length === 0)
    return { kind: 'begin', ordered: first === UNKNOWN ? undefined : first };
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

function parse(content: Buffer): unknown {
  try {
    return JSON.parse(String(content));
  } catch {
    return undefined;
  }
}

function numbers(values: readonly number[]): Buffer {
  const bytes = Buffer.allocUnsafe(values.length * 8);
  for (const [i, value] of values.entries()) bytes.writeDoubleLE(value, i * 8);
  return bytes;
}
