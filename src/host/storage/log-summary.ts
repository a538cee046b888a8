import { ByteReader } from '../../base/codec/byte-reader.ts';
import { ByteWriter } from '../../base/codec/byte-writer.ts';
import { LOG_ID_BYTES } from '../../base/codec/handshake.ts';
import type { Committee } from '../../base/committee/committee.ts';
import { asDigest, DIGEST_BYTES } from '../../base/crypto/digest.ts';
import { runningHashBytes } from '../../base/crypto/running-hash.ts';
import { hasSkips, type LogSummary } from '../../node/log/log-summary.ts';
import type { StreamMemory } from '../../node/log/store.ts';
import type { Statement } from '../../protocol/member/effect.ts';
import { crc32 } from '../platform/crc32.ts';
import { readArchive, readTopics, writeArchive, writeTopics } from './topics.ts';

const STATEMENTS: readonly Statement[] = ['initial', 'echo', 'ready'];
/** The bytes that frame a summary: its length and its checksum. */
const FRAME_BYTES = 8;

/**
 * Encodes the summary of the log so far, which is stored between a segment's header and its first record. `withSkips`
 * and `withHashes` follow from the format version in the header.
 */
export function encodeSummary(
  summary: LogSummary,
  withSkips = hasSkips(summary),
  withHashes = false,
): Uint8Array {
  const writer = new ByteWriter(1_024).u32(0);
  if (summary.archive !== undefined) writeArchive(writer, summary.archive);
  writer.u64(summary.atMs).u64(summary.deliveredCount);
  writer.u64(summary.own.nextInstance).u64(summary.own.nextSeq);
  for (const { base, nextSeq } of summary.streams) writer.u64(base).u64(nextSeq);
  if (withSkips) for (const { skippedTo = 0 } of summary.streams) writer.u64(skippedTo);
  for (const sender of withHashes ? summary.streams.keys() : []) {
    const hash = summary.hashes?.[sender];
    if (hash === undefined) writer.u8(0);
    else writer.u8(1).raw(hash);
  }
  writer.u16(summary.peers.length);
  for (const { member, logId, position } of summary.peers) writer.u16(member).raw(logId).u64(position);
  writer.u32(summary.cursors.length);
  for (const { consumer, number } of summary.cursors) {
    const name = Buffer.from(consumer);
    writer.u64(number).u16(name.length).raw(name);
  }
  writer.u32(summary.keys.length);
  for (const { key, seq, digest } of summary.keys) {
    const name = Buffer.from(key);
    writer.u64(seq).raw(digest).u16(name.length).raw(name);
  }
  writer.u32(summary.gaps.length);
  for (const { sender, fromSeq, toSeq, before } of summary.gaps) {
    writer.u16(sender).u64(fromSeq).u64(toSeq).u64(before);
  }
  writer.u32(summary.open.length);
  for (const { sender, instance, said } of summary.open) {
    writer.u16(sender).u64(instance).u8(said.length);
    for (const [statement, digest] of said) writer.u8(STATEMENTS.indexOf(statement) + 1).raw(digest);
  }
  const ended = summary.streams.flatMap(({ ends = [] }, sender) => ends.map((end) => ({ sender, end })));
  writeTopics(writer, summary.agreements, ended.length > 0);
  for (const { sender, end } of ended) writer.u16(sender).raw(end);
  writer.patchU32(0, writer.length + 4).u32(0);
  const bytes = writer.take();
  new DataView(bytes.buffer, bytes.byteOffset).setUint32(bytes.length - 4, crc32(bytes, 0, bytes.length - 4));
  return bytes;
}

/**
 * Decodes the summary at `at`, and returns it with its end offset; undefined if it is corrupt. The result does not
 * alias the input.
 */
export function decodeSummary(
  bytes: Uint8Array,
  at: number,
  committee: Committee,
  withSkips: boolean,
  withHashes = false,
  withArchive = false,
): { readonly summary: LogSummary; readonly end: number } | undefined {
  if (bytes.length < at + FRAME_BYTES) return undefined;
  const view = new DataView(bytes.buffer, bytes.byteOffset);
  const length = view.getUint32(at);
  const end = at + length;
  if (length < FRAME_BYTES || end > bytes.length) return undefined;
  if (view.getUint32(end - 4) !== crc32(bytes, at, end - 4)) return undefined;
  const reader = new ByteReader(bytes, at + 4, end - 4);
  const archive = withArchive && readArchive(reader);
  const summary = read(reader, committee, withSkips, withHashes);
  if (summary === undefined || reader.end() !== undefined) return undefined;
  return { summary: archive ? { ...summary, archive } : summary, end };
}

function read(
  reader: ByteReader,
  committee: Committee,
  withSkips: boolean,
  withHashes: boolean,
): LogSummary | undefined {
  const atMs = reader.u64();
  const deliveredCount = reader.u64();
  const own = { nextInstance: reader.u64(), nextSeq: reader.u64() };
  const streams: StreamMemory[] = committee.ids.map(() => ({ base: reader.u64(), nextSeq: reader.u64() }));
  if (withSkips)
    for (const [sender, stream] of streams.entries()) {
      const skippedTo = reader.u64();
      if (skippedTo > 0) streams[sender] = { ...stream, skippedTo };
    }
  const hashes = withHashes && streams.map(({ base }) => readHash(reader, base));
  const peers = times(reader, reader.u16(), () => {
    const member = committee.node(reader.u16());
    const logId = new Uint8Array(reader.view(LOG_ID_BYTES));
    const position = reader.u64();
    return member === undefined ? undefined : { member, logId, position };
  });
  const cursors = times(reader, reader.u32(), () => {
    const number = reader.u64();
    return { number, consumer: Buffer.from(reader.view(reader.u16())).toString() };
  });
  const keys = times(reader, reader.u32(), () => {
    const seq = reader.u64();
    const digest = asDigest(new Uint8Array(reader.view(DIGEST_BYTES)));
    const key = Buffer.from(reader.view(reader.u16())).toString();
    return digest === undefined ? undefined : { seq, digest, key };
  });
  const gaps = times(reader, reader.u32(), () => {
    const sender = committee.node(reader.u16());
    const [fromSeq, toSeq, before] = [reader.u64(), reader.u64(), reader.u64()];
    return sender === undefined ? undefined : { sender, fromSeq, toSeq, before };
  });
  const open = times(reader, reader.u32(), () => {
    const sender = committee.node(reader.u16());
    const instance = reader.u64();
    const said = times(reader, reader.u8(), () => {
      const statement = STATEMENTS[reader.u8() - 1];
      const digest = asDigest(new Uint8Array(reader.view(DIGEST_BYTES)));
      return statement === undefined || digest === undefined ? undefined : ([statement, digest] as const);
    });
    return sender === undefined || said === undefined ? undefined : { sender, instance, said };
  });
  if (!peers || !cursors || !keys || !gaps || !open) return undefined;
  const agreements = readTopics(reader);
  while (reader.remaining > 0 && reader.error === undefined) {
    const sender = committee.node(reader.u16());
    const end = new Uint8Array(reader.view(DIGEST_BYTES));
    const stream = sender === undefined ? undefined : streams[sender];
    if (sender === undefined || stream === undefined) return undefined;
    streams[sender] = { ...stream, ends: [...(stream.ends ?? []), end] };
  }
  const summary = { atMs, deliveredCount, own, streams, peers, cursors, keys, gaps, open, agreements };
  return hashes ? { ...summary, hashes } : summary;
}

/**
 * Reads the hash chain over a stream's digests before `base`, its lowest undelivered instance; undefined if the log
 * does not know it.
 */
function readHash(reader: ByteReader, base: number): Uint8Array | undefined {
  const known = reader.u8();
  if (known > 1) reader.fail('not-canonical');
  return known === 1 ? new Uint8Array(reader.view(runningHashBytes(base))) : undefined;
}

/** Reads `count` items with `one`; undefined if any of them is invalid. */
function times<T>(reader: ByteReader, count: number, one: () => T | undefined): T[] | undefined {
  const items: T[] = [];
  for (let i = 0; i < count && reader.error === undefined; i += 1) {
    const item = one();
    if (item === undefined) return undefined;
    items.push(item);
  }
  return items;
}
