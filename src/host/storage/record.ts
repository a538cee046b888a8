// Encodes and decodes the records of the message log; docs/reference/formats/log.md specifies the bytes. A "record"
// here is one entry of this member's private write-ahead log, not the cluster's public record of `src/proof/`. A `keep`
// record stores a payload, a `said` record stores a vote, and a `commit` record ends a group.
import { isUtf8 } from 'node:buffer';
import { bytesEqual } from '../../base/bytes.ts';
import { agreementForm, agreementFormNumber } from '../../base/codec/agreement-frame.ts';
import { ByteReader } from '../../base/codec/byte-reader.ts';
import { LOG_ID_BYTES } from '../../base/codec/handshake.ts';
import type { Committee } from '../../base/committee/committee.ts';
import {
  asDigest,
  copyDigest,
  DIGEST_BYTES,
  type PayloadHasher,
  type PayloadPlace,
} from '../../base/crypto/digest.ts';
import { runningHashBytes } from '../../base/crypto/running-hash.ts';
import type { StoreRecord } from '../../node/log/store.ts';
import type { Statement } from '../../protocol/member/effect.ts';
import { crc32 } from '../platform/crc32.ts';
import { topicValue, valueBytes } from './topics.ts';

/** Bytes before a record's body: sentinel u32, CRC u32, length u32, sequence u64, place u32, kind u8. */
export const HEAD_BYTES = 25;

/** The bytes for the sender (u16) and instance (u64) at the start of a `keep` record, which stores a payload. */
const PLACE_BYTES = 10;
const NO_PLACE: PayloadPlace = { sender: 0, instance: 0 };

/** The format parameters that all records of a log share. */
export interface RecordFormat {
  /** The random number that starts every record. */
  readonly sentinel: number;
  /**
   * Verifies, by digest, the payloads whose record states a sender and an instance; the checksum skips those payloads.
   * Undefined in older formats, which have no such fields.
   */
  readonly hasher: PayloadHasher | undefined;
  /**
   * Whether the hash chain covers the records' checksums. Otherwise it covers their bytes, including short payloads.
   */
  readonly chainsChecksums: boolean;
}

/** The offset of a record's body, after the head and any sender and instance fields. */
export function bodyOffset({ hasher }: RecordFormat, kind: number): number {
  return kind === RECORD_KIND.keep && hasher !== undefined ? HEAD_BYTES + PLACE_BYTES : HEAD_BYTES;
}

/** The number of bytes before the payload in a `keep` record, the kind that stores a payload. */
export function payloadOffset(format: RecordFormat): number {
  return bodyOffset(format, RECORD_KIND.keep) + DIGEST_BYTES;
}

/**
 * Writes a payload's sender and instance into the log record that stores the payload. Both are zero if the record's
 * checksum covers the payload, so that the payload need not be checked against its digest.
 */
export function writePlace({ view }: RecordBuffer, at: number, place = NO_PLACE): void {
  view.setUint16(at, place.sender);
  setU64(view, at + 2, place.instance);
}

/** The checksum of the record at `at`, as a signed number. */
export function checksumAt({ view }: RecordBuffer, at: number): number {
  return view.getInt32(at + 4);
}

/** Where the checksummed part of a record starts: after sentinel and CRC. */
const CHECKED_FROM = 8;

/** The record kinds, as stored in the last byte of a record's head. */
export const RECORD_KIND = {
  keep: 1,
  said: 2,
  key: 3,
  delivered: 4,
  peer: 5,
  cursor: 6,
  stated: 7,
  settled: 8,
  skipped: 9,
  ended: 10,
  clock: 11,
  /** The hash chain over a stream's delivered digests. From format version 6 on. */
  hashed: 12,
  /** Only in groups. */
  closed: 13,
  /** Before version 5: the commit record of a group with long payloads, which the hash chain skips. */
  commitOverLong: 254,
  commit: 255,
} as const;

/** Payloads of at least this length are written without copying, and the hash chain skips their bytes. */
export const LONG_PAYLOAD_BYTES = 16_384;

const STATEMENTS: readonly Statement[] = ['initial', 'echo', 'ready'];

/** The length of a hash chain value: the first half of a SHA-256. */
export const CHAIN_BYTES = 16;
/** The length of a `commit` record, which ends a group of records. */
export const COMMIT_BYTES = HEAD_BYTES + CHAIN_BYTES;

/** A record's head, read and checked. */
export interface RecordHead {
  /** Bytes of the whole record. */
  readonly length: number;
  readonly sequence: number;
  /** The record's position within its group, from 0. */
  readonly place: number;
  readonly kind: number;
}

/** A buffer that records are written into. */
export interface RecordBuffer {
  readonly bytes: Buffer;
  readonly view: DataView;
}

/** Bytes that `record` takes, head included. */
export function recordBytes(record: StoreRecord): number {
  switch (record.kind) {
    case 'keep':
      return HEAD_BYTES + DIGEST_BYTES + record.payload.length;
    case 'said':
      return HEAD_BYTES + 55;
    case 'key':
      return HEAD_BYTES + 40 + Buffer.byteLength(record.key);
    case 'delivered':
      return HEAD_BYTES + 54;
    case 'peer':
      return HEAD_BYTES + 10 + LOG_ID_BYTES;
    case 'skipped':
      return HEAD_BYTES + 18;
    case 'ended':
      return HEAD_BYTES + 10 + DIGEST_BYTES;
    case 'hashed':
      return HEAD_BYTES + 10 + record.hash.length;
    case 'clock':
      return HEAD_BYTES + 8;
    case 'cursor':
      return HEAD_BYTES + 8 + Buffer.byteLength(record.consumer);
    case 'stated':
      return HEAD_BYTES + 2 + Buffer.byteLength(record.topic) + record.statement.length;
    case 'settled':
      return HEAD_BYTES + 6 + Buffer.byteLength(record.topic) + valueBytes(record.decision.value).length;
    case 'closed':
      return HEAD_BYTES + 1 + Buffer.byteLength(record.topic);
  }
}

/** Writes the body of `record` at `at`, just after the space for its head. With `borrowed`, the payload is left out. */
export function writeBody(
  { bytes, view }: RecordBuffer,
  at: number,
  record: StoreRecord,
  borrowed = false,
): void {
  switch (record.kind) {
    case 'keep':
      bytes.set(record.digest, at);
      if (!borrowed) bytes.set(record.payload, at + DIGEST_BYTES);
      break;
    case 'said':
      view.setUint16(at, record.sender);
      setU64(view, at + 2, record.instance);
      bytes.set(record.digest, at + 10);
      setU64(view, at + 42, record.firstSeq);
      view.setUint32(at + 50, record.count);
      view.setUint8(at + 54, STATEMENTS.indexOf(record.statement) + 1);
      break;
    case 'key':
      setU64(view, at, record.seq);
      bytes.set(record.digest, at + 8);
      bytes.write(record.key, at + 8 + DIGEST_BYTES);
      break;
    case 'delivered':
      view.setUint16(at, record.sender);
      setU64(view, at + 2, record.instance);
      bytes.set(record.digest, at + 10);
      setU64(view, at + 42, record.firstSeq);
      view.setUint32(at + 50, record.count);
      break;
    case 'peer':
      view.setUint16(at, record.member);
      bytes.set(record.logId, at + 2);
      setU64(view, at + 2 + LOG_ID_BYTES, record.position);
      break;
    case 'skipped':
      view.setUint16(at, record.sender);
      setU64(view, at + 2, record.instance);
      setU64(view, at + 10, record.nextSeq);
      break;
    case 'ended':
      view.setUint16(at, record.sender);
      setU64(view, at + 2, record.instance);
      bytes.set(record.successor, at + 10);
      break;
    case 'hashed':
      view.setUint16(at, record.sender);
      setU64(view, at + 2, record.instance);
      bytes.set(record.hash, at + 10);
      break;
    case 'clock':
      setU64(view, at, record.atMs);
      break;
    case 'cursor':
      setU64(view, at, record.number);
      bytes.write(record.consumer, at + 8);
      break;
    case 'stated': {
      const length = bytes.write(record.topic, at + 2);
      view.setUint8(at, agreementFormNumber(record.form));
      view.setUint8(at + 1, length);
      bytes.set(record.statement, at + 2 + length);
      break;
    }
    case 'settled': {
      const length = bytes.write(record.topic, at + 6);
      view.setUint8(at, agreementFormNumber(record.form));
      view.setUint8(at + 1, length);
      view.setUint32(at + 2, record.decision.round);
      bytes.set(valueBytes(record.decision.value), at + 6 + length);
      break;
    }
    case 'closed':
      view.setUint8(at, agreementFormNumber(record.form));
      bytes.write(record.topic, at + 1);
      break;
  }
}

/**
 * Writes the head and checksum of a record whose body is already in the buffer. `rest` is the end of the body, if that
 * is held in a separate array. With `isProven`, the checksum skips `rest`, which its digest protects.
 */
export function writeHead(
  { bytes, view }: RecordBuffer,
  at: number,
  sentinel: number,
  head: RecordHead,
  rest: Uint8Array = NONE,
  isProven = false,
): void {
  view.setUint32(at, sentinel);
  view.setUint32(at + 8, head.length);
  setU64(view, at + 12, head.sequence);
  view.setUint32(at + 20, head.place);
  view.setUint8(at + 24, head.kind);
  const crc = crc32(bytes, at + CHECKED_FROM, at + head.length - rest.length);
  view.setUint32(at + 4, rest.length === 0 || isProven ? crc : crc32(rest, 0, rest.length, crc));
}

const NONE = new Uint8Array(0);

/** Reads the head at `at`; undefined unless a complete record with a valid checksum is there. */
export function readHead(buffer: RecordBuffer, at: number, format: RecordFormat): RecordHead | undefined {
  const { bytes, view } = buffer;
  if (bytes.length - at < HEAD_BYTES || view.getUint32(at) !== format.sentinel) return undefined;
  const length = view.getUint32(at + 8);
  if (length < HEAD_BYTES || length > bytes.length - at) return undefined;
  const proven = provenPayload(buffer, at, length, format);
  const until = proven === undefined ? at + length : at + payloadOffset(format);
  if (view.getUint32(at + 4) !== crc32(bytes, at + CHECKED_FROM, until)) return undefined;
  if (proven?.() === false) return undefined;
  const high = view.getUint32(at + 12);
  if (high > 0x1f_ffff) return undefined;
  const sequence = high * 0x1_0000_0000 + view.getUint32(at + 16);
  const place = view.getUint32(at + 20);
  return place < sequence ? { length, sequence, place, kind: view.getUint8(at + 24) } : undefined;
}

/**
 * Returns a function that verifies this record's payload against its digest; undefined if the checksum covers the
 * payload.
 */
function provenPayload(
  { bytes, view }: RecordBuffer,
  at: number,
  length: number,
  format: RecordFormat,
): (() => boolean) | undefined {
  const { hasher } = format;
  const from = payloadOffset(format);
  if (hasher === undefined || view.getUint8(at + 24) !== RECORD_KIND.keep || length < from) return undefined;
  const sender = view.getUint16(at + HEAD_BYTES);
  const instance = view.getUint32(at + HEAD_BYTES + 2) * 0x1_0000_0000 + view.getUint32(at + HEAD_BYTES + 6);
  if (instance === 0) return undefined;
  const digest = copyDigest(bytes, at + from - DIGEST_BYTES);
  return () => bytesEqual(hasher.digest(sender, instance, bytes.subarray(at + from, at + length)), digest);
}

/** Decodes the record in `body`; digests and payload are views of it. Undefined if it is invalid. */
export function decodeBody(kind: number, body: Uint8Array, committee: Committee): StoreRecord | undefined {
  const reader = new ByteReader(body);
  const record = readBody(kind, reader, committee);
  return reader.end() === undefined ? record : undefined;
}

function readBody(kind: number, reader: ByteReader, committee: Committee): StoreRecord | undefined {
  switch (kind) {
    case RECORD_KIND.keep: {
      const digest = asDigest(reader.view(DIGEST_BYTES));
      return digest && { kind: 'keep', digest, payload: reader.view(reader.remaining) };
    }
    case RECORD_KIND.said: {
      const about = readAbout(reader, committee);
      const statement = STATEMENTS[reader.u8() - 1];
      return about && statement && { kind: 'said', ...about, statement };
    }
    case RECORD_KIND.key: {
      const seq = reader.u64();
      const digest = asDigest(reader.view(DIGEST_BYTES));
      const key = readText(reader);
      return digest && key !== undefined ? { kind: 'key', seq, digest, key } : undefined;
    }
    case RECORD_KIND.delivered: {
      const about = readAbout(reader, committee);
      return about && { kind: 'delivered', ...about };
    }
    case RECORD_KIND.peer: {
      const member = committee.node(reader.u16());
      const logId = reader.view(LOG_ID_BYTES);
      const position = reader.u64();
      return member === undefined ? undefined : { kind: 'peer', member, logId, position };
    }
    case RECORD_KIND.skipped: {
      const sender = committee.node(reader.u16());
      const instance = reader.u64();
      const nextSeq = reader.u64();
      return sender === undefined ? undefined : { kind: 'skipped', sender, instance, nextSeq };
    }
    case RECORD_KIND.ended: {
      const sender = committee.node(reader.u16());
      const instance = reader.u64();
      const successor = new Uint8Array(reader.view(DIGEST_BYTES));
      return sender === undefined ? undefined : { kind: 'ended', sender, instance, successor };
    }
    case RECORD_KIND.hashed: {
      const sender = committee.node(reader.u16());
      const instance = reader.u64();
      if (sender === undefined || instance < 1) return undefined;
      return { kind: 'hashed', sender, instance, hash: reader.view(runningHashBytes(instance)) };
    }
    case RECORD_KIND.clock:
      return { kind: 'clock', atMs: reader.u64() };
    case RECORD_KIND.cursor: {
      const number = reader.u64();
      const consumer = readText(reader);
      return consumer === undefined ? undefined : { kind: 'cursor', consumer, number };
    }
    case RECORD_KIND.stated: {
      const form = agreementForm(reader.u8());
      const topic = readText(reader, reader.u8());
      const statement = reader.view(reader.remaining);
      if (form === undefined || topic === undefined || statement.length < 2) return undefined;
      return { kind: 'stated', topic, form, statement };
    }
    case RECORD_KIND.settled: {
      const form = agreementForm(reader.u8());
      const length = reader.u8();
      const round = reader.u32();
      const topic = readText(reader, length);
      const value = form && topicValue(form, reader.view(reader.remaining));
      if (form === undefined || topic === undefined || value === undefined) return undefined;
      return { kind: 'settled', topic, form, decision: { value, round } };
    }
    case RECORD_KIND.closed: {
      const form = agreementForm(reader.u8());
      const topic = readText(reader);
      return form === undefined || topic === undefined ? undefined : { kind: 'closed', topic, form };
    }
    default:
      return undefined;
  }
}

function readAbout(reader: ByteReader, committee: Committee) {
  const sender = committee.node(reader.u16());
  const instance = reader.u64();
  const digest = asDigest(reader.view(DIGEST_BYTES));
  const firstSeq = reader.u64();
  const count = reader.u32();
  if (sender === undefined || digest === undefined || instance < 1) return undefined;
  return { sender, instance, digest, firstSeq, count };
}

/**
 * Reads the next `length` bytes (default: all remaining) as text. Returns undefined for invalid UTF-8, because lossy
 * decoding could map two different keys to the same string.
 */
function readText(reader: ByteReader, length = reader.remaining): string | undefined {
  const bytes = Buffer.from(reader.view(length));
  return isUtf8(bytes) ? bytes.toString() : undefined;
}

function setU64(view: DataView, at: number, value: number): void {
  view.setUint32(at, Math.floor(value / 0x1_0000_0000));
  view.setUint32(at + 4, value >>> 0);
}
